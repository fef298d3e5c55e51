// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.dedupe.DedupeKey;
import io.bowline.engine.Names;
import io.bowline.engine.UnreadableTable;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.lease.DedupeRows;
import io.bowline.jdbc.engine.outbox.OutboxSearch;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.retry.RetryMessageRows;
import io.bowline.jdbc.engine.retry.RetryMessageSearch;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.RequiredTable;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds messages of a topic in the tables of a database, by id or by key. It only reads, and reads
 * no bodies. Meant for operators: a search of an outbox, and of a retry store by id, reads the
 * whole table. Thread-safe.
 *
 * <p>Each search returns empty if the database does not have its table. It throws a {@link
 * JdbcStoreException} if the database fails or a statement takes more than 5 s, and an
 * IllegalStateException if the account may not read the table.
 */
public final class JdbcMessageSearch {
  private final DataSource database;
  private final String topic;

  /** The table and state in which a search has found a message. */
  public enum Place {
    /** The message is scheduled in an outbox. */
    SCHEDULED,
    /** The message is in an outbox, waiting for a relay. */
    OUTBOX,
    /** The message is in an outbox, and its key is parked. */
    OUTBOX_PARKED,
    /** The message is in the retry store, and its key will be tried again. */
    RETRYING,
    /** The message is in the retry store, and its key is parked. */
    RETRY_PARKED,
    /** The message is recorded as processed, by an inbox or a dedupe store. */
    APPLIED
  }

  /**
   * A message in a table. Immutable.
   *
   * @param holder the name of the outbox, or else the group
   * @param id the message id; an outbox truncates it to 255 characters
   * @param key its key, truncated likewise; empty if it has none, or the table does not record it
   * @param at when it is due, if it is scheduled or retrying; otherwise when it was stored there
   * @param reason the last failure of its key, or why that is parked; empty if there is none
   */
  public record Found(
      Place place, String holder, String id, Optional<String> key, Instant at, String reason) {}

  private JdbcMessageSearch(DataSource database, String topic) {
    this.database = database;
    this.topic = topic;
  }

  /**
   * A search for messages of a topic, in a database that is not used before the first call.
   *
   * @throws IllegalArgumentException if the topic is blank
   */
  public static JdbcMessageSearch in(DataSource database, String topic) {
    return new JdbcMessageSearch(Objects.requireNonNull(database), Names.required("topic", topic));
  }

  /**
   * The first scheduled messages, of all outboxes, with this id and this key.
   *
   * @param id null for any
   * @param key null for any
   * @throws IllegalArgumentException if both are null
   */
  public Optional<List<Found>> scheduled(
      @Nullable String id, @Nullable String key, int maxResults) {
    requireIdOrKey(id, key);
    return searchTableIfExists(
        OutboxTables.SCHEDULED, t -> new OutboxSearch(t, topic, id, key).findScheduled(maxResults));
  }

  /** The first messages that wait in any outbox; parameters as for {@link #scheduled}. */
  public Optional<List<Found>> outbox(@Nullable String id, @Nullable String key, int maxResults) {
    requireIdOrKey(id, key);
    return searchTableIfExists(
        OutboxTables.PENDING_MESSAGES,
        t -> new OutboxSearch(t, topic, id, key).findWaiting(maxResults));
  }

  /** The first messages of any group in the retry store; parameters as for {@link #scheduled}. */
  public Optional<List<Found>> retries(@Nullable String id, @Nullable String key, int maxResults) {
    requireIdOrKey(id, key);
    return searchTableIfExists(
        RetryMessageRows.TABLE, t -> RetryMessageSearch.find(t, topic, id, key, maxResults));
  }

  /** Finds which of the given messages the inboxes of these groups still remember as processed. */
  public Optional<List<Found>> inbox(Collection<String> groups, Collection<String> ids) {
    return findProcessed(InboxRows.TABLE, groups, ids, InboxRows::findProcessedAt);
  }

  /**
   * Finds which of the given messages the dedupe store still remembers as processed by these
   * groups.
   */
  public Optional<List<Found>> dedupe(Collection<String> groups, Collection<String> ids) {
    return findProcessed(
        DedupeRows.REQUIRED_TABLE, groups, ids, (t, one) -> new DedupeRows(t).findProcessedAt(one));
  }

  private interface ProcessedTimeLookup {
    Optional<Instant> findProcessedAt(Transaction transaction, DedupeKey message)
        throws SQLException;
  }

  private Optional<List<Found>> findProcessed(
      RequiredTable table,
      Collection<String> groups,
      Collection<String> ids,
      ProcessedTimeLookup processedTimeLookup) {
    return searchTableIfExists(
        table,
        transaction -> {
          List<Found> found = new ArrayList<>();
          for (String group : groups) {
            for (String id : ids) {
              processedTimeLookup
                  .findProcessedAt(transaction, new DedupeKey(topic, group, id))
                  .ifPresent(
                      at ->
                          found.add(new Found(Place.APPLIED, group, id, Optional.empty(), at, "")));
            }
          }
          return found;
        });
  }

  private static void requireIdOrKey(@Nullable String id, @Nullable String key) {
    if (id == null && key == null) {
      throw new IllegalArgumentException("A search needs a message id or a key");
    }
  }

  private Optional<List<Found>> searchTableIfExists(
      RequiredTable table, JdbcTransactionRunner.TransactionWork<List<Found>> work) {
    String what =
        "Searching %s for messages of %s".formatted(table.name(), RowKey.truncateName(topic));
    try {
      return Optional.of(new JdbcTransactionRunner(database, table).run(what, work));
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return Optional.empty();
      }
      throw unreadable;
    }
  }
}
