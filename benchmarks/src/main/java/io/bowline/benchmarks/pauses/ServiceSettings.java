// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.benchmarks.harness.RecommendedSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** The configurations with which the service is measured. */
enum ServiceSettings {
  DEFAULTS,
  RECOMMENDED,
  /** Spring Kafka's listener with its defaults. The orders still come from Bowline's outbox. */
  SPRING_KAFKA;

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
    return this == RECOMMENDED
        ? RecommendedSettings.readYaml(repositoryRoot, broker)
        : MINIMAL_YAML;
  }
}
