/**
 * The Lettuce transport. {@link dev.paddock.redis.lettuce.LettuceRedis} creates stores from a URI
 * or from an application's client, and {@link dev.paddock.redis.lettuce.LettuceStoreProvider} does
 * so for {@link dev.paddock.Paddock#connect(String)}.
 */
@NullMarked
package dev.paddock.redis.lettuce;

import org.jspecify.annotations.NullMarked;
