// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.repair.engine.KeptMessages;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the messages that an outbox has sent to one topic and kept, in short transactions. Times
 * are milliseconds since 1970 by the database's clock. Thread-safe.
 */
public final class JdbcKeptMessages implements KeptMessages {
  private static final Logger log = LoggerFactory.getLogger(JdbcKeptMessages.class);
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(log);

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

  private static final String SELECT_BY_IDS =
      "select id, message_id, key_name, appended_at, sent_at, topic from bowline_outbox_sent"
          + " where outbox = ? and message_id in (%s)";
  private static final String SELECT_SIZES =
      "select id, octet_length(message) from bowline_outbox_sent where id in (%s)";

  private static final String SELECT_MESSAGES =
      "select message, appended_at, id from bowline_outbox_sent where id in (%s)";

  private static final String COUNT_OF_KEYS =
      "select one.id, (select count(*) from %s where later.outbox = one.outbox and later.line_key ="
          + " one.line_key and later.id >= one.id) from bowline_outbox_sent one where one.id in"
          + " (%%s)";

  /** Few enough for a statement's time limit, although each key may have many messages. */
  private static final int KEYS_PER_COUNT = 200;

  /** The most outboxes of a database that are searched. */
  private static final int MAX_OUTBOXES = 100;

  /** A row that moves between the first two queries, in either direction, is found by one. */
  private static final List<String> TABLES_TO_SEARCH =
      List.of("bowline_outbox_sent", "bowline_outbox", "bowline_outbox_sent");

  private final JdbcTransactionRunner transactions;

  /** For the column with bodies and headers, which another team's account may not read. */
  private final JdbcTransactionRunner contents;

  private final String outbox;
  private final String topicColumn;

  private record Row(Kept message, boolean isOfTopic) {}

  public JdbcKeptMessages(DataSource database, String outbox, String topic) {
    this.transactions =
        new JdbcTransactionRunner(
            database,
            new RequiredTable(
                OutboxTables.SENT_MESSAGES.name(),
                "id, outbox, topic, key_name, message_id, appended_at, sent_at"),
            new RequiredTable(
                OutboxTables.PENDING_MESSAGES.name(), "outbox, topic, message_id, appended_at"));
    this.contents =
        new JdbcTransactionRunner(
            database, OutboxTables.SENT_MESSAGES, OutboxTables.PENDING_MESSAGES);
    this.outbox = outbox;
    this.topicColumn = RowKey.truncateName(topic);
  }

  @Override
  public long queryNowMillis() {
    return transactions.run("Reading the clock of outbox " + outbox, Transaction::queryNowMillis);
  }

  @Override
  public long findKeptSince() {
    return transactions.run(
        "Reading since when outbox " + outbox + " keeps its messages",
        t -> new KeptSinceRows(t, outbox).read());
  }

  @Override
  public OptionalLong findOldestSentAt() {
    return transactions
        .run(
            "Finding the oldest kept message of outbox " + outbox,
            t -> t.queryWithLimit(SELECT_OLDEST, row -> row.getLong(1), outbox, 1))
        .stream()
        .mapToLong(Long::longValue)
        .findFirst();
  }

