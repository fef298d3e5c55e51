// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import io.bowline.producer.Order;
import io.bowline.testkit.Patience;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Measures bursts of sends to a broker 20 ms away after an idle period, with one key, a few and
 * many.
 */
public record HighLatencyBurstScenario(BenchmarkOptions options, PrintStream out) {
  private static final Duration ROUND_TRIP = Duration.ofMillis(20);
  private static final int BODY_BYTES = 300;
  private static final int WINDOW = 10_000;
  private static final int LANES = 8;

  /** Bursts with many keys before the rounds, so that the code is compiled. */
  private static final int BURSTS_PER_WARM_UP = 20;

  /** Measures on Kafka or RabbitMQ. */
  public void run(String broker) throws Exception {
    if (broker.equals("kafka")) {
      measureOnKafka();
    } else if (broker.equals("rabbitmq")) {
      measureOnRabbit();
    }
  }

  private void measureOnKafka() throws Exception {
    try (KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
        LatencyProxy link = new LatencyProxy(kafka.address, ROUND_TRIP)) {
      String far = link.address();
      measureAndPrintTable(
          "Kafka",
          kafka.replaceTopic(LANES),
          1_000,
          List.of(
              NamedContestant.baseline(
                  "bare",
                  PlainKafkaProducerAdapter.opener(
                      KafkaBenchmarkBroker.bootstrapServers(far), Map.of(), WINDOW)),
              new NamedContestant<>("Bowline", "bare", BowlineProducerAdapter.opener(far, WINDOW)),
              new NamedContestant<>(
                  "Bowline, linger.ms=5",
                  "bare",
                  BowlineProducerAdapter.opener(
                      KafkaBenchmarkBroker.addressWithProperties(far, "linger.ms=5"), WINDOW))));
    }
  }

  private void measureOnRabbit() throws Exception {
    try (RabbitBenchmarkBroker rabbit = new RabbitBenchmarkBroker();
        LatencyProxy link = new LatencyProxy(rabbit.address, ROUND_TRIP)) {
      String far = link.address();
      rabbit.ensureEmptyTopic("bursts", LANES);
      measureAndPrintTable(
          "RabbitMQ",
          "bursts",
          100,
          List.of(
              NamedContestant.baseline(
                  "bare", PlainRabbitProducerAdapter.opener(far, LANES, WINDOW)),
              new NamedContestant<>("Bowline", "bare", BowlineProducerAdapter.opener(far, WINDOW)),
              new NamedContestant<>(
                  "Bowline, pipelined order",
                  "bare",
                  BowlineProducerAdapter.opener(far, WINDOW, Order.PIPELINED))));
    }
  }

  private record BurstSender(
      String name,
      ProducerUnderTest contestant,
      SendOutcomeCounter tally,
      List<double[]> burstMillisByRound) {
    /** Returns the milliseconds to the last confirm. */
    double measureBurstMillis(String topic, int messages, int keys) throws Exception {
      byte[] body = BenchmarkMessages.body(BODY_BYTES);
      long all = tally.outcomeCount() + messages;
      long start = System.nanoTime();
      for (int i = 0; i < messages; i++) {
        contestant.send(topic, "key-" + i % keys, body);
      }
      tally.awaitAllConfirmed(all, Patience.limit());
      return (System.nanoTime() - start) / 1e6;
    }

    double median(int column) {
      return MedianCalculator.of(burstMillisByRound, round -> round[column]);
    }
  }

  private void measureAndPrintTable(
      String broker,
      String topic,
      int messages,
      List<NamedContestant<ProducerUnderTest.Opener>> entries)
      throws Exception {
    String title = "A burst of %,d messages to %s, 20 ms away".formatted(messages, broker);
    List<BurstSender> senders = new ArrayList<>();
    try {
      for (NamedContestant<ProducerUnderTest.Opener> entry :
          options.selectContestants(title, entries)) {
        SendOutcomeCounter tally = new SendOutcomeCounter();
        BurstSender sender =
            new BurstSender(
                entry.name(), entry.implementation().open(tally), tally, new ArrayList<>());
        senders.add(sender);
        for (int i = 0; i < BURSTS_PER_WARM_UP * options.warmUps(); i++) {
          sender.measureBurstMillis(topic, messages, messages);
        }
      }
      for (int round = 0; round < options.rounds() && !senders.isEmpty(); round++) {
        PreciseWaiter.sleepUntil(System.nanoTime() + options.measurementDuration().toNanos());
        for (BurstSender one : senders) {
          one.burstMillisByRound.add(
              new double[] {
                one.measureBurstMillis(topic, messages, messages),
                one.measureBurstMillis(topic, messages, 10),
                one.measureBurstMillis(topic, messages, 1)
              });
        }
      }
    } finally {
      senders.forEach(sender -> sender.contestant.close());
    }
    if (!senders.isEmpty()) {
      out.printf(
          "%n### %s%n%n| who | distinct keys after a rest, ms | 10 keys, ms | one key, ms"
              + " |%n|---|--:|--:|--:|%n",
          title);
      senders.forEach(one ->
          out.printf(
              "| %s | %,.0f | %,.0f | %,.0f |%n",
              one.name, one.median(0), one.median(1), one.median(2)));
    }
  }
}
