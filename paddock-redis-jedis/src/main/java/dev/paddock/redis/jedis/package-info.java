/**
 * The Jedis transport: {@link dev.paddock.redis.jedis.JedisRedis} creates stores from a URI, from
 * an application's settings or from its own client; {@link
 * dev.paddock.redis.jedis.JedisStoreProvider} does so for {@link
 * dev.paddock.Paddock#connect(String)}.
 *
 * <p>The main classes are {@code JedisTransport} (the commands), {@code Pipeline} (queueing and
 * batching), {@code JedisExecutor} (threads for blocking calls), {@code Routes} (which server has a
 * key), {@code Node} (the connections to one server), {@code JedisPubSubConnection} (the connection
 * for subscriptions).
 *
 * <p>A blocking cache read runs on its caller's thread, so that the reply wakes only one thread
 * instead of an I/O thread and then the caller. Connecting, retries and reads by interrupted
 * threads go to the workers, since an interrupt would close a virtual thread's socket.
 */
@NullMarked
package dev.paddock.redis.jedis;

import org.jspecify.annotations.NullMarked;
