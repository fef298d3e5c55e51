// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import io.bowline.testkit.engine.ReleasedBuild;
import java.io.File;
import java.nio.file.Path;

/** The jars that {@code scripts/released} has built of the last release. */
final class LastRelease {
  /** The repository. */
  static final Path ROOT =
      Path.of(System.getProperty("bowline.root", "../..")).toAbsolutePath().normalize();

  private LastRelease() {}

  /**
   * The class path of this test with those jars in the place of today's classes. Skips the calling
   * test if they were not built.
   */
  static String classPath() {
    Path own = ROOT.resolve("checks/compatibility");
    return String.join(
        File.pathSeparator,
        ReleasedBuild.classPath(entry -> entry.startsWith(ROOT) && !entry.startsWith(own)));
  }
}
