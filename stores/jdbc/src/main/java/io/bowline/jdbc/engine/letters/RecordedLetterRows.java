// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.letters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.engine.letters.RecordedLetter.State;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.LetterRecordReference;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one topic and group in table {@code bowline_inbox_letter}, one for each message that
 * the group has set aside. Thread-safe.
 */
public final class RecordedLetterRows {
  public static final String TABLE_NAME = "bowline_inbox_letter";
  public static final RequiredTable TABLE =
      new RequiredTable(
          TABLE_NAME,
          "letter_key, owner_key, topic, group_name, inbox_id, message_id, key_name, letter_topic,"
              + " state, source, appended_at, message, recorded_at, changed_at, handled_at");

  private static final String SELECT =
      "select letter_key, inbox_id, message_id, key_name, state, handled_at, letter_topic,"
          + " recorded_at, changed_at, case when message is null then 0 else 1 end, source,"
          + " appended_at from ";
  private static final String SELECT_BY_KEYS = SELECT + TABLE_NAME + " where letter_key in (%s)";
  private static final String SELECT_PAGE =
      SELECT
          + "%s where owner_key = ? and recorded_at >= ? and (recorded_at > ? or letter_key > ?)"
          + " order by recorded_at, letter_key";
  private static final String SELECT_COPY =
      "select message, source, appended_at from bowline_inbox_letter where letter_key = ? and"
          + " message is not null";
  private static final String SELECT_TOPICS =
      "select min(topic) from bowline_inbox_letter where group_name = ? group by owner_key";
  private static final String INSERT =
      "insert into bowline_inbox_letter (letter_key, owner_key, topic, group_name, inbox_id,"
          + " message_id, key_name, letter_topic, state, source, appended_at, recorded_at,"
          + " changed_at) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, %1$s, %1$s)";
  private static final String RECORD_AGAIN =
      "update bowline_inbox_letter set letter_topic = ?, state = ?, source = ?, appended_at = ?,"
          + " message = null, recorded_at = %1$s, changed_at = %1$s where letter_key = ?";
  private static final String DISCARD =
      "update bowline_inbox_letter set state = 'discarded', message = null, changed_at = %s"
          + " where letter_key in (%%s)";
  private static final String REPLACE_COPY =
      "update bowline_inbox_letter set message = ? where letter_key = ?";
  private static final String MARK_HANDLED =
      "update bowline_inbox_letter set handled_at = %s where letter_key in (%%s)";
  private static final String DELETE_UNCHANGED =
      "delete from bowline_inbox_letter where letter_key = ? and changed_at = ?";

  /**
   * The state of a letter that {@linkplain RecordedLetter#expiresWithTopic expires with its topic}.
   * 2.0.0 writes states in lower case, and reads them in any case.
   */
  private static final String EXPIRING_STATE = "RECORDED";

  private static final String SERIALIZATION_FAILURE_SQL_STATE = "40001";
  private static final AppendOrigin NO_ORIGIN = new AppendOrigin("", 0);
  private static final HexFormat HEX = HexFormat.of();

  private final String topic;
  private final String group;
  private final byte[] ownerKey;

  /**
   * @param topic the topic on which the messages failed
   * @param group the group of the inbox
   */
  public RecordedLetterRows(String topic, String group) {
    this.topic = topic;
    this.group = group;
    this.ownerKey = RowKey.of(topic, group);
  }

  /** The {@linkplain RecordedLetter#key key} of the record of a message. */
  public String keyOf(String inboxId) {
    return HEX.formatHex(RowKey.of(topic, group, inboxId));
  }

  /** The records of those of these messages that have one, by {@link RecordedLetter#inboxId}. */
  public Map<String, RecordedLetter> find(Transaction transaction, List<String> inboxIds)
      throws SQLException {
    Map<String, String> idsByKey = new HashMap<>();
    inboxIds.forEach(id -> idsByKey.put(keyOf(id), id));
    Map<String, RecordedLetter> found = new HashMap<>();
    for (RecordedLetter letter : findByKeys(transaction, List.copyOf(idsByKey.keySet()))) {
      found.put(idsByKey.getOrDefault(letter.key(), letter.inboxId()), letter);
    }
    return found;
  }

  /** The records with these keys, of any topic and group. */
  public static List<RecordedLetter> findByKeys(Transaction transaction, List<String> keys)
      throws SQLException {
    return SqlInClause.queryInParts(
        transaction,
        SELECT_BY_KEYS,
        RecordedLetterRows::toLetter,
        keys.stream().map(HEX::parseHex).toList());
  }

  /** The topics of which a group has records. Reads the whole table. */
  public static List<String> findTopics(Transaction transaction, String group) throws SQLException {
    return transaction.queryList(
        SELECT_TOPICS, row -> row.getString(1), RowKey.truncateName(group));
  }

  /**
   * Reads records in the order of {@link RecordedLetter#recordedAt}. A message that is set aside
   * again meanwhile moves to the end.
   *
   * @param after the last one of the previous page; null for the first page
   */
  public List<RecordedLetter> readPage(
      Transaction transaction, @Nullable RecordedLetter after, int maxRows) throws SQLException {
    long from = after == null ? -1 : after.recordedAt();
    transaction.forceIndexes();
    return transaction.queryWithLimit(
        SELECT_PAGE.formatted(
            transaction.dialect().withIndexHint(TABLE_NAME, "bowline_inbox_letter_old")),
        RecordedLetterRows::toLetter,
        ownerKey,
        from,
        from,
        HEX.parseHex(after == null ? "" : after.key()),
        maxRows);
  }

