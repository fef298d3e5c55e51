// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.JavaCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Apicurio's registry as a child process on loopback. Its schemas survive a kill. */
final class ApicurioRegistry implements AutoCloseable {
  /** Where the build of the long tier unpacks it. */
  private static final Path JARS = Path.of("target", "registry").toAbsolutePath();

  private final int port = FreePorts.take(1).getFirst();
  private final ServerWorkspace folder = ServerWorkspace.create("registry");
  private final ServerProcess process;

  ApicurioRegistry() {
    assertTrue(Files.isDirectory(JARS), JARS + " is missing: run this test by ./verify --long");
    String database = "jdbc:h2:file:" + folder.path().resolve("schemas") + ";WRITE_DELAY=0";
    JavaCommand java =
        JavaCommand.of(
                JARS.resolve("quarkus-run.jar").toString(),
                "io.quarkus.bootstrap.runner.QuarkusEntryPoint",
                List.of())
            .maxHeap("384m")
            .options(
                List.of(
                    "-Dquarkus.http.host=127.0.0.1",
                    "-Dquarkus.http.port=" + port,
                    "-Dquarkus.management.host=127.0.0.1",
                    "-Dquarkus.management.port=" + FreePorts.take(1).getFirst(),
                    "-Dapicurio.datasource.url=" + database));
    process = folder.newProcess("registry", java.toList(), ServerWorkspace.MINIMAL_ENVIRONMENT);
    start();
  }

  String url() {
    return "http://127.0.0.1:" + port + Format.REGISTRY_PATH;
  }

  void start() {
    process.start();
    process.awaitReady(() -> process.hasLogged("Listening on"), Patience.limit());
  }

  void kill() {
    process.kill();
  }

  @Override
  public void close() {
    folder.close();
  }
}
