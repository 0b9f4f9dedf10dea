/** The Spring examples of the manual, which are compiled here. */
@NullMarked
package dev.paddock.spring.boot.docs;

import org.jspecify.annotations.NullMarked;
