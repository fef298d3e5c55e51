// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.JdbcMessageSearch.Found;
import io.bowline.jdbc.JdbcMessageSearch.Place;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the stored messages of a topic by id, key or both. */
public final class RetryMessageSearch {
  private static final String FIND_MESSAGES =
      "select l.whole_group, m.whole_id, k.whole_key, k.due_at, m.stored_at, k.whole_reason"
          + " from bowline_retry_lane l"
          + " join bowline_retry_key k on k.group_key = l.group_key and k.lane = l.lane"
          + " join bowline_retry_message m on m.queue_key = k.queue_key"
          + " where l.topic_key = ?%s order by m.stored_at, m.row_id";

  private RetryMessageSearch() {}

  /** Finds the oldest matching messages of a topic, in all its groups. */
  public static List<Found> find(
      Transaction transaction,
      String topic,
      @Nullable String id,
      @Nullable String key,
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
    values.add(maxResults);
    return transaction.queryWithLimit(
        FIND_MESSAGES.formatted(condition), RetryMessageSearch::readMatch, values.toArray());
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
