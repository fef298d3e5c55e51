// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.terminal.Terminal;
import io.bowline.transport.TransportProvider;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.IntSupplier;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The jars with further transports and JDBC drivers that the user names in the environment. */
final class ExtraJarLoader {
  private static final String CLASSPATH_VARIABLE = "BOWLINE_CLASSPATH";

  private ExtraJarLoader() {}

  /** Runs a command with the jars in its context class loader, which its threads inherit. */
  static int runWithExtraJars(Terminal terminal, CommandLine program, IntSupplier command) {
    String named = terminal.environment().getOrDefault(CLASSPATH_VARIABLE, "");
    if (named.isBlank()) {
      return command.getAsInt();
    }
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(createClassLoader(named, program));
    try {
      return command.getAsInt();
    } catch (LinkageError missing) {
      throw unusableJarError(program, missing);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /**
   * Creates a class loader for the extra jars. It is never closed, since clients still load classes
   * while the process ends.
   */
  private static ClassLoader createClassLoader(String classPath, CommandLine program) {
    List<URL> urls = new ArrayList<>();
    for (String entry : classPath.split(File.pathSeparator, -1)) {
      try {
        for (Path jar : listJars(entry)) {
          new JarFile(jar.toFile()).close(); // a class loader would skip a damaged one silently
          urls.add(jar.toUri().toURL());
        }
      } catch (IOException | InvalidPathException unreadable) {
        throw new ParameterException(
            program,
            "%s names %s, which cannot be loaded: %s. Name jars or folders of jars, separated by '%s'"
                .formatted(CLASSPATH_VARIABLE, entry, unreadable, File.pathSeparator));
      }
    }
    ClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), Main.class.getClassLoader());
    try {
      ServiceLoader.load(TransportProvider.class, loader).forEach(_ -> {});
      ServiceLoader.load(Driver.class, loader).forEach(_ -> {});
    } catch (ServiceConfigurationError | LinkageError broken) {
      throw unusableJarError(program, broken);
    }
    return loader;
  }

  private static List<Path> listJars(String entry) throws IOException {
    if (entry.isBlank()) {
      return List.of(); // unlike in Java, a blank entry is not the working directory
    }
    Path path =
        Path.of(
            entry.endsWith(File.separator + "*") ? entry.substring(0, entry.length() - 1) : entry);
    if (!Files.isDirectory(path)) {
      return List.of(path);
    }
    try (Stream<Path> files = Files.list(path)) {
      List<Path> jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
      if (jars.isEmpty()) {
        throw new IOException("the folder has no jar");
      }
      return jars;
    }
  }

  private static ParameterException unusableJarError(CommandLine program, Error cause) {
    return new ParameterException(
        program,
        "A jar of %s cannot be used: %s. Add the jars that it depends on"
            .formatted(CLASSPATH_VARIABLE, cause),
        cause);
  }
}
