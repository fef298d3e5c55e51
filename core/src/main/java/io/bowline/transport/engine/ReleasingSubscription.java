// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Adds the deprecated {@code release} to a subscription. A released message stays unsettled at the
 * broker, and is delivered again from memory. Until the first release, every call is only passed
 * on. Confined to the polling thread.
 */
public final class ReleasingSubscription implements Subscription {
  private final Subscription delegate;
  private final Predicate<Delivery> isUnsettled;
  private final int maxAwaitingRedelivery;

  /** The released messages that wait for their redelivery, in the order of their release. */
  private final List<ScheduledRedelivery> awaitingRedelivery = new ArrayList<>();

  /**
   * For each delivery that was given back to be delivered again, its latest redelivery. Only that
   * redelivery can settle the message.
   */
  private final IdentityHashMap<Delivery, Redelivery> latestRedeliveries = new IdentityHashMap<>();

  /**
   * The last attempt number of each message that was given back for redelivery from memory, since
   * the broker does not count those attempts.
   */
  private final Map<String, Integer> lastAttemptByMessage;

  /**
   * The lane whose messages are redelivered first in the next poll, so that lanes are served
   * round-robin.
   */
  private int nextRoundRobinLane;

  private record ScheduledRedelivery(Redelivery delivery, long dueNanos) {}

  /**
   * Wraps a subscription.
   *
   * @param isUnsettled whether the member could still accept one of its deliveries
   */
  public ReleasingSubscription(
      Subscription delegate, Predicate<Delivery> isUnsettled, SubscriptionSpec spec) {
    this.delegate = delegate;
    this.isUnsettled = isUnsettled;
    this.maxAwaitingRedelivery = spec.maxUnsettled();
    this.lastAttemptByMessage = new BoundedMap<>(maxAwaitingRedelivery);
  }

  @Override
  @Deprecated
  public boolean release(Delivery delivery, Duration delay) {
    Delivery original = originalOf(delivery);
    if (isSuperseded(delivery) || !isUnsettled.test(original)) {
      return false;
    }
    Redelivery next = new Redelivery(original, delivery.attempt() + 1);
    latestRedeliveries.put(original, next);
    lastAttemptByMessage.put(identityOf(delivery), delivery.attempt());
    awaitingRedelivery.add(
        new ScheduledRedelivery(next, System.nanoTime() + Math.max(0, delay.toNanos())));
    return true;
  }

  private boolean hasNoReleasedMessages() {
    return latestRedeliveries.isEmpty() && lastAttemptByMessage.isEmpty();
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    if (hasNoReleasedMessages()) {
      return delegate.poll(max, timeout);
    }
    List<Delivery> polled = poll(max, lane -> max, timeout);
    // Only the poll without limits for each lane promises that the acknowledgements have
    // reached the broker.
    return polled.isEmpty() ? delegate.poll(0, Duration.ZERO) : polled;
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator maxByLane, Duration timeout) {
    if (hasNoReleasedMessages() || max == 0) {
      return delegate.poll(max, maxByLane, timeout);
    }
    long end = System.nanoTime() + timeout.toNanos();
    List<Delivery> polled;
    do {
      polled = pollOnce(max, maxByLane, end);
    } while (polled.isEmpty()
        && end - System.nanoTime() > 0
        && !Thread.currentThread().isInterrupted());
    return polled;
  }

