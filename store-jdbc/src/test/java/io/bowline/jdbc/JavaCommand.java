// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The command for a JVM with the class path of the tests, set up to start quickly. */
final class JavaCommand {
  private JavaCommand() {}

  /** Runs this class with a heap such as {@code 192m}; the JVM ends if that is not enough. */
  static List<String> of(String heap, Class<?> main, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heap,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+DisplayVMOutputToStderr", // standard output is for the test
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData", // a killed JVM would leave its file behind
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    return command;
  }
}
