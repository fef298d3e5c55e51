// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The jars that {@code scripts/released} built of one released commit.
 *
 * @param commit its first seven digits
 * @param modules the folders of the modules that it published
 */
record ReleasedJars(String commit, List<String> modules, Path folder) {
  /** The repository. */
  static final Path ROOT = Path.of(System.getProperty("bowline.root", "../..")).toAbsolutePath();

  /**
   * Whether the earlier releases are left to the full check, since each takes a minute to build.
   */
  static final boolean ONLY_LAST = Boolean.getBoolean("bowline.only-last-release");

  /** Those of the commits in {@code releases.txt}. Skips the calling test if there are none. */
  static List<ReleasedJars> given() throws IOException {
    String cache = System.getProperty("bowline.released", "");
    if (cache.isEmpty()) {
      String reason =
          "SKIPPED: no released jars to compare with; run scripts/released, and give Maven the"
              + " folder that it prints by -Dbowline.released=";
      // Maven's output counts skipped tests without their reasons.
      LoggerFactory.getLogger(ReleasedJars.class).warn(reason);
      abort(reason);
    }
    List<ReleasedJars> all =
        Files.readAllLines(ROOT.resolve("checks/compatibility/releases.txt")).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .map(line -> parse(List.of(line.split(" +")), cache))
            .toList();
    return ONLY_LAST ? all.subList(all.size() - 1, all.size()) : all;
  }

  private static ReleasedJars parse(List<String> words, String cache) {
    String commit = words.get(0).substring(0, 7);
    return new ReleasedJars(
        commit, words.subList(1, words.size()), Path.of(cache, "released-" + commit));
  }

  Path of(String module) {
    return folder.resolve(module.replace('/', '-') + ".jar");
  }

  List<String> all() {
    return modules.stream().map(module -> of(module).toString()).toList();
  }

  /** The class path of this test with these jars in the place of today's classes. */
  String classPath() {
    Stream<String> others =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                entry ->
                    !Path.of(entry).startsWith(ROOT)
                        || Path.of(entry).startsWith(ROOT.resolve("checks/compatibility")));
    return Stream.concat(all().stream(), others).collect(Collectors.joining(File.pathSeparator));
  }

  @Override
  public String toString() {
    return commit;
  }
}
