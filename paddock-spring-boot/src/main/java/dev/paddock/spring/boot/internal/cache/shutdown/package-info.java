/**
 * What the caches do when the application stops. {@code GracefulShutdown} releases leases and
 * retries unconfirmed writes, and {@code ShutdownLogRelay} keeps its warnings in the application's
 * log.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.shutdown;

import org.jspecify.annotations.NullMarked;
