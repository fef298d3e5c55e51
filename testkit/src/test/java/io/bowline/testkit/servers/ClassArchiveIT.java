// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassArchiveIT {
  private static final String SHARED = "Greeting source: shared objects file";

  @TempDir Path classes;
  @TempDir Path archives;

  @Test
  void aProgramThatStartsOftenRunsFromAnArchiveUntilItIsChanged() throws Exception {
    compile("first version");
    for (int start = 0; start < ClassArchive.RECORDED_STARTS; start++) {
      assertFalse(run().contains(SHARED));
    }
    ageRecordedStarts();
    Patience.until(
        "the archive is made",
        () -> options().stream().anyMatch(option -> option.startsWith("-XX:SharedArchiveFile")));

    String shared = run();
    assertTrue(shared.contains(SHARED) && shared.contains("first version"), shared);

    compile("the second version");
    assertTrue(run().contains("the second version"));
  }

  private void compile(String greeting) throws IOException {
    String source =
        "class Greeting { public static void main(String[] a) { System.out.print(\"%s\"); } }";
    Path file = Files.writeString(classes.resolve("Greeting.java"), source.formatted(greeting));
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    assertEquals(0, javac.run(System.out, System.err, "-proc:none", file.toString()));
  }

  private void ageRecordedStarts() throws IOException {
    try (Stream<Path> files = Files.walk(archives)) {
      for (Path file : files.toList()) {
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
      }
    }
  }

  private List<String> options() {
    return ClassArchive.in(archives, classes.toString(), "Greeting").optionsForOneStart();
  }

  /** Its output, with a line for each class that says where it came from. */
  private String run() throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(JavaCommand.JAVA, "-Xlog:class+load"));
    command.addAll(options());
    command.add("Greeting");
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), said);
    return said;
  }
}
