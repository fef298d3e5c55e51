// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.engine.search.SearchedRow;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds messages in the retry store, in one transaction. */
public final class RetryMessageSearch {
  private static final String SELECT_MESSAGES =
      "select l.whole_group, m.whole_id, k.whole_key, k.due_at, m.stored_at, k.whole_reason,"
          + " m.queue_key, m.row_id, l.topic, %s"
          + " from bowline_retry_lane l"
          + " join bowline_retry_key k on k.group_key = l.group_key and k.lane = l.lane"
          + " join bowline_retry_message m on m.queue_key = k.queue_key"
          + " where %s order by %s";

  private static final String SMALL_MESSAGE =
      Stream.of("envelope", "body", "edited_body")
          .map(column ->
              "case when m.message_size <= %d then m.%s end"
                  .formatted(SearchedRow.MAX_INLINE_BYTES, column))
          .collect(Collectors.joining(", "));

  /** The condition is given twice, since each database uses its index for only one form. */
  private static final String AFTER_ROW =
      "(m.queue_key, m.row_id) > (?, ?)"
          + " and (m.queue_key > ? or (m.queue_key = ? and m.row_id > ?))";

  private static final String SELECT_MESSAGE =
      "select envelope, body, edited_body from bowline_retry_message"
          + " where queue_key = ? and row_id = ?";

  private final Transaction transaction;

  public RetryMessageSearch(Transaction transaction) {
    this.transaction = transaction;
  }

  /**
   * Finds the newest messages of a topic in all its groups.
   *
   * @param ids empty for any
   * @param key null for any
   * @param text a piece of the body; null for any
   */
  public List<SearchedRow> find(
      String topic, List<String> ids, @Nullable String key, @Nullable String text, int maxRows)
      throws SQLException {
    String condition = "l.topic_key = ?";
    List<Object> values = new ArrayList<>();
    values.add(LosslessTextCodec.rowKeyOf(topic));
    if (!ids.isEmpty()) {
      condition +=
          " and m.whole_id in (%s)"
              .formatted(String.join(", ", Collections.nCopies(ids.size(), "?")));
      ids.forEach(id -> values.add(LosslessTextCodec.encode(id)));
    }
    if (key != null) {
      condition += " and k.whole_key = ?";
      values.add(LosslessTextCodec.encode(key));
    }
    if (text != null) {
      condition += " and (position(? in m.body) > 0 or position(? in m.edited_body) > 0)";
      values.addAll(List.of(text.getBytes(UTF_8), text.getBytes(UTF_8)));
    }
    values.add(maxRows);
    String order = "m.stored_at desc, m.row_id desc";
    return transaction.queryWithLimit(
        SELECT_MESSAGES.formatted("null", condition, order), this::readRow, values.toArray());
  }

  /**
   * Finds the newest rows of all topics that have this term, and before them those that it names.
   */
  public List<SearchedRow> findInAllTopics(String term, int maxRows) throws SQLException {
    Object name = LosslessTextCodec.encode(term);
    byte[] text = term.getBytes(UTF_8);
    String isNamed = "m.whole_id = ? or k.whole_key = ?";
    String query =
        SELECT_MESSAGES.formatted(
            SMALL_MESSAGE,
            isNamed
                + " or position(? in k.whole_key) > 0"
                + " or position(? in m.body) > 0 or position(? in m.edited_body) > 0",
            "case when %s then 0 else 1 end, m.stored_at desc, m.row_id desc".formatted(isNamed));
    return transaction.queryWithLimit(
        query, this::readRow, name, name, name, text, text, name, name, maxRows);
  }

  /** Reads the rows of all topics that follow a row, or the first ones after null. */
  public List<SearchedRow> readPage(@Nullable SearchedRow after, int maxRows) throws SQLException {
    List<Object> values = new ArrayList<>();
    if (after != null) {
      values.addAll(after.primaryKey());
      values.add(after.primaryKey().getFirst());
      values.addAll(after.primaryKey());
    }
    values.add(maxRows);
    String query =
        SELECT_MESSAGES.formatted(
            SMALL_MESSAGE, after == null ? "1 = 1" : AFTER_ROW, "m.queue_key, m.row_id");
    return transaction.queryWithLimit(query, this::readRow, values.toArray());
  }

  private SearchedRow readRow(ResultSet row) throws SQLException {
    List<Object> primaryKey = List.of(row.getBytes(7), row.getLong(8));
    String topic = row.getString(9);
    Found found = readMatch(row);
    List<Received> inline = row.getBytes(10) == null ? null : readVersions(row, 10, topic, found);
    return new SearchedRow(
        topic,
        found,
        Instant.ofEpochMilli(row.getLong(5)),
        "",
        primaryKey,
        () ->
            inline != null
                ? inline
                : transaction
                    .queryFirst(
                        SELECT_MESSAGE,
                        one -> readVersions(one, 1, topic, found),
                        primaryKey.toArray())
                    .orElse(List.of()));
  }

  private static List<Received> readVersions(
      ResultSet row, int envelopeColumn, String topic, Found found) throws SQLException {
    Map<String, String> headers = decodeHeaders(row.getBytes(envelopeColumn));
    Received original =
        SearchedRow.toMessage(
            topic, found.id(), found.key().orElse(null), headers, row.getBytes(envelopeColumn + 1));
    byte[] corrected = row.getBytes(envelopeColumn + 2);
    return corrected == null ? List.of(original) : List.of(original.withBody(corrected), original);
  }

  /**
   * Returns the headers in an envelope; none if this version cannot read it. The stamp is left out,
   * so that the message has the id of its row.
   */
  private static Map<String, String> decodeHeaders(byte[] envelope) {
    try {
      return RetryEnvelopeCodec.decode(envelope, new byte[0], bytes -> bytes)
          .asReceived()
          .headers();
    } catch (IllegalArgumentException _) {
      return Map.of();
    }
  }

  private static Found readMatch(ResultSet row) throws SQLException {
    Long dueAt = row.getObject(4, Long.class);
    return new Found(
        dueAt == null ? MessagePlace.RETRY_PARKED : MessagePlace.RETRYING,
        LosslessTextCodec.decode(row.getBytes(1)),
        LosslessTextCodec.decode(row.getBytes(2)),
        Optional.ofNullable(row.getBytes(3)).map(LosslessTextCodec::decode),
        Instant.ofEpochMilli(dueAt == null ? row.getLong(5) : dueAt),
        LosslessTextCodec.decode(row.getBytes(6)));
  }
}
