// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.Map;
import org.junit.jupiter.api.Tag;

/** A rolling deployment for users who set {@code group.protocol=consumer} (KIP-848). */
@Tag("long")
final class KafkaConsumerProtocolDeploymentIT extends KafkaDeploymentIT {
  @Override
  Map<String, String> properties() {
    return Map.of("group.protocol", "consumer");
  }
}
