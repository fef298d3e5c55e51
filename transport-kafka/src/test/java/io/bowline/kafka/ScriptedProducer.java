// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's own stand-in for a producer, which can also answer within the send. */
public final class ScriptedProducer extends MockProducer<byte[], byte[]> {
  public volatile @Nullable Consumer<Callback> answer;

  /** The client's metrics. */
  public volatile double retries;

  public volatile double splits;
  public volatile double closes;
  public volatile double roomInBuffer = 1000;

  /** What a lookup of partitions throws. */
  public volatile @Nullable RuntimeException lookupFailure;

  /** Runs first in each lookup of partitions. */
  public volatile Runnable beforeLookup = () -> {};

  /** The callback of each message, by the first byte of its body, to answer out of turn. */
  private final Map<Character, Callback> callbacks = new ConcurrentHashMap<>();

  public ScriptedProducer() {
    super(false, null, new ByteArraySerializer(), new ByteArraySerializer());
    metric("record-retry-total", () -> retries);
    metric("connection-close-total", () -> closes);
    metric("batch-split-total", () -> splits);
    metric("buffer-available-bytes", () -> roomInBuffer);
    metric("buffer-total-bytes", () -> 1000);
  }

  private void metric(String name, DoubleSupplier value) {
    metric(new MetricName(name, "producer-metrics", "", Map.of()), value);
  }

  private void metric(MetricName full, DoubleSupplier value) {
    setMockMetrics(
        full,
        new Metric() {
          @Override
          public MetricName metricName() {
            return full;
          }

          @Override
          public Object metricValue() {
            return value.getAsDouble();
          }
        });
  }

  /** Two on different brokers: without any, the sender would wait for them. */
  @Override
  public List<PartitionInfo> partitionsFor(String topic) {
    beforeLookup.run();
    RuntimeException failure = lookupFailure;
    if (failure != null) {
      throw failure;
    }
    return List.of(partition(topic, 0), partition(topic, 1));
  }

  private static PartitionInfo partition(String topic, int lane) {
    Node[] replicas = {new Node(lane, "localhost", 0)};
    return new PartitionInfo(topic, lane, replicas[0], replicas, replicas);
  }

  /** Confirms one message, whatever was sent before it. */
  public void confirm(char letter) {
    RecordMetadata stored = new RecordMetadata(new TopicPartition("orders", 0), 7, 0, 0, 0, 0);
    Objects.requireNonNull(callbacks.get(letter)).onCompletion(stored, null);
  }

  /** Counts retries of one topic. */
  public void retriesOf(String topic, double count) {
    Map<String, String> tags = Map.of("topic", topic);
    metric(new MetricName("record-retry-total", "producer-topic-metrics", "", tags), () -> count);
  }

  /** What was handed over so far, in this order. */
  public synchronized String sent() {
    StringBuilder bodies = new StringBuilder();
    history().forEach(record -> bodies.append((char) record.value()[0]));
    return bodies.toString();
  }

  @Override
  public synchronized Future<RecordMetadata> send(
      ProducerRecord<byte[], byte[]> record, @Nullable Callback callback) {
    Consumer<Callback> scripted = answer;
    if (callback != null) {
      callbacks.put((char) record.value()[0], callback);
    }
    if (scripted == null || callback == null) {
      return super.send(record, callback);
    }
    scripted.accept(callback);
    return new CompletableFuture<>();
  }
}
