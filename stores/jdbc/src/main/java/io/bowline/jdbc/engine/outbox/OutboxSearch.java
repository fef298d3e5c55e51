// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.JdbcMessageSearch.Found;
import io.bowline.jdbc.JdbcMessageSearch.Place;
import io.bowline.jdbc.engine.sql.RequiredTable;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.SearchedRow;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds messages of a topic in all outboxes, by id, key and text, in one transaction. */
public final class OutboxSearch {
  private static final String SELECT_DISPLAY_COLUMNS =
      "select o.outbox, o.message_id, o.key_name, o.line_key, o.topic,";
  private static final String SELECT_SCHEDULED =
      SELECT_DISPLAY_COLUMNS
          + " o.due_at, o.scheduled_at, o.message_key from bowline_outbox_scheduled o where %s"
          + " order by o.due_at, o.id";

  /** Selects waiting rows with their parking reason, except for rows that are already unparked. */
  private static final String SELECT_WAITING =
      SELECT_DISPLAY_COLUMNS
          + " o.appended_at, o.appended_at, o.id, p.reason from bowline_outbox o left join"
          + " bowline_outbox_parked p on p.outbox = o.outbox and p.line_key = o.line_key and"
          + " (p.parked_at > 0 or o.lane < 0) where %s order by o.id";

  private static final String SELECT_SCHEDULED_MESSAGE =
      "select message from bowline_outbox_scheduled where message_key = ?";
  private static final String SELECT_WAITING_MESSAGE =
      "select message from bowline_outbox where id = ?";

  private final Transaction transaction;
  private final String topic;
  private final @Nullable String messageId;
  private final @Nullable String key;
  private final @Nullable String text;

  /**
   * @param text selects the rows that have it anywhere in their message, also outside of the body
   */
  public OutboxSearch(
      Transaction transaction,
      String topic,
      @Nullable String messageId,
      @Nullable String key,
      @Nullable String text) {
    this.transaction = transaction;
    this.topic = topic;
    this.messageId = messageId;
    this.key = key;
    this.text = text;
  }

  /** Lists the outboxes that have a message or a parked key, or that a relay has used. */
  public static List<String> listOutboxNames(Transaction transaction, int maxNames)
      throws SQLException {
    return listOutboxNames(
        transaction,
        List.of(OutboxTables.LANE_LEASES, OutboxTables.PENDING_MESSAGES, OutboxTables.PARKED_KEYS),
        maxNames);
  }

  /** Lists the outbox names, with one index lookup for each, so that no backlog is scanned. */
  public static List<String> listOutboxNames(
      Transaction transaction, List<RequiredTable> tables, int maxNames) throws SQLException {
    Set<String> names = new TreeSet<>();
    for (RequiredTable table : tables) {
      String query = "select outbox from " + table.name() + " where outbox > ? order by outbox";
      String last = "";
      for (int found = 0; found < maxNames; found++) {
        List<String> next = transaction.queryWithLimit(query, row -> row.getString(1), last, 1);
        if (next.isEmpty()) {
          break;
        }
        last = next.get(0);
        names.add(last);
      }
    }
    return names.stream().limit(maxNames).toList();
  }

  public List<SearchedRow> findScheduled(int maxResults) throws SQLException {
    return findMatches(
        SELECT_SCHEDULED, maxResults, row -> readIfExactMatch(row, Place.SCHEDULED, ""));
  }

  public List<SearchedRow> findWaiting(int maxResults) throws SQLException {
    return findMatches(
        SELECT_WAITING,
        maxResults,
        row -> {
          String reason = row.getString(9);
          return reason == null
              ? readIfExactMatch(row, Place.OUTBOX, "")
              : readIfExactMatch(row, Place.OUTBOX_PARKED, reason);
        });
  }

  private List<SearchedRow> findMatches(
      String query, int maxResults, Transaction.RowReader<Optional<SearchedRow>> reader)
      throws SQLException {
    String condition = "o.topic = ?";
    List<Object> values = new ArrayList<>(List.of(RowKey.truncateName(topic)));
    if (messageId != null) {
      condition += " and o.message_id = ?";
      values.add(RowKey.truncateName(messageId));
    }
    if (key != null) {
      condition += " and o.line_key = ?";
      values.add(OutboxMessages.keyDigest(topic, key));
    }
    if (text != null) {
      condition += " and position(? in o.message) > 0";
      values.add(text.getBytes(UTF_8));
    }
    values.add(maxResults);
    return transaction.queryWithLimit(query.formatted(condition), reader, values.toArray()).stream()
        .flatMap(Optional::stream)
        .toList();
  }

  /** Maps a result row; empty if its topic or id matches only under the database's collation. */
  private Optional<SearchedRow> readIfExactMatch(ResultSet row, Place place, String reason)
      throws SQLException {
    String shownId = row.getString(2);
    if (!row.getString(5).equals(RowKey.truncateName(topic))
        || (messageId != null && !shownId.equals(RowKey.truncateName(messageId)))) {
      return Optional.empty();
    }
    String name = row.getString(3);
    boolean hasKey =
        !name.isEmpty() || Arrays.equals(row.getBytes(4), OutboxMessages.keyDigest(topic, ""));
    Found found =
        new Found(
            place,
            row.getString(1),
            shownId,
            hasKey ? Optional.of(name) : Optional.empty(),
            Instant.ofEpochMilli(row.getLong(6)),
            reason);
    boolean scheduled = place == Place.SCHEDULED;
    Object primaryKey = scheduled ? row.getBytes(8) : (Object) row.getLong(8);
    String query = scheduled ? SELECT_SCHEDULED_MESSAGE : SELECT_WAITING_MESSAGE;
    return Optional.of(
        new SearchedRow(
            found,
            Instant.ofEpochMilli(row.getLong(7)),
            HexFormat.of().formatHex(row.getBytes(4)),
            () -> transaction.queryList(query, one -> decodeBody(one.getBytes(1)), primaryKey)));
  }

  /** Returns the body of a stored message, or all its bytes if this version cannot decode them. */
  private static byte[] decodeBody(byte[] stored) {
    OutboxRow decoded = OutboxRowDecodeResult.decode(0, 0, stored).decodedRow();
    return decoded == null ? stored : decoded.message().body();
  }
}
