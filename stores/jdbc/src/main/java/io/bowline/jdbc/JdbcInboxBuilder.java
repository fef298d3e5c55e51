// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Settings of a {@link JdbcInbox}, each with a safe default. Not thread-safe. */
public final class JdbcInboxBuilder {
  /** The shortest time for which messages are remembered without {@link #remembers}: 15 days. */
  public static final Duration DEFAULT_REMEMBERS = Duration.ofDays(15);

  /** The default {@link #timeout}: 30 s. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  /** The default {@link #purgeEvery}: 1 min. */
  public static final Duration DEFAULT_PURGE_EVERY = Duration.ofMinutes(1);

  /** The longest configurable time: 10 years. Longer ones count as 10 years. */
  private static final Duration MAX_DURATION = Duration.ofDays(3_650);

  DataSource database;
  final String group;
  @Nullable Duration retention;
  @Nullable Duration letterRetention;
  Duration timeout = DEFAULT_TIMEOUT;
  @Nullable Duration purgeInterval = DEFAULT_PURGE_EVERY;
  @Nullable ManagedTransactions transactionManager;
  final List<DataSource> senderDatabases = new ArrayList<>();
  Duration reconcileInterval = Duration.ofMinutes(10);

  JdbcInboxBuilder(DataSource database, String group) {
    this.database = Objects.requireNonNull(database);
    if (group.isBlank()) {
      throw new IllegalArgumentException("The group of an inbox is not blank");
    }
    this.group = group;
  }

  /**
   * Deletes the row of a processed message after this time, although a later duplicate then takes
   * effect again. The default is 15 days, or longer while the topic keeps the message.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  public JdbcInboxBuilder remembers(Duration minRetention) {
    this.retention = requirePositiveAndCap("remembers", minRetention);
    return this;
  }

  /**
   * Deletes the recorded copy of a dead letter after this time. The letter then counts as
   * discarded, so its loss is no longer reported, and it cannot be resent. The default is the
   * retention that you have set for the dead-letter topic, or else no limit.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  public JdbcInboxBuilder keepsLetters(Duration maxAge) {
    this.letterRetention = requirePositiveAndCap("keepsLetters", maxAge);
    return this;
  }

  /**
   * The longest time for a statement of a handler, and except on H2 also the longest time for which
   * a handler may leave its transaction idle. The default is 30 s. After that the connection is
   * closed and the transaction rolled back, which counts as a failed attempt. Statements always
   * have at least 8 s. A wait for a lock ends sooner, and postpones the message.
   *
   * @throws IllegalArgumentException unless it is at least 1 ms and at most a day
   */
  public JdbcInboxBuilder timeout(Duration handlerTimeout) {
    Duration checked = requirePositiveAndCap("timeout", handlerTimeout);
    if (checked.toMillis() < 1 || checked.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "The timeout of an inbox is from 1 ms to a day, but it was " + handlerTimeout);
    }
    this.timeout = checked;
    return this;
  }

  /**
   * The inbox deletes old rows in the background. This is how often it looks for them. The default
   * is 1 min.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  public JdbcInboxBuilder purgeEvery(Duration interval) {
    this.purgeInterval = requirePositiveAndCap("purgeEvery", interval);

    return this;
  }

  /**
   * Disables the purge in the background: call {@link JdbcInbox#purge}, or drop partitions. The
   * default is a purge in the background.
   */
  public JdbcInboxBuilder purgeByHand() {
    this.purgeInterval = null;
    return this;
  }

  /**
   * Also reconciles the group with the outboxes in a sender's database; call it once for each such
   * database, in the same order on all replicas. The default is only the outboxes in the inbox's
   * database.
   *
   * @param senderDatabase a pool whose account may read the tables of the outbox. One connection is
   *     used at a time, and the inbox does not close the pool
   */
  public JdbcInboxBuilder reconcileWith(DataSource senderDatabase) {
    senderDatabases.add(Objects.requireNonNull(senderDatabase));
    return this;
  }

  /**
   * How often one replica of the group checks that each message of its senders has taken effect.
   * Zero turns that off. The default is 10 min.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public JdbcInboxBuilder reconcileEvery(Duration interval) {
    this.reconcileInterval =
        interval.isZero() ? interval : requirePositiveAndCap("reconcileEvery", interval);
    return this;
  }

  /**
   * Uses a transaction manager, such as {@link JakartaTransactions}, for the transactions of the
   * handlers. The default is transactions of its own. The manager must use the same database.
   */
  public JdbcInboxBuilder transactions(ManagedTransactions manager) {
    this.transactionManager = Objects.requireNonNull(manager);
    if (manager instanceof JakartaTransactions jakarta) {
      this.database = jakarta.outside();
    }
    return this;
  }

  private static Duration requirePositiveAndCap(String settingName, Duration span) {
    if (span.isNegative() || span.isZero()) {
      throw new IllegalArgumentException(
          settingName + " of an inbox is above 0, but it was " + span);
    }
    return span.compareTo(MAX_DURATION) < 0 ? span : MAX_DURATION;
  }

  /**
   * Creates the inbox. The database is not used before a consumer starts, or before the first
   * message or purge.
   */
  public JdbcInbox open() {
    return new JdbcInbox(this);
  }
}
