/**
 * The Jedis transport. {@link dev.paddock.redis.jedis.JedisRedis} creates stores from a URI, from
 * an application's settings or from the application's client. {@link
 * dev.paddock.redis.jedis.JedisStoreProvider} does so for {@link
 * dev.paddock.Paddock#connect(String)}.
 *
 * <p>The main classes are {@code JedisTransport} (the commands), {@code Pipeline} (queueing and
 * batching), {@code JedisExecutor} (threads for blocking calls), {@code Routes} (which server has a
 * key), {@code Node} (the connections to one server), {@code JedisPubSubConnection} (the connection
 * for subscriptions).
 *
 * <p>A blocking cache read runs on its caller's thread, so that the reply wakes only one thread
 * instead of an I/O thread and then the caller. Worker threads handle connecting and retries. They
 * also read for interrupted callers, because I/O on an interrupted virtual thread closes the
 * socket.
 */
@NullMarked
package dev.paddock.redis.jedis;

import org.jspecify.annotations.NullMarked;
