// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The jars that {@code scripts/released} has built of the last release. */
final class LastRelease {
  /** The repository. */
  static final Path ROOT = Path.of(System.getProperty("bowline.root", "../..")).toAbsolutePath();

  private LastRelease() {}

  /**
   * The class path of this test with those jars in the place of today's classes. Skips the calling
   * test if they were not built.
   */
  static String classPath() {
    String folder = System.getProperty("bowline.released", "");
    assumeFalse(folder.isEmpty(), "Give Maven -Dbowline.released=$(scripts/released)");
    Stream<String> others =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry ->
                !Path.of(entry).startsWith(ROOT)
                    || Path.of(entry).startsWith(ROOT.resolve("checks/compatibility")));
    return Stream.concat(Stream.of(Path.of(folder, "jars") + File.separator + "*"), others)
        .collect(Collectors.joining(File.pathSeparator));
  }
}
