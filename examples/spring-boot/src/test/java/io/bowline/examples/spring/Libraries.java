// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The dependencies of the reference service, with today's Bowline or with the last release. */
final class Libraries {
  private Libraries() {}

  static List<String> today() {
    return classPathOutside(Path.of("target")).toList();
  }

  static List<String> ofLastRelease() throws IOException {
    try (Stream<Path> jars = Files.list(lastRelease().resolve("jars"))) {
      return Stream.concat(jars.map(Path::toString), classPathOutside(Manual.ROOT)).toList();
    }
  }

  /** The folder of {@code scripts/released}. Skips the calling test if there is none. */
  static Path lastRelease() {
    String folder = System.getProperty("bowline.released", "");
    assumeFalse(folder.isEmpty(), "Give Maven -Dbowline.released=$(scripts/released)");
    return Path.of(folder);
  }

  private static Stream<String> classPathOutside(Path folder) {
    Path excluded = folder.toAbsolutePath().normalize();
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).toAbsolutePath().normalize().startsWith(excluded));
  }
}
