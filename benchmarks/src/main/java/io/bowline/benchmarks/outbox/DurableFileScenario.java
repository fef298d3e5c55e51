// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** The size of a durable producer's open file, under steady traffic and after an outage. */
public final class DurableFileScenario {
  private static final int MESSAGES_PER_SECOND = 15;
  private static final int WARM_UP_MESSAGES = 240 * MESSAGES_PER_SECOND;
  private static final int MEASURED_MESSAGES = 240 * MESSAGES_PER_SECOND;
  private static final int OUTAGE_MESSAGES = 20_000;
  private static final Duration REST_AFTER_OUTAGE = Duration.ofMinutes(5);

  private final String address;
  private final String topic;

  private DurableFileScenario(String address, String topic) {
    this.address = address;
    this.topic = topic;
  }

  /** Runs all measurements side by side, for about ten minutes, and prints their table. */
  public static void run(PrintStream out) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker()) {
      var scenario =
          new DurableFileScenario(kafka.address, kafka.replaceTopic(OutboxFixture.LANES));
      Future<String> sent = threads.submit(() -> scenario.measureGrowth(false));
      Future<String> waiting = threads.submit(() -> scenario.measureGrowth(true));
      Future<String> afterOutage = threads.submit(scenario::measureAfterOutage);
      out.printf("%n### The file of a durable producer, 200 B%n%n");
      out.println(
          "| who | B for a sent message with a new key | B for a waiting message"
              + " | MB after an outage has drained | MB 5 minutes later |");
      out.println("|---|--:|--:|--:|--:|");
      out.printf("| Bowline | %s | %s | %s |%n", sent.get(), waiting.get(), afterOutage.get());
    } finally {
      threads.shutdownNow();
    }
  }

  private String measureGrowth(boolean outage) throws Exception {
    try (var producer = new DurableSender(topic, true, () -> addressUnless(outage))) {
      long before = 0;
      long due = System.nanoTime();
      for (int i = 0; i < WARM_UP_MESSAGES + MEASURED_MESSAGES; i++) {
        if (i == WARM_UP_MESSAGES) {
          before = producer.fileBytes();
        }
        producer.send(outage ? "user-" + i % 100 : "order-" + i);
        // Catching up in a burst would enlarge the space that H2 retains.
        due = Math.max(due + TimeUnit.SECONDS.toNanos(1) / MESSAGES_PER_SECOND, System.nanoTime());
        waitUntil(due);
      }
      return "%,d".formatted((producer.fileBytes() - before) / MEASURED_MESSAGES);
    }
  }

  private String measureAfterOutage() throws Exception {
    AtomicBoolean outage = new AtomicBoolean(true);
    try (var producer = new DurableSender(topic, true, () -> addressUnless(outage.get()))) {
      for (int i = 0; i < OUTAGE_MESSAGES; i++) {
        producer.send("order-" + i);
      }
      outage.set(false);
      producer.awaitDrained();
      long drained = producer.fileBytes();
      waitUntil(System.nanoTime() + REST_AFTER_OUTAGE.toNanos());
      return "%.0f | %.0f".formatted(drained / 1e6, producer.fileBytes() / 1e6);
    }
  }

  private Optional<String> addressUnless(boolean outage) {
    return outage ? Optional.empty() : Optional.of(address);
  }

  private static void waitUntil(long nanos) throws InterruptedException {
    while (nanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanos - System.nanoTime());
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }
}
