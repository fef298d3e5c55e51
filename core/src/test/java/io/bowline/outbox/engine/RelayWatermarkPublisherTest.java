// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.outbox.engine.store.RecordedChains;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.engine.WatermarkTopics;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RelayWatermarkPublisherTest {
  private static final List<String> TOPICS = List.of("orders", "refunds");

  private final AtomicLong nanos = new AtomicLong();
  private final ScriptedTransport transport = new ScriptedTransport();
  private final Set<SentChain> recorded = new HashSet<>();
  private final Set<SentChain> published = new HashSet<>();
  private final Map<String, List<Long>> minutesOfRecords = new HashMap<>();

  RelayWatermarkPublisherTest() {
    TOPICS.forEach(topic -> transport.topic(WatermarkTopics.nameFor(topic), 1));
    transport.sending(sent -> {
      minutesOfRecords
          .computeIfAbsent(sent.message().topic(), _ -> new ArrayList<>())
          .add(Duration.ofNanos(nanos.get()).toMinutes());
      sent.confirm();
      return sent.answer();
    });
  }

  private RelayWatermarkPublisher startRelay(boolean ownsFirstLane) {
    // Like the real machine, it returns a new clock each time, which counts from then on.
    Machine machine =
        (Machine)
            Proxy.newProxyInstance(
                Machine.class.getClassLoader(),
                new Class<?>[] {Machine.class},
                (_, method, arguments) ->
                    method.getName().equals("newClock")
                        ? new SteadyClock(Instant.EPOCH, nanos::get)
                        : method.invoke(Machine.REAL, arguments));
    return new RelayWatermarkPublisher(
        transport.connected().machine(machine),
        new ChainsInMemory(),
        "shop",
        Runnable::run,
        () -> ownsFirstLane);
  }

  private void pass(Duration time, Runnable eachSecond) {
    for (long second = 0; second < time.toSeconds(); second++) {
      eachSecond.run();
      nanos.addAndGet(RelayWatermarkPublisher.CHECK_INTERVAL.toNanos());
    }
  }

  private void assertEachTopicHasRecordsAt(Long... minutes) {
    for (String topic : TOPICS) {
      assertEquals(List.of(minutes), minutesOfRecords.get(WatermarkTopics.nameFor(topic)));
    }
  }

  /** The chains of 20 runs with 8 lanes in each topic. */
  private static Set<SentChain> chains() {
    Set<SentChain> chains = new HashSet<>();
    for (int n = 0; n < 160; n++) {
      for (String topic : TOPICS) {
        chains.add(new SentChain(topic, n % 8, "shop", n / 8));
      }
    }
    return chains;
  }

  @Test
  void idleRelaysSendOneRecordForEachTopicInFiveMinutes() {
    recorded.addAll(chains());
    List<RelayWatermarkPublisher> relays = List.of(startRelay(true), startRelay(false));

    pass(Duration.ofMinutes(21), () -> relays.forEach(RelayWatermarkPublisher::startIfDue));
    relays.forEach(relay -> relay.close(Duration.ofSeconds(1)));

    assertEachTopicHasRecordsAt(0L, 5L, 10L, 15L, 20L);
  }

  @Test
  void aBusyRelaySendsNoMoreAndOneRecordWhenItGoesQuiet() {
    RelayWatermarkPublisher relay = startRelay(true);

    pass(
        Duration.ofMinutes(7),
        () -> {
          relay.onNumbersRecorded(chains());
          relay.startIfDue();
        });
    pass(Duration.ofMinutes(9), relay::startIfDue);

    assertEachTopicHasRecordsAt(0L, 5L, 7L, 10L, 15L);
  }

  @Test
  void moreChainsThanOneRepetitionHoldsAreRepeatedInTurn() {
    for (int n = 0; n < 12_000; n++) {
      recorded.add(new SentChain("orders", n % 8, "shop", n / 8));
    }
    RelayWatermarkPublisher relay = startRelay(true);

    pass(Duration.ofMinutes(1), relay::startIfDue);
    assertEquals(5_000, published.size());
    pass(Duration.ofMinutes(10), relay::startIfDue);
    assertEquals(recorded, published);
  }

  private final class ChainsInMemory implements RecordedChains {
    @Override
    public void record(Collection<SentChain> chains, long broker) {
      recorded.addAll(chains);
    }

    @Override
    public List<SentChain> readChains(long broker) {
      return List.copyOf(recorded);
    }

    @Override
    public List<ConfirmedNumbers> readNumbers(Collection<SentChain> chains) {
      published.addAll(chains);
      return chains.stream()
          .map(one ->
              new ConfirmedNumbers(one.source(), one.epoch(), one.lane(), List.of(new Range(1, 9))))
          .toList();
    }
  }
}
