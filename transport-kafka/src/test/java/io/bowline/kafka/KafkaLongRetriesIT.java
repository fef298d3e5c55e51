// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.LongRetryConformance;
import io.bowline.testkit.PlainClient;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TransportConfig;
import java.util.Map;
import java.util.Optional;

/** Keys that wait in a retry store, on a real broker. */
final class KafkaLongRetriesIT extends LongRetryConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.kafka()) {
      @Override
      public Optional<PlainClient> plainClient() {
        return Optional.of(new PlainKafka(Servers.kafka().address()));
      }

      @Override
      public TransportConfig config() {
        return super.config().properties(Map.of("heartbeat.interval.ms", "500"));
      }
    };
  }
}
