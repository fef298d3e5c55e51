// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.servers.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The jars of a server, which are never on the class path of the tests.
 *
 * @param jars the class path, with the module's own classes first
 */
public record ServerClasspath(String module, String jars) {

  private static final String CLASSPATH_FILE_FORMAT = "testing/servers/%s/target/server.classpath";

  /**
   * Finds the file {@code server.classpath} that the module's build writes: in the system property
   * {@code bowline.server.<module>.classpath}, the folder in {@code bowline.root}, the working
   * folder and its parents. Otherwise uses the artifact {@code bowline-server-<module>} among the
   * test's dependencies.
   *
   * @throws IllegalStateException that says what to add, if there is neither
   */
  public static ServerClasspath of(String module) {
    String given = System.getProperty("bowline.server." + module + ".classpath");
    Optional<Path> built =
        given != null
            ? Optional.of(Path.of(given).toAbsolutePath())
            : candidateCheckoutRoots().stream()
                .map(root -> root.resolve(CLASSPATH_FILE_FORMAT.formatted(module)))
                .filter(Files::isRegularFile)
                .findFirst();
    return built
        .map(file -> new ServerClasspath(module, readClasspathFile(file)))
        .or(() ->
            ServerJarUnpacker.findAndUnpackJars(module)
                .map(all -> new ServerClasspath(module, toClasspath(all))))
        .orElseThrow(() ->
            new IllegalStateException(
                ("No %s server to start: add the dependency io.bowline:bowline-server-%s with"
                        + " scope test, or run a Docker engine, or name a server that runs by"
                        + " the system property bowline.%s.address. In Bowline's own folder:"
                        + " mvn package -DskipTests -pl testing/servers/%s")
                    .formatted(module, module, module, module)));
  }

  private static List<Path> candidateCheckoutRoots() {
    List<Path> roots = new ArrayList<>();
    Optional.ofNullable(System.getProperty("bowline.root")).map(Path::of).ifPresent(roots::add);
    for (Path up = Path.of("").toAbsolutePath(); up != null; up = up.getParent()) {
      roots.add(up);
    }
    return roots;
  }

  private static String readClasspathFile(Path file) {
    try {
      String jars = Files.readString(file).strip();
      return file.resolveSibling("classes") + File.pathSeparator + jars;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the class path of a server, " + file, e);
    }
  }

  private static String toClasspath(List<Path> jars) {
    return String.join(File.pathSeparator, jars.stream().map(Path::toString).toList());
  }

  /** The version in the name of {@code <artifact>-<version>.jar}. */
  public String version(String artifact) {
    String prefix = artifact + "-";
    return Arrays.stream(jars.split(File.pathSeparator))
        .map(jar -> Path.of(jar).getFileName().toString())
        .filter(jar -> jar.startsWith(prefix) && jar.endsWith(".jar"))
        .map(jar -> jar.substring(prefix.length(), jar.length() - ".jar".length()))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("No " + prefix + "*.jar is in " + jars));
  }

  /** Returns a supplier of the java command that runs a main class with the server's jars. */
  public Supplier<List<String>> javaCommand(
      ServerWorkspace folder, List<String> options, String mainClass, List<String> arguments) {
    JavaCommand java = JavaCommand.of(jars, mainClass, arguments).options(options);
    return () -> java.toList(folder.path().resolve(module + ".args"));
  }
}
