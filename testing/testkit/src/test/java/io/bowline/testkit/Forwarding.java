// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;

/** A transport that does what another does, for those that do one thing wrong. */
class Forwarding implements Transport, GroupStarting {
  final Transport healthy;

  Forwarding(Transport healthy) {
    this.healthy = healthy;
  }

  @Override
  public int lanes(String topic) {
    return healthy.lanes(topic);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    return healthy.send(message);
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    return healthy.subscribe(spec, lanes);
  }

  @Override
  public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
    return TransportCapabilityLookup.groupStarting(healthy).start(spec, time);
  }

  @Override
  public BrokerAdmin admin() {
    return healthy.admin();
  }

  @Override
  public void close() {
    healthy.close();
  }

  /** A subscription that does what another does. */
  static class Reading implements Subscription, LanePausing, LossFacts {
    final Subscription healthy;

    Reading(Subscription healthy) {
      this.healthy = healthy;
    }

    @Override
    public List<Delivery> poll(int max, Duration timeout) {
      return healthy.poll(max, timeout);
    }

    @Override
    public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
      return healthy.poll(max, room, timeout);
    }

    @Override
    public int laneCount() {
      return TransportCapabilityLookup.lanePausing(healthy).laneCount();
    }

    @Override
    public Optional<String> laneLimit(int lane) {
      return TransportCapabilityLookup.lanePausing(healthy).laneLimit(lane);
    }

    @Override
    public Optional<String> readFailure() {
      return healthy.readFailure();
    }

    @Override
    public boolean accept(Delivery delivery) {
      return healthy.accept(delivery);
    }

    @Override
    public boolean holdsLanesAlone() {
      return healthy.holdsLanesAlone();
    }

    @Override
    public boolean deliversInTurns() {
      return TransportCapabilityLookup.lossFacts(healthy).deliversInTurns();
    }

    @Override
    public Duration maxLateness() {
      return TransportCapabilityLookup.lossFacts(healthy).maxLateness();
    }

    @Override
    public void close() {
      healthy.close();
    }
  }
}
