/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import io.lettuce.core.resource.Transports;
import io.netty.resolver.ResolvedAddressTypes;
import io.netty.resolver.dns.DefaultDnsCache;
import io.netty.resolver.dns.DnsAddressResolverGroup;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A name server on loopback that resolves every name to 127.0.0.1. During an outage it holds its
 * answers back, so a lookup lasts exactly as long as the test wants.
 */
final class NameServer implements AutoCloseable {
  static final String HOST = "redis.test";

  private static final int HEADER_SIZE = 12;

  /** The header after the ID: a reply with one question and one answer. */
  private static final byte[] REPLY_HEADER = HexFormat.of().parseHex("81800001000100000000");

  /** An A record for the question's name. Its TTL is zero, so each connection needs a lookup. */
  private static final byte[] ANSWER = HexFormat.of().parseHex("c00c000100010000000000047f000001");

  private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());

  /** Stands in for the resolver that all Lettuce clients of a JVM share. */
  final DnsAddressResolverGroup resolvers =
      new DnsAddressResolverGroup(
          new DnsNameResolverBuilder()
              .datagramChannelType(Transports.datagramChannelClass())
              .resolveCache(new DefaultDnsCache())
              .resolvedAddressTypes(ResolvedAddressTypes.IPV4_ONLY)
              .searchDomains(List.of())
              .queryTimeoutMillis(TimeUnit.MINUTES.toMillis(10))
              .nameServerProvider(
                  new SingletonDnsServerAddressStreamProvider(
                      (InetSocketAddress) socket.getLocalSocketAddress())));

  private volatile CompletableFuture<?> recovered = CompletableFuture.completedFuture(true);

  NameServer() throws IOException {
    new Thread(this::serve, "name-server").start();
  }

  void startOutage() {
    recovered = new CompletableFuture<>();
  }

  boolean holdsQuery() {
    return recovered.getNumberOfDependents() > 0;
  }

  void awaitHeldQuery() {
    RealIncident.eventually("a query arrives", this::holdsQuery);
  }

  void endOutage() {
    recovered.complete(null);
  }

  private void serve() {
    try {
      while (true) {
        DatagramPacket query = new DatagramPacket(new byte[512], 512);
        socket.receive(query);
        var _ = recovered.thenRun(() -> answer(query));
      }
    } catch (IOException e) {
      socket.close();
    }
  }

  private void answer(DatagramPacket query) {
    byte[] asked = query.getData();
    int nameEnd = HEADER_SIZE;
    while (asked[nameEnd] != 0) {
      nameEnd += asked[nameEnd] + 1;
    }
    // The question ends with a zero byte, its type and its class.
    int questionSize = nameEnd + 5 - HEADER_SIZE;
    byte[] reply = new byte[HEADER_SIZE + questionSize + ANSWER.length];
    ByteBuffer.wrap(reply)
        .put(asked, 0, 2)
        .put(REPLY_HEADER)
        .put(asked, HEADER_SIZE, questionSize)
        .put(ANSWER);
    try {
      socket.send(new DatagramPacket(reply, reply.length, query.getSocketAddress()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    endOutage();
    socket.close();
  }
}
