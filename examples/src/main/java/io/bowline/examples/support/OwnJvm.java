// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.support;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;

/** Starts a part of an example in a process of its own. */
public final class OwnJvm {
  /** The top folder of the repository. */
  public static final Path ROOT = Path.of(System.getProperty("bowline.root", "")).toAbsolutePath();

  private OwnJvm() {}

  /** Runs a main class with the class path and the standard error of this JVM. */
  public static Process start(Class<?> main, String... arguments) throws IOException {
    return prepare(main, arguments).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  /** Prepares a process for a main class, with the class path of this JVM. */
  public static ProcessBuilder prepare(Class<?> main, String... arguments) {
    ProcessBuilder builder =
        prepareJava(List.of("-Dbowline.root=" + ROOT, main.getName()), arguments);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return builder;
  }

  /** Prepares a process for the program {@code bowline}, which must have been built. */
  public static ProcessBuilder prepareBowline(String... arguments) {
    return prepareJava(
        List.of("-jar", ROOT.resolve("cli/target/bowline.jar").toString()), arguments);
  }

  private static ProcessBuilder prepareJava(List<String> program, String... arguments) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder builder =
        new ProcessBuilder(java, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    // The same libraries need the same access, such as --enable-native-access.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("--"))
        .forEach(builder.command()::add);
    builder.command().addAll(program);
    builder.command().addAll(List.of(arguments));
    return builder;
  }
}