  private List<Delivery> pollOnce(int max, IntUnaryOperator maxByLane, long deadlineNanos) {
    long now = System.nanoTime();
    long wait = deadlineNanos - now;
    List<Delivery> due = new ArrayList<>();
    Map<Integer, Integer> used = new HashMap<>();
    for (ScheduledRedelivery one : waitingInRoundRobinOrder()) {
      int lane = one.delivery.lane();
      if (due.size() < max && used.getOrDefault(lane, 0) < maxByLane.applyAsInt(lane)) {
        wait = Math.min(wait, one.dueNanos - now);
        if (one.dueNanos - now <= 0) {
          due.add(one.delivery);
          used.merge(lane, 1, Integer::sum);
          nextRoundRobinLane = lane + 1;
        }
      }
    }
    Set<Integer> full = lanesAtRedeliveryLimit();
    IntUnaryOperator left =
        lane ->
            full.contains(lane)
                ? 0
                : Math.max(0, maxByLane.applyAsInt(lane) - used.getOrDefault(lane, 0));
    List<Delivery> fresh =
        delegate.poll(max - due.size(), left, Duration.ofNanos(Math.max(0, wait)));

    // The poll of the wrapped subscription may have given up lanes.
    latestRedeliveries.keySet().removeIf(isUnsettled.negate());
    Set<Delivery> taken = Set.copyOf(due);
    awaitingRedelivery.removeIf(
        one ->
            taken.contains(one.delivery)
                || !latestRedeliveries.containsKey(one.delivery.original()));
    due.removeIf(delivery -> !latestRedeliveries.containsKey(originalOf(delivery)));
    return Stream.concat(due.stream(), fresh.stream()).map(this::withMonotonicAttempt).toList();
  }

  private List<ScheduledRedelivery> waitingInRoundRobinOrder() {
    return awaitingRedelivery.stream()
        .sorted(
            Comparator.comparingLong(
                one -> Integer.toUnsignedLong(one.delivery.lane() - nextRoundRobinLane)))
        .toList();
  }

  /**
   * Once the limit of messages that await redelivery is reached, a lane that has its equal share of
   * them gets no new messages.
   */
  private Set<Integer> lanesAtRedeliveryLimit() {
    if (awaitingRedelivery.size() < maxAwaitingRedelivery) {
      return Set.of();
    }
    int share =
        maxAwaitingRedelivery
            / Math.max(1, TransportCapabilityLookup.lanePausing(delegate).laneCount());
    Map<Integer, Integer> counts = new HashMap<>();
    awaitingRedelivery.forEach(one -> counts.merge(one.delivery.lane(), 1, Integer::sum));
    counts.values().removeIf(count -> count < share);
    return counts.keySet();
  }

  /** Keeps the attempt number from falling when the broker itself delivers a message again. */
  private Delivery withMonotonicAttempt(Delivery delivery) {
    Integer before = lastAttemptByMessage.get(identityOf(delivery));
    if (before == null) {
      return delivery;
    }
    Delivery counted =
        delivery instanceof Redelivery || before < delivery.attempt()
            ? delivery
            : new Redelivery(delivery, before + 1);
    lastAttemptByMessage.put(identityOf(delivery), counted.attempt());
    return counted;
  }

  @Override
  public boolean accept(Delivery delivery) {
    return forgetUnlessSuperseded(delivery) && delegate.accept(originalOf(delivery));
  }

  /**
   * Forgets the attempt number and the redelivery of a message that is being settled. Returns
   * false, and forgets nothing, if this delivery was already given back and a redelivery has
   * replaced it.
   */
  private boolean forgetUnlessSuperseded(Delivery delivery) {
    if (hasNoReleasedMessages()) {
      return true;
    }
    if (isSuperseded(delivery)) {
      return false;
    }
    if (isUnsettled.test(originalOf(delivery))) {
      lastAttemptByMessage.remove(identityOf(delivery));
      latestRedeliveries.remove(originalOf(delivery));
    }
    return true;
  }

  private boolean isSuperseded(Delivery delivery) {
    Redelivery latest = latestRedeliveries.get(originalOf(delivery));
    return latest != null && !latest.equals(delivery);
  }

  private static Delivery originalOf(Delivery delivery) {
    return delivery instanceof Redelivery again ? again.original() : delivery;
  }

  private static String identityOf(Delivery delivery) {
    return delivery.lane() + "/" + delivery.nativeId();
  }

  @Override
  public Optional<String> readFailure() {
    return delegate.readFailure();
  }

  @Override
  public boolean holdsLanesAlone() {
    return delegate.holdsLanesAlone();
  }

  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return delegate.capability(type);
  }

  @Override
  public void close() {
    delegate.close();
    awaitingRedelivery.clear();
    latestRedeliveries.clear();
  }
}
