// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Reads the recommended configuration from the manual, so that figures are those of its advice. */
public final class RecommendedSettings {
  private static final String MANUAL_PAGE = "docs/guides/going-to-production.md";

  private RecommendedSettings() {}

  /** A service's {@code application.yaml}, for the topic orders and the group billing. */
  public static String readYaml(Path repositoryRoot, String broker) throws IOException {
    String page = Files.readString(repositoryRoot.resolve(MANUAL_PAGE));
    return findYamlBlock(page, "spring:") + findYamlBlock(page, "--- # " + broker);
  }

  /**
   * Writes the configuration for a broker to a file, with this name for both the topic and the
   * group.
   *
   * @return the property that makes Spring read the file, as {@code name=value}
   */
  public static String install(String broker, String name) throws IOException {
    Path root = Path.of(System.getProperty("bowline.root", "."));
    Path file = root.resolve("benchmarks/target/recommended.yaml");
    Files.writeString(file, readYaml(root, broker).replaceAll("orders|billing", name));
    return "spring.config.location=file:" + file;
  }

  private static String findYamlBlock(String page, String firstLine) {
    return Pattern.compile("(?is)```yaml\\R(" + firstLine + "\\R.*?)```")
        .matcher(page)
        .results()
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                MANUAL_PAGE + " has no YAML block that begins with " + firstLine))
        .group(1);
  }
}
