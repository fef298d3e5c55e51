// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.TransportCapabilityLookup;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Whether a subscription knows that its topic is compacted. */
final class KafkaCompactionIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Transport transport = Transports.open(Patience.config(Servers.kafka().address()));
  private final String topic = PlainKafka.name();

  @BeforeEach
  void create() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
  }

  @AfterEach
  void close() {
    transport.close();
    kafka.close();
  }

  @Test
  void aCompactedTopicIsKnownBeforeItsFirstDelivery() {
    kafka.set(topic, "cleanup.policy", "compact,delete");
    try (Member member = new Member(transport, topic, topic + "-g")) {
      assertTrue(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
    }
  }

  @Test
  void transactionMarkersAreNoCompaction() {
    kafka.storeInTransaction(topic, "a");
    kafka.store(topic, 0, "b");
    try (Member member = new Member(transport, topic, topic + "-g")) {
      member.receive("b");
      assertFalse(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
    }
  }

  /** A marker stands in for a removed record: the broker's cleaner runs only every 15 s. */
  @Test
  void aChangedPolicyIsKnownBeforeTheDeliveryThatFollowsAHole() {
    kafka.store(topic, 0, "a");
    try (Member member = new Member(transport, topic, topic + "-g")) {
      member.receive("a");
      assertFalse(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
      kafka.set(topic, "cleanup.policy", "compact");
      kafka.storeInTransaction(topic, "b");
      kafka.store(topic, 0, "c");
      member.receive("c");
      assertTrue(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
    }
  }
}
