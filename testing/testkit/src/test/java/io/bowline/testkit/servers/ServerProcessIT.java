// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.FolderDeleter;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("long")
class ServerProcessIT {

  @Test
  void noServerOutlivesAKilledJvm() throws Exception {
    Owner owner = Owner.start();
    owner.jvm().destroyForcibly().waitFor();
    owner.server().onExit().get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
    FolderDeleter.delete(owner.folder());
  }

  @Test
  void noServerAndNoFolderOutlivesAJvmThatEnds() throws Exception {
    Owner owner = Owner.start();
    owner.jvm().destroy();
    owner.jvm().waitFor();
    assertFalse(owner.server().isAlive());
    assertFalse(Files.exists(owner.folder()));
  }

  @Test
  void anEndBeforeReadyShowsTheLog() {
    try (ServerWorkspace folder = ServerWorkspace.create("test")) {
      ServerProcess process = sh(folder, "echo no such luck; exit 3");
      process.start();
      IllegalStateException e =
          assertThrows(
              IllegalStateException.class, () -> process.awaitReady(() -> false, Patience.limit()));
      assertTrue(String.valueOf(e.getMessage()).contains("no such luck"), e::getMessage);
    }
  }

  @Test
  void aProcessThatIsNotReadyInTimeIsKilled() {
    try (ServerWorkspace folder = ServerWorkspace.create("test")) {
      ServerProcess process = sh(folder, "exec tail -f /dev/null");
      process.start();
      assertThrows(
          IllegalStateException.class, () -> process.awaitReady(() -> false, Duration.ZERO));
      assertFalse(process.isAlive());
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aSessionOfItsOwnIsLedByTheWatcher() {
    try (ServerWorkspace folder = ServerWorkspace.create("test")) {
      ServerProcess process = sh(folder, "exec cat /proc/self/stat");
      process.start();
      List<String> stat =
          List.of(process.awaitSuccessAndGetOutput(Patience.limit()).split(" ", -1));
      String parent = stat.get(3);
      String session = stat.get(5);
      assertEquals(parent, session);
    }
  }

  @Test
  void aProcessIsNotStartedTwice() {
    try (ServerWorkspace folder = ServerWorkspace.create("test")) {
      ServerProcess process = sh(folder, "exec tail -f /dev/null");
      process.start();
      assertThrows(IllegalStateException.class, process::start);
    }
  }

  @Test
  void theLogIsOfTheLastRunOnly() {
    try (ServerWorkspace folder = ServerWorkspace.create("test")) {
      ServerProcess process =
          sh(folder, "test -e ran || echo first; >ran; echo READY; exec tail -f /dev/null");
      process.start();
      process.awaitReady(() -> process.hasLogged("READY") || !process.isAlive(), Patience.limit());
      assertTrue(process.hasLogged("first"));
      process.kill();
      process.start();
      process.awaitReady(() -> process.hasLogged("READY") || !process.isAlive(), Patience.limit());
      assertFalse(process.hasLogged("first"));
    }
  }

  private static ServerProcess sh(ServerWorkspace folder, String script) {
    return folder.newProcess(
        "test", List.of("/bin/sh", "-c", script), Map.of("PATH", "/usr/bin:/bin"));
  }

  /** A JVM that started a Kafka. */
  private record Owner(Process jvm, ProcessHandle server, Path folder) {

    static Owner start() throws IOException {
      Process jvm =
          new ProcessBuilder(
                  JavaCommand.of(KafkaOwner.class)
                      .options(List.of("-Dbowline.root=" + System.getProperty("bowline.root", ".")))
                      .toList())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      BufferedReader output = jvm.inputReader();
      long pid = Long.parseLong(output.readLine());
      return new Owner(jvm, ProcessHandle.of(pid).orElseThrow(), Path.of(output.readLine()));
    }
  }
}
