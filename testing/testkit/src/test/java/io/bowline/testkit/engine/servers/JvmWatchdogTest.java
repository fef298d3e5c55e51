// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JvmWatchdogTest {
  @TempDir private Path folder;

  static final class Server {
    private Server() {}

    public static void main(String[] arguments) throws InterruptedException {
      if (arguments.length > 0) {
        System.err.print(arguments[0]);
        System.exit(3);
      }
      Thread.currentThread().join();
    }
  }

  @Test
  void theServerEndsWithThePipeFromTheParent() throws Exception {
    Process watchdog = start();
    ProcessHandle server =
        ProcessHandle.of(Long.parseLong(watchdog.inputReader().readLine())).orElseThrow();
    try {
      watchdog.getOutputStream().close();

      assertTrue(watchdog.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      assertFalse(server.isAlive());
    } finally {
      server.destroyForcibly();
    }
  }

  @Test
  void aFailedServerLeavesItsStatusAndItsLog() throws Exception {
    assertEquals(3, start("no such luck").waitFor());
    assertTrue(Files.readString(folder.resolve("the log")).endsWith("no such luck"));
  }

  private Process start(String... arguments) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(JvmWatchdog.command());
    builder.command().add(folder.resolve("the log").toString());
    builder
        .command()
        .addAll(JavaCommand.of(Server.class, arguments).toList(folder.resolve("arguments")));
    return builder.start();
  }
}
