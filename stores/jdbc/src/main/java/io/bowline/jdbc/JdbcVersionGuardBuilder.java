// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.version.VersionGuardPolicy;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.EpochMode;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Settings of a {@link JdbcVersionGuard}, each with a safe default. Not thread-safe. */
public final class JdbcVersionGuardBuilder {
  /** The default {@link #waits}: 5 min, longer than a successful send can take. */
  public static final Duration DEFAULT_WAITS = Duration.ofMinutes(5);

  /** The default {@link #timeout}: 30 s. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  /** The shortest time for which ids are kept without {@link #remembers}: 15 days. */
  public static final Duration DEFAULT_REMEMBERS = JdbcInboxBuilder.DEFAULT_REMEMBERS;

  /** The longest configurable time: 10 years. Longer ones count as 10 years. */
  private static final Duration MAX_DURATION = Duration.ofDays(3_650);

  final DataSource database;
  final String group;
  Duration timeout = DEFAULT_TIMEOUT;
  @Nullable Duration retention;
  boolean acceptsUnnumberedMessages;
  private Duration maxWaitForMissingNumber = DEFAULT_WAITS;
  private EpochMode epochMode = EpochMode.SEPARATE_COUNTERS;
  private boolean acceptsAnyFirstNumber;
  private boolean skipsMissingNumbersAfterWait;

  JdbcVersionGuardBuilder(DataSource database, String group) {
    this.database = Objects.requireNonNull(database);
    if (group.isBlank()) {
      throw new IllegalArgumentException("The group of a version guard is not blank");
    }
    this.group = group;
  }

  /**
   * Use this if all producers of each source get the numbers of their keys from one store ({@code
   * ProducerBuilder.keySequences}). Then there is one sequence for each key of a source, which the
   * next producer continues. The default is off. Without it each producer instance has its own
   * sequence, and the guard does not order messages of different instances. Messages of a producer
   * that counts in memory all the same are recognised, and fail as {@code Unprocessable}.
   */
  public JdbcVersionGuardBuilder throughEpochs() {
    this.epochMode = EpochMode.CONTINUED;
    return this;
  }

  /**
   * Use this if all messages of each source are sent by an outbox with key sequences. As {@link
   * #throughEpochs}; in addition, a relay that takes over may send messages again that the previous
   * one sent, under the same ids and numbers, and they count as duplicates. The default is off.
   */
  public JdbcVersionGuardBuilder throughOutbox() {
    this.epochMode = EpochMode.CONTINUED_WITH_RESENDS;
    return this;
  }

  /**
   * Accepts any number as the first one of a new key: for a topic that was in use before the guard.
   * The default is off. Otherwise numbers begin with 1, or, without {@link #throughEpochs} and
   * {@link #throughOutbox}, with a message that its producer marked as the first.
   */
  public JdbcVersionGuardBuilder beginAnywhere() {
    this.acceptsAnyFirstNumber = true;
    return this;
  }

  /**
   * How long to wait for a missing number, from the arrival of a later one and by the database's
   * clock. The default is 5 min. Meanwhile the later messages of the key stay in memory and are not
   * acknowledged. Then each of them fails with {@link VersionMissing}.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public JdbcVersionGuardBuilder waits(Duration waitLimit) {
    if (waitLimit.isNegative()) {
      throw new IllegalArgumentException(
          "waits of a version guard is not negative, but it was " + waitLimit);
    }
    this.maxWaitForMissingNumber = waitLimit.compareTo(MAX_DURATION) < 0 ? waitLimit : MAX_DURATION;
    return this;
  }

  /**
   * How long the ids of processed messages are kept, by the database's clock. The default is 15
   * days, or longer while the topic keeps the message. A duplicate that arrives later cannot be
   * distinguished from a new message under a used number, and is {@code Unprocessable}; it is not
   * processed again. Use the same time in all members.
   *
   * @throws IllegalArgumentException unless it is at least 1 ms
   */
  public JdbcVersionGuardBuilder remembers(Duration minRetention) {
    if (minRetention.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException(
          "remembers of a version guard is at least 1 ms, but it was " + minRetention);
    }
    this.retention = minRetention.compareTo(MAX_DURATION) < 0 ? minRetention : MAX_DURATION;
    return this;
  }

  /**
   * Skips numbers that did not arrive in time, and processes the later ones: for effects that allow
   * that. The key continues with the lowest message that waits, at its next retry. A skipped
   * message is not processed if it arrives, unless it is {@linkplain JdbcVersionGuard#admit
   * admitted}. The default is off.
   */
  public JdbcVersionGuardBuilder acceptHoles() {
    this.skipsMissingNumbersAfterWait = true;
    return this;
  }

  /**
   * Processes messages without a number each time they are delivered, instead of failing them as
   * {@code Unprocessable}. These are messages without a key, and those of other clients. The
   * default is off.
   */
  public JdbcVersionGuardBuilder passUnnumbered() {
    this.acceptsUnnumberedMessages = true;
    return this;
  }

  /**
   * How long a statement of a handler may take and, except on H2, how long a handler may leave its
   * transaction idle. The default is 30 s.
   *
   * @throws IllegalArgumentException unless it is at least 1 ms and at most a day
   */
  public JdbcVersionGuardBuilder timeout(Duration handlerTimeout) {
    if (handlerTimeout.toMillis() < 1 || handlerTimeout.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "The timeout of a version guard is from 1 ms to a day, but it was " + handlerTimeout);
    }
    this.timeout = handlerTimeout;
    return this;
  }

  VersionGuardPolicy buildRule() {
    return new VersionGuardPolicy(
        epochMode,
        acceptsAnyFirstNumber,
        maxWaitForMissingNumber.toMillis(),
        skipsMissingNumbersAfterWait);
  }

  /** Creates the guard. The database is not used before the first message. */
  public JdbcVersionGuard open() {
    return new JdbcVersionGuard(this);
  }
}
