// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.SqlByDialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Writes messages into an outbox, in the caller's transaction. */
public final class OutboxRowInserter {
  private static final String INSERT_PREFIX =
      "insert into bowline_outbox (outbox, lane, line_key, topic, key_name, message_id, message,"
          + " key_number, appended_at)";
  private static final SqlByDialect INSERT =
      new SqlByDialect(dialect ->
          INSERT_PREFIX + " values (?, ?, ?, ?, ?, ?, ?, ?, " + dialect.nowMillisSql() + ")");

  /**
   * Increments a key's counter and inserts a row, on PostgreSQL. The row is selected from the
   * counter, so it gets its id only once the counter is locked. With a subquery in its values it
   * would get the id first.
   */
  private static final String INCREMENT_COUNTER_AND_INSERT =
      "with counted as (%s) %s select ?, ?, ?, ?, ?, ?, ?, last_number * ?, %s from counted"
          .formatted(
              Dialects.POSTGRESQL.incrementCounterIfSql("true"),
              INSERT_PREFIX,
              Dialects.POSTGRESQL.nowMillisSql());

  /** Takes the number from a counter that the transaction has just incremented. */
  private static final SqlByDialect INSERT_WITH_LAST_NUMBER =
      new SqlByDialect(dialect ->
          INSERT_PREFIX
              + " values (?, ?, ?, ?, ?, ?, ?, ? * (select last_number from "
              + dialect.withPrimaryKeyHint(KeySequenceRows.TABLE.name())
              + " where sequence_key = ?), "
              + dialect.nowMillisSql()
              + ")");

  /** Finds a message, newest row first, so that only a missing one causes a scan of the lane. */
  private static final String FIND_MESSAGE =
      "select id from bowline_outbox where outbox = ? and lane = ? and message_id = ?"
          + " order by outbox desc, lane desc, id desc";

  /**
   * How many rows are sent to the database in one batch, each within the time limit of a statement.
   */
  private static final int MAX_ROWS_PER_BATCH = 1_000;

  private final Transaction transaction;
  private final String outboxName;

