// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.LocalRabbitInstallation;
import io.bowline.testkit.engine.servers.RabbitHealthProbe;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of three RabbitMQ nodes of the newest version on this machine, as child processes on
 * free loopback ports. Tests can kill them one by one; {@link #close} removes them and their data.
 * It needs about 450 MB.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRabbitCluster implements AutoCloseable {
  /** The number of nodes; their ids start at 1. */
  public static final int NODES = 3;

  private final List<ServerWorkspace> folders = new ArrayList<>();
  private final List<LocalRabbitNode> nodes = new ArrayList<>();
  private final List<RabbitHealthProbe> nodeHealthChecks = new ArrayList<>();
  private final String version;

  private LocalRabbitCluster(LocalRabbitInstallation installation) {
    version = installation.version();
    int epmd = FreePorts.take(1).getFirst();
    List<LocalRabbitNode.ErlangIdentity> peers =
        IntStream.rangeClosed(1, NODES)
            .mapToObj(id -> new LocalRabbitNode.ErlangIdentity("bowline" + id, epmd))
            .toList();
    LocalRabbitSetup setup = clusterSetup(peers);
    for (LocalRabbitNode.ErlangIdentity peer : peers) {
      ServerWorkspace folder = installation.root().newFolder("rabbitmq");
      folders.add(folder);
      LocalRabbitNode node = new LocalRabbitNode(installation.root(), folder, setup, peer);
      nodes.add(node);
      nodeHealthChecks.add(new RabbitHealthProbe(node.managementUri(), node.amqpPort()));
    }
  }

  private static LocalRabbitSetup clusterSetup(List<LocalRabbitNode.ErlangIdentity> peers) {
    LocalRabbitSetup setup =
        LocalRabbitSetup.plain()
            .setting("cluster_partition_handling = pause_minority")
            .setting("cluster_formation.peer_discovery_backend = classic_config");
    for (int i = 0; i < peers.size(); i++) {
      setup =
          setup.setting(
              "cluster_formation.classic_config.nodes.%d = %s"
                  .formatted(i + 1, peers.get(i).erlangNodeName()));
    }
    return setup;
  }

  /**
   * Starts a new cluster, in about 6 s on a quiet machine with two cores.
   *
   * @throws IllegalStateException if RabbitMQ is not installed, or its nodes do not serve clients
   *     as one cluster in time
   */
  public static LocalRabbitCluster startNewest() {
    LocalRabbitInstallation installation =
        LocalRabbitInstallation.newest().orElseThrow(LocalRabbitInstallation::notInstalledError);
    return LocalServer.startOrCloseOnFailure(
        new LocalRabbitCluster(installation), LocalRabbitCluster::startAll);
  }

  private void startAll() {
    nodes.getFirst().startEpmd();
    nodes.forEach(node -> node.server().start());
    IntStream.rangeClosed(1, NODES).forEach(this::awaitReady);
  }

  /** The address of all three nodes for Bowline, with the management API of the first. */
  public String address() {
    return nodes.stream()
        .map(node -> "127.0.0.1:" + node.amqpPort())
        .collect(
            Collectors.joining(
                ",", "rabbitmq://guest:guest@", "?management=" + nodes.getFirst().managementUri()));
  }

  /** The version of the servers, such as {@code 4.0.5}. */
  public String version() {
    return version;
  }

  /** The name of a node in the cluster. */
  public String name(int nodeId) {
    return "bowline" + nodeId + "@localhost";
  }

  /** Kills a node (SIGKILL), and returns once it has ended. */
  public void kill(int nodeId) {
    nodeById(nodeId).server().kill();
  }

  /** Restarts a killed node with the same data; {@link #awaitReady} waits for it. */
  public void start(int nodeId) {
    nodeById(nodeId).server().start();
  }

  /** Waits until a started node serves clients and is connected to the other two. */
  public void awaitReady(int nodeId) {
    RabbitHealthProbe one = nodeHealthChecks.get(nodeId - 1);
    nodeById(nodeId)
        .server()
        .awaitReady(() -> one.isServing() && one.countRunningNodes() == NODES, Patience.limit());
  }

  /** Pauses a node (SIGSTOP). */
  public void pause(int nodeId) {
    nodeById(nodeId).server().pause();
  }

  /** Resumes a paused node (SIGCONT). */
  public void resume(int nodeId) {
    nodeById(nodeId).server().resume();
  }

  private LocalRabbitNode nodeById(int id) {
    if (id < 1 || id > NODES) {
      throw new IllegalArgumentException("Nodes are 1 to " + NODES + ", but this was " + id);
    }
    return nodes.get(id - 1);
  }

  /** Ends the nodes and deletes their data. */
  @Override
  public void close() {
    for (int i = folders.size() - 1; i >= 0; i--) {
      folders.get(i).close();
    }
  }
}
