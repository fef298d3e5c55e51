// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.transport.Delivery;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/**
 * Lets each lane deliver as a RocketMQ queue does: a batch, and nothing more until all of it is
 * accepted. It is for a group of one member.
 */
final class BatchedLanes implements Subscription, LanePausing {
  private static final int BATCH_SIZE = 32;

  private final Subscription plain;
  private final int[] unsettledByLane;

  private BatchedLanes(Subscription plain) {
    this.plain = plain;
    this.unsettledByLane = new int[plain.capability(LanePausing.class).orElseThrow().laneCount()];
  }

  static Transport of(Transport client) {
    return Proxies.replacing(
        Transport.class,
        client,
        "subscribe",
        (_, subscribe) -> new BatchedLanes((Subscription) subscribe.call()));
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    return poll(max, _ -> max, timeout);
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator maxByLane, Duration timeout) {
    List<Delivery> deliveries =
        plain.poll(
            max,
            lane ->
                unsettledByLane[lane] > 0 ? 0 : Math.min(BATCH_SIZE, maxByLane.applyAsInt(lane)),
            timeout);
    deliveries.forEach(delivery -> unsettledByLane[delivery.lane()]++);
    return deliveries;
  }

  @Override
  public boolean accept(Delivery delivery) {
    unsettledByLane[delivery.lane()]--;
    return plain.accept(delivery);
  }

  @Override
  public int laneCount() {
    return unsettledByLane.length;
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    return unsettledByLane[lane] > 0 ? Optional.of("its batch is not settled") : Optional.empty();
  }

  @Override
  public boolean holdsLanesAlone() {
    return true;
  }

  @Override
  public void close() {
    plain.close();
  }
}
