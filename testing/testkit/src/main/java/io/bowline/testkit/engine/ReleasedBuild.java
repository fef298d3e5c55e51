// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What {@code scripts/released} has built of the last release. Each method skips the calling test
 * if there is no such build.
 */
public final class ReleasedBuild {
  private ReleasedBuild() {}

  /** The folder with its {@code jars} and {@code sources}. */
  public static Path requireFolder() {
    String folder = System.getProperty("bowline.released", "");
    assumeFalse(folder.isEmpty(), "Give Maven -Dbowline.released=$(scripts/released)");
    return Path.of(folder);
  }

  /** Its jars. */
  public static List<Path> listJars() {
    try (Stream<Path> jars = Files.list(requireFolder().resolve("jars"))) {
      return jars.sorted().toList();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * The class path of this JVM, with those jars in the place of today's classes.
   *
   * @param isReplaced tests the absolute path of each entry
   */
  public static List<String> classPath(Predicate<Path> isReplaced) {
    Stream<Path> others =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toAbsolutePath().normalize())
            .filter(isReplaced.negate());
    return Stream.concat(listJars().stream(), others).map(Path::toString).toList();
  }
}
