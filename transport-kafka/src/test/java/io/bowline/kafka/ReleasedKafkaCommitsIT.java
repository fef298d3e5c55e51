// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Offsets as released versions committed them, committed here by a plain client. Commit 8379868
 * wrote no metadata; 144c076c wrote the ids of the topic and of the cluster, and 2.0.0 adds the
 * finished offsets.
 *
 * <p>These commits are never changed. For a new format, add a test with what {@code
 * Admin.listConsumerGroupOffsets} reports of a group of the released commit.
 */
final class ReleasedKafkaCommitsIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Transport transport = Transports.open(Patience.config(Servers.kafka().address()));
  private final String topic = PlainKafka.name();
  private final String group = topic + "-g";

  @BeforeEach
  void storeThree() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    assertEquals(1, transport.lanes(topic));
    for (String text : List.of("a", "b", "c")) {
      transport.send(PlainKafka.message(topic, 0, null, text)).join();
    }
  }

  @AfterEach
  void close() {
    transport.close();
    kafka.close();
  }

  @Test
  void aCommitWithoutMetadataIsContinued() {
    commitTwo("");
    assertEquals("c", firstDelivered());
  }

  @Test
  void aCommitWithTheIdOfItsTopicIsContinued() {
    var topics = PlainKafka.get(kafka.admin.describeTopics(List.of(topic)).allTopicNames());
    commitTwo(metadata(Objects.requireNonNull(topics.get(topic)).topicId().toString()));
    assertEquals("c", firstDelivered());
  }

  @Test
  void aCommitWithTheIdOfADeletedTopicSkipsNothing() {
    commitTwo(metadata("NlYow4sDTe6xfU4lhR1Eag"));
    assertEquals("a", firstDelivered());
  }

  @Test
  void aCommitWithFinishedOffsetsAndTheIdOfADeletedTopicSkipsNothing() {
    commitTwo(metadata("NlYow4sDTe6xfU4lhR1Eag") + ";finished=2:0:1,2.");
    assertEquals("a", firstDelivered());
  }

  private String metadata(String topicId) {
    String cluster = PlainKafka.get(kafka.admin.describeCluster().clusterId());
    return "bowline-topic=" + topicId + "@" + cluster;
  }

  private void commitTwo(String metadata) {
    var offsets =
        Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2, Optional.of(0), metadata));
    PlainKafka.get(kafka.admin.alterConsumerGroupOffsets(group, offsets).all());
  }

  private String firstDelivered() {
    List<Delivery> got = new ArrayList<>();
    try (Subscription subscription =
        transport.subscribe(new SubscriptionSpec(topic, group, 100), new AnyLane())) {
      Patience.until(
          "a message is delivered",
          () -> got.addAll(subscription.poll(10, Duration.ofMillis(100))));
    }
    return new String(got.getFirst().body(), UTF_8);
  }

  private static final class AnyLane implements LaneListener {
    @Override
    public void assigned(Set<Integer> lanes) {}

    @Override
    public void revoking(Set<Integer> lanes) {}

    @Override
    public void lost(Set<Integer> lanes) {}
  }
}
