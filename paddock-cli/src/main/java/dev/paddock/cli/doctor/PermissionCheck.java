/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static java.util.Map.entry;

import dev.paddock.cli.tool.RawCommands;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Finds the ACL rules that a user lacks on one server. A missing rule is a fault if it is required,
 * and a warning if it is optional.
 *
 * <p>Commands and keys are probed one by one, because a script's error does not say what was
 * denied, and ACL DRYRUN needs admin permissions. Redis checks the ACL before arguments, slots and
 * roles, so a probe works on any node, and can use invalid arguments to avoid changing data.
 */
final class PermissionCheck {
  /** The arguments that test each read or script command. KEY stands for an unused key. */
  private static final Map<String, String> READ_PROBES =
      Map.ofEntries(
          entry("eval", "return 1 KEY"),
          entry("evalsha", "0 1 KEY"),
          entry("time", ""),
          entry("role", ""),
          entry("asking", ""),
          entry("get", "KEY"),
          entry("getrange", "KEY 0 0"),
          entry("strlen", "KEY"),
          entry("pttl", "KEY"),
          entry("hget", "KEY x"),
          entry("hmget", "KEY x"),
          entry("hgetall", "KEY"));

  private static final Map<String, String> WRITE_PROBES =
      Map.of(
          "set",
          "KEY x PX x",
          "setrange",
          "KEY x x",
          "pexpire",
          "KEY x",
          "del",
          "KEY",
          "hset",
          "KEY x x x",
          "hincrby",
          "KEY x x",
          "hdel",
          "KEY x",
          "publish",
          "KEY x",
          "spublish",
          "KEY x");

  private final StatefulRedisConnection<byte[], byte[]> connection;
  private final Acl acl;
  private final boolean readOnly;
  private final String probeKeySuffix = Trial.NAME + ":" + UUID.randomUUID();

  PermissionCheck(StatefulRedisConnection<byte[], byte[]> connection, Acl acl, boolean readOnly) {
    this.connection = connection;
    this.acl = acl;
    this.readOnly = readOnly;
  }

  Finding run(String address) {
    Set<String> missing = new LinkedHashSet<>();
    try {
      for (String template : acl.ruleTemplates()) {
        for (String prefix : acl.prefixes()) {
          if (isDenied(template, prefix)) {
            missing.add(Acl.rule(template, prefix));
          }
        }
      }
    } catch (RedisException e) {
      return Finding.warning(
          "permissions",
          address,
          "not checked: " + e.getMessage(),
          "check the log of the server or proxy");
    }
    if (missing.isEmpty()) {
      return Finding.ok(
          "permissions",
          address,
          readOnly
              ? "reads and scripts are allowed; writes not tried (--read-only)"
              : "commands, keys and channels are allowed");
    }
    return new Finding(
        missing.stream()
            .map(this::severityOfMissingRule)
            .max(Comparator.naturalOrder())
            .orElseThrow(),
        "permissions",
        address,
        "the user lacks " + String.join(" ", missing),
        "grant these with ACL SETUSER, or set --prefix and --for to what the application uses");
  }

  private Finding.Level severityOfMissingRule(String rule) {
    if (rule.startsWith("~pdk:probe:")
        || rule.startsWith("~pdk:changes:")
        || rule.startsWith("~pdk:near:")
        || rule.contains("pdk:adopted:signal:")) {
      // These rules are optional, so only warn. Without pdk:probe:, Paddock skips its script check
      // on connecting. Most caches never use pdk:adopted:signal:. The pdk:changes: key pattern is
      // needed only on Redis services that shard PUBLISH, where CacheTrial reports the failure.
      // Without pdk:near:, an adopted cache reads Redis instead of its near cache.
      return Finding.Level.WARNING;
    }
    return rule.startsWith("&") || rule.endsWith("publish")
        ? acl.pubSubFailureLevel()
        : Finding.Level.FAULT;
  }

  private boolean isDenied(String template, String prefix) {
    String subject = template.substring(1);
    if (template.startsWith("+")) {
      return isCommandDenied(
          subject,
          subject.startsWith("eval")
              ? "pdk:probe:{0}"
              : "pdk:lease:{0}:" + prefix + probeKeySuffix);
    }
    String example =
        subject.replace("{*}", "{0}").replace("PREFIX", "").replace("*", prefix + probeKeySuffix);
    return template.startsWith("&")
        ? isPatternDenied("publish", example)
        : isPatternDenied("pttl", example) || isPatternDenied("pexpire", example);
  }

  private boolean isPatternDenied(String command, String example) {
    return probe(command, example).matches("NOPERM.* to access .*");
  }

  private boolean isCommandDenied(String command, String key) {
    String error = command.equals("incr") ? probeIncr(key) : probe(command, key);
    return error.startsWith("NOPERM") && !error.contains(" to access ");
  }

  /**
   * Probes INCR and returns its error, or "". INCR has no argument that could be made invalid, so
   * it runs on a temporary non-numeric value, which it cannot change.
   */
  private String probeIncr(String key) {
    if (readOnly || !sendAndGetError("set", List.of(key, "x", "PX", "60000")).isEmpty()) {
      return "";
    }
    String error = sendAndGetError("incr", List.of(key));
    probe("del", key);
    return error;
  }

  private String probe(String command, String key) {
    String arguments =
        readOnly || READ_PROBES.containsKey(command)
            ? READ_PROBES.get(command)
            : WRITE_PROBES.get(command);
    return arguments == null
        ? ""
        : sendAndGetError(
            command,
            Arrays.stream(arguments.split(" ", -1))
                .filter(word -> !word.isEmpty())
                .map(word -> word.replace("KEY", key))
                .toList());
  }

  private String sendAndGetError(String command, List<String> arguments) {
    try {
      RawCommands.send(connection, command, arguments);
      return "";
    } catch (RedisCommandExecutionException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
