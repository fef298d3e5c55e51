// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One bash, which keeps its variables, functions and background jobs from command to command. */
final class Shell implements AutoCloseable {
  private final Path folder;
  private final Process bash;

  Shell(Path folder) throws IOException {
    this.folder = folder;
    bash =
        new ProcessBuilder("bash")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("bash.log").toFile())
            .start();
  }

  /** Runs a command to its end, and returns what it wrote to standard output and error. */
  String run(String command) {
    Path output = folder.resolve("output");
    try {
      Files.deleteIfExists(output);
      Writer input = bash.outputWriter(UTF_8);
      input.write("{ " + command + "\n} </dev/null >running 2>&1; mv running output\n");
      input.flush();
      Patience.until("the end of " + command, () -> Files.exists(output));
      return Files.readString(output);
    } catch (IOException failure) {
      throw new UncheckedIOException("Running " + command, failure);
    }
  }

  @Override
  public void close() {
    List<ProcessHandle> jobs = bash.descendants().toList();
    jobs.forEach(ProcessHandle::destroyForcibly);
    bash.destroyForcibly().onExit().join();
  }
}
