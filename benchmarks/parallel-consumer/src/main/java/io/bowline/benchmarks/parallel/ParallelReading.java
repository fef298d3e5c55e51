// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.parallel;

import io.confluent.parallelconsumer.PCRetriableException;
import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelConsumerOptions.CommitMode;
import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Opens the Parallel Consumer. Only exchanges JDK classes with its caller. */
public final class ParallelReading {
  private ParallelReading() {}

  /**
   * Reads a topic as a group, ordered by key, with default settings.
   *
   * @param settings hosts, topic and group
   * @param concurrency the most concurrent handlers
   * @param handler called with the body of each message
   * @return closing it waits for running handlers
   */
  public static AutoCloseable open(
      Map<String, String> settings, int concurrency, Consumer<byte[]> handler) {
    Map<String, Object> client =
        Map.of(
            "bootstrap.servers",
            settings.getOrDefault("hosts", ""),
            "group.id",
            settings.getOrDefault("group", ""),
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "earliest",
            "key.deserializer",
            StringDeserializer.class,
            "value.deserializer",
            ByteArrayDeserializer.class);
    ParallelStreamProcessor<String, byte[]> processor =
        ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, byte[]>builder()
                .ordering(ProcessingOrder.KEY)
                .commitMode(CommitMode.PERIODIC_CONSUMER_SYNC)
                .maxConcurrency(concurrency)
                .consumer(new KafkaConsumer<>(client))
                .build());
    processor.subscribe(List.of(settings.getOrDefault("topic", "")));
    processor.poll(record -> callHandler(handler, record.value()));
    return processor::closeDontDrainFirst;
  }

  /**
   * Wraps the handler's failure in a PCRetriableException, because the Parallel Consumer logs a
   * stack trace for any other exception.
   */
  private static void callHandler(Consumer<byte[]> handler, byte[] body) {
    try {
      handler.accept(body);
    } catch (IllegalStateException failure) {
      throw new PCRetriableException(failure);
    }
  }
}
