// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs a part of a test in a JVM of its own. */
final class Programs {
  private Programs() {}

  /** Runs a program that must succeed, and returns its output. */
  static String run(JavaCommand command, Path folder) throws IOException, InterruptedException {
    Path output = folder.resolve("output");
    Process program =
        new ProcessBuilder(command.toList(folder.resolve("arguments")))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(program.waitFor(3 * Patience.limit().toMillis(), TimeUnit.MILLISECONDS));
      String printed = Files.readString(output);
      assertEquals(0, program.exitValue(), printed);
      return printed;
    } finally {
      program.destroyForcibly();
    }
  }
}
