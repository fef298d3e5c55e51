// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * A producer that answers on a thread of its own and gives up messages at random. Like Kafka's, it
 * then continues with the later ones unless it is closed.
 */
final class FailingProducer extends MockProducer<byte[], byte[]> {
  private record Queued(ProducerRecord<byte[], byte[]> message, Callback callback) {}

  private final Random random;
  private final Consumer<ProducerRecord<byte[], byte[]>> store;
  private final Deque<Queued> queue = new ArrayDeque<>();
  private final Thread thread = new Thread(this::answer, "failing-producer");
  private boolean stopped;

  private FailingProducer(long seed, Consumer<ProducerRecord<byte[], byte[]>> store) {
    super(false, null, new ByteArraySerializer(), new ByteArraySerializer());
    this.random = new Random(new SplittableRandom(seed).nextLong()); // small seeds begin alike
    this.store = store;
  }

  static FailingProducer start(long seed, Consumer<ProducerRecord<byte[], byte[]>> store) {
    FailingProducer producer = new FailingProducer(seed, store);
    producer.thread.setDaemon(true);
    producer.thread.start();
    return producer;
  }

  @Override
  public synchronized Future<RecordMetadata> send(
      ProducerRecord<byte[], byte[]> message, Callback callback) {
    if (stopped) {
      throw new IllegalStateException("Cannot perform operation after producer has been closed");
    }
    queue.add(new Queued(message, callback));
    notifyAll();
    return new CompletableFuture<>();
  }

  private void answer() {
    boolean storedAny = false;
    for (Queued next = next(); next != null; next = next()) {
      if (isStopped()) {
        next.callback.onCompletion(null, new KafkaException("Producer is closed forcefully."));
      } else if (random.nextInt(storedAny ? 200 : 2) == 0) {
        next.callback.onCompletion(null, new NetworkException("cut"));
      } else {
        storedAny = true;
        store.accept(next.message);
        var lane = new TopicPartition(next.message.topic(), next.message.partition());
        next.callback.onCompletion(new RecordMetadata(lane, 0, 0, 0, 0, 0), null);
      }
    }
  }

  private synchronized boolean isStopped() {
    return stopped;
  }

  /** Null once it is closed and has answered everything. */
  private synchronized @Nullable Queued next() {
    try {
      while (queue.isEmpty() && !stopped) {
        wait();
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    return queue.poll();
  }

  @Override
  public void close(Duration timeout) {
    synchronized (this) {
      stopped = true;
      notifyAll();
    }
    try {
      if (Thread.currentThread() != thread) {
        thread.join();
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