  @Override
  public void forEachPage(long since, long until, Predicate<List<Kept>> visitor) {
    Kept last = new Kept(Long.MIN_VALUE, "", "", "", since, since);
    while (true) {
      Kept after = last;
      List<Row> page =
          transactions.run(
              "Reading the kept messages of outbox " + outbox, t -> readPage(t, after, until));
      List<Kept> ofTopic = withWholeIds(page);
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
    return transaction.queryWithLimit(
        SELECT_PAGE.formatted(table),
        this::toRow,
        outbox,
        after.sentAt(),
        until,
        after.sentAt(),
        after.rowId(),
        PAGE_ROWS);
  }

  /** Topics are compared here, since some collations treat different letters as equal. */
  private Row toRow(ResultSet row) throws SQLException {
    String id = row.getString(2);
    return new Row(
        new Kept(row.getLong(1), id, id, row.getString(3), row.getLong(4), row.getLong(5)),
        topicColumn.equals(row.getString(6)));
  }

  /** The topic's messages. The column truncates a long id, and has a question mark for a NUL. */
  private List<Kept> withWholeIds(List<Row> rows) {
    List<Kept> kept = rows.stream().filter(Row::isOfTopic).map(Row::message).toList();
    if (kept.stream().noneMatch(JdbcKeptMessages::mayLackWholeId)) {
      return kept;
    }
    try {
      return contents.run(
          "Reading long ids of outbox " + outbox,
          transaction -> {
            transaction.forceIndexes();
            List<Kept> whole = new ArrayList<>();
            for (Kept one : kept) {
              whole.add(mayLackWholeId(one) ? readWholeId(transaction, one) : one);
            }
            return whole;
          });
    } catch (UnreadableTable _) {
      if (THROTTLED_LOG.allows(outbox)) {
        log.warn(
            "Messages of outbox {} are not checked if their ids have a question mark or at least {}"
                + " characters. Only an account that may read the bodies can see those ids",
            outbox,
            MIN_TRUNCATED_ID_CHARS);
      }
      return kept.stream().filter(one -> !mayLackWholeId(one)).toList();
    }
  }

  private static boolean mayLackWholeId(Kept kept) {
    return kept.id().length() >= MIN_TRUNCATED_ID_CHARS || kept.id().contains("?");
  }

  private static Kept readWholeId(Transaction transaction, Kept kept) throws SQLException {
    String id =
        readMessage(transaction, kept.rowId())
            .flatMap(stored -> stored.message().id())
            .orElse(kept.id());
    return new Kept(
        kept.rowId(), id, kept.idColumn(), kept.key(), kept.appendedAt(), kept.sentAt());
  }

  @Override
  public List<Kept> find(Collection<String> ids) {
    Set<String> columns = ids.stream().map(RowKey::truncateName).collect(Collectors.toSet());
    List<Row> rows =
        transactions.run(
            "Looking for kept messages of outbox " + outbox,
            transaction -> {
              transaction.forceIndexes();
              return SqlInClause.queryInParts(
                  transaction, SELECT_BY_IDS, this::toRow, List.copyOf(columns), outbox);
            });
    return withWholeIds(rows).stream()
        .filter(one -> columns.contains(one.idColumn()))
        .sorted(Comparator.comparingLong(Kept::rowId))
        .toList();
  }

  private static Optional<Stored> readMessage(Transaction transaction, long rowId)
      throws SQLException {
    return transaction.queryFirst(
        SELECT_MESSAGES.formatted("?"), JdbcKeptMessages::toStored, rowId);
  }

  private static Stored toStored(ResultSet row) throws SQLException {
    return new Stored(OutboxCodec.decode(row.getBytes(1)), row.getLong(2));
  }

  @Override
  public List<Optional<Stored>> readFirst(List<Long> rowIds, long maxBytes) {
    return contents.run(
        "Reading kept messages of outbox " + outbox,
        transaction -> {
          transaction.forceIndexes();
          Map<Long, Long> sizes = queryNumbersById(transaction, SELECT_SIZES, rowIds);
          int count = 0;
          for (long bytes = 0; count < rowIds.size(); count++) {
            bytes += sizes.getOrDefault(rowIds.get(count), 0L);
            if (bytes > maxBytes && count > 0) {
              break;
            }
          }
          List<Long> first = rowIds.subList(0, count);
          Map<Long, Stored> found = new HashMap<>();
          SqlInClause.queryInParts(
                  transaction,
                  SELECT_MESSAGES,
                  row -> Map.entry(row.getLong(3), toStored(row)),
                  first)
              .forEach(one -> found.put(one.getKey(), one.getValue()));
          return first.stream().map(id -> Optional.ofNullable(found.get(id))).toList();
        });
  }

  private static Map<Long, Long> queryNumbersById(
      Transaction transaction, String query, List<Long> rowIds) throws SQLException {
    return SqlInClause.queryInParts(
            transaction, query, row -> Map.entry(row.getLong(1), row.getLong(2)), rowIds)
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public Map<Long, Long> countOfKeysFrom(List<Long> rowIds) {
    Map<Long, Long> counts = new HashMap<>();
    for (int at = 0; at < rowIds.size(); at += KEYS_PER_COUNT) {
      List<Long> some = rowIds.subList(at, Math.min(rowIds.size(), at + KEYS_PER_COUNT));
      counts.putAll(
          transactions.run(
              "Looking for newer messages of keys in outbox " + outbox,
              t -> {
                t.forceIndexes();
                String later =
                    t.dialect()
                        .withIndexHint("bowline_outbox_sent later", "bowline_outbox_sent_key");
                return queryNumbersById(t, COUNT_OF_KEYS.formatted(later), some);
              }));
    }
    return counts;
  }

  @Override
  public Set<Append> findAppends(Collection<String> idColumns) {
    List<String> ids = List.copyOf(idColumns);
    Set<Append> found = new HashSet<>();
    Set<String> outboxes = new HashSet<>(listOutboxes(transactions));
    outboxes.add(outbox);
    for (String name : outboxes) {
      TABLES_TO_SEARCH.forEach(table -> found.addAll(findAppendsIn(table, name, ids)));
    }
    return found;
  }

  private List<Append> findAppendsIn(String table, String name, List<String> ids) {
    String query =
        "select message_id, appended_at, topic from %s where outbox = ? and message_id in (%%s)"
            .formatted(table);
    return transactions
        .run(
            "Looking for messages in " + table,
            transaction -> {
              transaction.forceIndexes();
              return SqlInClause.queryInParts(
                  transaction,
                  query,
                  row -> Map.entry(new Append(row.getString(1), row.getLong(2)), row.getString(3)),
                  ids,
                  name);
            })
        .stream()
        .filter(appendAndTopic -> appendAndTopic.getValue().equals(topicColumn))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The first outboxes of a database that keep a message; none if it has no table for that. */
  public static List<String> listOutboxes(DataSource database) {
    return listOutboxes(new JdbcTransactionRunner(database));
  }

  private static List<String> listOutboxes(JdbcTransactionRunner transactions) {
    RequiredTable table = OutboxTables.SENT_MESSAGES;
    return transactions.run(
        "Listing the outboxes that keep messages",
        t ->
            table.isReadable(t)
                ? OutboxSearch.listOutboxNames(t, List.of(table), MAX_OUTBOXES)
                : List.of());
  }

  /** Whether one of so many newest kept messages is of the topic. */
  public boolean hasTopicAmongNewest(int messages) {
    return transactions.run(
        "Reading the topics of outbox " + outbox,
        transaction -> {
          transaction.forceIndexes();
          return transaction
              .queryWithLimit(
                  "select topic from bowline_outbox_sent where outbox = ? order by sent_at desc",
                  row -> row.getString(1),
                  outbox,
                  messages)
              .contains(topicColumn);
        });
  }
}