  public OutboxRowInserter(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  /**
   * Appends messages that have ids.
   *
   * @param counters are incremented for messages with a key; null for none. They are locked before
   *     the rows get their ids, so that for each key the order of ids is that of the commits
   */
  public void append(List<Message> messages, @Nullable KeyCounters counters) throws SQLException {
    boolean oneWithKey = messages.size() == 1 && messages.getFirst().key().isPresent();
    if (counters != null && oneWithKey && transaction.dialect().equals(Dialects.POSTGRESQL)) {
      Message message = messages.getFirst();
      List<Object> values = counterValues(message, counters);
      values.addAll(valuesForLastNumber(message, counters));
      transaction.update(INCREMENT_COUNTER_AND_INSERT, values.toArray());
    } else if (!messages.isEmpty()) {
      numberAndInsert(messages, counters);
    }
  }

  /** As {@link #append}, for messages with keys, by statements that need no answer in between. */
  public void appendIn(CommitScript script, List<Message> messages, KeyCounters counters) {
    Dialect dialect = transaction.dialect();
    for (List<Message> one :
        KeySequenceRows.partitionInLockOrder(
            counters.source(), messages, OutboxRowInserter::keyOf, 1)) {
      Message message = one.getFirst();
      List<Object> counter = counterValues(message, counters);
      List<Object> row = valuesForLastNumber(message, counters);
      if (dialect.equals(Dialects.POSTGRESQL)) {
        counter.addAll(row);
        script.addInsert(INCREMENT_COUNTER_AND_INSERT, counter);
      } else {
        script.addInsert(dialect.incrementKeyCountersSql(1), counter);
        row.add(counter.getFirst());
        script.addInsert(INSERT_WITH_LAST_NUMBER.textFor(dialect), row);
      }
    }
  }

  /** As {@link #append}. On MySQL, a single message saves the round trip that reads its counter. */
  public void appendWithKeys(List<Message> messages, KeyCounters counters) throws SQLException {
    Dialect dialect = transaction.dialect();
    if (messages.size() > 1 || !Dialects.isMysql(dialect)) {
      append(messages, counters);
      return;
    }
    List<Object> counter = counterValues(messages.getFirst(), counters);
    List<Object> row = valuesForLastNumber(messages.getFirst(), counters);
    row.add(counter.getFirst());
    transaction.update(
        transaction.withoutSnapshotCheck(dialect.incrementKeyCountersSql(1)), counter.toArray());
    transaction.update(
        transaction.withoutSnapshotCheck(INSERT_WITH_LAST_NUMBER.textFor(dialect)), row.toArray());
  }

  /** The values of a row, with the factor for its counter in the place of the key number. */
  private List<Object> valuesForLastNumber(Message message, KeyCounters counters) {
    return new ArrayList<>(
        columnValues(message, OutboxMessages.lane(message), counters.keyNumberFor(1)));
  }

  private static SequenceKey keyOf(Message message) {
    return new SequenceKey(message.topic(), message.key().orElseThrow());
  }

  /** The parameters that increment the counter of a message, beginning with the key of its row. */
  private static List<Object> counterValues(Message message, KeyCounters counters) {
    return new ArrayList<>(
        KeySequenceRows.bindValuesForNextNumber(counters.source(), keyOf(message)));
  }

  /** Inserts a message that has its id and its number from another table. */
  public void insertWithNumber(Message message, long keyNumber) throws SQLException {
    transaction.update(
        INSERT.textFor(transaction.dialect()),
        columnValues(message, OutboxMessages.lane(message), keyNumber).toArray());
  }

  private void numberAndInsert(List<Message> messages, @Nullable KeyCounters counters)
      throws SQLException {
    Iterator<Long> numbers = assignKeyNumbers(messages, counters).iterator();
    String insert = INSERT.textFor(transaction.dialect());
    Function<Message, List<?>> values =
        one -> {
          boolean numbered = counters != null && one.key().isPresent();
          return columnValues(one, OutboxMessages.lane(one), numbered ? numbers.next() : 0);
        };
    // Unlike a batch, a single insert shares its round trip with the statements that wait to be
    // sent.
    if (messages.size() == 1) {
      transaction.update(insert, values.apply(messages.getFirst()).toArray());
      return;
    }
    for (List<Message> some : SqlInClause.partition(messages, MAX_ROWS_PER_BATCH)) {
      transaction.executeBatch(insert, some, values);
    }
  }

  /**
   * Inserts messages that have ids into the lane that no relay reads.
   *
   * @param returning the clause that selects what the consumer gets of each row; empty for its id
   */
  public void insertUnnumbered(
      List<Message> messages, String returning, Transaction.RowConsumer consumer)
      throws SQLException {
    String insert = INSERT.textFor(transaction.dialect()) + returning;
    Function<Message, List<?>> values =
        one -> columnValues(one, OutboxTables.DEFERRED_APPENDS_LANE, 0);
    if (messages.size() == 1 && !returning.isEmpty()) {
      transaction.forEachRow(insert, consumer, values.apply(messages.getFirst()).toArray());
      return;
    }
    int rowsPerBatch =
        transaction.dialect().returnsIdsOfBatch(transaction, messages.size())
            ? MAX_ROWS_PER_BATCH
            : 1;
    for (List<Message> some : SqlInClause.partition(messages, rowsPerBatch)) {
      transaction.insertBatch(insert, some, values, consumer);
    }
  }

  /** Lists the keys and topics of messages, for error messages. */
  public static String describeMessages(List<Message> messages) {
    return RowKey.summarizeNames(
        messages.stream()
            .map(one ->
                one.key().map(key -> "key " + key).orElse("a message") + " of topic " + one.topic())
            .toList());
  }

  /** Whether this message, which has an id, is in the outbox. */
  boolean exists(Message message) throws SQLException {
    String id = RowKey.truncateName(message.id().orElseThrow());
    String find = transaction.dialect().withLimit(FIND_MESSAGE, "1");
    return transaction
        .queryFirst(find, _ -> true, outboxName, OutboxMessages.lane(message), id)
        .isPresent();
  }

  private List<Long> assignKeyNumbers(List<Message> messages, @Nullable KeyCounters counters)
      throws SQLException {
    List<SequenceKey> keys = new ArrayList<>();
    if (counters != null) {
      for (Message message : messages) {
        message.key().ifPresent(key -> keys.add(new SequenceKey(message.topic(), key)));
      }
    }
    return counters == null || keys.isEmpty()
        ? List.of()
        : incrementCounters(counters.source(), keys).stream().map(counters::keyNumberFor).toList();
  }

  /**
   * Assigns the next numbers of keys. If two transactions both insert the counter of a new key, the
   * later one waits, and then increments it. On some databases its statement fails instead, and is
   * retried here.
   */
  private List<Long> incrementCounters(String source, List<SequenceKey> keys) throws SQLException {
    Dialect dialect = transaction.dialect();
    for (int attempt = 1; ; attempt++) {
      try {
        return KeySequenceRows.assignNextNumbers(transaction, source, keys);
      } catch (SQLException failure) {
        boolean again =
            !dialect.transactionControl().failureEndsTransaction()
                && dialect.errors().isDuplicateKey(failure);
        if (!again || attempt == JdbcTransactionRunner.MAX_ATTEMPTS) {
          throw failure;
        }
      }
    }
  }

  /** The values of a row's columns, except {@code appended_at}. */
  private List<Object> columnValues(Message message, int lane, long keyNumber) {
    return List.of(
        outboxName,
        lane,
        OutboxMessages.keyDigest(message),
        RowKey.truncateName(message.topic()),
        RowKey.truncateName(message.key().orElse("")),
        RowKey.truncateName(message.id().orElseThrow()),
        OutboxCodec.encode(message),
        keyNumber);
  }
}
