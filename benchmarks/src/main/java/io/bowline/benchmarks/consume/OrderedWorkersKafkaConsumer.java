// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import static io.bowline.benchmarks.consume.PlainKafkaConsumerAdapter.COMMIT_INTERVAL_NANOS;
import static io.bowline.benchmarks.consume.PlainKafkaConsumerAdapter.POLL_TIMEOUT;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Kafka's own consumer with worker threads, as a careful team would write it. A key always goes to
 * the same worker, which keeps its order and checks its numbers. The offsets of a poll are
 * committed when it and all earlier polls are finished. Unlike in Bowline, a slow key delays the
 * other keys of its worker, and nothing is retried.
 */
final class OrderedWorkersKafkaConsumer implements ConsumerUnderTest, ConsumerRebalanceListener {
  /** Bounds the memory: a poll has at most 500 records. */
  private static final int MAX_UNFINISHED_POLLS = 20;

  private record Poll(
      CompletableFuture<Void> finished, Map<TopicPartition, OffsetAndMetadata> nextOffsets) {}

  private record Worker(ExecutorService thread, KeyNumberCheck numbers) {}

  private final KafkaConsumer<String, byte[]> consumer;
  private final ConsumeBenchmarkTask task;
  private final List<Worker> workers;
  private final Deque<Poll> unfinishedPolls = new ArrayDeque<>();
  private final Map<TopicPartition, OffsetAndMetadata> uncommittedOffsets = new HashMap<>();
  private final CompletableFuture<Void> pollLoopEnded;
  private volatile boolean closed;

  private OrderedWorkersKafkaConsumer(
      KafkaConsumer<String, byte[]> consumer, ConsumeBenchmarkTask task, int workerCount) {
    this.consumer = consumer;
    this.task = task;
    this.workers =
        Stream.generate(() -> new Worker(Executors.newSingleThreadExecutor(), new KeyNumberCheck()))
            .limit(workerCount)
            .toList();
    this.pollLoopEnded =
        CompletableFuture.runAsync(this::pollUntilClosed, work -> new Thread(work, "bare").start());
  }

  static Opener opener(String address, int workerCount) {
    return task ->
        new OrderedWorkersKafkaConsumer(
            PlainKafkaConsumerAdapter.newClient(address, task, false), task, workerCount);
  }

  private void pollUntilClosed() {
    try (consumer) {
      consumer.subscribe(List.of(task.topicAndGroup.topic()), this);
      long lastCommitNanos = System.nanoTime();
      while (!closed) {
        ConsumerRecords<String, byte[]> records = consumer.poll(POLL_TIMEOUT);
        if (!records.isEmpty()) {
          unfinishedPolls.add(new Poll(passToWorkers(records), records.nextOffsets()));
        }
        collectFinishedPolls(MAX_UNFINISHED_POLLS);
        if (!uncommittedOffsets.isEmpty()
            && System.nanoTime() - lastCommitNanos >= COMMIT_INTERVAL_NANOS) {
          consumer.commitAsync(Map.copyOf(uncommittedOffsets), null);
          uncommittedOffsets.clear();
          lastCommitNanos = System.nanoTime();
        }
      }
    } finally {
      workers.forEach(worker -> worker.thread.shutdown());
    }
  }

  /** Gives each worker its share of a poll at once, since a hand-over costs more than a record. */
  private CompletableFuture<Void> passToWorkers(ConsumerRecords<String, byte[]> records) {
    Map<Integer, List<ConsumerRecord<String, byte[]>>> shares = new HashMap<>();
    for (ConsumerRecord<String, byte[]> record : records) {
      int worker = Math.floorMod(record.key().hashCode(), workers.size());
      shares.computeIfAbsent(worker, _ -> new ArrayList<>()).add(record);
    }
    return CompletableFuture.allOf(
        shares.entrySet().stream()
            .map(share -> handleOn(workers.get(share.getKey()), share.getValue()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> handleOn(
      Worker worker, List<ConsumerRecord<String, byte[]>> records) {
    return CompletableFuture.runAsync(
        () -> {
          for (ConsumerRecord<String, byte[]> record : records) {
            worker.numbers.requireNoGap(
                record.key(), record.headers().lastHeader("bowline-stamp").value());
            task.handleOneMessage();
          }
        },
        worker.thread);
  }

  /** Takes the offsets of finished polls, and waits until at most this many are unfinished. */
  private void collectFinishedPolls(int maxUnfinished) {
    while (!unfinishedPolls.isEmpty()
        && (unfinishedPolls.size() > maxUnfinished
            || unfinishedPolls.element().finished.isDone())) {
      unfinishedPolls.element().finished.join();
      uncommittedOffsets.putAll(unfinishedPolls.remove().nextOffsets);
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    collectFinishedPolls(0);
    consumer.commitSync(Map.copyOf(uncommittedOffsets));
    uncommittedOffsets.clear();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

  @Override
  public void close() {
    closed = true;
    pollLoopEnded.join();
  }
}
