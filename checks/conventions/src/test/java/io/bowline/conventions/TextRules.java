// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What must not stand in any file, whatever its language. */
final class TextRules {
  private static final Pattern MACHINE_PATH =
      Pattern.compile("(?<![\\w.})-])/(?:tmp|work|root|home)/\\w");
  private static final Pattern REGISTRY =
      Pattern.compile(
          "https?://[^/\\s\"]*(?:artifactory|nexus|jfrog|registry|mirror|repo\\d?\\."
              + "|\\.internal\\b|\\.corp\\b|\\.lan\\b)",
          Pattern.CASE_INSENSITIVE);
  private static final Pattern PRIVATE_NETWORK =
      Pattern.compile(
          "https?://(?:[^/@\\s]*@)?(?:10\\.\\d|192\\.168\\.|172\\.(?:1[6-9]|2\\d|3[01])\\.)");

  private TextRules() {}

  /** A path inside a container's image is not one of this machine. */
  static Stream<Finding> machinePaths(SourceFile file) {
    if (file.name().endsWith("ContainerFactory.java")) {
      return Stream.empty();
    }
    return file.linesWith(MACHINE_PATH)
        .mapToObj(line ->
            file.finding(
                line,
                "a path of one machine",
                "Take the folder from a property, an argument or a temporary directory"));
  }

  static Stream<Finding> registries(SourceFile file) {
    return Stream.of(REGISTRY, PRIVATE_NETWORK)
        .flatMapToInt(file::linesWith)
        .mapToObj(line ->
            file.finding(
                line,
                "the host of a registry, or of a private network",
                "Leave it to the settings of the build"));
  }
}
