// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.quiet;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * Measures the delay of single messages to 20 Kafka consumers, and then their requests and threads
 * while they are idle.
 */
public record IdleConsumerScenario(BenchmarkOptions options, PrintStream out) {
  private static final String TITLE = "20 quiet consumers of Kafka, 2 ms away";
  private static final int CONSUMERS = 20;
  private static final Duration ROUND_TRIP = Duration.ofMillis(2);
  private static final Duration MESSAGE_INTERVAL = Duration.ofMillis(50);

  /** Starts a consumer for each topic, which passes bodies to the handler. */
  private interface ConsumerStarter {
    AutoCloseable start(String address, List<String> topics, Consumer<byte[]> handler);
  }

  /**
   * Measures the consumers and prints their table. The phase with messages and the idle phase each
   * last as long as all configured rounds together.
   */
  public void run() throws Exception {
    List<NamedContestant<ConsumerStarter>> services =
        options.selectContestants(
            TITLE,
            List.of(
                NamedContestant.<ConsumerStarter>baseline(
                    "bare", IdleConsumerScenario::startPlainConsumers),
                new NamedContestant<ConsumerStarter>(
                    "Bowline", "bare", IdleConsumerScenario::startBowlineConsumers)));
    if (services.isEmpty()) {
      return;
    }
    out.printf(
        "%n### %s%n%n| who | requests/s when idle | threads | median delay ms | 90 %% ms"
            + " |%n|---|--:|--:|--:|--:|%n",
        TITLE);
    try (KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker()) {
      for (NamedContestant<ConsumerStarter> service : services) {
        measureAndPrintRow(kafka, service);
      }
    }
  }

  private void measureAndPrintRow(
      KafkaBenchmarkBroker kafka, NamedContestant<ConsumerStarter> service) throws Exception {
    String run = "quiet-" + Long.toString(System.nanoTime(), 36) + "-";
    List<String> topics = IntStream.range(0, CONSUMERS).mapToObj(i -> run + i).toList();
    Duration time = options.measurementDuration().multipliedBy(options.rounds());
    List<Long> delays = new CopyOnWriteArrayList<>();
    try (LatencyProxy link = new LatencyProxy(kafka.address, ROUND_TRIP);
        ReliableProducer producer = kafka.bowline.producer("benchmark").open()) {
      for (String topic : topics) {
        kafka.bowline.admin().ensure(TopicSpec.of(topic));
        sendTimestamp(producer, topic);
      }
      Set<Thread> others = Thread.getAllStackTraces().keySet();
      AutoCloseable running =
          service
              .implementation()
              .start(
                  link.address(),
                  topics,
                  body -> delays.add(System.nanoTime() - ByteBuffer.wrap(body).getLong()));
      try (running) {
        Patience.until("all consumers read", () -> delays.size() == CONSUMERS);
        delays.clear();
        long messages = Math.max(1, time.dividedBy(MESSAGE_INTERVAL));
        for (int i = 0; i < messages; i++) {
          sendTimestamp(producer, topics.get(i % CONSUMERS));
          PreciseWaiter.sleepUntil(System.nanoTime() + MESSAGE_INTERVAL.toNanos());
        }
        Patience.until("all messages arrive", () -> delays.size() == messages);
        long before = link.roundTrips();
        PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos());
        Collections.sort(delays);
        out.printf(
            "| %s | %.0f | %d | %.1f | %.1f |%n",
            service.name(),
            (link.roundTrips() - before) * 1e9 / time.toNanos(),
            countNewThreads(others),
            delays.get(delays.size() / 2) / 1e6,
            delays.get(delays.size() * 9 / 10) / 1e6);
      }
    }
  }

  private static void sendTimestamp(ReliableProducer producer, String topic) {
    byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(System.nanoTime()).array();
    producer.send(Message.to(topic).key("key").body(body)).join();
  }

  private static long countNewThreads(Set<Thread> earlierThreads) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread ->
            !earlierThreads.contains(thread)
                && !thread.getName().equals(LatencyProxy.PROXY_THREAD_NAME))
        .count();
  }

  private static AutoCloseable startBowlineConsumers(
      String address, List<String> topics, Consumer<byte[]> handler) {
    Bowline bowline = Patience.connect(address);
    for (String topic : topics) {
      bowline.consumer(topic, topic).start(message -> handler.accept(message.body()));
    }
    return bowline;
  }

  private static AutoCloseable startPlainConsumers(
      String address, List<String> topics, Consumer<byte[]> handler) {
    AtomicBoolean closed = new AtomicBoolean();
    List<Thread> threads =
        topics.stream()
            .map(topic -> new Thread(() -> pollUntilClosed(address, topic, handler, closed)))
            .toList();
    threads.forEach(Thread::start);
    return () -> {
      closed.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
    };
  }

  private static void pollUntilClosed(
      String address, String topic, Consumer<byte[]> handler, AtomicBoolean closed) {
    try (var consumer =
        new KafkaConsumer<String, byte[]>(KafkaBenchmarkBroker.consumerSettings(address, topic))) {
      consumer.subscribe(List.of(topic));
      while (!closed.get()) {
        var records = consumer.poll(Duration.ofSeconds(1));
        records.forEach(record -> handler.accept(record.value()));
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }
}
