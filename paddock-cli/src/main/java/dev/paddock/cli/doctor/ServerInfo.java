/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state and measurements of one server.
 *
 * @param info the fields of INFO
 * @param settings the results of CONFIG GET, or empty if it is denied
 * @param clock the clock reading at the start of the checks, or null if TIME failed
 * @param secondClockReading a second reading, for measuring drift
 * @param pingNanos the PING round-trip times, in ascending order
 * @param cachedScripts how many of Paddock's scripts are cached, or null if unknown
 */
record ServerInfo(
    String address,
    Map<String, String> info,
    Map<String, String> settings,
    @Nullable ClockReading clock,
    @Nullable ClockReading secondClockReading,
    List<Long> pingNanos,
    @Nullable Long cachedScripts) {

  ServerInfo {
    info = Map.copyOf(info);
    settings = Map.copyOf(settings);
    pingNanos = pingNanos.stream().sorted().toList();
  }

  String infoText(String name) {
    return info.getOrDefault(name, "");
  }

  long infoNumber(String name, long otherwise) {
    try {
      return Long.parseLong(infoText(name));
    } catch (NumberFormatException e) {
      return otherwise;
    }
  }

  boolean isReplica() {
    return infoText("role").equals("slave");
  }

  boolean isCluster() {
    return mode(info).equals("cluster");
  }

  /** Returns standalone, cluster or sentinel, from Valkey's server_mode or Redis's redis_mode. */
  static String mode(Map<String, String> info) {
    return info.getOrDefault("server_mode", info.getOrDefault("redis_mode", ""));
  }

  List<Replica> replicas() {
    return info.keySet().stream()
        .filter(name -> name.matches("slave[0-9]+"))
        .sorted()
        .map(name -> Replica.parse(infoText(name)))
        .toList();
  }

  /**
   * A replica, as its primary reports it.
   *
   * @param lagSeconds the time since its last acknowledgment, or -1 if unknown
   */
  record Replica(String host, int port, String state, long offset, long lagSeconds) {
    static Replica parse(String text) {
      Map<String, String> parts = new HashMap<>();
      for (String part : text.split(",", -1)) {
        int equals = part.indexOf('=');
        if (equals > 0) {
          parts.put(part.substring(0, equals), part.substring(equals + 1));
        }
      }
      return new Replica(
          parts.getOrDefault("ip", ""),
          (int) parseLong(parts.get("port"), 0),
          parts.getOrDefault("state", ""),
          parseLong(parts.get("offset"), 0),
          parseLong(parts.get("lag"), -1));
    }

    private static long parseLong(@Nullable String text, long otherwise) {
      try {
        return text == null ? otherwise : Long.parseLong(text);
      } catch (NumberFormatException e) {
        return otherwise;
      }
    }
  }
}
