// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.testkit.Patience;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Does with Kafka's own client what retention and other programs would. */
public final class KafkaTools {
  private KafkaTools() {}

  private static Map<String, Object> hosts(String address) {
    return Map.of("bootstrap.servers", address.replace("kafka://", ""));
  }

  public static void send(String address, String topic, int partition, byte[] key)
      throws Exception {
    try (var plain =
        new KafkaProducer<>(hosts(address), new ByteArraySerializer(), new ByteArraySerializer())) {
      plain.send(new ProducerRecord<>(topic, partition, key, new byte[1])).get();
    }
  }

  /** Sends a text in a batch that is compressed with this codec. */
  public static void sendCompressed(String address, String topic, String codec, String text)
      throws Exception {
    Map<String, Object> settings = new HashMap<>(hosts(address));
    settings.put("compression.type", codec);
    try (var plain =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      plain.send(new ProducerRecord<>(topic, text.getBytes(UTF_8))).get();
    }
  }

  /** Sends one record to a partition for each timestamp, with that timestamp in its body. */
  public static void sendAt(String address, String topic, int partition, long... timestamps)
      throws Exception {
    try (var plain =
        new KafkaProducer<>(hosts(address), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (long time : timestamps) {
        byte[] body = ("at " + time).getBytes(UTF_8);
        plain.send(new ProducerRecord<>(topic, partition, time, null, body)).get();
      }
    }
  }

  public static void deleteBefore(String address, String topic, long offset) throws Exception {
    try (Admin admin = Admin.create(hosts(address))) {
      admin
          .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(offset)))
          .all()
          .get();
    }
  }

  public static void commit(String address, String topic, String group, long offset)
      throws Exception {
    try (Admin admin = Admin.create(hosts(address))) {
      admin
          .alterConsumerGroupOffsets(
              group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
          .all()
          .get();
    }
  }

  /** The folder of partition 0 on a broker of one node. */
  public static Path folder(String address, String topic) throws Exception {
    try (Admin admin = Admin.create(hosts(address))) {
      int node = admin.describeCluster().nodes().get().iterator().next().id();
      var folders = admin.describeLogDirs(List.of(node)).allDescriptions().get().values();
      return Path.of(folders.iterator().next().keySet().iterator().next(), topic + "-0");
    }
  }

  public static List<String> groups(String address) throws Exception {
    try (Admin admin = Admin.create(hosts(address))) {
      return admin.listGroups().all().get().stream().map(group -> group.groupId()).toList();
    }
  }

  public static void awaitCommit(String address, String group, long offset) {
    try (Admin admin = Admin.create(hosts(address))) {
      Patience.until(
          "offset " + offset + " is committed",
          () ->
              KafkaAdminCalls.join(
                      admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                  .values()
                  .stream()
                  .anyMatch(commit -> commit.offset() >= offset));
    }
  }

  /**
   * Moves partition 0 to these nodes, lets one of them confirm alone, and allows unclean elections.
   */
  public static void makeUnsafe(String address, String topic, Integer... nodes) throws Exception {
    try (Admin admin = Admin.create(hosts(address))) {
      List<AlterConfigOp> unsafe =
          Stream.of(
                  new ConfigEntry("min.insync.replicas", "1"),
                  new ConfigEntry("unclean.leader.election.enable", "true"))
              .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
              .toList();
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), unsafe))
          .all()
          .get();
      admin
          .alterPartitionReassignments(
              Map.of(
                  new TopicPartition(topic, 0),
                  Optional.of(new NewPartitionReassignment(List.of(nodes)))))
          .all()
          .get();
    }
    awaitInSync(address, topic, nodes);
  }

  public static void awaitInSync(String address, String topic, Integer... nodes) {
    try (Admin admin = Admin.create(hosts(address))) {
      Patience.until(
          "the replicas in sync are " + List.of(nodes),
          () ->
              KafkaAdminCalls.join(admin.describeTopics(List.of(topic)).allTopicNames())
                  .values()
                  .stream()
                  .flatMap(described -> described.partitions().getFirst().isr().stream())
                  .map(Node::id)
                  .collect(Collectors.toSet())
                  .equals(Set.of(nodes)));
    }
  }
}
