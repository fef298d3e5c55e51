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

/** Measures bursts to a distant broker after a rest, with one key, a few and many. */
public record FarSending(Options options, PrintStream out) {
  private static final Duration ROUND_TRIP = Duration.ofMillis(20);
  private static final int BYTES = 300;
  private static final int WINDOW = 10_000;
  private static final int LANES = 8;

  /** Bursts with many keys before the rounds, so that the code is compiled. */
  private static final int FIRST_BURSTS = 20;

  /** Measures on Kafka or RabbitMQ. */
  public void run(String broker) throws Exception {
    if (broker.equals("kafka")) {
      onKafka();
    } else if (broker.equals("rabbitmq")) {
      onRabbit();
    }
  }

  private void onKafka() throws Exception {
    try (Kafka kafka = new Kafka();
        Distance link = new Distance(kafka.address, ROUND_TRIP)) {
      String far = link.address();
      play(
          "Kafka",
          kafka.freshTopic(LANES),
          1_000,
          List.of(
              Entry.yardstick(
                  "bare",
                  BareKafka.opener(Kafka.hosts(far), Map.of(), WINDOW, BareKafka.With.NOTHING)),
              new Entry<>("Bowline", "bare", BowlineContestant.opener(far, WINDOW)),
              new Entry<>(
                  "Bowline, linger.ms=5",
                  "bare",
                  BowlineContestant.opener(Kafka.with(far, "linger.ms=5"), WINDOW))));
    }
  }

  private void onRabbit() throws Exception {
    try (Rabbit rabbit = new Rabbit();
        Distance link = new Distance(rabbit.address, ROUND_TRIP)) {
      String far = link.address();
      rabbit.empty("bursts", LANES);
      play(
          "RabbitMQ",
          "bursts",
          100,
          List.of(
              Entry.yardstick("bare", BareRabbit.opener(far, LANES, WINDOW)),
              new Entry<>("Bowline", "bare", BowlineContestant.opener(far, WINDOW)),
              new Entry<>(
                  "Bowline, pipelined order",
                  "bare",
                  BowlineContestant.opener(far, WINDOW, Order.PIPELINED))));
    }
  }

  private record Sender(String name, Contestant contestant, Tally tally, List<double[]> rounds) {
    /** Returns the milliseconds to the last confirm. */
    double burst(String topic, int messages, int keys) throws Exception {
      byte[] body = Messages.body(BYTES);
      long all = tally.outcomes() + messages;
      long start = System.nanoTime();
      for (int i = 0; i < messages; i++) {
        contestant.send(topic, "key-" + i % keys, body);
      }
      tally.await(all, Patience.limit());
      return (System.nanoTime() - start) / 1e6;
    }

    double median(int column) {
      return Medians.of(rounds, round -> round[column]);
    }
  }

  private void play(
      String broker, String topic, int messages, List<Entry<Contestant.Opener>> entries)
      throws Exception {
    String title = "A burst of %,d messages to %s, 20 ms away".formatted(messages, broker);
    List<Sender> senders = new ArrayList<>();
    try {
      for (Entry<Contestant.Opener> entry : options.chosen(title, entries)) {
        Tally tally = new Tally();
        Sender sender =
            new Sender(entry.name(), entry.subject().open(tally), tally, new ArrayList<>());
        senders.add(sender);
        for (int i = 0; i < FIRST_BURSTS * options.warmUps(); i++) {
          sender.burst(topic, messages, messages);
        }
      }
      for (int round = 0; round < options.rounds() && !senders.isEmpty(); round++) {
        Waits.until(System.nanoTime() + options.time().toNanos());
        for (Sender one : senders) {
          one.rounds.add(
              new double[] {
                one.burst(topic, messages, messages),
                one.burst(topic, messages, 10),
                one.burst(topic, messages, 1)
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
