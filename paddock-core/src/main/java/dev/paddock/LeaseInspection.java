/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A report of who holds a lease, from {@link LeaseLock#inspect}. Use it only for diagnostics,
 * because it may already be outdated.
 *
 * @param verdict the combined state of all nodes
 * @param nodes the state of each node, in configuration order
 */
public record LeaseInspection(String name, Verdict verdict, List<Node> nodes) {

  /** The state of a lease across all nodes. */
  public enum Verdict {
    /** No node that responded has a holder. */
    FREE,
    /** One owner holds the lease on the only node, or on a majority of nodes. */
    HELD,
    /**
     * Some nodes have a holder, but no holder has a majority. An attempt to acquire the lease is in
     * progress or has left records behind.
     */
    SPLIT,
    /**
     * Two owners hold the lease, for example after a failover. Only fencing tokens protect the
     * resource in this state.
     */
    TWO_HOLDERS,
    /** Too few nodes responded. */
    UNKNOWN
  }

  /**
   * The state of a lease on one node.
   *
   * @param node the address of the node
   * @param owner the {@linkplain Lease#uniqueId() unique ID} of the lease; null if there is no
   *     lease or the node did not respond
   * @param token the fencing token; 0 if there is no lease
   * @param remaining the time until the lease expires; zero if there is no lease, or if its record
   *     has no expiry
   * @param clockOffset how far the node's clock is ahead of this process's wall clock, accurate to
   *     half a round trip; null if the node does not report its time
   * @param error why the node did not respond or may not vote; null if it is healthy
   * @param holder the label of the holding process; null if there is none or it stored no label
   */
  public record Node(
      String node,
      @Nullable String owner,
      long token,
      Duration remaining,
      @Nullable Duration clockOffset,
      @Nullable String error,
      @Nullable String holder) {
    /** Rejects a null node address or remaining time. */
    public Node {
      requireNonNull(node, "node");
      requireNonNull(remaining, "remaining");
    }
  }

  /** Rejects null values, and copies the list of nodes. */
  public LeaseInspection {
    requireNonNull(name, "name");
    requireNonNull(verdict, "verdict");
    nodes = List.copyOf(nodes);
  }

  /**
   * Merges this report with one for the same lease from another server, such as a former primary
   * that still responds after a failover.
   *
   * @return a report with the nodes of both. If either report says {@code TWO_HOLDERS}, or both say
   *     {@code HELD} with different owners, the verdict is {@code TWO_HOLDERS}. Otherwise, if
   *     either report says {@code UNKNOWN}, the verdict is {@code UNKNOWN}.
   * @throws IllegalArgumentException if the other report is for a different lease
   */
  public LeaseInspection beside(LeaseInspection other) {
    if (!name.equals(other.name)) {
      throw new IllegalArgumentException(
          "a report of the lease " + other.name + " cannot be merged with one of " + name);
    }
    List<Node> all = new ArrayList<>(nodes);
    all.addAll(other.nodes);
    long holders = all.stream().map(Node::owner).filter(Objects::nonNull).distinct().count();
    return new LeaseInspection(name, mergeVerdicts(verdict, other.verdict, holders), all);
  }

  private static Verdict mergeVerdicts(Verdict one, Verdict other, long holders) {
    if (one == Verdict.TWO_HOLDERS || other == Verdict.TWO_HOLDERS) {
      return Verdict.TWO_HOLDERS;
    }
    if (one == Verdict.HELD && other == Verdict.HELD) {
      return holders > 1 ? Verdict.TWO_HOLDERS : Verdict.HELD;
    }
    if (one == Verdict.UNKNOWN || other == Verdict.UNKNOWN) {
      return Verdict.UNKNOWN;
    }
    if (one == Verdict.HELD || other == Verdict.HELD) {
      return Verdict.HELD;
    }
    return one == Verdict.SPLIT || other == Verdict.SPLIT ? Verdict.SPLIT : Verdict.FREE;
  }
}
