// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * A member of a group, reading one topic. Confined to one thread: every method, {@link #close}
 * included, is called by the thread that polls, and so is the {@link LaneListener}, from inside
 * {@link #poll} or {@link #close}.
 */
public interface Subscription extends AutoCloseable {
  /** The default {@link LossFacts#maxLateness}: 5 s. */
  Duration USUAL_LATENESS = Duration.ofSeconds(5);

  /**
   * The default of {@link SubscriptionSpec#commitInterval}, in milliseconds.
   *
   * @deprecated a subscription has an interval of its own: {@link SubscriptionSpec#commitInterval}
   */
  @Deprecated int SETTLED_WITHIN_MILLIS = 10;

  /**
   * Waits for deliveries and exchanges everything else with the broker: heartbeats, leases and all
   * settlements so far. When this returns an empty list, all settlements have reached the broker;
   * while it returns deliveries, they do so within {@link SubscriptionSpec#commitInterval}. It must
   * be called at least once a second, with {@code max = 0} if nothing is wanted.
   *
   * <p>A temporary failure, such as a lost connection, is no exception: nothing arrives until the
   * transport has recovered. An interrupt ends the wait at once and leaves the flag set.
   *
   * @param max the most deliveries to return; 0 returns none
   * @param timeout the longest wait for a first delivery; zero returns what is available
   * @return deliveries, those of a lane in order; empty if none arrived in time
   * @throws TransportException if this subscription can never work again: close it, and its
   *     deliveries go to another member
   */
  List<Delivery> poll(int max, Duration timeout);

  /**
   * Polls with a limit for each lane, so that a lane whose messages stand still delays no other. A
   * lane without room is paused alone: what is fetched ahead for it stays bounded, takes nothing
   * from the other lanes, and is delivered in order when it has room again. Lanes that have
   * messages and room take turns. By default the limits are ignored. A subscription that keeps them
   * has the capability {@link LanePausing}.
   *
   * <p>A consumer calls this in a loop, so an empty result need not wait for the broker:
   * settlements may be collected for {@link SubscriptionSpec#commitInterval} or a few milliseconds,
   * and be sent by a later call.
   *
   * @param maxByLane the most deliveries of a lane to return in this call, at least 0. It is quick,
   *     may be asked often and for any lane, and its answers change only while the listener is
   *     called
   */
  default List<Delivery> poll(int max, IntUnaryOperator maxByLane, Duration timeout) {
    return poll(max, timeout);
  }

  /**
   * Why nothing can be read at present, from all lanes or from some, although polls return normally
   * and keep trying: a lost connection, a batch that cannot be decompressed. It is asked about once
   * a second, and must not wait. A failure that lasts is shown in the consumer's health.
   *
   * @return what was seen, on which lanes, and what to do, without secrets; empty if reading works,
   *     and by default
   */
  default Optional<String> readFailure() {
    return Optional.empty();
  }

  /**
   * Acknowledges a message for this group. No other delivery is affected. The acknowledgement
   * reaches the broker as described for {@link #poll}, or by {@link #close}, unless the lane is
   * reported as {@linkplain LaneListener#lost lost}: then the message is redelivered.
   *
   * @return false if it was settled before, or its lane no longer belongs to this member: the
   *     message is redelivered, to this member or another
   */
  boolean accept(Delivery delivery);

  /**
   * Whether all messages of a lane are delivered to this member only, from {@link
   * LaneListener#assigned} until {@link LaneListener#revoking} or {@link LaneListener#lost}. Never
   * changes. If a broker shares lanes among members, messages that another member received would
   * look lost here, so losses are not detected.
   */
  boolean holdsLanesAlone();

  /**
   * Returns an optional part of this subscription: {@link LanePausing}, {@link LossFacts}, {@link
   * Prefetching} or {@link DryRunning}. It is asked often, must not wait, and its answer never
   * changes. A wrapper passes this call on.
   *
   * @return by default this subscription if it implements the type, or an adapter if it overrides
   *     the deprecated methods that the type replaces; otherwise empty
   */
  default <C> Optional<C> capability(Class<C> type) {
    return DeprecatedSpiBridge.findOrAdaptCapability(this, type);
  }

  /**
   * Leaves the group. Acknowledgements have reached the broker when this returns, if it can be
   * reached within the connect timeout; unsettled messages go to another member. Closing twice does
   * nothing.
   */
  @Override
  void close();

  /**
   * Returns a message that was not processed: it is redelivered as a new delivery, not before this
   * delay. No other delivery is affected.
   *
   * @return false if it was settled before, or its lane no longer belongs to this member
   * @throws UnsupportedOperationException by default; Bowline's own transports support it
   * @deprecated consumers never call it: they keep a delivery until they accept it
   */
  @Deprecated
  default boolean release(Delivery delivery, Duration delay) {
    throw new UnsupportedOperationException(
        "This transport cannot release a delivery: keep it until you accept it");
  }

  /**
   * The number of lanes if each can be paused, or else 0.
   *
   * @deprecated use {@link LanePausing#laneCount}
   */
  @Deprecated
  default int pausableLanes() {
    return DeprecatedSpiBridge.lanePausing(this).laneCount();
  }

  /**
   * The limit that keeps a lane from delivering.
   *
   * @deprecated use {@link LanePausing#laneLimit}
   */
  @Deprecated
  default Optional<String> limitReached(int lane) {
    return DeprecatedSpiBridge.lanePausing(this).laneLimit(lane);
  }

  /**
   * The lanes that wait for older messages of their keys after the topic got more lanes.
   *
   * @deprecated use {@link LanePausing#fencedLanes}
   */
  @Deprecated
  default Map<Integer, Integer> waiting() {
    return DeprecatedSpiBridge.lanePausing(this).fencedLanes();
  }

  /**
   * Whether a lane delivers only after its deliveries are settled.
   *
   * @deprecated use {@link LanePausing#deliversAfterSettling}
   */
  @Deprecated
  default boolean handsOutAfterSettling() {
    return DeprecatedSpiBridge.lanePausing(this).deliversAfterSettling();
  }

  /**
   * Whether members receive a shared lane in turns.
   *
   * @deprecated use {@link LossFacts#deliversInTurns}
   */
  @Deprecated
  default boolean handsOutInTurns() {
    return DeprecatedSpiBridge.lossFacts(this).deliversInTurns();
  }

  /**
   * Whether the broker removes replaced messages.
   *
   * @deprecated use {@link LossFacts#isCompacted}
   */
  @Deprecated
  default boolean compacts() {
    return DeprecatedSpiBridge.lossFacts(this).isCompacted();
  }

  /**
   * Whether the broker leaves out messages by their tags.
   *
   * @deprecated use {@link LossFacts#isFiltered}
   */
  @Deprecated
  default boolean filtersAtBroker() {
    return DeprecatedSpiBridge.lossFacts(this).isFiltered();
  }

  /**
   * How late a message may arrive.
   *
   * @deprecated use {@link LossFacts#maxLateness}
   */
  @Deprecated
  default Duration lateness() {
    return DeprecatedSpiBridge.lossFacts(this).maxLateness();
  }

  /**
   * Announces that this member will settle nothing.
   *
   * @deprecated use {@link DryRunning#beginDryRun}
   */
  @Deprecated
  default void onlyLooks() {
    DeprecatedSpiBridge.capabilityUnlessOverridden(this, DryRunning.class)
        .ifPresent(DryRunning::beginDryRun);
  }

  /**
   * Whether the broker sends messages ahead of the polls.
   *
   * @deprecated use {@link Prefetching}
   */
  @Deprecated
  default boolean prefetches() {
    return DeprecatedSpiBridge.capabilityUnlessOverridden(this, Prefetching.class).isPresent();
  }

  /**
   * Reports what the handlers need.
   *
   * @deprecated use {@link Prefetching#reportDemand}
   */
  @Deprecated
  default void demand(boolean hasIdleHandlers, Set<Integer> starvedLanes) {
    DeprecatedSpiBridge.capabilityUnlessOverridden(this, Prefetching.class)
        .ifPresent(ahead -> ahead.reportDemand(hasIdleHandlers, starvedLanes));
  }

  /**
   * Returns deliveries that the broker has sent ahead.
   *
   * @deprecated use {@link Prefetching#takePrefetched}
   */
  @Deprecated
  default List<Delivery> pollPrefetched(int max) {
    return DeprecatedSpiBridge.capabilityUnlessOverridden(this, Prefetching.class)
        .map(ahead -> ahead.takePrefetched(max))
        .orElse(List.of());
  }
}
