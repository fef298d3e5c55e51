// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The archive's launcher with the real jar and JDK. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
final class AotCacheIT {
  private static final String[] COMMAND = {"tables", "list", "jdbc:h2:mem:shop", "--json"};

  @Test
  void aCacheChangesNoAnswerEvenIfItIsDamaged(@TempDir Path folder) throws IOException {
    Installation installed = new Installation(folder);
    installed.environment.put("JAVA_HOME", System.getProperty("java.home"));
    Files.copy(Installation.ROOT.resolve("cli/target/bowline.jar"), installed.jar);
    Result without = installed.run(COMMAND);
    assertEquals(without, installed.run(COMMAND));
    assertEquals(without, installed.run(COMMAND));

    installed.environment.put("BOWLINE_OPTS", "-verbose:class");
    Process verbose = installed.start("--version");
    String classes = verbose.inputReader().readAllAsString();
    assertTrue(classes.contains(Main.class.getName() + " source: shared objects file"));
    installed.environment.remove("BOWLINE_OPTS");

    Path cache = installed.files().getFirst();
    byte[] content = Files.readAllBytes(cache);
    Arrays.fill(content, content.length / 4, content.length / 2, (byte) -1);
    Files.write(cache, content);
    assertEquals(without, installed.run(COMMAND));
  }
}
