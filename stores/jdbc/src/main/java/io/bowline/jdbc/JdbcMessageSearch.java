// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.dedupe.DedupeKey;
import io.bowline.engine.BodySearchText;
import io.bowline.engine.Internal;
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
import io.bowline.jdbc.engine.sql.SearchedRow;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds messages of a topic in the tables of a database, by id or by key. It only reads, and
 * returns no bodies. Meant for operators: a search of an outbox, and of a retry store by id, reads
 * the whole table. Thread-safe.
 *
 * <p>Each search returns empty if the database does not have its table. It throws a {@link
 * JdbcStoreException} if the database fails or a statement takes more than 5 s, and an
 * IllegalStateException if the account may not read the table.
 */
public final class JdbcMessageSearch {
  /** The most rows that a search by text reads in vain, since only their headers have the text. */
  private static final int MAX_FALSE_MATCHES = 1_000;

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
    return find(Place.SCHEDULED, id, key, maxResults);
  }

  /** The first messages that wait in any outbox; parameters as for {@link #scheduled}. */
  public Optional<List<Found>> outbox(@Nullable String id, @Nullable String key, int maxResults) {
    return find(Place.OUTBOX, id, key, maxResults);
  }

  /** The first messages of any group in the retry store; parameters as for {@link #scheduled}. */
  public Optional<List<Found>> retries(@Nullable String id, @Nullable String key, int maxResults) {
    return find(Place.RETRYING, id, key, maxResults);
  }

  private Optional<List<Found>> find(
      Place table, @Nullable String id, @Nullable String key, int maxResults) {
    if (id == null && key == null) {
      throw new IllegalArgumentException("A search needs a message id or a key");
    }
    return search(table, new Query(id, key, null, false, maxResults), Match::found);
  }

  /**
   * The conditions of a search, of which null matches all.
   *
   * @param text a piece of the body, or of the original of a corrected body, in UTF-8
   * @hidden for the command line
   */
  @Internal
  public record Query(
      @Nullable String id,
      @Nullable String key,
      @Nullable String text,
      boolean withBodies,
      int maxResults) {}

  /**
   * A message in a table, with its details.
   *
   * @param keyToken the token of its key in an outbox
   * @param body empty unless it was asked for, and the row was still there
   * @hidden for the command line
   */
  @Internal
  public record Match(Found found, Instant storedAt, String keyToken, Optional<byte[]> body) {}

  /**
   * Searches the table of scheduled, waiting or retrying messages, with one body in memory at a
   * time.
   *
   * @param mapper reduces a match to what the caller keeps; it may be called again for a row
   * @hidden for the command line
   */
  @Internal
  public <T> Optional<List<T>> search(Place table, Query query, Function<Match, T> mapper) {
    return searchTableIfExists(
        switch (table) {
          case SCHEDULED -> OutboxTables.SCHEDULED;
          case OUTBOX -> OutboxTables.PENDING_MESSAGES;
          default -> RetryMessageRows.TABLE;
        },
        transaction -> readMatches(transaction, table, query, mapper));
  }

  private <T> List<T> readMatches(
      Transaction transaction, Place table, Query query, Function<Match, T> mapper)
      throws SQLException {
    String text = query.text;
    int maxRows = query.maxResults + (text == null ? 0 : MAX_FALSE_MATCHES);
    OutboxSearch outboxes = new OutboxSearch(transaction, topic, query.id, query.key, text);
    List<SearchedRow> rows =
        switch (table) {
          case SCHEDULED -> outboxes.findScheduled(maxRows);
          case OUTBOX -> outboxes.findWaiting(maxRows);
          default ->
              RetryMessageSearch.find(transaction, topic, query.id, query.key, text, maxRows);
        };
    List<T> matches = new ArrayList<>();
    for (SearchedRow row : rows) {
      List<byte[]> bodies = query.withBodies || text != null ? row.bodies().read() : List.of();
      if (text == null || bodies.stream().anyMatch(new BodySearchText(text)::isIn)) {
        Optional<byte[]> body = bodies.stream().filter(one -> query.withBodies).findFirst();
        matches.add(mapper.apply(new Match(row.found(), row.storedAt(), row.keyToken(), body)));
      }
      if (matches.size() == query.maxResults) {
        return matches;
      }
    }
    if (text != null && rows.size() == maxRows) {
      throw new IllegalStateException(
          "more than %d messages have the text only in their topic, id, key or headers: give a longer text"
              .formatted(MAX_FALSE_MATCHES));
    }
    return matches;
  }

  /**
   * Lists the topics that have scheduled, waiting or retrying messages, up to this many of each
   * kind. A broker may not know them yet.
   *
   * @hidden for the command line
   */
  @Internal
  public static Set<String> topics(DataSource database, int maxTopics) {
    Set<String> topics = new TreeSet<>();
    Map.of(
            OutboxTables.SCHEDULED, "bowline_outbox_scheduled",
            OutboxTables.PENDING_MESSAGES, "bowline_outbox",
            RetryMessageRows.TABLE, "bowline_retry_lane")
        .forEach(
            (required, table) ->
                runIfTableExists(
                        database,
                        required,
                        "Listing the topics in " + table,
                        t ->
                            t.queryWithLimit(
                                "select distinct topic from " + table,
                                row -> row.getString(1),
                                maxTopics))
                    .ifPresent(topics::addAll));
    return topics;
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

  private <T> Optional<T> searchTableIfExists(
      RequiredTable table, JdbcTransactionRunner.TransactionWork<T> work) {
    String what =
        "Searching %s for messages of %s".formatted(table.name(), RowKey.truncateName(topic));
    return runIfTableExists(database, table, what, work);
  }

  private static <T> Optional<T> runIfTableExists(
      DataSource database,
      RequiredTable table,
      String what,
      JdbcTransactionRunner.TransactionWork<T> work) {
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
