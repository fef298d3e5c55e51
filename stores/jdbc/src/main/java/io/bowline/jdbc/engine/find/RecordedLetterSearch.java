// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows.RecordedGroup;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.engine.search.SearchedRow;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the dead letters that groups have recorded beside their inboxes, in one transaction. */
final class RecordedLetterSearch {
  private static final String SELECT =
      "select letter_key, topic, group_name, message_id, key_name, letter_topic, state, handled_at,"
          + " recorded_at, %s from bowline_inbox_letter where %s order by %s";
  private static final String SMALL_MESSAGE =
      "case when octet_length(message) <= %d then message end"
          .formatted(SearchedRow.MAX_INLINE_BYTES);
  private static final String SELECT_MESSAGE =
      "select message from bowline_inbox_letter where letter_key = ? and message is not null";

  private final Transaction transaction;
  private final List<RecordedGroup> groups;

  RecordedLetterSearch(Transaction transaction) throws SQLException {
    this.transaction = transaction;
    this.groups = InboxGroupRows.readAll(transaction);
  }

  /** Finds the newest records of a topic. The text may be anywhere in their copies. */
  List<SearchedRow> find(String topic, JdbcMessageSearch.Query query, int maxRows)
      throws SQLException {
    String storedTopic = RowKey.truncateName(topic);
    List<String> ids = query.ids().stream().map(RowKey::truncateName).toList();
    String key = query.key() == null ? null : RowKey.truncateName(query.key());
    String condition = "topic = ?";
    List<Object> values = new ArrayList<>(List.of(storedTopic));
    if (!ids.isEmpty()) {
      condition +=
          " and message_id in (%s)"
              .formatted(String.join(", ", Collections.nCopies(ids.size(), "?")));
      values.addAll(ids);
    }
    if (key != null) {
      condition += " and key_name = ?";
      values.add(key);
    }
    if (query.text() != null) {
      condition += " and position(? in message) > 0";
      values.add(query.text().getBytes(UTF_8));
    }
    values.add(maxRows);
    // The database's collation may equate other names with these.
    return select("null", condition, "recorded_at desc, letter_key", values).stream()
        .filter(row -> row.topic().equals(storedTopic))
        .filter(row -> ids.isEmpty() || ids.contains(row.found().id()))
        .filter(row -> key == null || row.found().key().orElse("").equals(key))
        .toList();
  }

  /** Finds the newest records of all topics that have this term, and first those that it names. */
  List<SearchedRow> findInAllTopics(String term, int maxRows) throws SQLException {
    String name = RowKey.truncateName(term);
    String isNamed = "message_id = ? or key_name = ?";
    return select(
        SMALL_MESSAGE,
        isNamed + " or position(? in message) > 0",
        "case when %s then 0 else 1 end, recorded_at desc".formatted(isNamed),
        List.of(name, name, term.getBytes(UTF_8), name, name, maxRows));
  }

  /** Reads the records of all topics that follow a record, or the first ones after null. */
  List<SearchedRow> readPage(@Nullable SearchedRow after, int maxRows) throws SQLException {
    Object lastKey = after == null ? new byte[0] : after.primaryKey().getFirst();
    return select(SMALL_MESSAGE, "letter_key > ?", "letter_key", List.of(lastKey, maxRows));
  }

  private List<SearchedRow> select(
      String message, String condition, String order, List<Object> values) throws SQLException {
    return transaction.queryWithLimit(
        SELECT.formatted(message, condition, order), this::readRow, values.toArray());
  }

  private SearchedRow readRow(ResultSet row) throws SQLException {
    Object primaryKey = row.getBytes(1);
    String topic = row.getString(2);
    boolean isDiscarded = row.getString(7).equalsIgnoreCase("discarded");
    Found found =
        new Found(
            isDiscarded ? MessagePlace.LETTER_DISCARDED : MessagePlace.LETTER,
            groupOf(topic, row.getString(3)),
            row.getString(4),
            Optional.of(row.getString(5)).filter(key -> !key.isEmpty()),
            Instant.ofEpochMilli(row.getLong(9)),
            row.getObject(8) == null ? "" : "a listener has handled it");
    byte[] message = row.getBytes(10);
    return new SearchedRow(
        topic,
        found,
        found.at(),
        row.getString(6),
        List.of(primaryKey),
        () ->
            message != null
                ? List.of(decode(topic, found, message))
                : transaction.queryList(
                    SELECT_MESSAGE, one -> decode(topic, found, one.getBytes(1)), primaryKey));
  }

  /** A record has the name of the inbox, which need not be that of its group. */
  private String groupOf(String topic, String inboxName) {
    return groups.stream()
        .filter(one -> one.topic().equals(topic) && one.inboxName().equals(inboxName))
        .map(RecordedGroup::group)
        .findFirst()
        .orElse(inboxName);
  }

  /** Decodes a copy. If this version cannot, all its bytes stand for the body. */
  private static Received decode(String topic, Found found, byte[] stored) {
    try {
      Message copy = OutboxCodec.decode(stored);
      return SearchedRow.toMessage(
          topic, found.id(), copy.key().orElse(null), copy.headers(), copy.body());
    } catch (IllegalStateException _) {
      return SearchedRow.toMessage(topic, found.id(), found.key().orElse(null), Map.of(), stored);
    }
  }
}
