// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.find;

import io.bowline.dedupe.DedupeKey;
import io.bowline.engine.Names;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.engine.dedupe.DedupeRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.outbox.OutboxSearch;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.retry.RetryMessageRows;
import io.bowline.jdbc.engine.retry.RetryMessageSearch;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.engine.search.SearchedRow;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import io.bowline.message.engine.BodySearchText;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds messages of a topic in the tables of a database, by id, key or text. It only reads. Meant
 * for operators: a search of an outbox, and of a retry store by id, reads the whole table.
 * Thread-safe.
 *
 * <p>Each search returns empty if the database does not have its table. It throws a {@link
 * io.bowline.jdbc.JdbcStoreException} if the database fails or a statement takes more than 5 s, and
 * an IllegalStateException if the account may not read the table.
 */
public final class JdbcMessageSearch {
  /** The most rows that a search by text reads in vain, since only their headers have the text. */
  private static final int MAX_FALSE_MATCHES = 1_000;

  /** The rows that a scan reads with one statement. */
  private static final int SCAN_PAGE_ROWS = 1_000;

  /** The pages that a scan reads in one transaction, each of which may cost a new connection. */
  private static final int SCAN_PAGES_PER_TRANSACTION = 20;

  private final DataSource database;
  private final String topic;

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
   * The conditions of a search, of which null matches all.
   *
   * @param ids empty for any
   * @param text a piece of the body, or of the original of a corrected body, in UTF-8
   */
  public record Query(
      List<String> ids, @Nullable String key, @Nullable String text, int maxResults) {}

  /**
   * A message in a table, with its details.
   *
   * @param locator the token of its key in an outbox, or the topic of a recorded letter
   * @param versions the message, and then its original if it was corrected; empty if the row was
   *     deleted meanwhile, or is a letter without a copy
   */
  public record Match(
      String topic, Found found, Instant storedAt, String locator, List<Received> versions) {}

  /**
   * Finds the first scheduled or waiting messages, or the newest ones of other tables, with one
   * body in memory at a time.
   *
   * @param mapper reduces a match to what the caller keeps; it may be called again for a row
   */
  public <T> Optional<List<T>> search(MessagePlace table, Query query, Function<Match, T> mapper) {
    return searchTableIfExists(
        requiredTable(table), transaction -> readMatches(transaction, table, query, mapper));
  }

  private static RequiredTable requiredTable(MessagePlace table) {
    return switch (table) {
      case SCHEDULED -> OutboxTables.SCHEDULED;
      case OUTBOX -> OutboxTables.PENDING_MESSAGES;
      case KEPT -> OutboxTables.SENT_MESSAGES;
      case LETTER -> RecordedLetterRows.TABLE;
      default -> RetryMessageRows.TABLE;
    };
  }

  private List<SearchedRow> findRows(
      Transaction transaction, MessagePlace table, Query query, int maxRows) throws SQLException {
    return switch (table) {
      case RETRYING ->
          new RetryMessageSearch(transaction)
              .find(topic, query.ids, query.key, query.text, maxRows);
      case LETTER -> new RecordedLetterSearch(transaction).find(topic, query, maxRows);
      default ->
          new OutboxSearch(transaction, table)
              .find(topic, query.ids, query.key, query.text, maxRows);
    };
  }

