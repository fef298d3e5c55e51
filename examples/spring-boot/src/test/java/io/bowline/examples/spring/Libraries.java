// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.testkit.engine.ReleasedBuild;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The dependencies of the reference service, with today's Bowline or with the last release. */
final class Libraries {
  private Libraries() {}

  static List<String> today() {
    Path own = Path.of("target").toAbsolutePath();
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).toAbsolutePath().normalize().startsWith(own))
        .toList();
  }

  static List<String> ofLastRelease() {
    Path repository = Manual.ROOT.toAbsolutePath().normalize();
    return ReleasedBuild.classPath(entry -> entry.startsWith(repository));
  }
}
