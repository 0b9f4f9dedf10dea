/**
 * What Paddock's Redis clients have in common. A {@link dev.paddock.redis.FencedWrite} writes a key
 * under a lock's fencing token, and {@link dev.paddock.redis.RedlockBootstrap} says why Redlock's
 * servers are being prepared. The client modules and the test kit implement {@link
 * dev.paddock.redis.RedisTransport}.
 */
@NullMarked
package dev.paddock.redis;

import org.jspecify.annotations.NullMarked;
