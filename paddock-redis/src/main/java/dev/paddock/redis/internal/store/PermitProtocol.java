/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.protocol.PermitListener;
import dev.paddock.internal.cache.protocol.PermitReply;
import dev.paddock.internal.cache.protocol.PermitRequest;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The arguments, replies and notifications of {@code permits.lua}. */
final class PermitProtocol {
  private static final Pattern REPLY_PATTERN =
      Pattern.compile(
          "PERMITS [0-9]+ [0-9]+ ([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9}) ([NRF]) (.*)");
  private static final Pattern PROCESS_COUNT_PATTERN = Pattern.compile("[0-9]{1,9}");

  private PermitProtocol() {}

  static byte[][] arguments(PermitRequest request, byte[] publishMode) {
    StringBuilder report = new StringBuilder(request.process()).append(' ');
    long[] numbers = {
      request.sequence(),
      request.leaseMillis(),
      request.permits(),
      request.holding(),
      request.foreground(),
      request.wanted()
    };
    for (long number : numbers) {
      report.append(number).append(' ');
    }
    for (String wait : request.waits()) {
      report.append(wait).append(',');
    }
    return new byte[][] {
      report.toString().getBytes(US_ASCII),
      ScriptArguments.unpaddedMillis(request.knownProcesses()),
      ScriptArguments.unpaddedMillis(request.membershipMillis()),
      publishMode
    };
  }

  static PermitReply decodeReply(@Nullable List<byte[]> reply, ReplyParser.ServerTimeListener clock)
      throws ReplyParser.MalformedReply {
    return ReplyParser.decode(reply, clock, (status, rest) -> parse(requireNonNull(reply).get(0)));
  }

  private static PermitReply parse(byte[] reply) throws ReplyParser.MalformedReply {
    Matcher parts = REPLY_PATTERN.matcher(new String(reply, US_ASCII));
    if (!parts.matches()) {
      throw new ReplyParser.MalformedReply("it does not describe permits");
    }
    return new PermitReply(
        Integer.parseInt(parts.group(1)),
        Integer.parseInt(parts.group(2)),
        Integer.parseInt(parts.group(3)),
        Long.parseLong(parts.group(4)),
        !parts.group(5).equals("N"),
        parts.group(5).equals("F"),
        parts.group(6).isEmpty() ? List.of() : List.of(parts.group(6).split(",")));
  }

  /**
   * Tells the listener how many processes share the load limit. If the message names this process
   * or has no process count, the listener is also asked to report this process's permits to Redis.
   */
  static void notifyListener(byte[] message, String process, PermitListener listener) {
    String text = new String(message, US_ASCII);
    Matcher count = PROCESS_COUNT_PATTERN.matcher(text);
    int processes = count.lookingAt() ? Integer.parseInt(count.group()) : 0;
    listener.changed(processes, processes == 0 || text.contains(process));
  }
}
