// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.LocalRabbitInstallation;
import io.bowline.testkit.engine.servers.RabbitHealthProbe;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.faults.FaultProxy;
import java.net.URI;
import java.util.Optional;

/**
 * A RabbitMQ node with the management plugin as a child process on free loopback ports, with its
 * own epmd and data folder. {@link #close} removes them. It needs about 150 MB.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRabbit extends LocalServer implements BrokerServer {
  private final String version;
  private final LocalRabbitNode node;
  private final ServerWorkspace folder;
  private final ServerProcess server;
  private final RabbitHealthProbe health;
  private final FaultProxy proxy;
  private final boolean hasTlsListener;

  private LocalRabbit(LocalRabbitInstallation installation, LocalRabbitSetup setup) {
    version = installation.version();
    hasTlsListener = setup.hasTls();
    folder = installation.root().newFolder("rabbitmq");
    node = new LocalRabbitNode(installation.root(), folder, setup);
    server = node.server();
    health = new RabbitHealthProbe(node.managementUri(), node.amqpPort());
    proxy = FaultProxy.to("127.0.0.1", node.amqpPort());
  }

  /**
   * Starts the newest RabbitMQ on this machine: the 4.x installed by {@code scripts/rabbitmq-4},
   * otherwise the system's.
   *
   * @throws IllegalStateException if there is none, or if it does not serve clients in time
   */
  public static LocalRabbit startNewest() {
    return startNewest(LocalRabbitSetup.plain());
  }

  /** Starts the newest RabbitMQ with this configuration. See {@link #startNewest()}. */
  public static LocalRabbit startNewest(LocalRabbitSetup setup) {
    return startNew(LocalRabbitInstallation.newest(), setup);
  }

  /**
   * Starts the system's RabbitMQ: 3.10 on Debian 12.
   *
   * @throws IllegalStateException if there is none, or if it does not serve clients in time
   */
  public static LocalRabbit startOldest() {
    return startNew(LocalRabbitInstallation.findSystemPackage(), LocalRabbitSetup.plain());
  }

  private static LocalRabbit startNew(
      Optional<LocalRabbitInstallation> installation, LocalRabbitSetup setup) {
    return startOrCloseOnFailure(
        new LocalRabbit(
            installation.orElseThrow(LocalRabbitInstallation::notInstalledError), setup),
        rabbit -> {
          rabbit.node.startEpmd();
          rabbit.start();
        });
  }

  /**
   * Returns the node's address, in the form {@code
   * rabbitmq://guest:guest@127.0.0.1:<port>?management=http://127.0.0.1:<port>}.
   */
  @Override
  public String address() {
    return addressWithPort(node.amqpPort());
  }

  private String addressWithPort(int amqpPort) {
    return "rabbitmq://guest:guest@127.0.0.1:%d?management=%s"
        .formatted(amqpPort, node.managementUri());
  }

  /** Access through a proxy for AMQP, but not for the management API. */
  @Override
  public Optional<Proxied> proxied() {
    return Optional.of(new Proxied(addressWithPort(proxy.port()), proxy));
  }

  /**
   * {@code amqps://127.0.0.1:<port>}, without a user.
   *
   * @throws IllegalStateException if it was started without {@link LocalRabbitSetup#tls}
   */
  public String tlsAddress() {
    if (!hasTlsListener) {
      throw new IllegalStateException("This node was started without a listener for TLS");
    }
    return "amqps://127.0.0.1:" + node.tlsPort();
  }

  /**
   * Runs rabbitmqctl for this node, in about 2 s.
   *
   * @throws IllegalStateException if it fails, with its output
   */
  public void control(String... rabbitmqctlArguments) {
    node.runRabbitmqctl(rabbitmqctlArguments);
  }

  /** The address of the management API, for the user guest with the password guest. */
  public URI management() {
    return node.managementUri();
  }

  @Override
  public String origin() {
    return "local process, RabbitMQ " + version;
  }

  @Override
  public void start() {
    server.start();
    server.awaitReady(health::isServing, Patience.limit());
  }

  @Override
  public void close() {
    proxy.close();
    folder.close();
  }

  @Override
  ServerProcess process() {
    return server;
  }

  boolean isHealthy() {
    return health.isServing();
  }

  ServerWorkspace folder() {
    return folder;
  }
}
