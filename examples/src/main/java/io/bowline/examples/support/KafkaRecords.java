// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.support;

import io.bowline.transport.BrokerAddress;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;

/** Makes Kafka lose messages, for the programs that show how a loss is detected. */
public final class KafkaRecords {
  private KafkaRecords() {}

  /** Deletes the records of a partition before an offset, as retention or an operator would. */
  public static void deleteBefore(String address, String topic, int partition, long offset)
      throws InterruptedException, ExecutionException {
    BrokerAddress broker = BrokerAddress.parse(address);
    TopicPartition lane = new TopicPartition(topic, partition);
    RecordsToDelete before = RecordsToDelete.beforeOffset(offset);
    try (Admin admin =
        Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, broker.hosts(9092)))) {
      admin.deleteRecords(Map.of(lane, before)).all().get();
    }
  }
}
