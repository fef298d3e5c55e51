// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Tests losses with the group protocol of Kafka 4, whose client fetches on a thread of its own. */
@Tag("long")
final class KafkaConsumerProtocolLossIT extends KafkaLossIT {
  @Override
  Map<String, String> properties() {
    return Map.of("group.protocol", "consumer");
  }
}
