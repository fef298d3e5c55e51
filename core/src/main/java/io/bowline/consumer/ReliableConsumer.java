// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogView;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.GapListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A running member of a group; created by {@link ConsumerBuilder#start}. Thread-safe. */
public interface ReliableConsumer extends AutoCloseable {
  /** How long {@link #close()} waits for running handlers: 30 s. */
  Duration DEFAULT_DRAIN = Duration.ofSeconds(30);

  /** The topic that this consumer reads. */
  String topic();

  /** The group that this consumer belongs to. */
  String group();

  /** Pauses the consumer until {@link #resume}, without a reason: see {@link #pause(String)}. */
  void pause();

  /**
   * Pauses the consumer until {@link #resume}: no handler is called, retries included, and nothing
   * more is requested from the broker. Running handlers finish, and their messages are
   * acknowledged. The consumer stays a member and keeps its lanes, however long the pause lasts:
   * they wait with it. Returns at once; a handler may start at this very moment. Pausing again
   * changes the reason.
   *
   * @param why who pauses and why; logged
   * @throws IllegalArgumentException if the reason is blank
   */
  void pause(String why);

  /** Ends the pause of {@link #pause()}, if there is one, but not that of {@code bowline pause}. */
  void resume();

  /**
   * Whether {@link #pause()} has paused this consumer. A pause of its group shows in {@link
   * #health}.
   */
  boolean isPaused();

  /** The current {@linkplain ConsumerBuilder#concurrency concurrency}. */
  int concurrency();

  /**
   * Changes the most calls of the handler that run at the same time in this member, until it is
   * closed. Returns at once, and logs the change. The member keeps its lanes, running calls finish,
   * and keys stay in order. With an inbox, each call needs a database connection.
   *
   * @throws IllegalArgumentException if it is less than 1
   * @throws IllegalStateException if it exceeds the limit that the topics of a Spring listener
   *     share
   */
  void setConcurrency(int handlers);

  /**
   * The current {@linkplain ConsumerBuilder#rateLimit rate limit} in calls per second; empty if
   * there is none.
   */
  OptionalDouble rateLimit();

  /**
   * Sets or changes the most calls of the handler per second in this member, until it is closed.
   * Returns at once, and logs the change. The new rate also applies to messages that wait already.
   *
   * @throws IllegalArgumentException unless it is above 0 and at most a million
   * @throws IllegalStateException if it belongs to a Spring listener whose messages share
   *     transactions
   */
  void setRateLimit(double perSecond);

  /** Removes the rate limit, also one that the builder has set; without one it does nothing. */
  void removeRateLimit();

  /**
   * The current status with its reasons. It is STUCK where a restart may help: a call of the
   * handler or a poll has lasted for {@link ConsumerBuilder#stuckAfter}, or the polling thread
   * died. It is DEGRADED while messages wait for another reason: a pause, an open circuit, a lost
   * connection, a key that fails or holds up its lane, or ten failed calls in a row. Handlers are
   * checked about once a second. Does not wait. While the status is STUCK, it is also logged at
   * WARN once a minute.
   */
  Health health();

  /**
   * The backlog of the group by lane, as of the last check: the broker's numbers together with what
   * this member holds in memory. Does not wait, so a health probe can call it. The first call
   * starts the checks, unless a metrics registry, {@link ConsumerBuilder#onBacklog} or {@link
   * ConsumerBuilder#shed} started them with the consumer; then there is one every {@link
   * ConsumerBuilder#lagEvery}. Until the first answer, while the broker does not answer, and after
   * the consumer is closed, the view is unknown and has the reason. For a current answer call
   * {@code bowline.admin().backlog(topic, group)}.
   */
  BacklogView backlog();

  /**
   * What would drain the backlog, as of the last check. Does not wait. After a burst, or a change
   * of this member's limits or lanes, its limit is {@link BacklogAdvice.Limit#UNKNOWN} until the
   * next check has measured the new rates.
   *
   * @return empty unless the backlog is high by the policy of {@link ConsumerBuilder#onBacklog}
   */
  Optional<BacklogAdvice> backlogAdvice();

  /**
   * The gaps that are open in the lanes of this member: reported gaps first, then suspected ones,
   * which may still arrive; the oldest first, at most 1,000. As of the last second. Does not wait.
   * Empty where gaps are not detected, and after the consumer is closed. Gaps that are known by the
   * numbers of keys alone, because the producer assigns no lane numbers, are reported once and not
   * listed.
   *
   * <p>Losses with a {@linkplain Gap#cause() cause} come first, on every broker: those that this
   * member noticed, and with a gap store those of the whole group, which any member can dismiss.
   */
  List<Gap> gaps();

  /**
   * Dismisses a gap: its open numbers are no longer reported as missing, and not recorded as
   * processed. If one of these messages arrives after all, it is handled. The dismissal is reported
   * by {@link GapListener#onChange} and logged with the reason.
   *
   * @param gap as reported, or listed by {@link #gaps}; its state does not matter
   * @param reason who decided and why; logged
   * @return the result, once it is saved in the gap store, if there is one. It fails with {@link
   *     IllegalStateException} if 1,000 other dismissals are waiting, and with the exception of the
   *     store if the lane cannot be claimed. It completes within about a second while the store can
   *     be reached, on a thread of the JVM's common pool
   * @throws IllegalArgumentException if the reason is blank, or the gap belongs to another topic or
   *     group
   */
  CompletableFuture<Dismissal> dismiss(Gap gap, String reason);

  /**
   * The keys that are parked: their messages go to the dead letters without a call of the handler.
   * Empty unless {@link ConsumerBuilder#parkKey} is set. With a {@link ConsumerBuilder#retryStore}
   * these are the keys of the whole group, whose messages wait there; this then asks the store, and
   * throws its exception if it cannot be reached.
   */
  Set<String> parkedKeys();

  /**
   * Handles the messages of this key again, from the next one on. Those among the dead letters stay
   * there until they are replayed. A key that is parked in the retry store continues with the
   * message that failed: see {@link io.bowline.retrystore.StoredKeys#retry}.
   *
   * @return false if the key was not parked
   */
  boolean unpark(String key);

  /**
   * Starts no more handlers, waits at most this long for running ones, acknowledges their messages
   * and leaves the group. Messages that were not started go to another member. Handlers that still
   * run are interrupted. Called from a handler, it does not wait, and reports the state so far.
   * Closing again returns the same report.
   *
   * <p>Where the broker counts returned messages against a limit, as RabbitMQ does, the messages
   * that have arrived are handled first, for up to half of this time. So they are on Kafka, for up
   * to half of {@link ConsumerBuilder#leaveWithin}, if more than 1,000 later ones were handled and
   * would be redelivered. {@link #pause()} prevents both.
   */
  DrainReport close(Duration timeout);

  /** Leaves the group after at most 30 s for running handlers: see {@link #close(Duration)}. */
  @Override
  void close();
}
