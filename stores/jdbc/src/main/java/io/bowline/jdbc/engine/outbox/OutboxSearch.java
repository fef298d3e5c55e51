// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.engine.search.SearchedRow;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds scheduled, waiting or kept messages in all outboxes, in one transaction. */
public final class OutboxSearch {
  private static final String SELECT_DISPLAY_COLUMNS =
      "select %s, o.outbox, o.message_id, o.key_name, o.line_key, o.topic,";
  private static final String SELECT_SCHEDULED =
      SELECT_DISPLAY_COLUMNS
          + " o.due_at, o.scheduled_at, o.message_key from bowline_outbox_scheduled o where %s"
          + " order by %s";

  /** Selects waiting rows with their parking reason, except for rows that are already unparked. */
  private static final String SELECT_WAITING =
      SELECT_DISPLAY_COLUMNS
          + " o.appended_at, o.appended_at, o.id, p.reason from bowline_outbox o left join"
          + " bowline_outbox_parked p on p.outbox = o.outbox and p.line_key = o.line_key and"
          + " (p.parked_at > 0 or o.lane < 0) where %s order by %s";

  private static final String SELECT_KEPT =
      SELECT_DISPLAY_COLUMNS
          + " o.sent_at, o.appended_at, o.id from bowline_outbox_sent o where %s order by %s";

  /** How many of the newest kept messages are compared with a text if the table is large. */
  private static final int NEWEST_KEPT_ROWS = 200_000;

  private static final int MAX_OUTBOXES = 100;

  private static final String SMALL_MESSAGE =
      "case when octet_length(o.message) <= %d then o.message end"
          .formatted(SearchedRow.MAX_INLINE_BYTES);

  private static final String SELECT_SCHEDULED_MESSAGE =
      "select message from bowline_outbox_scheduled where message_key = ?";
  private static final String SELECT_WAITING_MESSAGE =
      "select message from bowline_outbox where id = ?";

  private static final String SELECT_KEPT_MESSAGE =
      "select message from bowline_outbox_sent where id = ?";

  private final Transaction transaction;
  private final boolean scheduled;
  private final boolean kept;

