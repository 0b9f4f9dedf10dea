/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.LeaseInspection;
import dev.paddock.LeaseInspection.Verdict;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.redis.internal.store.StoredForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one lease.
 *
 * @param waiting the number of waiting processes (at most 1 for a Redlock), or null if unknown
 * @param atMillis when the snapshot was taken, on this host's clock
 */
record LeaseView(
    LeaseInspection inspection, @Nullable Integer waiting, boolean redlock, long atMillis) {

  /**
   * Stands for the remaining time of a lease whose key has no TTL. Paddock never creates such a
   * key.
   */
  private static final Duration NO_EXPIRY = Duration.ofMillis(Long.MAX_VALUE);

  private static Duration remainingTimeOn(LeaseInspection.Node node) {
    return node.owner() != null && node.remaining().isZero() ? NO_EXPIRY : node.remaining();
  }

  private boolean neverExpires() {
    return remaining().equals(NO_EXPIRY);
  }

  /**
   * The JSON output for one server.
   *
   * @param token a string, because tokens are too large for JavaScript numbers
   * @param remainingMillis -1 if the lease never expires
   */
  record Node(
      String node,
      @Nullable String owner,
      String token,
      long remainingMillis,
      @Nullable String error,
      @Nullable String holder) {}

  /** The JSON output. */
  record Report(
      String name,
      Verdict verdict,
      @Nullable Integer waiting,
      List<Node> nodes,
      long atMillis,
      String redisKey) {}

  Report report() {
    return new Report(
        inspection.name(),
        inspection.verdict(),
        waiting,
        inspection.nodes().stream()
            .map(node ->
                new Node(
                    address(node),
                    node.owner(),
                    Long.toString(node.token()),
                    remainingTimeOn(node).equals(NO_EXPIRY) ? -1 : node.remaining().toMillis(),
                    node.error(),
                    node.holder()))
            .toList(),
        atMillis,
        redisKey());
  }

  private String redisKey() {
    String name = inspection.name();
    return new String(
        redlock ? StoredForm.redlockLeaseKey(name) : StoredForm.leaseKey(name), UTF_8);
  }

  int exitCode() {
    return switch (inspection.verdict()) {
      case HELD -> ExitCodes.OK;
      case FREE -> ExitCodes.NEGATIVE_RESULT;
      case SPLIT, TWO_HOLDERS -> ExitCodes.FAULT;
      case UNKNOWN -> ExitCodes.UNREACHABLE;
    };
  }

  List<String> owners() {
    List<String> owners = new ArrayList<>();
    for (LeaseInspection.Node node : inspection.nodes()) {
      if (node.owner() != null && !owners.contains(node.owner())) {
        owners.add(node.owner());
      }
    }
    return owners;
  }

  /**
   * Returns the time until the lease expires. For a Redlock, that is when it loses its majority.
   */
  Duration remaining() {
    List<Duration> lives =
        inspection.nodes().stream()
            .filter(node -> node.owner() != null)
            .map(LeaseView::remainingTimeOn)
            .sorted()
            .toList();
    if (lives.isEmpty()) {
      return Duration.ZERO;
    }
    int majority = inspection.nodes().size() / 2 + 1;
    return redlock && lives.size() >= majority
        ? lives.get(lives.size() - majority)
        : lives.get(lives.size() - 1);
  }

  String summary() {
    int nodes = inspection.nodes().size();
    long holding = inspection.nodes().stream().filter(node -> node.owner() != null).count();
    String of = redlock ? " on " + holding + " of " + nodes + " servers" : "";
    return switch (inspection.verdict()) {
      case FREE -> "free";
      case HELD ->
          "held by "
              + owners().get(0)
              + of
              + (neverExpires()
                  ? ", forever: its key has no TTL"
                  : ", for " + Durations.format(remaining()) + " unless extended");
      case SPLIT ->
          "not held: the servers are split between "
              + owners().size()
              + " owners, none with a majority";
      case TWO_HOLDERS ->
          "TWO HOLDERS: "
              + String.join(" and ", owners())
              + "; the resource has to refuse the one with the smaller token";
      case UNKNOWN -> "unknown: too few servers are reachable";
    };
  }

  /** Returns a string that changes when the lease changes, ignoring its remaining time. */
  String fingerprint() {
    StringBuilder state = new StringBuilder(inspection.verdict().name());
    for (LeaseInspection.Node node : inspection.nodes()) {
      state
          .append('|')
          .append(Objects.requireNonNullElse(node.owner(), "-"))
          .append(' ')
          .append(node.token())
          .append(remainingTimeOn(node).equals(NO_EXPIRY) ? " for ever" : "")
          .append(' ')
          .append(Objects.requireNonNullElse(node.error(), ""));
    }
    return state.append('|').append(waiting).toString();
  }

  String waitersAndHolders() {
    return Stream.concat(Stream.of(waitingText()), holders()).collect(Collectors.joining(", "));
  }

  private Stream<String> holders() {
    return inspection.nodes().stream()
        .map(LeaseInspection.Node::holder)
        .filter(Objects::nonNull)
        .distinct()
        .map(holder -> "holder: " + holder.replaceAll("\\p{Cc}", "?"));
  }

  void print(Terminal terminal) {
    String style =
        switch (inspection.verdict()) {
          case FREE, HELD -> "bold";
          case SPLIT, UNKNOWN -> "fg(yellow),bold";
          case TWO_HOLDERS -> "fg(red),bold";
        };
    terminal.printStyled(inspection.name() + ": ", style, summary(), "");
    holders().forEach(terminal::println);
    terminal.println(waitingText());
    terminal.println("Redis key: " + redisKey());
    terminal.println("");
    terminal.println(formatRow("server", "owner", "token", "remaining"));
    for (LeaseInspection.Node node : inspection.nodes()) {
      boolean held = node.owner() != null;
      terminal.println(
          formatRow(
              address(node),
              held ? String.valueOf(node.owner()) : node.error() == null ? "nobody" : "?",
              held ? Long.toString(node.token()) : "",
              held ? formatRemaining(remainingTimeOn(node)) : ""));
      if (node.error() != null) {
        terminal.printStyled("  ", "fg(yellow)", node.error(), "");
      }
    }
  }

  /**
   * Returns the server's address without the connection number, which changes on every reconnect.
   */
  private static String address(LeaseInspection.Node node) {
    return node.node().replaceFirst(", connection [0-9]+$", "");
  }

  private static String formatRemaining(Duration remaining) {
    return remaining.equals(NO_EXPIRY) ? "no TTL!" : Durations.format(remaining);
  }

  private String waitingText() {
    if (waiting == null) {
      return "waiters unknown";
    }
    if (redlock) {
      return waiting == 0 ? "no waiters" : "at least one waiter";
    }
    return switch (waiting) {
      case 0 -> "no waiters";
      case 1 -> "1 waiting process";
      default -> waiting + " waiting processes";
    };
  }

  private static String formatRow(String node, String owner, String token, String remaining) {
    return String.format(Locale.ROOT, "  %-22s %-32s  %-19s  %s", node, owner, token, remaining)
        .stripTrailing();
  }
}
