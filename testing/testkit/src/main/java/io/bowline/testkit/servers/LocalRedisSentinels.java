// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static io.bowline.testkit.servers.RedisNodeLauncher.port;
import static io.bowline.testkit.servers.RedisNodeLauncher.repeatUntilAnswerHas;

import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A Redis primary, its replica and three sentinels with a quorum of two, as child processes on free
 * loopback ports. Tests can kill and pause each; {@link #close} removes them and their data.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRedisSentinels implements AutoCloseable {
  private static final int SENTINEL_COUNT = 3;
  private static final String MASTER_NAME = "bowline";

  private final RedisNodeLauncher processes = new RedisNodeLauncher();
  private final List<BrokerServer> primaryAndReplica = new ArrayList<>();
  private final List<BrokerServer> sentinels = new ArrayList<>();

  private LocalRedisSentinels() {}

  /**
   * Starts a new set-up, in about 3 s. The sentinels give a failed primary {@link Patience#limit}
   * to return, so a busy machine causes no failover: see {@link #promote} and {@link
   * #failOverAfter}.
   *
   * @throws IllegalStateException if Redis is not installed, or does not serve clients in time
   */
  public static LocalRedisSentinels startNew() {
    return LocalServer.startOrCloseOnFailure(
        new LocalRedisSentinels(), LocalRedisSentinels::startAll);
  }

  private void startAll() {
    primaryAndReplica.add(processes.start());
    primaryAndReplica.add(processes.start("--replicaof", "127.0.0.1", "" + port(primary())));
    awaitReplicated();
    for (int i = 0; i < SENTINEL_COUNT; i++) {
      sentinels.add(
          processes.registerForClosing(
              LocalRedis.startSentinel(MASTER_NAME, port(primary()), 2, Patience.limit())));
    }
    sentinels.forEach(
        one -> repeatUntilAnswerHas(one, "INFO sentinel", "slaves=1,sentinels=" + SENTINEL_COUNT));
  }

  /** The address for Bowline: {@code redis-sentinel://127.0.0.1:<port>,…#bowline}. */
  public String address() {
    return "redis-sentinel://"
        + RedisNodeLauncher.formatHostsAndPorts(sentinels)
        + "#"
        + MASTER_NAME;
  }

  /** The server that is the primary at the start, or since the last {@link #promote}. */
  public BrokerServer primary() {
    return primaryAndReplica.getFirst();
  }

  /** The server that is not the {@link #primary}. */
  public BrokerServer replica() {
    return primaryAndReplica.get(1);
  }

  /** The sentinels, in the order of the address. */
  public List<BrokerServer> sentinels() {
    return List.copyOf(sentinels);
  }

  /** Waits until the replica has all that the primary has confirmed so far. */
  public void awaitReplicated() {
    RedisNodeLauncher.awaitReplicated(primary(), replica());
  }

  /** Fails over as an operator does, and waits until all sentinels name the new primary. */
  public void promote() {
    repeatUntilAnswerHas(sentinels.getFirst(), "SENTINEL FAILOVER " + MASTER_NAME, "+OK");
    Collections.swap(primaryAndReplica, 0, 1);
    sentinels.forEach(
        one -> repeatUntilAnswerHas(one, "INFO sentinel", ":" + port(primary()) + ","));
  }

  /** Lets the sentinels, which must all run, replace a primary that is silent for this long. */
  public void failOverAfter(Duration downAfter) {
    String command =
        "SENTINEL SET " + MASTER_NAME + " down-after-milliseconds " + downAfter.toMillis();
    sentinels.forEach(one -> repeatUntilAnswerHas(one, command, "+OK"));
  }

  /** Ends the processes and deletes their data. */
  @Override
  public void close() {
    processes.close();
  }
}
