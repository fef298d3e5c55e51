// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.servers.BrokerServer;

/** A broker that was started elsewhere: tests cannot stop it, and it keeps running at the end. */
public record ExternalServer(String address) implements BrokerServer {

  @Override
  public String origin() {
    return "given by address";
  }

  @Override
  public boolean breakable() {
    return false;
  }

  @Override
  public void kill() {
    throw faultsUnsupportedError();
  }

  @Override
  public void start() {
    throw faultsUnsupportedError();
  }

  @Override
  public void pause() {
    throw faultsUnsupportedError();
  }

  @Override
  public void resume() {
    throw faultsUnsupportedError();
  }

  @Override
  public void close() {}

  /** Leaves out the address, which may hold a password. */
  @Override
  public String toString() {
    return "server " + origin();
  }

  private UnsupportedOperationException faultsUnsupportedError() {
    return new UnsupportedOperationException(
        "The server was given by address, so it cannot be broken: ask breakable() first");
  }
}
