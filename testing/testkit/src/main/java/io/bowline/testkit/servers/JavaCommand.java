// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.engine.CheckReturnValue;
import io.bowline.testkit.engine.servers.HostSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The command for a JVM that a test starts: the same Java as this JVM, set up to start quickly. It
 * has no optimizing compiler, and does not verify byte code.
 *
 * <p>Immutable.
 */
public final class JavaCommand {
  static final String JAVA_EXECUTABLE =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private static final List<String> QUICK_START_OPTIONS =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:MetaspaceSize=256m", // no full collections while classes are loaded
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote",
          // This disables the JVM's file of performance data, which a killed JVM would leave
          // behind.
          "-XX:-UsePerfData");

  /** On Windows, {@code java} reads an argument file in the system's code page. */
  private static final Charset ARGUMENT_FILE_ENCODING =
      HostSystem.IS_WINDOWS
          ? Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"))
          : StandardCharsets.UTF_8;

  private final String classPath;
  private final String mainClass;
  private final List<String> options;
  private final List<String> arguments;

  private JavaCommand(
      String classPath, String mainClass, List<String> options, List<String> arguments) {
    this.classPath = classPath;
    this.mainClass = mainClass;
    this.options = List.copyOf(options);
    this.arguments = List.copyOf(arguments);
  }

  /** Runs this class with the class path of this JVM. */
  public static JavaCommand of(Class<?> main, String... arguments) {
    return of(System.getProperty("java.class.path"), main.getName(), List.of(arguments));
  }

  /** Runs the class with this name from another class path. */
  public static JavaCommand of(String classPath, String main, List<String> arguments) {
    return new JavaCommand(classPath, main, QUICK_START_OPTIONS, arguments);
  }

  /** A copy with more options for the JVM, each without quotes. */
  @CheckReturnValue
  public JavaCommand options(List<String> extraJvmOptions) {
    List<String> all = new ArrayList<>(options);
    all.addAll(extraJvmOptions);
    return new JavaCommand(classPath, mainClass, all, arguments);
  }

  /**
   * A copy with a heap such as {@code 192m}. If that is not enough, the JVM says so on standard
   * error and ends.
   */
  @CheckReturnValue
  public JavaCommand maxHeap(String size) {
    return options(
        List.of("-Xmx" + size, "-XX:+ExitOnOutOfMemoryError", "-XX:+DisplayVMOutputToStderr"));
  }

  /** The command, with options and class path on the command line. */
  public List<String> toList() {
    return buildCommand(jvmArguments());
  }

  /**
   * The command, with options and class path written to this file to keep the command line short.
   *
   * @throws UncheckedIOException if the file cannot be written
   */
  public List<String> toList(Path argumentFile) {
    String lines =
        jvmArguments().stream()
            .map(JavaCommand::quoteForArgumentFile)
            .collect(Collectors.joining("\n"));
    try {
      Files.writeString(argumentFile, lines, ARGUMENT_FILE_ENCODING);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot write the arguments of a JVM to " + argumentFile, e);
    }
    return buildCommand(List.of("@" + argumentFile));
  }

  private List<String> buildCommand(List<String> jvmOptions) {
    List<String> words = new ArrayList<>(List.of(JAVA_EXECUTABLE));
    words.addAll(jvmOptions);
    words.add(mainClass);
    words.addAll(arguments);
    return words;
  }

  private List<String> jvmArguments() {
    List<String> all = new ArrayList<>(options);
    all.addAll(List.of("-cp", classPath));
    return all;
  }

  private static String quoteForArgumentFile(String word) {
    return '"' + word.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