  /**
   * @param table the scheduled messages, those that wait, or the kept ones
   */
  public OutboxSearch(Transaction transaction, MessagePlace table) {
    this.transaction = transaction;
    this.scheduled = table == MessagePlace.SCHEDULED;
    this.kept = table == MessagePlace.KEPT;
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
        last = next.getFirst();
        names.add(last);
      }
    }
    return names.stream().limit(maxNames).toList();
  }

  /**
   * Finds the first messages of a topic, or the newest kept ones, by id, key and text, of which
   * null matches all.
   *
   * @param ids empty for any
   * @param text selects the rows that have it anywhere in their message, also outside of the body
   */
  public List<SearchedRow> find(
      String topic, List<String> ids, @Nullable String key, @Nullable String text, int maxRows)
      throws SQLException {
    String storedTopic = RowKey.truncateName(topic);
    List<String> storedIds = ids.stream().map(RowKey::truncateName).toList();
    String condition = "o.topic = ?";
    List<Object> values = new ArrayList<>(List.of(storedTopic));
    if (kept) {
      condition += " and " + anyKeepingOutbox(values);
    }
    if (!ids.isEmpty()) {
      condition += " and o.message_id in (?" + ", ?".repeat(ids.size() - 1) + ")";
      values.addAll(storedIds);
    }
    if (key != null) {
      condition += " and o.line_key = ?";
      values.add(OutboxMessages.keyDigest(topic, key));
    }
    if (text != null) {
      condition += " and position(? in o.message) > 0";
      values.add(text.getBytes(UTF_8));
    }
    values.add(maxRows);
    // The database's collation may equate other topics and ids with these.
    return select(
            "null", condition, scheduled ? "o.due_at, o.id" : kept ? "o.id desc" : "o.id", values)
        .stream()
        .filter(row -> row.topic().equals(storedTopic))
        .filter(row -> ids.isEmpty() || storedIds.contains(row.found().id()))
        .toList();
  }

  /** A condition that every kept row meets, and that lets the database use its indexes. */
  private String anyKeepingOutbox(List<Object> values) throws SQLException {
    List<String> names =
        listOutboxNames(transaction, List.of(OutboxTables.SENT_MESSAGES), MAX_OUTBOXES);
    if (names.isEmpty() || names.size() == MAX_OUTBOXES) {
      return "o.id > 0";
    }
    values.addAll(names);
    return "o.outbox in (?" + ", ?".repeat(names.size() - 1) + ")";
  }

  /** Finds kept rows of any age by their id, and the newest ones also by key and text. */
  private List<SearchedRow> findKeptInAllTopics(String term, int maxRows) throws SQLException {
    String name = RowKey.truncateName(term);
    List<Object> values = new ArrayList<>();
    String byId = anyKeepingOutbox(values) + " and o.message_id = ?";
    values.addAll(List.of(name, maxRows));
    List<SearchedRow> rows = new ArrayList<>(select(SMALL_MESSAGE, byId, "o.id desc", values));
    long newest = transaction.queryLong("select coalesce(max(id), 0) from bowline_outbox_sent");
    rows.addAll(
        select(
            SMALL_MESSAGE,
            "o.id > ? and o.message_id <> ? and (o.key_name = ? or position(? in o.message) > 0)",
            "o.id desc",
            List.of(newest - NEWEST_KEPT_ROWS, name, name, term.getBytes(UTF_8), maxRows)));
    return rows;
  }

  /**
   * Finds the first rows of all topics that have this term, and before them those that it names.
   */
  public List<SearchedRow> findInAllTopics(String term, int maxRows) throws SQLException {
    if (kept) {
      return findKeptInAllTopics(term, maxRows);
    }
    String name = RowKey.truncateName(term);
    String isNamed = "o.message_id = ? or o.key_name = ?";
    return select(
        SMALL_MESSAGE,
        isNamed + " or position(? in o.message) > 0",
        "case when %s then 0 else 1 end, o.id".formatted(isNamed),
        List.of(name, name, term.getBytes(UTF_8), name, name, maxRows));
  }

  /** Reads the rows of all topics that follow a row, or the first ones after null. */
  public List<SearchedRow> readPage(@Nullable SearchedRow after, int maxRows) throws SQLException {
    String order = scheduled ? "o.message_key" : "o.id";
    return after == null
        ? select(SMALL_MESSAGE, "1 = 1", order, List.of(maxRows))
        : select(
            SMALL_MESSAGE, order + " > ?", order, List.of(after.primaryKey().getFirst(), maxRows));
  }

  private List<SearchedRow> select(
      String message, String condition, String order, List<Object> values) throws SQLException {
    String query =
        (scheduled ? SELECT_SCHEDULED : kept ? SELECT_KEPT : SELECT_WAITING)
            .formatted(message, condition, order);
    return transaction.queryWithLimit(query, this::readRow, values.toArray());
  }

  private SearchedRow readRow(ResultSet row) throws SQLException {
    byte[] message = row.getBytes(1);
    String name = row.getString(4);
    byte[] keyDigest = row.getBytes(5);
    String topic = row.getString(6);
    boolean hasKey =
        !name.isEmpty() || Arrays.equals(keyDigest, OutboxMessages.keyDigest(topic, ""));
    String reason = scheduled || kept ? null : row.getString(10);
    MessagePlace waiting = reason == null ? MessagePlace.OUTBOX : MessagePlace.OUTBOX_PARKED;
    Found found =
        new Found(
            scheduled ? MessagePlace.SCHEDULED : kept ? MessagePlace.KEPT : waiting,
            row.getString(2),
            row.getString(3),
            hasKey ? Optional.of(name) : Optional.empty(),
            Instant.ofEpochMilli(row.getLong(7)),
            Objects.requireNonNullElse(reason, ""));
    Object primaryKey = scheduled ? row.getBytes(9) : (Object) row.getLong(9);
    String query =
        scheduled ? SELECT_SCHEDULED_MESSAGE : kept ? SELECT_KEPT_MESSAGE : SELECT_WAITING_MESSAGE;
    return new SearchedRow(
        topic,
        found,
        Instant.ofEpochMilli(row.getLong(8)),
        HexFormat.of().formatHex(keyDigest),
        List.of(primaryKey),
        () ->
            message != null
                ? List.of(decode(topic, found, message))
                : transaction.queryList(
                    query, one -> decode(topic, found, one.getBytes(1)), primaryKey));
  }

  /** Decodes a stored message. If this version cannot, all its bytes stand for the body. */
  private static Received decode(String topic, Found found, byte[] stored) {
    OutboxRow decoded = OutboxRowDecodeResult.decode(0, 0, stored, 0).decodedRow();
    if (decoded == null) {
      return SearchedRow.toMessage(topic, found.id(), found.key().orElse(null), Map.of(), stored);
    }
    Message message = decoded.message();
    return SearchedRow.toMessage(
        topic,
        message.id().orElse(found.id()),
        message.key().orElse(null),
        message.headers(),
        message.body());
  }
}
