/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Scans the primary of a Lettuce or Jedis connection, or each primary of a Lettuce Cluster in turn.
 */
final class PrimaryScan implements Iterator<byte[]> {
  private static final byte[] INITIAL_CURSOR = {'0'};

  private final RedisConnectionFactory factory;
  private final RedisConnection connection;
  private final byte[] pattern;
  private final int batchSize;
  private final Iterator<RedisClusterNode> remainingNodes;
  private @Nullable String nodeId;
  private byte[] cursor = INITIAL_CURSOR;
  private Iterator<?> page;

  PrimaryScan(
      RedisConnectionFactory factory, RedisConnection connection, byte[] pattern, int batchSize) {
    this.factory = factory;
    this.connection = connection;
    this.pattern = pattern;
    this.batchSize = batchSize;
    this.remainingNodes = ClusterPrimaries.of(connection).iterator();
    this.page = readPage();
  }

  private Iterator<?> readPage() {
    if (isBetweenNodes() && remainingNodes.hasNext()) {
      nodeId = remainingNodes.next().getId();
    }
    byte[][] args = {
      cursor, ascii("MATCH"), pattern, ascii("COUNT"), ascii(Integer.toString(batchSize))
    };
    List<?> reply = send(factory, connection, nodeId, args);
    cursor = (byte[]) reply.get(0);
    return ((List<?>) reply.get(1)).iterator();
  }

  /** Sends one SCAN, to the Cluster node with the given ID if there is one. */
  static List<?> send(
      RedisConnectionFactory factory,
      RedisConnection connection,
      @Nullable String nodeId,
      byte[][] args) {
    return FactoryTraits.isLettuce(factory)
        ? PrimaryCommand.scan(factory, connection, nodeId, args)
        : (List<?>) requireNonNull(connection.execute("SCAN", args));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }

  private boolean isBetweenNodes() {
    return Arrays.equals(cursor, INITIAL_CURSOR);
  }

  @Override
  public boolean hasNext() {
    while (!page.hasNext() && (!isBetweenNodes() || remainingNodes.hasNext())) {
      page = readPage();
    }
    return page.hasNext();
  }

  @Override
  public byte[] next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return (byte[]) page.next();
  }
}
