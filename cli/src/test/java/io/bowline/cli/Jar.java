// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.Terminal;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs {@code java -jar bowline.jar} as a user does. */
public final class Jar {
  private Jar() {}

  public static Result run(String... args) {
    Path jar = Path.of(System.getProperty("bowline.root", ".."), "cli/target/bowline.jar");
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin/java").toString());
    words.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8"));
    words.addAll(List.of("-jar", jar.toString()));
    words.addAll(List.of(args));
    return run(words);
  }

  /** Runs the command from the class path, for tests that run before the jar is built. */
  public static Result runClasses(String... args) {
    return run(JavaCommand.of(Main.class, args).toList());
  }

  /** Runs the command from the class path in a heap of 128 MiB, with this standard input. */
  public static Result runInSmallHeap(Path input, String... args) {
    return run(
        JavaCommand.of(Main.class, args).maxHeap("128m").toList(), Redirect.from(input.toFile()));
  }

  private static Result run(List<String> words) {
    return run(words, Redirect.PIPE);
  }

  private static Result run(List<String> words, Redirect input) {
    try {
      Path out = Files.createTempFile("bowline-cli", ".out");
      Path err = Files.createTempFile("bowline-cli", ".err");
      try {
        return run(words, input, out, err);
      } finally {
        Files.delete(out);
        Files.delete(err);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot run " + words, e);
    }
  }

  private static Result run(List<String> words, Redirect input, Path out, Path err)
      throws IOException {
    ProcessBuilder how = new ProcessBuilder(words).redirectInput(input);
    how.environment().remove(Terminal.BROKER_PASSWORD_VARIABLE);
    how.environment().remove(Terminal.STORE_PASSWORD_VARIABLE);
    Process process = how.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      process.getOutputStream().close();
      if (!process.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            "No end within " + Patience.limit().toSeconds() + " s: " + words);
      }
      return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + words, e);
    } finally {
      process.destroyForcibly();
    }
  }
}
