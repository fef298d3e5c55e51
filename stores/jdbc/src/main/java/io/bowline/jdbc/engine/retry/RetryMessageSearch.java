// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.JdbcMessageSearch.Found;
import io.bowline.jdbc.JdbcMessageSearch.Place;
import io.bowline.jdbc.engine.sql.SearchedRow;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the stored messages of a topic by id, key and a text in the body. */
public final class RetryMessageSearch {
  private static final String FIND_MESSAGES =
      "select l.whole_group, m.whole_id, k.whole_key, k.due_at, m.stored_at, k.whole_reason,"
          + " m.queue_key, m.row_id"
          + " from bowline_retry_lane l"
          + " join bowline_retry_key k on k.group_key = l.group_key and k.lane = l.lane"
          + " join bowline_retry_message m on m.queue_key = k.queue_key"
          + " where l.topic_key = ?%s order by m.stored_at, m.row_id";

  private static final String SELECT_BODIES =
      "select body, edited_body from bowline_retry_message where queue_key = ? and row_id = ?";

  private RetryMessageSearch() {}

  /** Finds the oldest matching messages of a topic, in all its groups. */
  public static List<SearchedRow> find(
      Transaction transaction,
      String topic,
      @Nullable String id,
      @Nullable String key,
      @Nullable String text,
      int maxResults)
      throws SQLException {
    String condition = "";
    List<Object> values = new ArrayList<>();
    values.add(LosslessTextCodec.rowKeyOf(topic));
    if (id != null) {
      condition += " and m.whole_id = ?";
      values.add(LosslessTextCodec.encode(id));
    }
    if (key != null) {
      condition += " and k.whole_key = ?";
      values.add(LosslessTextCodec.encode(key));
    }
    if (text != null) {
      condition += " and (position(? in m.body) > 0 or position(? in m.edited_body) > 0)";
      values.addAll(List.of(text.getBytes(UTF_8), text.getBytes(UTF_8)));
    }
    values.add(maxResults);
    return transaction.queryWithLimit(
        FIND_MESSAGES.formatted(condition), row -> readRow(transaction, row), values.toArray());
  }

  private static SearchedRow readRow(Transaction transaction, ResultSet row) throws SQLException {
    Object[] primaryKey = {row.getBytes(7), row.getLong(8)};
    return new SearchedRow(
        readMatch(row),
        Instant.ofEpochMilli(row.getLong(5)),
        "",
        () ->
            transaction
                .queryFirst(SELECT_BODIES, RetryMessageSearch::readBodies, primaryKey)
                .orElse(List.of()));
  }

  private static List<byte[]> readBodies(ResultSet row) throws SQLException {
    byte[] original = row.getBytes(1);
    byte[] corrected = row.getBytes(2);
    return corrected == null ? List.of(original) : List.of(corrected, original);
  }

  private static Found readMatch(ResultSet row) throws SQLException {
    Long dueAt = row.getObject(4, Long.class);
    return new Found(
        dueAt == null ? Place.RETRY_PARKED : Place.RETRYING,
        LosslessTextCodec.decode(row.getBytes(1)),
        LosslessTextCodec.decode(row.getBytes(2)),
        Optional.ofNullable(row.getBytes(3)).map(LosslessTextCodec::decode),
        Instant.ofEpochMilli(dueAt == null ? row.getLong(5) : dueAt),
        LosslessTextCodec.decode(row.getBytes(6)));
  }
}
