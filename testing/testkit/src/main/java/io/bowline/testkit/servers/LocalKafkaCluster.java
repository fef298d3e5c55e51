// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.LocalKafkaNode;
import io.bowline.testkit.engine.servers.LocalKafkaNode.ListenerConfig;
import io.bowline.testkit.faults.FaultProxy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Three Kafka nodes, each both controller and broker, as child processes on free loopback ports.
 * Tests can kill and pause them one by one; {@link #close} removes them and their data. It needs
 * about 650 MB. A failed node is noticed after about 2 s. At least two nodes must run to create
 * anything or to elect a leader.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalKafkaCluster implements AutoCloseable {
  /** The number of nodes; their ids start at 1. */
  public static final int NODES = 3;

  private final List<LocalKafkaNode> nodes = new ArrayList<>();
  private final List<Integer> clientPorts;

  private final List<FaultProxy> proxies = new ArrayList<>();

  private LocalKafkaCluster(Map<String, String> extraSettings, boolean proxied) {
    clientPorts = FreePorts.take(NODES);
    List<Integer> controllers = FreePorts.take(NODES);
    List<String> voters = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      voters.add((i + 1) + "@127.0.0.1:" + controllers.get(i));
    }
    Map<String, String> settings = new LinkedHashMap<>(LocalKafkaNode.internalTopicSettings(NODES));
    settings.put("broker.session.timeout.ms", "2000");
    // With this short lag time, a hanging follower leaves the in-sync replicas about as quickly
    // as a killed one.
    settings.put("replica.lag.time.max.ms", "3000");
    settings.putAll(extraSettings);
    for (int i = 0; i < NODES; i++) {
      List<ListenerConfig> listeners =
          new ArrayList<>(
              List.of(
                  ListenerConfig.plaintext("PLAINTEXT", clientPorts.get(i)),
                  ListenerConfig.plaintext("CONTROLLER", controllers.get(i))));
      if (proxied) {
        int behind = FreePorts.take(1).getFirst();
        proxies.add(FaultProxy.to("127.0.0.1", behind));
        listeners.add(new ListenerConfig("PROXIED", "PLAINTEXT", behind, proxies.get(i).port()));
      }
      Map<String, String> own = new LinkedHashMap<>(settings);
      own.put("broker.rack", i < NODES - 1 ? "left" : "right");
      nodes.add(new LocalKafkaNode(i + 1, String.join(",", voters), listeners, own));
    }
  }

  /**
   * Starts a new cluster, in about 7 s on a quiet machine with two cores. The last node is in
   * another rack.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static LocalKafkaCluster startNew() {
    return startNew(Map.of());
  }

  /**
   * Starts a new cluster with further settings for each node.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static LocalKafkaCluster startNew(Map<String, String> settings) {
    return LocalServer.startOrCloseOnFailure(
        new LocalKafkaCluster(settings, false), LocalKafkaCluster::startAll);
  }

  /**
   * Starts a new cluster whose clients reach each node through one of the {@link #proxies}. Throws
   * as {@link #startNew()}.
   */
  public static LocalKafkaCluster startBehindProxies() {
    return LocalServer.startOrCloseOnFailure(
        new LocalKafkaCluster(Map.of(), true), LocalKafkaCluster::startAll);
  }

  /**
   * The proxies in the order of their nodes; empty unless it was {@linkplain #startBehindProxies
   * started with them}.
   */
  public List<FaultProxy> proxies() {
    return List.copyOf(proxies);
  }

  private void startAll() {
    nodes.forEach(LocalKafkaNode::start);
    nodes.forEach(LocalKafkaNode::awaitReady);
  }

  /** The address of all three nodes for Bowline. */
  public String address() {
    return (proxies.isEmpty() ? clientPorts.stream() : proxies.stream().map(FaultProxy::port))
        .map(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(",", "kafka://", ""));
  }

  /** Kills a node (SIGKILL), and returns once it has ended. */
  public void kill(int nodeId) {
    nodeById(nodeId).process().kill();
  }

  /** Restarts a killed node with the same data; {@link #awaitReady} waits for it. */
  public void start(int nodeId) {
    nodeById(nodeId).start();
  }

  /** Waits until a started node serves clients. At least two nodes must run. */
  public void awaitReady(int nodeId) {
    nodeById(nodeId).awaitReady();
  }

  /** Pauses a node (SIGSTOP). */
  public void pause(int nodeId) {
    nodeById(nodeId).process().pause();
  }

  /** Resumes a paused node (SIGCONT). */
  public void resume(int nodeId) {
    nodeById(nodeId).process().resume();
  }

  /** Whether the node's process is running. */
  public boolean runs(int nodeId) {
    return nodeById(nodeId).process().isAlive();
  }

  private LocalKafkaNode nodeById(int id) {
    if (id < 1 || id > NODES) {
      throw new IllegalArgumentException("Nodes are 1 to " + NODES + ", but this was " + id);
    }
    return nodes.get(id - 1);
  }

  /** Ends the nodes and deletes their data. */
  @Override
  public void close() {
    proxies.forEach(FaultProxy::close);
    nodes.forEach(LocalKafkaNode::close);
  }
}
