// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;

/** The configurations with which the service is measured. */
enum ServiceSettings {
  DEFAULTS,
  /** Read from the manual, so that the figures are those of its advice. */
  RECOMMENDED,
  /** Spring Kafka's listener with its defaults. The orders still come from Bowline's outbox. */
  SPRING_KAFKA;

  private static final String MANUAL_PAGE = "docs/guides/choosing.md";
  private static final String MINIMAL_YAML =
      """
      spring:
        application.name: shop
        datasource.url: ${DATABASE_ADDRESS}
      bowline:
        address: ${BROKER_ADDRESS}
        topics:
          - name: orders
            groups: [billing]
            dead-letters: orders.dead
        outbox.name: shop
      """;

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The service's {@code application.yaml}, for the topic orders and the group billing. */
  String readYaml(Path repositoryRoot, String broker) throws IOException {
    if (this != RECOMMENDED) {
      return MINIMAL_YAML;
    }
    String page = Files.readString(repositoryRoot.resolve(MANUAL_PAGE));
    return findYamlBlock(page, "spring:") + findYamlBlock(page, "--- # " + broker);
  }

  private static String findYamlBlock(String page, String firstLine) {
    return Pattern.compile("(?is)```yaml\\R(" + firstLine + "\\R.*?)```")
        .matcher(page)
        .results()
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    MANUAL_PAGE + " has no YAML block that begins with " + firstLine))
        .group(1);
  }
}
