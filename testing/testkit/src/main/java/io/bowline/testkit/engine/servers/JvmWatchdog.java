// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.servers.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;

/**
 * The watchdog of a {@link ServerProcess} on Windows, which has no shell for that. It starts the
 * server, prints its pid, kills it when standard input ends, and exits with the server's status.
 */
final class JvmWatchdog {
  private JvmWatchdog() {}

  /** Returns the command that runs the watchdog, without its arguments. */
  static List<String> command() {
    try {
      Path classes =
          Path.of(JvmWatchdog.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      return JavaCommand.of(classes.toString(), JvmWatchdog.class.getName(), List.of())
          .maxHeap("16m")
          .toList();
    } catch (URISyntaxException e) {
      throw new IllegalStateException("Cannot locate the jar of bowline-testkit", e);
    }
  }

  /** The arguments are the log file, and then the server's command. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Process server =
        new ProcessBuilder(List.of(arguments).subList(1, arguments.length))
            .redirectErrorStream(true)
            .redirectOutput(new File(arguments[0]))
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(server::destroyForcibly));
    server.getOutputStream().close();
    System.out.println(server.pid());
    new Thread(() -> killAtEndOfInput(server)).start();
    System.exit(server.waitFor());
  }

  private static void killAtEndOfInput(Process server) {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // A broken pipe also means that the parent has ended.
    }
    server.destroyForcibly();
  }
}
