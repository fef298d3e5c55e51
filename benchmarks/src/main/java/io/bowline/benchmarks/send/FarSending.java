// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.harness.Messages;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.servers.Distance;
import io.bowline.benchmarks.servers.Kafka;
import io.bowline.benchmarks.servers.Rabbit;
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
public record FarSending(Options options, PrintStream out) {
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
    try (Kafka kafka = new Kafka();
        Distance link = new Distance(kafka.address, ROUND_TRIP)) {
      String far = link.address();
      measureAndPrintTable(
          "Kafka",
          kafka.replaceTopic(LANES),
          1_000,
          List.of(
              Entry.baseline(
                  "bare",
                  BareKafka.opener(
                      Kafka.bootstrapServers(far), Map.of(), WINDOW, BareKafka.With.NOTHING)),
              new Entry<>("Bowline", "bare", BowlineContestant.opener(far, WINDOW)),
              new Entry<>(
                  "Bowline, linger.ms=5",
                  "bare",
                  BowlineContestant.opener(
                      Kafka.addressWithProperties(far, "linger.ms=5"), WINDOW))));
    }
  }

  private void measureOnRabbit() throws Exception {
    try (Rabbit rabbit = new Rabbit();
        Distance link = new Distance(rabbit.address, ROUND_TRIP)) {
      String far = link.address();
      rabbit.ensureEmptyTopic("bursts", LANES);
      measureAndPrintTable(
          "RabbitMQ",
          "bursts",
          100,
          List.of(
              Entry.baseline("bare", BareRabbit.opener(far, LANES, WINDOW)),
              new Entry<>("Bowline", "bare", BowlineContestant.opener(far, WINDOW)),
              new Entry<>(
                  "Bowline, pipelined order",
                  "bare",
                  BowlineContestant.opener(far, WINDOW, Order.PIPELINED))));
    }
  }

  private record Sender(
      String name, Contestant contestant, Tally tally, List<double[]> burstMillisByRound) {
    /** Returns the milliseconds to the last confirm. */
    double measureBurstMillis(String topic, int messages, int keys) throws Exception {
      byte[] body = Messages.body(BODY_BYTES);
      long all = tally.outcomeCount() + messages;
      long start = System.nanoTime();
      for (int i = 0; i < messages; i++) {
        contestant.send(topic, "key-" + i % keys, body);
      }
      tally.awaitAllConfirmed(all, Patience.limit());
      return (System.nanoTime() - start) / 1e6;
    }

    double median(int column) {
      return Medians.of(burstMillisByRound, round -> round[column]);
    }
  }

  private void measureAndPrintTable(
      String broker, String topic, int messages, List<Entry<Contestant.Opener>> entries)
      throws Exception {
    String title = "A burst of %,d messages to %s, 20 ms away".formatted(messages, broker);
    List<Sender> senders = new ArrayList<>();
    try {
      for (Entry<Contestant.Opener> entry : options.selectContestants(title, entries)) {
        Tally tally = new Tally();
        Sender sender =
            new Sender(entry.name(), entry.subject().open(tally), tally, new ArrayList<>());
        senders.add(sender);
        for (int i = 0; i < BURSTS_PER_WARM_UP * options.warmUps(); i++) {
          sender.measureBurstMillis(topic, messages, messages);
        }
      }
      for (int round = 0; round < options.rounds() && !senders.isEmpty(); round++) {
        Waits.sleepUntil(System.nanoTime() + options.turnDuration().toNanos());
        for (Sender one : senders) {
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
      senders.forEach(
          one ->
              out.printf(
                  "| %s | %,.0f | %,.0f | %,.0f |%n",
                  one.name, one.median(0), one.median(1), one.median(2)));
    }
  }
}
