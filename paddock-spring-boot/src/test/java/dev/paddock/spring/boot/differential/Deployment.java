/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The Redis servers of one run, and the faults that happen to them. */
final class Deployment implements AutoCloseable {
  private static final String RECORDS =
      """
      local rows = {}
      for database = 0, tonumber(ARGV[1]) do
        redis.call('SELECT', database)
        for _, key in ipairs(redis.call('KEYS', 'pdk:*')) do
          local length = tonumber(redis.pcall('STRLEN', key)) or 0
          rows[#rows + 1] = key .. ' ' .. redis.call('PTTL', key) .. ' ' .. length
        end
      end
      return table.concat(rows, '\\n')
      """;

  final LostReplies replies = new LostReplies();
  private final List<RedisServerProcess> servers = new ArrayList<>();
  private final @Nullable SentinelGroup sentinels;
  private RedisServerProcess primary;

  Deployment(Application application) {
    if (application.faults().contains(Fault.FAILOVER)) {
      sentinels = SentinelGroup.start(Duration.ofMinutes(10));
      servers.addAll(sentinels.servers());
      primary = sentinels.primary();
    } else {
      sentinels = null;
      primary = addServer();
    }
  }

  private RedisServerProcess addServer() {
    RedisServerProcess server = RedisServerProcess.start();
    servers.add(server);
    return server;
  }

  List<String> properties() {
    if (sentinels == null) {
      return List.of("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + port());
    }
    return List.of(
        "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
        "spring.data.redis.sentinel.nodes=127.0.0.1:" + sentinels.sentinels().get(0).port(),
        // With this setting, Lettuce follows a failover without waiting to be disconnected.
        "spring.data.redis.lettuce.read-from=upstream-preferred");
  }

  int port() {
    return primary.port();
  }

  void begin(Fault fault) {
    switch (fault) {
      case STALL -> primary.pause();
      case FULL -> primary.console().command("CONFIG", "SET", "maxmemory", "1");
      case NO_KEYS -> primary.console().command("ACL", "SETUSER", "default", "-keys");
      case RESTART -> primary.kill();
      case FAILOVER -> sentinels.failover();
      case REPOINT -> primary = addServer();
      case LOST_REPLY -> replies.begin();
      case REBUILD -> {}
    }
  }

  void end(Fault fault) {
    switch (fault) {
      case STALL -> {
        primary.resume();
        // Redis serves a new connection only after the commands that queued up during the stall.
        try (var connection = primary.connect()) {
          connection.command("PING");
          connection.command("PING");
        }
      }
      case FULL -> primary.console().command("CONFIG", "SET", "maxmemory", "0");
      case NO_KEYS -> primary.console().command("ACL", "SETUSER", "default", "+keys");
      case RESTART -> primary.restart();
      case FAILOVER -> primary = sentinels.awaitNewPrimary(primary);
      case LOST_REPLY -> replies.end();
      case REPOINT, REBUILD -> {}
    }
  }

  boolean holds(int tenant, String key) {
    try (var connection = primary.connect()) {
      connection.command("SELECT", tenant);
      return connection.text("EXISTS", key).equals("1");
    }
  }

  void delete(int tenant, String key) {
    try (var connection = primary.connect()) {
      connection.command("SELECT", tenant);
      connection.command("DEL", key);
    }
  }

  List<History.LeaseRecord> records() {
    // Use a new connection, because loaders call this method from their own threads.
    try (var connection = primary.connect()) {
      return connection
          .text("EVAL", RECORDS, 0, Tenants.ALL.size())
          .lines()
          .map(line -> line.split(" ", -1))
          .map(words ->
              new History.LeaseRecord(
                  words[0], Long.parseLong(words[1]), Integer.parseInt(words[2])))
          .toList();
    }
  }

  /** Counts the connections to all servers, except those of Sentinels, replicas and this test. */
  long connections() {
    long others =
        servers.stream()
            .flatMap(server -> server.console().text("CLIENT", "LIST").lines())
            .filter(line -> !line.matches(".* (name=sentinel-|flags=[SM]).*"))
            .count();
    return others - servers.size();
  }

  @Override
  public void close() {
    if (sentinels != null) {
      sentinels.close();
    }
    servers.forEach(RedisServerProcess::close);
  }
}
