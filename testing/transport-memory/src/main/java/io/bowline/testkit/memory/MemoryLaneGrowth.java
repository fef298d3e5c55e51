// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Adds lanes to the topics of an {@link InMemoryBroker}. Thread-safe. */
final class MemoryLaneGrowth implements Growable {
  private static final Duration LANE_COUNT_CHECK_INTERVAL = Duration.ofMillis(250);

  private final MemoryTransport transport;
  private final InMemoryBroker broker;

  MemoryLaneGrowth(MemoryTransport transport, InMemoryBroker broker) {
    this.transport = transport;
    this.broker = broker;
  }

  @Override
  public Duration checkInterval() {
    return LANE_COUNT_CHECK_INTERVAL;
  }

  @Override
  public Duration settleTime() {
    return LANE_COUNT_CHECK_INTERVAL.multipliedBy(4);
  }

  @Override
  public int lanes(String topic) {
    return transport.lanes(topic);
  }

  @Override
  public Optional<Growth> growth(String topic) {
    return broker.runWhenReachable(
        transport.connectTimeout(),
        "Asking for the growth of " + topic,
        () -> Optional.ofNullable(broker.requireTopic(topic).latestLaneGrowth));
  }

  @Override
  public void check(String topic, Growth planned) {
    // The in-memory broker has neither permissions nor compaction to check.
  }

  @Override
  public void advance(String topic, Growth next) {
    broker.runWhenReachable(
        transport.connectTimeout(),
        "Growing " + topic,
        () -> {
          MemoryTopic found = broker.requireTopic(topic);
          found.latestLaneGrowth = next;
          broker.changeAndSignal(() -> found.growToLanes(next.to()));
          return next;
        });
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    return transport.send(message);
  }
}
