// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What a client sees of the growth of the simulated topic. */
record SimulatedLaneGrowth(SimulatedBroker broker, Transport client) implements Growable {
  @Override
  public Duration checkInterval() {
    return Duration.ofSeconds(2);
  }

  @Override
  public Duration settleTime() {
    return checkInterval().multipliedBy(3);
  }

  @Override
  public int lanes(String topic) {
    return client.lanes(topic);
  }

  @Override
  public Optional<Growth> growth(String topic) {
    return broker.latestLaneGrowth().filter(_ -> topic.equals(SimulatedBroker.TOPIC));
  }

  @Override
  public void check(String topic, Growth planned) {}

  @Override
  public void advance(String topic, Growth next) {
    broker.advanceGrowth(next);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    return client.send(message);
  }
}