  /**
   * The copy of a recorded message, addressed to its topic; empty if the record has none.
   *
   * @throws IllegalStateException if the copy is damaged
   */
  public static Optional<Message> readCopy(Transaction transaction, String key)
      throws SQLException {
    return transaction.queryFirst(
        SELECT_COPY,
        row -> OutboxCodec.decode(row.getBytes(1)).withAppendOrigin(toOrigin(row, 2)),
        (Object) HEX.parseHex(key));
  }

  private static @Nullable AppendOrigin toOrigin(ResultSet row, int firstColumn)
      throws SQLException {
    AppendOrigin origin =
        new AppendOrigin(row.getString(firstColumn), row.getLong(firstColumn + 1));
    return origin.equals(NO_ORIGIN) ? null : origin;
  }

  private static RecordedLetter toLetter(ResultSet row) throws SQLException {
    State stored = State.valueOf(row.getString(5).toUpperCase(Locale.ROOT));
    return new RecordedLetter(
        HEX.formatHex(row.getBytes(1)),
        new String(row.getBytes(2), UTF_8),
        row.getString(3),
        row.getString(4),
        stored != State.DISCARDED && row.getObject(6) != null ? State.HANDLED : stored,
        row.getString(7),
        row.getLong(8),
        row.getLong(9),
        row.getInt(10) == 1,
        row.getString(5).equals(EXPIRING_STATE),
        toOrigin(row, 11));
  }

  /**
   * What is recorded of a message.
   *
   * @param state any but {@link State#HANDLED}, which a new letter of the message does not end
   */
  public record NewRecord(
      String key,
      String inboxId,
      Received message,
      String letterTopic,
      State state,
      @Nullable Message copy) {}

  /** Inserts the record of a message, or replaces its earlier one. */
  public void record(Transaction transaction, NewRecord letter) throws SQLException {
    String now = transaction.dialect().nowMillisSql();
    byte[] key = HEX.parseHex(letter.key);
    String letterTopic = RowKey.truncateName(letter.letterTopic);
    String state =
        letter.state == State.RECORDED
            ? EXPIRING_STATE
            : letter.state.name().toLowerCase(Locale.ROOT);
    AppendOrigin origin = AppendOrigin.of(letter.message).orElse(NO_ORIGIN);
    String source = RowKey.truncateName(origin.source());
    long appendedAt = origin.appendedAtMillis();
    boolean isNew =
        transaction.insertIfAbsent(
            INSERT.formatted(now),
            key,
            ownerKey,
            RowKey.truncateName(topic),
            RowKey.truncateName(group),
            letter.inboxId.getBytes(UTF_8),
            RowKey.truncateName(letter.message.id()),
            RowKey.truncateName(letter.message.key().orElse("")),
            letterTopic,
            state,
            source,
            appendedAt);
    if (!isNew
        && transaction.update(
                RECORD_AGAIN.formatted(now), letterTopic, state, source, appendedAt, key)
            == 0) {
      throw new SQLTransactionRollbackException(
          "A row of table %s was deleted by a concurrent transaction".formatted(TABLE_NAME),
          SERIALIZATION_FAILURE_SQL_STATE);
    }
    if (letter.copy != null) {
      replaceCopy(transaction, letter.key, letter.copy);
    }
  }

  /** Records a discard, which ends the copy. Returns false if there is no such record. */
  public static boolean discard(Transaction transaction, String key) throws SQLException {
    return SqlInClause.updateInParts(
            transaction, discardSql(transaction), List.of(HEX.parseHex(key)))
        > 0;
  }

  /** As {@link #discard}, for those of these messages that have a record. Returns their number. */
  public int discardAll(Transaction transaction, List<String> inboxIds) throws SQLException {
    return SqlInClause.updateInParts(
        transaction,
        discardSql(transaction),
        inboxIds.stream().map(this::keyOf).sorted().map(HEX::parseHex).toList());
  }

  /** As {@link #discard}, unless the record has changed since it was read. */
  public static void discardIfUnchanged(Transaction transaction, RecordedLetter letter)
      throws SQLException {
    transaction.update(
        discardSql(transaction).formatted("?") + " and changed_at = ?",
        HEX.parseHex(letter.key()),
        letter.changedAt());
  }

  private static String discardSql(Transaction transaction) throws SQLException {
    return DISCARD.formatted(transaction.dialect().nowMillisSql().replace("%", "%%"));
  }

  /** Deletes a record, unless it has changed since it was read. Returns the number of rows. */
  public static int deleteIfUnchanged(Transaction transaction, RecordedLetter letter)
      throws SQLException {
    return transaction.update(DELETE_UNCHANGED, HEX.parseHex(letter.key()), letter.changedAt());
  }

  /** Replaces the copy of a record, if there is such a record. */
  public static void replaceCopy(Transaction transaction, String key, Message copy)
      throws SQLException {
    transaction.update(REPLACE_COPY, OutboxCodec.encode(copy), HEX.parseHex(key));
  }

  /**
   * Records that a listener handles the recorded letters among these messages, as far as this
   * database has their records. Runs no statement if there is no such letter.
   */
  public static void markHandled(Transaction transaction, List<Received> messages)
      throws SQLException {
    SqlInClause.updateInParts(
        transaction,
        MARK_HANDLED.formatted(transaction.dialect().nowMillisSql().replace("%", "%%")),
        messages.stream()
            .flatMap(message -> LetterRecordReference.of(message).stream())
            .map(LetterRecordReference::key)
            .sorted()
            .map(HEX::parseHex)
            .toList());
  }
}
