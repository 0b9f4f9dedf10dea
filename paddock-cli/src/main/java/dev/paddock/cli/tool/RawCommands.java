/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.util.List;
import java.util.Locale;

/** Sends commands without assuming the type of their replies, which differs between servers. */
public final class RawCommands {
  private RawCommands() {}

  /** Sends a command and returns the elements of its reply. */
  public static List<Object> send(
      StatefulRedisConnection<byte[], byte[]> connection, String command, List<String> arguments) {
    CommandArgs<byte[], byte[]> args = new CommandArgs<>(ByteArrayCodec.INSTANCE);
    arguments.forEach(argument -> args.add(argument.getBytes(UTF_8)));
    return connection
        .sync()
        .dispatch(
            CommandType.valueOf(command.toUpperCase(Locale.ROOT)),
            new NestedMultiOutput<>(ByteArrayCodec.INSTANCE),
            args);
  }

  /** Returns the server's time. Redis answers with strings, Dragonfly with integers. */
  public static long timeMicros(StatefulRedisConnection<byte[], byte[]> connection) {
    List<Object> time = send(connection, "TIME", List.of());
    return number(time.get(0)) * 1_000_000 + number(time.get(1));
  }

  private static long number(Object element) {
    return element instanceof byte[] digits
        ? Long.parseLong(new String(digits, UTF_8))
        : (Long) element;
  }
}
