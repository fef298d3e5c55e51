// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A database as a child process on a free loopback port, with its own data folder. Not thread-safe:
 * only one test at a time may use its methods.
 */
public final class LocalDatabase implements BrokerServer {
  /** The environment of the process; nothing is inherited. */
  static final Map<String, String> ENVIRONMENT =
      Map.of("PATH", "/usr/bin:/bin:/usr/sbin:/sbin", "LANG", "C.UTF-8", "LC_ALL", "C.UTF-8");

  private final String version;
  private final String addressOfPort;
  private final ServerFolder folder;
  private final ServerProcess server;
  private final BooleanSupplier serves;
  private final int port;
  private final FaultProxy proxy;

  /**
   * How to start a database and check that it is ready.
   *
   * @param version a description, such as {@code Redis 7.0.15}
   * @param addressOfPort its address, with {@code %d} for the port
   * @param command starts the server
   * @param question checks whether it serves clients on a port
   */
  public record Recipe(
      String version, String addressOfPort, List<String> command, DatabaseProbe question) {}

  public LocalDatabase(ServerFolder folder, int port, Recipe recipe) {
    this.folder = folder;
    this.port = port;
    version = recipe.version;
    addressOfPort = recipe.addressOfPort;
    server = folder.process("server", recipe.command, ENVIRONMENT);
    serves = () -> recipe.question.answered("127.0.0.1", port);
    proxy = FaultProxy.to("127.0.0.1", port);
  }

  /** Starts it; removes everything again if that fails. */
  public LocalDatabase started() {
    try {
      start();
      return this;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  @Override
  public String address() {
    return addressOfPort.formatted(port);
  }

  @Override
  public Optional<Proxied> proxied() {
    return Optional.of(new Proxied(addressOfPort.formatted(proxy.port()), proxy));
  }

  @Override
  public String origin() {
    return "local process, " + version;
  }

  @Override
  public boolean breakable() {
    return true;
  }

  @Override
  public void kill() {
    server.kill();
  }

  @Override
  public void start() {
    server.start();
    server.awaitReady(serves, Patience.limit());
  }

  @Override
  public void pause() {
    server.pause();
  }

  @Override
  public void resume() {
    server.resume();
  }

  @Override
  public void close() {
    proxy.close();
    folder.close();
  }

  public ServerProcess process() {
    return server;
  }

  public ServerFolder folder() {
    return folder;
  }
}
