/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.protocol.CommandArgs;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Scans the primary of a Lettuce connection, or each primary of a Cluster in turn. */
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
    var args = new CommandArgs<>(ByteArrayCodec.INSTANCE);
    args.add(cursor).add("MATCH").add(pattern).add("COUNT").add(batchSize);
    List<?> reply = PrimaryCommand.SCAN.send(factory, connection, nodeId, args);
    cursor = (byte[]) reply.get(0);
    return ((List<?>) reply.get(1)).iterator();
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
