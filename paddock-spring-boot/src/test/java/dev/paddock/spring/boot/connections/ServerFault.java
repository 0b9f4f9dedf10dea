/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;

/** A fault that the server itself produces, so that it also works on the nodes of a Cluster. */
enum ServerFault {
  NONE("PING", "PING"),
  READ_ONLY("CONFIG SET min-replicas-to-write 9", "CONFIG SET min-replicas-to-write 0"),
  FULL("CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0"),
  DENIED("ACL SETUSER shop resetkeys", "ACL SETUSER shop allkeys"),
  PASSWORD(
      "ACL SETUSER shop resetpass >rotated; CLIENT KILL USER shop", "ACL SETUSER shop >secret"),
  DOWN("CONFIG SET maxclients 1; CLIENT KILL USER shop", "CONFIG SET maxclients 1000"),

  /** Delays scripts and writes beyond the client's timeout. Reads still work. */
  SLOW("CLIENT PAUSE 60000 WRITE", "CLIENT UNPAUSE"),

  /** No command runs until the fault ends, as during a long KEYS. */
  FROZEN("PING", "PING") {
    @Override
    void start(RedisServerProcess server) {
      server.pause();
    }

    @Override
    void end(RedisServerProcess server) {
      server.resume();
    }
  },

  /** An endless script makes the server refuse every command, even UNSUBSCRIBE. */
  BUSY("CONFIG SET lua-time-limit 10", "SCRIPT KILL") {
    @Override
    void start(RedisServerProcess server) {
      super.start(server);
      var _ =
          Library.later(() -> {
            try (var connection = server.connect()) {
              return connection.command("EVAL", "while true do end", "0");
            }
          });
      eventually(() -> !answers(server));
    }

    @Override
    void end(RedisServerProcess server) {
      super.end(server);
      eventually(() -> answers(server));
    }
  };

  private final String startCommands;
  private final String endCommands;

  ServerFault(String startCommands, String endCommands) {
    this.startCommands = startCommands;
    this.endCommands = endCommands;
  }

  /** Adds the application's user, {@code shop} with the password {@code secret}. */
  static void addUser(RedisServerProcess server) {
    send(server, "ACL SETUSER shop on >secret allkeys allchannels +@all");
  }

  void start(RedisServerProcess server) {
    send(server, startCommands);
  }

  void end(RedisServerProcess server) {
    send(server, endCommands);
  }

  boolean causesTimeouts() {
    return this == SLOW || this == FROZEN;
  }

  boolean dropsConnections() {
    return this == PASSWORD || this == DOWN;
  }

  private static boolean answers(RedisServerProcess server) {
    return catchThrowable(() -> send(server, "PING")) == null;
  }

  static void send(RedisServerProcess server, String commands) {
    for (String command : commands.split("; ", -1)) {
      server.console().command((Object[]) command.split(" ", -1));
    }
  }
}
