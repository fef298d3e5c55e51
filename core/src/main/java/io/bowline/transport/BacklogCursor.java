// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Internal;
import io.bowline.message.Received;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages that a group had not acknowledged when the cursor was opened, and changes
 * nothing at the broker. A broker that keeps one position for each lane also returns those that
 * were acknowledged after that position. From {@link BrokerAdmin#browse}. Confined to one thread.
 */
public interface BacklogCursor extends AutoCloseable {

  /**
   * Tests whether the group had not acknowledged the message at a position when this cursor was
   * opened; true for later messages. It takes positions from any cursor of the topic, and stays
   * valid after {@link #close}.
   *
   * @throws TransportException REFUSED if the cursor has no positions, as by default
   */
  default Predicate<Received.Origin> unacknowledged() {
    throw new TransportException(Verdict.REFUSED, "This transport cannot compare positions");
  }

  /**
   * Tests whether the broker is known to have had the message at a position when this cursor was
   * opened. By default that is known of the {@linkplain #unacknowledged unacknowledged} ones.
   *
   * @hidden for the command line
   */
  @Internal
  default Predicate<Received.Origin> retained() {
    return unacknowledged();
  }

  /**
   * Starts with the oldest message that the broker retains, instead of at the group's position.
   * Call it before {@link #next}.
   *
   * @param key lets the broker leave out the lanes to which Bowline cannot have sent this key; null
   *     to read all lanes
   * @throws TransportException REFUSED if the cursor cannot go back, as by default
   */
  default void rewind(@Nullable String key) {
    throw new TransportException(
        Verdict.REFUSED, "This transport cannot read acknowledged messages");
  }

  /**
   * Leaves out messages that were {@linkplain #storedAt stored} outside a range of time, as far as
   * the broker can seek by time; by default none. The caller must still compare the time of each
   * message. Call it after {@link #rewind}, and before {@link #skipToNewest} and {@link #next}.
   *
   * @param since the first instant of the range; null for no bound
   * @param until the first instant after the range; null for no bound
   * @return whether all messages of the range are certain to remain. Where producers set the times,
   *     one of them may follow messages with later times, and be left out with these
   * @throws TransportException if the broker did not answer
   */
  default boolean narrowToTime(@Nullable Instant since, @Nullable Instant until) {
    return true;
  }

  /**
   * The time that the broker stores with a message of the last {@link #next}; empty if it has none.
   * By default it is the message's {@linkplain Received#timestamp timestamp}.
   */
  default Optional<Instant> storedAt(Received message) {
    return message.timestamp();
  }

  /**
   * Leaves out older messages, but keeps at least the newest {@code count} of the topic. A
   * transport that cannot compare the ages of lanes keeps that many of each lane, and by default
   * nothing is left out. {@link #size} shows what remains. Call it after {@link #rewind}, and
   * before {@link #next}.
   *
   * @throws TransportException if the broker did not answer
   */
  default void skipToNewest(long count) {}

  /** How many messages the cursor returns at most. */
  long size();

  /**
   * The next messages, in the order of their lanes, and few enough to fit into a small heap. They
   * have the lane and position that a member of the group would see, and cannot be settled.
   *
   * @param maxWait the longest wait for messages; a request to the broker may take longer
   * @return empty if none arrived in time, which does not mean the {@linkplain #isAtEnd end}
   * @throws TransportException if the rest cannot be read
   */
  List<Delivery> next(Duration maxWait);

  /**
   * Whether all messages were returned. That is decided by the broker's positions, and never by a
   * poll that returned nothing.
   */
  boolean isAtEnd();

  /** The messages that the broker removed before the group had acknowledged them. */
  List<Loss> losses();

  /** Frees the cursor's connection. */
  @Override
  void close();
}
