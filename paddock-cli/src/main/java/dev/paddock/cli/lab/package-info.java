/**
 * Implements {@code paddock lab}, a local web page that charts the demo's experiments live. {@code
 * LabServer} serves the page and its API, and {@code Runs} queues experiments for {@link
 * dev.paddock.cli.demo.LiveDemo}. The page's sources are in {@code paddock-cli/web}.
 */
@NullMarked
package dev.paddock.cli.lab;

import org.jspecify.annotations.NullMarked;