  private <T> List<T> readMatches(
      Transaction transaction, MessagePlace table, Query query, Function<Match, T> mapper)
      throws SQLException {
    BodySearchText text = query.text == null ? null : new BodySearchText(query.text);
    int maxRows = query.maxResults + (text == null ? 0 : MAX_FALSE_MATCHES);
    List<SearchedRow> rows = findRows(transaction, table, query, maxRows);
    List<T> matches = new ArrayList<>();
    for (SearchedRow row : rows) {
      Match match = readMatch(row);
      if (text == null || match.versions.stream().anyMatch(one -> text.isIn(one.body()))) {
        matches.add(mapper.apply(match));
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

  private static Match readMatch(SearchedRow row) throws SQLException {
    return new Match(
        row.topic(), row.found(), row.storedAt(), row.locator(), row.versions().read());
  }

  /**
   * Reads a table of messages once, for comparisons that SQL cannot make. It reads by pages, in
   * short transactions.
   *
   * @param topics selects the rows that the visitor receives
   * @param beforePage may end the scan by an exception
   * @return false if the database does not have the table
   */
  public static boolean scan(
      DataSource database,
      MessagePlace table,
      Predicate<String> topics,
      Consumer<Match> visitor,
      Runnable beforePage) {
    RequiredTable required = requiredTable(table);
    TableScan scan = new TableScan(table, topics, visitor, beforePage);
    Optional<Boolean> ended;
    do {
      ended = runIfTableExists(database, required, "Searching " + required.name(), scan::readPages);
    } while (ended.isPresent() && !ended.get());
    return ended.isPresent();
  }

  /** What {@link #findExactlyIfLarge} has found. */
  public enum ExactMatches {
    /** The table is small, or does not exist. */
    NOT_SEARCHED,
    /** There may be more: the limit was reached, or the table's headers cannot be compared. */
    SOME,
    /** No other row has the term. */
    ALL
  }

  /**
   * Finds up to 1,000 messages of all topics whose id or key is a term, or that contain exactly
   * that term, if their table is too large for a quick {@link #scan}. The database reads the table
   * once.
   *
   * @param maxRowsToScan the size up to which nothing is searched
   * @param topics selects those of the messages that the visitor receives
   */
  public static ExactMatches findExactlyIfLarge(
      DataSource database,
      MessagePlace table,
      int maxRowsToScan,
      String term,
      Predicate<String> topics,
      Consumer<Match> visitor) {
    RequiredTable required = requiredTable(table);
    JdbcTransactionRunner.TransactionWork<ExactMatches> search =
        transaction -> {
          String allRows = "select 1 as one from " + required.name();
          if (transaction.countWithLimit(allRows, maxRowsToScan + 1) <= maxRowsToScan) {
            return ExactMatches.NOT_SEARCHED;
          }
          List<SearchedRow> rows =
              switch (table) {
                case RETRYING ->
                    new RetryMessageSearch(transaction).findInAllTopics(term, SCAN_PAGE_ROWS);
                case LETTER ->
                    new RecordedLetterSearch(transaction).findInAllTopics(term, SCAN_PAGE_ROWS);
                default ->
                    new OutboxSearch(transaction, table).findInAllTopics(term, SCAN_PAGE_ROWS);
              };
          for (SearchedRow row : rows) {
            if (topics.test(row.topic())) {
              visitor.accept(readMatch(row));
            }
          }
          return table == MessagePlace.RETRYING
                  || table == MessagePlace.KEPT
                  || rows.size() == SCAN_PAGE_ROWS
              ? ExactMatches.SOME
              : ExactMatches.ALL;
        };
    return runIfTableExists(database, required, "Searching " + required.name(), search)
        .orElse(ExactMatches.NOT_SEARCHED);
  }

  private static final class TableScan {
    private final MessagePlace table;
    private final Predicate<String> topics;
    private final Consumer<Match> visitor;
    private final Runnable beforePage;
    private @Nullable SearchedRow lastRow;

    TableScan(
        MessagePlace table,
        Predicate<String> topics,
        Consumer<Match> visitor,
        Runnable beforePage) {
      this.table = table;
      this.topics = topics;
      this.visitor = visitor;
      this.beforePage = beforePage;
    }

    /** Visits the next pages, and returns whether the table has ended. */
    boolean readPages(Transaction transaction) throws SQLException {
      transaction.forceIndexes(); // or outdated statistics could make each page read all rows
      for (int page = 0; page < SCAN_PAGES_PER_TRANSACTION; page++) {
        beforePage.run();
        List<SearchedRow> rows =
            switch (table) {
              case RETRYING ->
                  new RetryMessageSearch(transaction).readPage(lastRow, SCAN_PAGE_ROWS);
              case LETTER ->
                  new RecordedLetterSearch(transaction).readPage(lastRow, SCAN_PAGE_ROWS);
              default -> new OutboxSearch(transaction, table).readPage(lastRow, SCAN_PAGE_ROWS);
            };
        for (SearchedRow row : rows) {
          if (topics.test(row.topic())) {
            visitor.accept(readMatch(row));
          }
          lastRow = row;
        }
        if (rows.size() < SCAN_PAGE_ROWS) {
          return true;
        }
      }
      return false;
    }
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
            String name =
                table.equals(InboxRows.TABLE)
                    ? InboxGroupRows.findInboxName(transaction, topic, group).orElse(group)
                    : group;
            for (String id : ids) {
              processedTimeLookup
                  .findProcessedAt(transaction, new DedupeKey(topic, name, id))
                  .ifPresent(at ->
                      found.add(
                          new Found(MessagePlace.APPLIED, group, id, Optional.empty(), at, "")));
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
