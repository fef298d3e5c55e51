// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.ServerProcess;
import java.util.function.Consumer;

/** A server in a child process, which tests break by signals. */
abstract class LocalServer implements BrokerServer {
  abstract ServerProcess process();

  @Override
  public boolean breakable() {
    return true;
  }

  @Override
  public void kill() {
    process().kill();
  }

  @Override
  public void pause() {
    process().pause();
  }

  @Override
  public void resume() {
    process().resume();
  }

  /** Runs the first start of a server or cluster, and closes it if that fails. */
  static <S extends AutoCloseable> S startOrCloseOnFailure(S server, Consumer<S> start) {
    try {
      start.accept(server);
      return server;
    } catch (RuntimeException failure) {
      try {
        server.close();
      } catch (Exception alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
  }
}
