// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * RocketMQ with two masters, in three child processes on free loopback ports: the name server with
 * {@code broker-a}, the master {@code broker-b}, and a proxy in cluster mode. They are configured
 * as a {@link LocalRocket}, and need about 1 GB. {@link #close} removes them and their data.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRocketCluster implements BrokerServer {
  private static final String MAIN_CLASS = "io.bowline.servers.rocketmq.ClusterPart";

  /**
   * The cluster's configuration, which lets a send wait 5 s in the broker. The default of 200 ms
   * would refuse sends on a busy machine.
   */
  private static final LocalRocketSetup SETUP =
      LocalRocketSetup.plain().separateProxy().broker("waitTimeMillsInSendQueue", "5000");

  private final LocalRocket firstMaster;
  private final ServerWorkspace folder = ServerWorkspace.create("rocketmq-master");
  private final String secondMasterConfig;
  private final ServerProcess secondMaster;
  private final ServerProcess proxy;

  private LocalRocketCluster(LocalRocket firstMaster) {
    this.firstMaster = firstMaster;
    secondMasterConfig =
        firstMaster.additionalBrokerConfig(
            folder.path(), SETUP.formatBrokerSettings() + "brokerName=broker-b\n");
    secondMaster = newMasterOrProxyProcess(folder, "master", "broker.conf");
    proxy = newMasterOrProxyProcess(firstMaster.folder(), "proxy", "rmq-proxy.json");
  }

  private static ServerProcess newMasterOrProxyProcess(
      ServerWorkspace home, String kind, String configFileName) {
    List<String> options = new ArrayList<>(LocalRocket.jvmOptions(home));
    options.add(SETUP.tlsModeJvmOption());
    return home.newProcess(
        "rocketmq-" + kind,
        ServerClasspath.of("rocketmq")
            .javaCommand(home, options, MAIN_CLASS, List.of(kind, configFileName)),
        LocalRocket.environment(home));
  }

  /**
   * Starts a new cluster.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static LocalRocketCluster startNew() {
    LocalRocket first = LocalRocket.startNew(SETUP);
    return LocalServer.startOrCloseOnFailure(
        new LocalRocketCluster(first), LocalRocketCluster::start);
  }

  @Override
  public String address() {
    return firstMaster.address();
  }

  @Override
  public Optional<Proxied> proxied() {
    return firstMaster.proxied();
  }

  @Override
  public String origin() {
    return firstMaster.origin() + " with two masters";
  }

  @Override
  public boolean breakable() {
    return true;
  }

  /** Kills only the master {@code broker-b} (SIGKILL), until {@link #start}. */
  public void killSecondMaster() {
    secondMaster.kill();
  }

  /** Kills only the proxy (SIGKILL), until {@link #start}. */
  public void killProxy() {
    proxy.kill();
  }

  @Override
  public void kill() {
    allProcesses().forEach(ServerProcess::kill);
  }

  /** Starts the processes that do not run, with the same data, and waits until they serve. */
  @Override
  public void start() {
    if (!firstMaster.process().isAlive()) {
      firstMaster.start();
    }
    if (!secondMaster.isAlive()) {
      folder.write("broker.conf", secondMasterConfig); // a running broker overwrites this file
      secondMaster.start();
    }
    if (!proxy.isAlive()) {
      proxy.start();
    }
    for (ServerProcess part : List.of(secondMaster, proxy)) {
      part.awaitReady(() -> part.hasLogged("READY\n"), Patience.limit());
    }
  }

  @Override
  public void pause() {
    allProcesses().forEach(ServerProcess::pause);
  }

  @Override
  public void resume() {
    allProcesses().forEach(ServerProcess::resume);
  }

  private List<ServerProcess> allProcesses() {
    return List.of(proxy, secondMaster, firstMaster.process());
  }

  @Override
  public void close() {
    try (firstMaster) {
      folder.close();
    }
  }
}
