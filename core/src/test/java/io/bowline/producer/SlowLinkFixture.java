// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A producer with default settings, except that it never blocks, and a link to its broker, in
 * virtual time. The link carries one message after the other.
 */
final class SlowLinkFixture {
  static final int LANES = 16;
  static final Duration TIMEOUT = TransportConfig.CONFIRM_TIMEOUT;

  final SteppedMachine machine = new SteppedMachine();
  final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", LANES).topic("audit", LANES).topic("one", 1);
  private final MeterRegistry registry = new SimpleMeterRegistry();
  final ProducerBuilder builder =
      new ProducerBuilder(
              broker
                  .pipelines()
                  .connected(TIMEOUT)
                  .machine(machine)
                  .telemetry(Telemetry.NONE.meters(registry)),
              "shop")
          .maxBlock(Duration.ZERO);

  /** All attempts, and those that were confirmed. */
  final List<Outgoing> attempts = new ArrayList<>();

  final List<Outgoing> stored = new ArrayList<>();

  long bytesPerSecond = 1L << 30;
  Duration roundTrip = Duration.ofMillis(10);

  /** These get no answer, and end UNKNOWN after the confirm timeout. */
  Predicate<Outgoing> silent = _ -> false;

  /** How an attempt fails; null if it does not. */
  Function<Outgoing, @Nullable TransportException> failure = _ -> null;

  /** The longest time from a hand-over to its answer. */
  Duration longestDelay = Duration.ZERO;

  private long busyUntil;
  private @Nullable ReliableProducer producer;

  SlowLinkFixture() {
    broker.sending(this::carry);
  }

  private CompletableFuture<Receipt> carry(Sent sent) {
    Outgoing message = sent.message();
    attempts.add(message);
    if (silent.test(message)) {
      machine.after(TIMEOUT.toNanos(), () -> sent.fail(Verdict.UNKNOWN));
      return sent.answer();
    }
    long now = machine.nanos();
    busyUntil = Math.max(busyUntil, now) + message.body().length * 1_000_000_000L / bytesPerSecond;
    Duration delay = roundTrip.plusNanos(busyUntil - now);
    longestDelay = delay.compareTo(longestDelay) > 0 ? delay : longestDelay;
    machine.after(delay.toNanos(), () -> answer(sent));
    return sent.answer();
  }

  private void answer(Sent sent) {
    TransportException why = failure.apply(sent.message());
    if (why == null) {
      stored.add(sent.message());
      sent.confirm();
    } else {
      sent.answer().completeExceptionally(why);
    }
  }

  /** Opened at the first call. */
  ReliableProducer producer() {
    if (producer == null) {
      producer = builder.open();
    }
    return producer;
  }

  /** Sends so many messages of this size, each with its own key. */
  List<CompletableFuture<Receipt>> send(String topic, int count, int size) {
    byte[] body = new byte[size];
    return send(count, i -> Message.to(topic).key("k" + i).body(body));
  }

  List<CompletableFuture<Receipt>> send(int count, Function<Integer, Message> message) {
    return IntStream.range(0, count).mapToObj(i -> producer().send(message.apply(i))).toList();
  }

  /** So many keys of these lanes. */
  static List<String> keys(int count, Predicate<Integer> lanes) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "k" + i)
        .filter(key -> lanes.test(Lanes.of(key, LANES)))
        .limit(count)
        .toList();
  }

  /** Lets time pass until these have ended, at most an hour; returns how much. */
  Duration finish(List<CompletableFuture<Receipt>> sends) {
    long start = machine.nanos();
    var all = CompletableFuture.allOf(sends.toArray(CompletableFuture<?>[]::new));
    for (int i = 0; i < 360_000 && !all.isDone(); i++) {
      machine.pass(Duration.ofMillis(10));
    }
    if (!all.isDone()) {
      throw new AssertionError("Sends have no outcome after an hour");
    }
    return Duration.ofNanos(machine.nanos() - start);
  }

  static long confirmed(List<CompletableFuture<Receipt>> sends) {
    return sends.stream().filter(send -> send.isDone() && !send.isCompletedExceptionally()).count();
  }

  double count(String name) {
    return registry.get("bowline.producer." + name).counter().count();
  }

  double gauge(String name) {
    return registry.get("bowline.producer." + name).gauge().value();
  }

  /** Compares spans of virtual time. */
  static void assertWithin(Duration most, Duration seen) {
    if (seen.compareTo(most) > 0) {
      throw new AssertionError("Expected at most " + most + ", but it was " + seen);
    }
  }
}
