// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.engine.servers.ServerFolder;
import io.bowline.testkit.engine.servers.ServerProcess;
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
  private static final String MAIN = "io.bowline.servers.rocketmq.ClusterPart";

  /** By default a broker turns away sends that have waited 200 ms, as they do on a busy machine. */
  private static final LocalRocketSetup SETUP =
      LocalRocketSetup.plain().separateProxy().broker("waitTimeMillsInSendQueue", "5000");

  private final LocalRocket first;
  private final ServerFolder folder = ServerFolder.create("rocketmq-master");
  private final String secondConfig;
  private final ServerProcess second;
  private final ServerProcess proxy;

  private LocalRocketCluster(LocalRocket first) {
    this.first = first;
    secondConfig = first.memberConfig(folder.path(), SETUP.brokerLines() + "brokerName=broker-b\n");
    second = part(folder, "master", "broker.conf");
    proxy = part(first.folder(), "proxy", "rmq-proxy.json");
  }

  private static ServerProcess part(ServerFolder home, String kind, String config) {
    List<String> options = new ArrayList<>(LocalRocket.options(home));
    options.add(SETUP.tlsOption());
    return home.process(
        "rocketmq-" + kind,
        ServerClasspath.of("rocketmq").java(home, options, MAIN, List.of(kind, config)),
        LocalRocket.environment(home));
  }

  /**
   * Starts a new cluster.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static LocalRocketCluster startNew() {
    LocalRocket first = LocalRocket.startNew(SETUP);
    return LocalServer.started(new LocalRocketCluster(first), LocalRocketCluster::start);
  }

  @Override
  public String address() {
    return first.address();
  }

  @Override
  public Optional<Proxied> proxied() {
    return first.proxied();
  }

  @Override
  public String origin() {
    return first.origin() + " with two masters";
  }

  @Override
  public boolean breakable() {
    return true;
  }

  /** Kills only the master {@code broker-b} (SIGKILL), until {@link #start}. */
  public void killSecondMaster() {
    second.kill();
  }

  /** Kills only the proxy (SIGKILL), until {@link #start}. */
  public void killProxy() {
    proxy.kill();
  }

  @Override
  public void kill() {
    processes().forEach(ServerProcess::kill);
  }

  /** Starts the processes that do not run, with the same data, and waits until they serve. */
  @Override
  public void start() {
    if (!first.process().alive()) {
      first.start();
    }
    if (!second.alive()) {
      folder.write("broker.conf", secondConfig); // a running broker overwrites this file
      second.start();
    }
    if (!proxy.alive()) {
      proxy.start();
    }
    for (ServerProcess part : List.of(second, proxy)) {
      part.awaitReady(() -> part.logged("READY\n"), Patience.limit());
    }
  }

  @Override
  public void pause() {
    processes().forEach(ServerProcess::pause);
  }

  @Override
  public void resume() {
    processes().forEach(ServerProcess::resume);
  }

  private List<ServerProcess> processes() {
    return List.of(proxy, second, first.process());
  }

  @Override
  public void close() {
    try (first) {
      folder.close();
    }
  }
}
