/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.PermissionDeniedException;
import dev.paddock.internal.RedisError;
import dev.paddock.redis.RedisReplyException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks at startup that a server is suitable, and holds the result. Features are probed, because
 * Redis-compatible servers report arbitrary versions. If the ACL forbids INFO, HELLO or EVAL, the
 * check that needs the command is skipped.
 *
 * @param version null if the server does not report one
 */
public record ServerCheck(@Nullable ServerVersion version, boolean isCluster) {
  /**
   * A script that checks, without writing, that scripts may call TIME and write afterwards. {@code
   * set_repl} fails on servers that forbid such writes.
   */
  public static final String PROBE_SCRIPT =
      """
      local time = redis.pcall('TIME')
      if time.err then return 'TIME ' .. time.err end
      local ok, why = pcall(function() redis.set_repl(redis.REPL_ALL) end)
      if not ok and string.find(tostring(why), 'replicate_commands') then return 'VERBATIM' end
      return 'OK'\
      """;

  @FunctionalInterface
  public interface CommandRunner<E extends Exception> {
    /** Returns the flattened reply, or throws {@link RedisReplyException} for an error reply. */
    List<byte[]> call(String... command) throws E;
  }

  /** Checks the server, and throws a {@code StoreException} with the reason if it is unsuitable. */
  public static <E extends Exception> ServerCheck run(CommandRunner<E> runner, ConnectErrors errors)
      throws E {
    String info = callForText(runner, "INFO", "server");
    ServerVersion version = ServerVersion.parseInfo(info);
    if (version == null) {
      info = callForText(runner, "HELLO");
      Matcher field = Pattern.compile("(?:^|:)version:([^:]*)").matcher(info);
      version = field.find() ? ServerVersion.parse(field.group(1)) : null;
    }
    if (info.contains("mode:sentinel")) {
      throw errors.unsuitableServer(
          " is a Sentinel, which keeps no data: configure it as one, with the name of the"
              + " primary that it watches, as in redis-sentinel://host:port/0#name");
    }
    if (version != null && version.major() < 4) {
      throw errors.unsuitableServer(
          " is version "
              + version.text()
              + ", which lacks commands that Paddock needs: upgrade it");
    }
    probeScripts(runner, errors);
    return new ServerCheck(version, info.contains("mode:cluster"));
  }

  private static <E extends Exception> void probeScripts(
      CommandRunner<E> runner, ConnectErrors errors) throws E {
    String reply = "";
    for (String key : AnyShardReader.ROUTING_KEYS) {
      reply = callForText(runner, "EVAL", PROBE_SCRIPT, "1", key);
      if (RedisError.of(reply) != RedisError.MOVED) {
        break;
      }
    }
    if (RedisError.of(reply) == RedisError.UNKNOWN_COMMAND) {
      throw new PermissionDeniedException(
          errors.unsuitableServer(" does not support EVAL: enable Lua scripting"));
    }
    if (reply.startsWith("TIME ")) {
      throw new PermissionDeniedException(
          errors.unsuitableServer(
              " refuses TIME in scripts ("
                  + reply.substring("TIME ".length())
                  + "). Paddock needs the server's clock to expire leases and reject late writes:"
                  + " grant TIME, or use a node-based deployment"));
    }
    if (reply.equals("VERBATIM")) {
      throw errors.unsuitableServer(
          " does not let scripts write after TIME: upgrade it, or set lua-replicate-commands yes");
    }
  }

  private static <E extends Exception> String callForText(
      CommandRunner<E> runner, String... command) throws E {
    try {
      return runner.call(command).stream()
          .map(each -> new String(each, UTF_8))
          .collect(Collectors.joining(":"));
    } catch (RedisReplyException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /**
   * Returns whether this is Redis 7 or later, which has sharded pub/sub and answers ASK only if the
   * node has none of a command's keys.
   */
  public boolean isAtLeastVersion7() {
    return version != null && version.major() >= 7;
  }
}
