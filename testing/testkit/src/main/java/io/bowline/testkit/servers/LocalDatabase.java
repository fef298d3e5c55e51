// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * A database as a child process on a free loopback port, with its own data folder. Not thread-safe:
 * only one test at a time may use its methods.
 */
final class LocalDatabase extends LocalServer {
  private final LaunchSpec launchSpec;
  private final ServerWorkspace folder;
  private final ServerProcess server;
  private final int port;
  private final FaultProxy proxy;

  /**
   * How to start a database and check that it is ready.
   *
   * @param version a description, such as {@code Redis 7.0.15}
   * @param addressFormat its address, with {@code %d} for the port
   * @param command starts the server
   * @param probe checks whether it serves clients on a port
   */
  record LaunchSpec(
      String version, String addressFormat, List<String> command, DatabaseReadinessProbe probe) {}

  private LocalDatabase(ServerWorkspace folder, int port, LaunchSpec launchSpec) {
    this.folder = folder;
    this.port = port;
    this.launchSpec = launchSpec;
    server = folder.newProcess("server", launchSpec.command, ServerWorkspace.MINIMAL_ENVIRONMENT);
    proxy = FaultProxy.to("127.0.0.1", port);
  }

  /**
   * Starts a database on a free port; removes the folder if that fails.
   *
   * @param prepareForPort fills the folder for a server on the given port
   */
  static LocalDatabase startIn(ServerWorkspace folder, IntFunction<LaunchSpec> prepareForPort) {
    try {
      int port = FreePorts.take(1).getFirst();
      return startOrCloseOnFailure(
          new LocalDatabase(folder, port, prepareForPort.apply(port)), LocalDatabase::start);
    } catch (RuntimeException e) {
      folder.close();
      throw e;
    }
  }

  @Override
  public String address() {
    return launchSpec.addressFormat.formatted(port);
  }

  @Override
  public Optional<Proxied> proxied() {
    return Optional.of(new Proxied(launchSpec.addressFormat.formatted(proxy.port()), proxy));
  }

  @Override
  public String origin() {
    return "local process, " + launchSpec.version;
  }

  @Override
  public void start() {
    server.start();
    server.awaitReady(() -> launchSpec.probe.isReady("127.0.0.1", port), Patience.limit());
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

  ServerWorkspace folder() {
    return folder;
  }
}
