// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.reconcile;

import io.bowline.jdbc.engine.outbox.KeptSinceRows;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * Reads the messages that an outbox has sent to one topic and kept, in short transactions. Times
 * are milliseconds since 1970 by the database's clock. Thread-safe.
 */
public final class KeptMessages {
  private static final int PAGE_ROWS = 2_000;

  /** The shortest id that its column may have truncated. */
  private static final int MIN_TRUNCATED_ID_CHARS = 254;

  /** Pages have the rows of all topics, so that a rare topic makes no slow statement. */
  private static final String SELECT_PAGE =
      "select id, message_id, key_name, appended_at, sent_at, topic from %s"
          + " where outbox = ? and sent_at >= ? and sent_at < ? and (sent_at > ? or id > ?)"
          + " order by sent_at, id";

  private static final String SELECT_OLDEST =
      "select sent_at from bowline_outbox_sent where outbox = ? order by sent_at";

  private static final String SELECT_MESSAGE =
      "select message from bowline_outbox_sent where id = ?";

  /** A row that moves between the first two queries, in either direction, is found by one. */
  private static final List<String> TABLES_TO_SEARCH =
      List.of("bowline_outbox_sent", "bowline_outbox", "bowline_outbox_sent");

  private final JdbcTransactionRunner transactions;
  private final String outbox;
  private final String topicColumn;

  /**
   * A kept message.
   *
   * @param id its whole id
   * @param key its key, truncated to 255 characters; empty if it has none
   */
  public record Kept(long rowId, String id, String key, long appendedAt, long sentAt) {
    /** The id as the columns named {@code message_id} have it. */
    public String idColumn() {
      return RowKey.truncateName(id);
    }
  }

  private record Row(Kept message, boolean isOfTopic) {}

  public KeptMessages(DataSource database, String outbox, String topic) {
    this.transactions =
        new JdbcTransactionRunner(
            database, OutboxTables.SENT_MESSAGES, OutboxTables.PENDING_MESSAGES);
    this.outbox = outbox;
    this.topicColumn = RowKey.truncateName(topic);
  }

  public long queryNowMillis() {
    return transactions.run("Reading the clock of outbox " + outbox, Transaction::queryNowMillis);
  }

  /** Since when every sent message is kept; see {@link KeptSinceRows#read}. */
  public long findKeptSince() {
    return transactions.run(
        "Reading since when outbox " + outbox + " keeps its messages",
        t -> new KeptSinceRows(t, outbox).read());
  }

  /** When the oldest kept message of any topic was sent; empty if there is none. */
  public OptionalLong findOldestSentAt() {
    return transactions
        .run(
            "Finding the oldest kept message of outbox " + outbox,
            t -> t.queryWithLimit(SELECT_OLDEST, row -> row.getLong(1), outbox, 1))
        .stream()
        .mapToLong(Long::longValue)
        .findFirst();
  }

  /**
   * Reads the messages that were sent in a span, in the order of their sending.
   *
   * @param visitor receives pages that are not empty, and returns whether it wants more
   */
  public void forEachPage(long since, long until, Predicate<List<Kept>> visitor) {
    Kept last = new Kept(Long.MIN_VALUE, "", "", since, since);
    while (true) {
      Kept after = last;
      List<Row> page =
          transactions.run(
              "Reading the kept messages of outbox " + outbox, t -> readPage(t, after, until));
      List<Kept> ofTopic = page.stream().filter(Row::isOfTopic).map(Row::message).toList();
      if ((!ofTopic.isEmpty() && !visitor.test(ofTopic)) || page.size() < PAGE_ROWS) {
        return;
      }
      last = page.get(PAGE_ROWS - 1).message;
    }
  }

  private List<Row> readPage(Transaction transaction, Kept after, long until) throws SQLException {
    transaction.forceIndexes();
    String table =
        transaction.dialect().withIndexHint("bowline_outbox_sent", "bowline_outbox_sent_old");
    List<Row> rows = new ArrayList<>();
    for (Row row :
        transaction.queryWithLimit(
            SELECT_PAGE.formatted(table),
            one ->
                new Row(
                    new Kept(
                        one.getLong(1),
                        one.getString(2),
                        one.getString(3),
                        one.getLong(4),
                        one.getLong(5)),
                    topicColumn.equals(one.getString(6))),
            outbox,
            after.sentAt,
            until,
            after.sentAt,
            after.rowId,
            PAGE_ROWS)) {
      rows.add(row.isOfTopic ? new Row(withWholeId(transaction, row.message), true) : row);
    }
    return rows;
  }

  /** The column truncates a long id, and has a question mark for a NUL character. */
  private static Kept withWholeId(Transaction transaction, Kept kept) throws SQLException {
    if (kept.id.length() < MIN_TRUNCATED_ID_CHARS && !kept.id.contains("?")) {
      return kept;
    }
    String id = readMessage(transaction, kept.rowId).flatMap(Message::id).orElse(kept.id);
    return new Kept(kept.rowId, id, kept.key, kept.appendedAt, kept.sentAt);
  }

  /** Reads a whole message; empty if its row was deleted meanwhile. */
  public Optional<Message> read(long rowId) {
    return transactions.run(
        "Reading a kept message of outbox " + outbox, t -> readMessage(t, rowId));
  }

  private static Optional<Message> readMessage(Transaction transaction, long rowId)
      throws SQLException {
    return transaction.queryFirst(
        SELECT_MESSAGE, row -> OutboxCodec.decode(row.getBytes(1)), rowId);
  }

  /** Those of these column values that neither a kept nor a waiting message of the topic has. */
  public Set<String> findUnknownIds(Collection<String> idColumns) {
    Set<String> unknown = new HashSet<>(idColumns);
    for (String table : TABLES_TO_SEARCH) {
      if (!unknown.isEmpty()) {
        findIdsIn(table, List.copyOf(unknown)).forEach(unknown::remove);
      }
    }
    return unknown;
  }

  /** Topics are compared here, since some collations treat different letters as equal. */
  private List<String> findIdsIn(String table, List<String> ids) {
    String query =
        "select message_id, topic from " + table + " where outbox = ? and message_id in (%s)";
    return transactions
        .run(
            "Looking for messages in " + table,
            transaction -> {
              transaction.forceIndexes();
              return SqlInClause.queryInParts(
                  transaction,
                  query,
                  row -> Map.entry(row.getString(1), row.getString(2)),
                  ids,
                  outbox);
            })
        .stream()
        .filter(idAndTopic -> idAndTopic.getValue().equals(topicColumn))
        .map(Map.Entry::getKey)
        .toList();
  }
}
