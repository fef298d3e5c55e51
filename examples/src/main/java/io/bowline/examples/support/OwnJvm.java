// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.support;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Starts a part of an example in a process of its own. */
public final class OwnJvm {
  private OwnJvm() {}

  /** Runs a main class with the class path and the standard error of this JVM. */
  public static Process start(Class<?> main, String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder builder =
        new ProcessBuilder(java, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", main.getName());
    builder.command().addAll(List.of(arguments));
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }
}
