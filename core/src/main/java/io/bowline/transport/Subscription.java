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
   * messages and room take turns. By default the limits are ignored: see {@link #pausableLanes}.
   *
   * <p>A consumer calls this in a loop, so an empty result need not wait for the broker:
   * settlements may be collected for {@link SubscriptionSpec#commitInterval} or a few milliseconds,
   * and be sent by a later call.
   *
   * @param room the most deliveries of a lane to return in this call, at least 0. It is quick, may
   *     be asked often and for any lane, and its answers change only while the listener is called
   */
  default List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    return poll(max, timeout);
  }

  /**
   * If {@link #poll(int, IntUnaryOperator, Duration)} keeps the limit of each lane: the number of
   * lanes of the topic, as far as it is known without asking the broker, and at least 1. Otherwise
   * 0, the default: then the messages of one lane can fill the memory of the consumer and stop all
   * lanes.
   */
  default int pausableLanes() {
    return 0;
  }

  /**
   * Whether a limit of the broker or of this transport keeps further messages of a lane from being
   * delivered until unsettled ones are settled, for example {@link SubscriptionSpec#maxSpan} or the
   * largest prefetch. It is asked about once a second for lanes with unsettled messages, and must
   * not wait. The answer is shown in the consumer's health if one key holds up that lane.
   *
   * @return the limit as a clause, such as {@code its prefetch of 2,000 messages is used up}; empty
   *     if the lane can deliver, and by default
   */
  default Optional<String> limitReached(int lane) {
    return Optional.empty();
  }

  /**
   * The lanes of this member that wait at a {@link Fence}, each with its parent. It is asked often,
   * and must not wait. Empty by default.
   */
  default Map<Integer, Integer> waiting() {
    return Map.of();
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
   * Returns a message that was not processed: it is redelivered as a new delivery, not before this
   * delay. No other delivery is affected.
   *
   * @return false if it was settled before, or its lane no longer belongs to this member
   */
  boolean release(Delivery delivery, Duration delay);

  /**
   * Settles a message by leaving it to the broker's own dead-lettering. It is called only for a
   * delivery that {@linkplain Delivery#isRejectable is rejectable}.
   *
   * @return false as for {@link #accept}
   */
  default boolean reject(Delivery delivery) {
    throw new UnsupportedOperationException(
        "A transport with rejectable deliveries must implement reject");
  }

  /**
   * Whether all messages of a lane are delivered to this member only, from {@link
   * LaneListener#assigned} until {@link LaneListener#revoking} or {@link LaneListener#lost}. Never
   * changes. If a broker shares lanes among members, messages that another member received would
   * look lost here, so losses are not detected.
   */
  boolean holdsLanesAlone();

  /**
   * If lanes are shared: whether another member receives messages of a lane only after everything
   * delivered to this one was acknowledged or taken away from it, and then starts with the latter,
   * in order. Then losses can be detected with a store that all members use. This may become known
   * only by what arrives: it is asked after each {@link #poll} that returned deliveries, and once
   * false it stays false.
   */
  default boolean handsOutInTurns() {
    return false;
  }

  /**
   * Whether the broker removes messages that later ones of their key have replaced, as on a
   * compacted topic of Kafka. Missing numbers are no loss then, and are not reported. It is asked
   * after each {@link #poll} and must not wait. It is true before the first delivery that follows a
   * removed message, and may change.
   */
  default boolean compacts() {
    return false;
  }

  /**
   * Whether the broker leaves out messages by their tags, for the {@link SubscriptionSpec#tags
   * filter} of this member or of an earlier one. Numbers are not checked then. Never changes; false
   * by default.
   */
  default boolean filtersAtBroker() {
    return false;
  }

  /**
   * Announces, before the first {@link #poll}, that this member only looks and will settle nothing,
   * as in a dry run. It should then leave the group's position as it is, also after a loss. Does
   * nothing by default.
   *
   * @throws TransportException REFUSED if looking could make the broker drop messages, as under a
   *     delivery limit. The caller then closes this subscription without a poll
   */
  default void onlyLooks() {}

  /** The default {@link #lateness}: 5 s. */
  Duration USUAL_LATENESS = Duration.ofSeconds(5);

  /**
   * The longest time by which the broker may deliver a message after later ones of its lane, for
   * example because a lost member held it. After this time, a missing number is reported as lost.
   * Positive, and never changes. If it is too long, alarms are late; if too short, there are false
   * alarms.
   */
  default Duration lateness() {
    return USUAL_LATENESS;
  }

  /**
   * Whether the broker delivers nothing more of a lane until everything delivered of it is settled.
   * Then settlements are sent at shorter intervals while handlers are quick. Never changes.
   */
  default boolean handsOutAfterSettling() {
    return false;
  }

  /**
   * Whether the broker sends messages ahead of the polls, and may drop one that is returned too
   * often. Then the consumer reports its {@link #demand}, and finishes what was sent ahead before
   * it gives up a lane: see {@link #pollPrefetched}. Never changes.
   */
  default boolean prefetches() {
    return false;
  }

  /**
   * Reports what the handlers need, so that the prefetch can follow them. If this {@link
   * #prefetches}, it is called before a {@link #poll}, several times a second.
   *
   * @param idle whether some handlers have no work; holds until the next call
   * @param starved the lanes that should deliver more although nothing of them is settled, for
   *     example because their messages wait for a retry; holds for the next poll only
   */
  default void demand(boolean idle, Set<Integer> starved) {}

  /**
   * Returns deliveries that the broker has sent ahead, and asks for no more: settlements may wait
   * until the next {@link #poll}, or until the lanes are given up. Inside {@link
   * LaneListener#revoking} these are the deliveries of the revoked lanes; otherwise those of all
   * lanes, before {@link #close}. It waits only for deliveries that are on their way, and calls the
   * listener as a poll does.
   *
   * @param max the most deliveries to return; 0 returns none
   * @return deliveries, those of a lane in order; empty if none is left
   */
  default List<Delivery> pollPrefetched(int max) {
    return List.of();
  }

  /**
   * Leaves the group. Acknowledgements have reached the broker when this returns, if it can be
   * reached within the connect timeout; unsettled messages go to another member. Closing twice does
   * nothing.
   */
  @Override
  void close();
}
