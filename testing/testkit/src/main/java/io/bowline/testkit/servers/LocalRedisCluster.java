// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static io.bowline.testkit.servers.RedisNodeLauncher.port;
import static io.bowline.testkit.servers.RedisNodeLauncher.repeatUntilAnswerHas;
import static io.bowline.testkit.servers.RedisNodeLauncher.sendCommand;

import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * A Redis Cluster of three shards, each with a primary and a replica, as child processes on free
 * loopback ports. Shard 0 has the first third of the slots. Tests can kill and pause each node;
 * {@link #close} removes them and their data.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRedisCluster implements AutoCloseable {
  /** The number of shards; their numbers start at 0. */
  public static final int SHARDS = 3;

  private static final int HASH_SLOT_COUNT = 16_384;

  private final RedisNodeLauncher processes = new RedisNodeLauncher();

  /**
   * All nodes of the cluster: first the primary of each shard, then the replicas in the same order.
   */
  private final List<BrokerServer> primariesThenReplicas = new ArrayList<>();

  private LocalRedisCluster() {}

  /**
   * Starts a new cluster, in about 5 s. It gives a failed primary {@link Patience#limit} to return,
   * so a busy machine causes no failover: see {@link #promote} and {@link #failOverAfter}.
   *
   * @throws IllegalStateException if Redis is not installed, or does not serve clients in time
   */
  public static LocalRedisCluster startNew() {
    return LocalServer.startOrCloseOnFailure(new LocalRedisCluster(), LocalRedisCluster::startAll);
  }

  private void startAll() {
    for (int bus : FreePorts.take(2 * SHARDS)) {
      BrokerServer node = processes.start("--cluster-enabled", "yes", "--cluster-port", "" + bus);
      repeatUntilAnswerHas(
          node, "CLUSTER SET-CONFIG-EPOCH " + (primariesThenReplicas.size() + 1), "+OK");
      int shard = primariesThenReplicas.size();
      if (shard < SHARDS) {
        repeatUntilAnswerHas(
            node,
            "CLUSTER ADDSLOTSRANGE " + firstSlot(shard) + " " + (firstSlot(shard + 1) - 1),
            "+OK");
      }
      primariesThenReplicas.forEach(other ->
          repeatUntilAnswerHas(other, "CLUSTER MEET 127.0.0.1 " + port(node) + " " + bus, "+OK"));
      primariesThenReplicas.add(node);
    }
    failOverAfter(Patience.limit());
    List<String> ids =
        primariesThenReplicas.subList(0, SHARDS).stream()
            .map(node -> sendCommand(node, "CLUSTER MYID"))
            .toList();
    for (int shard = 0; shard < SHARDS; shard++) {
      repeatUntilAnswerHas(replica(shard), "CLUSTER REPLICATE " + ids.get(shard), "+OK");
    }
    for (BrokerServer node : primariesThenReplicas) {
      repeatUntilAnswerHas(node, "CLUSTER INFO", "cluster_state:ok");
      ids.forEach(id -> repeatUntilAnswerHas(node, "CLUSTER NODES", "slave " + id));
    }
    IntStream.range(0, SHARDS).forEach(this::awaitReplicated);
  }

  private static int firstSlot(int shard) {
    return Math.floorDiv(HASH_SLOT_COUNT * shard + SHARDS - 1, SHARDS);
  }

  /** The shard that has a slot, from 0 to 16,383. */
  public static int shardOf(int slot) {
    return Objects.checkIndex(slot, HASH_SLOT_COUNT) * SHARDS / HASH_SLOT_COUNT;
  }

  /** The address of all nodes for Bowline: {@code redis://127.0.0.1:<port>,127.0.0.1:<port>,…}. */
  public String address() {
    return "redis://" + RedisNodeLauncher.formatHostsAndPorts(primariesThenReplicas);
  }

  /** The node that a shard has as its primary at the start, or since the last {@link #promote}. */
  public BrokerServer primary(int shard) {
    return primariesThenReplicas.get(Objects.checkIndex(shard, SHARDS));
  }

  /** Returns the node of a shard that is not its {@link #primary}. */
  public BrokerServer replica(int shard) {
    return primariesThenReplicas.get(SHARDS + Objects.checkIndex(shard, SHARDS));
  }

  /** Waits until the replica of a shard has all that its primary has confirmed so far. */
  public void awaitReplicated(int shard) {
    RedisNodeLauncher.awaitReplicated(primary(shard), replica(shard));
  }

  /** Makes the replica of a shard its primary at once, whether or not the old primary runs. */
  public void promote(int shard) {
    repeatUntilAnswerHas(replica(shard), "CLUSTER FAILOVER TAKEOVER", "+OK");
    Collections.swap(primariesThenReplicas, shard, SHARDS + shard);
  }

  /** Lets the cluster itself replace a primary that is silent for this long. All nodes must run. */
  public void failOverAfter(Duration nodeTimeout) {
    primariesThenReplicas.forEach(node ->
        repeatUntilAnswerHas(
            node, "CONFIG SET cluster-node-timeout " + nodeTimeout.toMillis(), "+OK"));
  }

  /** Ends the nodes and deletes their data. */
  @Override
  public void close() {
    processes.close();
  }
}
