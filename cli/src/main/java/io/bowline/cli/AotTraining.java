// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.terminal.CliLogging;
import io.bowline.cli.terminal.Terminal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;

/**
 * The run from which {@code packaging/bin/bowline} makes the JDK's AOT cache. Its commands are
 * fixed, so that nothing of a user gets into the cache. They reach only a database in memory, and a
 * socket of this process that closes each connection: by then a client has loaded most of its
 * classes.
 */
final class AotTraining {
  private static final List<String> COMMANDS =
      List.of(
          "--version",
          "--help",
          "topics kafka://SERVER --timeout 1s",
          "backlog rabbitmq://SERVER topic group --json --timeout 1s",
          "outbox list jdbc:postgresql://SERVER/shop shop --timeout 1s",
          "outbox list jdbc:mariadb://SERVER/shop shop --timeout 1s",
          "tables list jdbc:h2:mem:training --json",
          "reconcile kafka://SERVER jdbc:h2:mem:training --timeout 1s");

  private AotTraining() {}

  public static void main(String[] none) throws IOException {
    Terminal terminal = Terminal.system();
    CliLogging.redirect(terminal);
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.ofPlatform().daemon().start(() -> closeConnections(server));
      for (String command : COMMANDS) {
        String words = command.replace("SERVER", "127.0.0.1:" + server.getLocalPort());
        Main.run(terminal, words.split(" ", -1));
      }
    }
    System.exit(0);
  }

  private static void closeConnections(ServerSocket server) {
    while (!server.isClosed()) {
      try {
        server.accept().close();
      } catch (IOException _) {
        return;
      }
    }
  }
}
