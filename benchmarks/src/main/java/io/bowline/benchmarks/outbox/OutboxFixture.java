// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** A PostgreSQL and a Kafka broker. Each measurement has its own topic. */
final class OutboxFixture implements AutoCloseable {
  static final int LANES = 8;

  private static final int CONNECTIONS = 16;

  final BenchmarkDatabase database = BenchmarkDatabase.startDurablePostgres(CONNECTIONS);
  final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();

  /** The number of messages in a topic. */
  long countMessagesInTopic(String topic) throws Exception {
    Map<TopicPartition, OffsetSpec> ends =
        IntStream.range(0, LANES)
            .boxed()
            .collect(
                Collectors.toMap(
                    lane -> new TopicPartition(topic, lane), _ -> OffsetSpec.latest()));
    return kafka.admin.listOffsets(ends).all().get().values().stream()
        .mapToLong(end -> end.offset())
        .sum();
  }

  @Override
  public void close() {
    kafka.close();
    database.close();
  }
}
