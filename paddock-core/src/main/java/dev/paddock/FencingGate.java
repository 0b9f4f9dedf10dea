/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.ConcurrentHashMap;

/**
 * Protects an in-process resource, such as a file or a device, from holders of old leases by
 * comparing fencing tokens in memory.
 *
 * <pre>{@code
 * FencingGate gate = new FencingGate(); // shared by all writers
 *
 * FenceOutcome outcome = gate.pass("report", lease, () -> Files.writeString(path, text));
 * }</pre>
 *
 * <p>A write is rejected if its token is smaller than the last accepted one, or equal but from
 * another lease. Tokens are not shared between gates and are lost on restart. For a database, use
 * {@code FencedRow} or {@code FenceTable} from {@code paddock-jdbc}.
 *
 * <p>If the new state depends on the old one, read it inside the {@link Write}, or call {@code
 * pass} with an empty write before you read. Otherwise a stale holder can write between your read
 * and your write, and its update is lost.
 *
 * <p>This class is thread-safe. Writes to one resource run one at a time, each on its calling
 * thread. The gate keeps a small entry for each resource and never removes it.
 */
public final class FencingGate {
  private final ConcurrentHashMap<String, ResourceFence> fences = new ConcurrentHashMap<>();

  /** Creates a gate that has not accepted any token yet. */
  public FencingGate() {}

  private static final class ResourceFence {
    final Object lock = new Object();
    long highestToken;
    String lastLeaseId = "";
  }

  /** A write to the resource. */
  @FunctionalInterface
  public interface Write<X extends Exception> {
    /**
     * Performs the write.
     *
     * @throws X if the write fails
     */
    void run() throws X;
  }

  /**
   * Runs a write unless the lease's token has been superseded.
   *
   * @param resource the name of the protected resource
   * @param lease supplies the token; its validity is not checked
   * @param write the write; the token counts as accepted even if it throws
   * @throws X if the write fails
   */
  public <X extends Exception> FenceOutcome pass(String resource, Lease lease, Write<X> write)
      throws X {
    return pass(resource, lease.fencingToken(), lease.uniqueId(), write);
  }

  /**
   * Like {@link #pass(String, Lease, Write)}, for a token that was received without its lease.
   *
   * @param resource the name of the protected resource
   * @param token the {@linkplain Lease#fencingToken() fencing token}; at least 1
   * @param uniqueId the {@linkplain Lease#uniqueId() unique ID} of the token's lease
   * @param write the write; the token counts as accepted even if it throws
   * @throws X if the write fails
   * @throws IllegalArgumentException if the token is less than 1
   */
  public <X extends Exception> FenceOutcome pass(
      String resource, long token, String uniqueId, Write<X> write) throws X {
    requireNonNull(resource, "resource");
    requireNonNull(uniqueId, "uniqueId");
    requireNonNull(write, "write");
    checkToken(token);
    ResourceFence fence = fences.computeIfAbsent(resource, r -> new ResourceFence());
    synchronized (fence.lock) {
      if (token < fence.highestToken
          || (token == fence.highestToken && !uniqueId.equals(fence.lastLeaseId))) {
        return new FenceOutcome.Rejected(token, fence.highestToken);
      }
      fence.highestToken = token;
      fence.lastLeaseId = uniqueId;
      write.run();
      return new FenceOutcome.Accepted(token);
    }
  }

  /**
   * Rejects all tokens up to and including this one from now on. When you change the lock store,
   * pass the {@link LeaseLock#tokenFloor} of the new token epoch to reject holders from the old
   * store.
   *
   * @param resource the name of the protected resource
   * @param floor the greatest token to reject; at least 1. It has no effect if it is below the last
   *     accepted token or an earlier floor.
   * @throws IllegalArgumentException if it is less than 1
   */
  public void raiseFloor(String resource, long floor) {
    requireNonNull(resource, "resource");
    checkToken(floor);
    ResourceFence fence = fences.computeIfAbsent(resource, r -> new ResourceFence());
    synchronized (fence.lock) {
      if (floor >= fence.highestToken) {
        fence.highestToken = floor;
        fence.lastLeaseId = "";
      }
    }
  }

  private static void checkToken(long token) {
    if (token < 1) {
      throw new IllegalArgumentException("a fencing token is at least 1, is " + token);
    }
  }
}
