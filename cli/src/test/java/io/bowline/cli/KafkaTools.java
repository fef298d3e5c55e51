// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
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
}
