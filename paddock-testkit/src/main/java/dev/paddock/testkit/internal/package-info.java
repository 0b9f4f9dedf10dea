/** Servers, proxies and suites that only Paddock's own tests and tools use. Not part of the API. */
@NullMarked
package dev.paddock.testkit.internal;

import org.jspecify.annotations.NullMarked;
