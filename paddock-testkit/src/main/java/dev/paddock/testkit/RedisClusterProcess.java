/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.testkit.internal.ClusterSlots;
import dev.paddock.testkit.internal.ServerPolling;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Starts a real Redis Cluster for failover and resharding tests: three masters with one replica
 * each, on free loopback ports.
 *
 * <pre>{@code
 * try (RedisClusterProcess cluster = RedisClusterProcess.start();
 *     Paddock paddock = Paddock.connect(cluster.uri())) {
 *   cluster.migrate(42, cluster.otherMaster(42)).run();
 * }
 * }</pre>
 *
 * <p>A failed node is detected after two seconds ({@code cluster-node-timeout}), and its replica
 * takes over a few seconds later. The server binary is chosen as for {@link RedisServerProcess} and
 * must be version 6.2 or later.
 *
 * <p>This class is thread-safe. Methods that wait time out after two minutes. {@link #close()}
 * stops all nodes, and any that are still running when the JVM exits are killed.
 *
 * @since 0.1.0
 */
public final class RedisClusterProcess implements AutoCloseable {
  /** The number of hash slots in a cluster. */
  public static final int SLOTS = 16384;

  private static final int MASTER_COUNT = 3;
  private static final int NODE_COUNT = 2 * MASTER_COUNT;

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final List<RedisServerProcess> nodes = new ArrayList<>();
  private final RedisConsole console = new ClusterConsole();

  private RedisClusterProcess() {}

  /**
   * Starts a cluster, and waits until it is {@linkplain #awaitStable() stable}.
   *
   * @param settings additional command-line arguments for each node
   * @throws IllegalStateException if the cluster fails to start
   */
  public static RedisClusterProcess start(String... settings) {
    return start(RedisServerProcess.resolveBinary(), settings);
  }

  /** Like {@link #start(String...)}, with the given server binary. */
  public static RedisClusterProcess start(Path program, String... settings) {
    RedisClusterProcess cluster = new RedisClusterProcess();
    try {
      cluster.startNodes(program, settings);
      cluster.formCluster();
      cluster.awaitStable();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void startNodes(Path program, String... settings) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--cluster-enabled",
                "yes",
                "--cluster-node-timeout",
                "2000",
                "--repl-diskless-sync-delay",
                "0"));
    all.addAll(List.of(settings));
    for (int i = 0; i < NODE_COUNT; i++) {
      nodes.add(RedisServerProcess.start(program, all.toArray(new String[0])));
    }
  }

  private void formCluster() {
    for (int i = 0; i < NODE_COUNT; i++) {
      nodes.get(i).console().command("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
    }
    for (int i = 0; i < MASTER_COUNT; i++) {
      addSlots(nodes.get(i), i * SLOTS / MASTER_COUNT, (i + 1) * SLOTS / MASTER_COUNT);
    }
    for (int i = 1; i < NODE_COUNT; i++) {
      nodes.get(0).console().command("CLUSTER", "MEET", "127.0.0.1", nodes.get(i).port());
    }
    for (RedisServerProcess node : nodes) {
      await(
          "all nodes to know each other",
          () ->
              clusterInfoHas(node, "cluster_known_nodes:" + NODE_COUNT)
                  && !readClusterNodes(node).contains("handshake"));
    }
    for (int i = MASTER_COUNT; i < NODE_COUNT; i++) {
      String master = readNodeId(nodes.get(i - MASTER_COUNT));
      nodes.get(i).console().command("CLUSTER", "REPLICATE", master);
    }
  }

  /** Assigns a range of slots with ADDSLOTS, because Redis 6.2 does not have ADDSLOTSRANGE. */
  private static void addSlots(RedisServerProcess node, int from, int to) {
    List<Object> words = new ArrayList<>(List.of("CLUSTER", "ADDSLOTS"));
    for (int slot = from; slot < to; slot++) {
      words.add(slot);
    }
    node.console().command(words.toArray());
  }

  /**
   * Waits until all slots are served, all running nodes agree on each slot's owner, and each
   * running replica is connected to its master.
   *
   * @throws IllegalStateException if that takes more than two minutes
   */
  public void awaitStable() {
    await("the cluster to become stable", this::isStable);
  }

  private boolean isStable() {
    String owners = null;
    for (RedisServerProcess node : runningNodes()) {
      String info = node.console().text("INFO", "replication");
      boolean replica = info.contains("role:slave");
      if (!clusterInfoHas(node, "cluster_state:ok")
          || !clusterInfoHas(node, "cluster_slots_ok:" + SLOTS)
          || (replica && !info.contains("master_link_status:up"))) {
        return false;
      }
      String seen = topologySeenBy(node);
      if (owners != null && !owners.equals(seen)) {
        return false;
      }
      owners = seen;
    }
    return true;
  }

  /** Describes the roles and slots of all healthy nodes, as the given node sees them. */
  private static String topologySeenBy(RedisServerProcess node) {
    return readClusterNodes(node)
        .lines()
        .filter(line -> !line.contains("fail"))
        .map(RedisClusterProcess::describeNode)
        .sorted()
        .collect(Collectors.joining("\n"));
  }

  private static String describeNode(String line) {
    String[] words = line.split(" ", -1);
    StringBuilder owner = new StringBuilder(words[0]);
    owner.append(words[2].contains("master") ? " master" : " of " + words[3]);
    for (int i = 8; i < words.length; i++) {
      if (!words[i].startsWith("[")) {
        owner.append(' ').append(words[i]);
      }
    }
    return owner.toString();
  }

  private static boolean clusterInfoHas(RedisServerProcess node, String line) {
    return node.console().text("CLUSTER", "INFO").contains(line + "\r\n");
  }

  private static String readClusterNodes(RedisServerProcess node) {
    return node.console().text("CLUSTER", "NODES");
  }

  private static String readNodeId(RedisServerProcess node) {
    return node.console().text("CLUSTER", "MYID");
  }

  private List<RedisServerProcess> runningNodes() {
    List<RedisServerProcess> running =
        nodes.stream().filter(RedisServerProcess::isRunning).collect(Collectors.toList());
    if (running.isEmpty()) {
      throw new IllegalStateException("no cluster node is running");
    }
    return running;
  }

  /**
   * Returns all nodes: the three that began as masters, then their replicas in the same order.
   *
   * @return an unmodifiable list
   */
  public List<RedisServerProcess> nodes() {
    return List.copyOf(nodes);
  }

  /** Returns a URI that lists all nodes, {@code redis://127.0.0.1:port,127.0.0.1:port,...}. */
  public String uri() {
    return nodes.stream()
        .map(node -> "127.0.0.1:" + node.port())
        .collect(Collectors.joining(",", "redis://", ""));
  }

  /**
   * Returns a console for the whole cluster. Most commands are routed by their first argument,
   * which is taken as the key. {@code KEYS}, {@code CONFIG}, {@code FLUSHALL}, {@code SCRIPT} and
   * {@code CLIENT} go to all masters, and {@code ACL} to all running nodes.
   */
  public RedisConsole console() {
    return console;
  }

  /** Returns the slot of a key, from 0 to 16383. */
  public static int slotOf(byte[] key) {
    return ClusterSlots.of(key);
  }

  /**
   * Returns the running node that considers itself the master of a key's slot.
   *
   * @throws IllegalStateException if there is none
   */
  public RedisServerProcess masterOf(byte[] key) {
    return masterOfSlot(slotOf(key));
  }

  /**
   * Returns the running node that considers itself the master of a slot.
   *
   * @param slot 0 to 16383
   * @throws IllegalStateException if there is none
   */
  public RedisServerProcess masterOfSlot(int slot) {
    RedisServerProcess found = findMaster(slot);
    if (found == null) {
      throw new IllegalStateException("slot " + slot + " has no master");
    }
    return found;
  }

  private @Nullable RedisServerProcess findMaster(int slot) {
    for (RedisServerProcess node : runningNodes()) {
      for (String line : readClusterNodes(node).split("\n", -1)) {
        String[] words = line.split(" ", -1);
        if (words.length > 8 && words[2].equals("myself,master") && servesSlot(words, slot)) {
          return node;
        }
      }
    }
    return null;
  }

  private static boolean servesSlot(String[] words, int slot) {
    for (int i = 8; i < words.length; i++) {
      if (words[i].startsWith("[")) {
        continue;
      }
      String[] ends = words[i].split("-", 2);
      if (Integer.parseInt(ends[0]) <= slot && slot <= Integer.parseInt(ends[ends.length - 1])) {
        return true;
      }
    }
    return false;
  }

  /** Returns the running masters that serve slots, in no particular order. */
  public List<RedisServerProcess> masters() {
    return runningNodes().stream()
        .filter(
            node -> readClusterNodes(node).lines().anyMatch(RedisClusterProcess::isServingMaster))
        .collect(Collectors.toList());
  }

  private static boolean isServingMaster(String line) {
    String[] words = line.split(" ", -1);
    return words.length > 8 && words[2].equals("myself,master");
  }

  /**
   * Returns a running master that does not own the slot, to use as a migration target.
   *
   * @param slot 0 to 16383
   */
  public RedisServerProcess otherMaster(int slot) {
    long pid = masterOfSlot(slot).pid();
    return masters().stream().filter(node -> node.pid() != pid).findFirst().orElseThrow();
  }

  /**
   * Kills the master of a key (SIGKILL). Its replica takes over within seconds; {@link
   * #awaitMaster} waits for that.
   *
   * @return the node that was killed; it can be restarted, and becomes a replica
   */
  public RedisServerProcess killMasterOf(byte[] key) {
    RedisServerProcess master = masterOf(key);
    master.kill();
    return master;
  }

  /** Waits until the cluster is stable and the key has a running master. Returns that master. */
  public RedisServerProcess awaitMaster(byte[] key) {
    await("a master of slot " + slotOf(key), () -> findMaster(slotOf(key)) != null);
    awaitStable();
    return masterOf(key);
  }

  /**
   * Prepares a slot migration. Nothing happens until you call {@link SlotMigration#begin()} or
   * {@link SlotMigration#run()}.
   *
   * @param slot 0 to 16383
   * @param target the master that receives the slot
   */
  public SlotMigration migrate(int slot, RedisServerProcess target) {
    return new SlotMigration(slot, masterOfSlot(slot), target);
  }

  /**
   * A slot migration that runs step by step, so that a test can observe clients between the steps.
   *
   * <p>After {@link #begin()}, the slot's old master replies ASK for keys that it does not have,
   * and TRYAGAIN if it has only some of a command's keys. The new master serves the redirected
   * commands. After {@link #finish()}, the old master replies MOVED.
   *
   * @since 0.1.0
   */
  public final class SlotMigration {
    private final int slot;
    private final RedisServerProcess source;
    private final RedisServerProcess target;

    private SlotMigration(int slot, RedisServerProcess source, RedisServerProcess target) {
      this.slot = slot;
      this.source = source;
      this.target = target;
    }

    /** Marks the slot as importing on its new master and as migrating on its old master. */
    public void begin() {
      target.console().command("CLUSTER", "SETSLOT", slot, "IMPORTING", readNodeId(source));
      source.console().command("CLUSTER", "SETSLOT", slot, "MIGRATING", readNodeId(target));
    }

    /**
     * Moves the given keys, skipping those that do not exist.
     *
     * @param keys keys of the slot
     */
    public void move(byte[]... keys) {
      List<Object> words =
          new ArrayList<>(
              List.of("MIGRATE", "127.0.0.1", target.port(), "", 0, TIMEOUT.toMillis(), "KEYS"));
      words.addAll(List.of(keys));
      source.console().command(words.toArray());
    }

    /** Moves all remaining keys of the slot. */
    public void moveAll() {
      while (true) {
        List<?> keys =
            (List<?>)
                requireNonNull(
                    source.console().command("CLUSTER", "GETKEYSINSLOT", slot, 100), "keys");
        if (keys.isEmpty()) {
          return;
        }
        move(keys.stream().map(byte[].class::cast).toArray(byte[][]::new));
      }
    }

    /**
     * Assigns the slot to the target, and waits until all nodes agree. All keys must have been
     * moved.
     */
    public void finish() {
      String id = readNodeId(target);
      target.console().command("CLUSTER", "SETSLOT", slot, "NODE", id);
      source.console().command("CLUSTER", "SETSLOT", slot, "NODE", id);
      awaitStable();
    }

    /** Runs the whole migration. */
    public void run() {
      begin();
      moveAll();
      finish();
    }
  }

  private static void await(String what, BooleanSupplier condition) {
    ServerPolling.await(TIMEOUT, what, condition);
  }

  /** Stops all nodes and deletes their directories. Calling it again has no effect. */
  @Override
  public void close() {
    // Kill the replicas first, so that none is left to take over when its master dies.
    for (int i = nodes.size() - 1; i >= 0; i--) {
      nodes.get(i).kill();
      nodes.get(i).close();
    }
  }

  private final class ClusterConsole implements RedisConsole {
    @Override
    public @Nullable Object command(Object... words) {
      return switch (words[0].toString().toUpperCase(Locale.ROOT)) {
        case "ACL" -> sendToAll(runningNodes(), words);
        case "CONFIG", "FLUSHALL", "SCRIPT", "CLIENT" -> sendToAll(masters(), words);
        case "KEYS" -> collectKeys(words);
        case "TIME" -> masters().get(0).console().command(words);
        default -> masterOf(firstKey(words)).console().command(words);
      };
    }

    private List<@Nullable Object> collectKeys(Object... words) {
      List<@Nullable Object> keys = new ArrayList<>();
      for (RedisServerProcess node : masters()) {
        keys.addAll((List<?>) requireNonNull(node.console().command(words), "keys"));
      }
      return keys;
    }

    private static byte[] firstKey(Object... words) {
      return words[1] instanceof byte[] bytes ? bytes : words[1].toString().getBytes(UTF_8);
    }

    private @Nullable Object sendToAll(List<RedisServerProcess> targets, Object... words) {
      Object reply = null;
      for (RedisServerProcess node : targets) {
        reply = node.console().command(words);
      }
      return reply;
    }
  }
}
