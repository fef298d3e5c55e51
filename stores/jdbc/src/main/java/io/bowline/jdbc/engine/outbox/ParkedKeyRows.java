// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The parked keys of an outbox, in one transaction. */
public final class ParkedKeyRows {
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(JdbcOutbox.class);

  /** The length of column {@code reason}. H2 counts it in UTF-16 units, as Java does. */
  private static final int REASON_COLUMN_LENGTH = 1_000;

  /** Ends a reason that was cut. It is ASCII, so that a database of any encoding takes it. */
  private static final String CUT_MARK = "...";

  /** A reason is cut before its last word, unless that has more characters than this. */
  private static final int MAX_WORD_LENGTH = 50;

  private static final String INSERT_PARKED_KEY =
      "insert into bowline_outbox_parked (outbox, line_key, lane, topic, key_name, message_id,"
          + " reason, parked_at) values (?, ?, ?, ?, ?, ?, ?, ?)";
  private static final String SELECT_PARKED_KEYS =
      "select line_key, topic, key_name, message_id, reason, parked_at from bowline_outbox_parked"
          + " where outbox = ?";
  private static final String SELECT_IN_PARKING_ORDER = SELECT_PARKED_KEYS + " order by parked_at";
  private static final String SELECT_BY_REASON =
      "select line_key, topic, key_name, message_id, reason, parked_at from (select p.*,"
          + " row_number() over (partition by reason order by abs(parked_at) desc) as place from"
          + " bowline_outbox_parked p where outbox = ? and message_id <> '' and reason like ?"
          + " escape '!') x where place <= ? order by abs(parked_at)";
  private static final String SELECT_BY_KEY = SELECT_PARKED_KEYS + " and line_key = ?";
  private static final String DELETE_PARKED_KEY =
      "delete from bowline_outbox_parked where outbox = ? and line_key = ?";
  private static final String SELECT_PARKED_KEY_STATE =
      "select lane, parked_at, message_id from bowline_outbox_parked"
          + " where outbox = ? and line_key = ?";
  private static final String PARK_AGAIN =
      "update bowline_outbox_parked set message_id = ?, reason = ?, parked_at = ?"
          + " where outbox = ? and line_key = ?";
  private static final String SAVE_UNPARK_PROGRESS =
      "update bowline_outbox_parked set message_id = ?, parked_at = -abs(parked_at)"
          + " where outbox = ? and line_key = ?";
  static final String SELECT_ROW_IDS_OF_KEY =
      "select id from bowline_outbox where outbox %s and lane = ? and line_key = ?"
          + ParkedKeySql.AND_IN_PARKING_LANE
          + OutboxRows.ORDER_BY_LANE_INDEX;
  private static final String SELECT_DISPLAY_COLUMNS =
      "select line_key, topic, key_name, message_id from bowline_outbox where id = ?";

  /** How many rows of a key one transaction unparks: 500. */
  public static final int UNPARK_BATCH_ROWS = 500;

  private final Transaction transaction;
  private final String outboxName;

  public ParkedKeyRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  /**
   * Parks the key of a refused message. Other rows of the key are moved aside when they are read.
   *
   * @return false, and nothing is changed, if the lease is no longer valid
   */
  public boolean park(LaneLease lease, OutboxRow row, String reason) throws SQLException {
    boolean held = new OutboxLeaseRows(transaction, outboxName).lockLaneIfLeaseValid(lease);
    if (held) {
      parkKeyAndMoveRow(lease, row, reason);
    }
    return held;
  }

  private void parkKeyAndMoveRow(LaneLease lease, OutboxRow row, String reason)
      throws SQLException {
    Message message = row.message();
    byte[] keyDigest = OutboxMessages.keyDigest(message);
    recordParkedKey(keyDigest, lease.lane(), DisplayColumns.of(message), reason);
    Map<Long, String> refused = Map.of(row.id(), message.id().orElseThrow());
    List<Long> same =
        new JdbcConfirmedRowDeleter(transaction, outboxName, false).findUnchangedRowIds(refused);
    new OutboxRows(transaction, outboxName)
        .moveToLane(same, OutboxTables.parkingLaneOf(lease.lane()));
  }

  private void recordParkedKey(byte[] keyDigest, int lane, DisplayColumns message, String reason)
      throws SQLException {
    ParkedKeyState state = readParkedKeyState(keyDigest);
    if (state == null) {
      insertParkedKey(keyDigest, lane, message, reason);
    } else if (state.isBeingUnparked()) {
      // This ends the unparking that is under way.
      abortUnparkingAndParkAgain(keyDigest, message, reason);
    }
  }

  /** The topic, key and id of a message as the display columns hold them, perhaps truncated. */
  private record DisplayColumns(String topic, String key, String messageId) {
    static DisplayColumns of(Message message) {
      return new DisplayColumns(
          RowKey.truncateName(message.topic()),
          RowKey.truncateName(message.key().orElse("")),
          RowKey.truncateName(message.id().orElse("")));
    }
  }

  /** Parks the key of a row whose message cannot be decoded, if the lease is still valid. */
  void parkUnreadable(LaneLease lease, long rowId, String decodingError) throws SQLException {
    byte[] keyDigest;
    DisplayColumns message;
    try (PreparedStatement select = transaction.prepare(SELECT_DISPLAY_COLUMNS)) {
      select.setLong(1, rowId);
      try (ResultSet row = select.executeQuery()) {
        if (!row.next()) {
          return;
        }
        keyDigest = row.getBytes(1);
        message = new DisplayColumns(row.getString(2), row.getString(3), row.getString(4));
      }
    }
    if (!new OutboxLeaseRows(transaction, outboxName).lockLaneIfLeaseValid(lease)) {
      return;
    }
    String reason =
        "Row %d of table bowline_outbox cannot be read: %s. A newer version may have written it, so first upgrade this relay and unpark. Otherwise correct the row, or delete it, which loses its message, and then unpark"
            .formatted(rowId, decodingError);
    recordParkedKey(keyDigest, lease.lane(), message, reason);
    new OutboxRows(transaction, outboxName)
        .moveToLane(List.of(rowId), OutboxTables.parkingLaneOf(lease.lane()));
    THROTTLED_LOG.warnFor(
        outboxName,
        "Message {} to topic {} in outbox {}, lane {}, is parked with all later ones of its key."
            + " {}",
        LogSafeText.formatName(message.messageId),
        LogSafeText.formatName(message.topic),
        outboxName,
        lease.lane(),
        LogSafeText.formatText(reason));
  }

  /**
   * Parks a key without a refused message. Its rows are moved aside when they are read.
   *
   * @return false if it is parked already
   */
  public boolean park(String topic, String key, String reason) throws SQLException {
    Message none = Message.to(topic).key(key);
    byte[] keyDigest = OutboxMessages.keyDigest(topic, key);
    int lane = Lanes.of(key, OutboxMessages.LANE_COUNT);
    // A relay takes the same lock to park a key.
    new OutboxLeaseRows(transaction, outboxName).lockLaneRow(lane);
    boolean free = readParkedKeyState(keyDigest) == null;
    if (free) {
      insertParkedKey(keyDigest, lane, DisplayColumns.of(none), reason);
    }
    return free;
  }

  private void insertParkedKey(byte[] keyDigest, int lane, DisplayColumns message, String reason)
      throws SQLException {
    long now = transaction.queryNowMillis();
    transaction.update(
        INSERT_PARKED_KEY,
        outboxName,
        keyDigest,
        lane,
        message.topic,
        message.key,
        message.messageId,
        truncateReason(reason),
        now);
  }

  private static String truncateReason(String reason) {
    String text = reason.replace('\0', '?');
    if (text.length() <= REASON_COLUMN_LENGTH) {
      return text;
    }
    int end = REASON_COLUMN_LENGTH - CUT_MARK.length();
    int space = text.lastIndexOf(' ', end);
    if (space > end - MAX_WORD_LENGTH) {
      end = space;
    } else if (Character.isLowSurrogate(text.charAt(end))) {
      end--;
    }
    return text.substring(0, end) + CUT_MARK;
  }

  private void abortUnparkingAndParkAgain(byte[] keyDigest, DisplayColumns message, String reason)
      throws SQLException {
    long now = transaction.queryNowMillis();
    transaction.update(
        PARK_AGAIN, message.messageId, truncateReason(reason), now, outboxName, keyDigest);
  }

  /**
   * A parked key.
   *
   * @param lastUnparkedRowId the id of the last row that a running unparking has moved back, as
   *     {@link ParkedKeySql} describes; 0 if none is running
   */
  private record ParkedKeyState(int lane, long lastUnparkedRowId) {
    static ParkedKeyState fromRow(ResultSet row) throws SQLException {
      return new ParkedKeyState(
          row.getInt(1), ParkedKeySql.lastUnparkedRowId(row.getLong(2), row.getString(3)));
    }

    boolean isBeingUnparked() {
      return lastUnparkedRowId > 0;
    }
  }

  private @Nullable ParkedKeyState readParkedKeyState(byte[] keyDigest) throws SQLException {
    return transaction
        .queryFirst(SELECT_PARKED_KEY_STATE, ParkedKeyState::fromRow, outboxName, keyDigest)
        .orElse(null);
  }

  public List<Parked> listParked(int maxKeys) throws SQLException {
    return transaction.queryWithLimit(
        SELECT_IN_PARKING_ORDER, ParkedKeyRows::readParkedKey, outboxName, maxKeys);
  }

  public List<Parked> listParkedByReason(String reasonPrefix, int maxKeysPerReason, int maxKeys)
      throws SQLException {
    String pattern = reasonPrefix.replaceAll("[!%_]", "!$0") + "%";
    return transaction.queryWithLimit(
        SELECT_BY_REASON,
        ParkedKeyRows::readParkedKey,
        outboxName,
        pattern,
        maxKeysPerReason,
        maxKeys);
  }

  public Optional<Parked> findParked(byte[] keyDigest) throws SQLException {
    return transaction.queryFirst(
        SELECT_BY_KEY, ParkedKeyRows::readParkedKey, outboxName, keyDigest);
  }

  private static Parked readParkedKey(ResultSet row) throws SQLException {
    long parkedAt = row.getLong(6);
    return new Parked(
        HexFormat.of().formatHex(row.getBytes(1)),
        row.getString(2),
        row.getString(3),
        parkedAt < 0 ? "" : row.getString(4),
        row.getString(5),
        Instant.ofEpochMilli(Math.abs(parkedAt)),
        row.getString(4).isEmpty());
  }

  /**
   * The result of one transaction of an unparking.
   *
   * @param lastRenumberedRowId the id of the last row whose number is settled; 0 if no further rows
   *     need numbers
   */
  public record UnparkProgress(boolean keyFound, long lastUnparkedRowId, long lastRenumberedRowId) {
    static final UnparkProgress NOT_FOUND = new UnparkProgress(false, 0, 0);
    static final UnparkProgress FINISHED = new UnparkProgress(true, 0, 0);

    /** Whether the key has more rows to unpark, and stays parked until they are done. */
    public boolean hasMoreRowsToUnpark() {
      return lastUnparkedRowId > 0 || lastRenumberedRowId > 0;
    }
  }

  /**
   * Moves some rows of a key back into their lane, the oldest first, so that a relay sends them;
   * after the last ones the key is no longer parked. Rows that need numbers get them first, also
   * over several transactions. The lane is locked only for this transaction.
   *
   * @param source the source of the numbers, for rows that need new ones; null for none
   * @param previousProgress the result of the previous transaction; null for the first. If a
   *     message was refused since then, the key stays parked
   */
  public UnparkProgress unparkNextBatch(
      byte[] keyDigest, @Nullable String source, @Nullable UnparkProgress previousProgress)
      throws SQLException {

    ParkedKeyState parked = readParkedKeyState(keyDigest);
    if (parked == null) {
      return UnparkProgress.NOT_FOUND;
    }
    // While the lane is locked, relays move no row of the key aside.
    new OutboxLeaseRows(transaction, outboxName).lockLaneRow(parked.lane);
    ParkedKeyState still = readParkedKeyState(keyDigest);
    if (still == null
        || (previousProgress != null
            && previousProgress.lastUnparkedRowId != still.lastUnparkedRowId)) {
      return UnparkProgress.NOT_FOUND; // another caller unparked the key, or it was parked again
    }
    if (previousProgress == null || previousProgress.lastRenumberedRowId > 0) {
      long from = previousProgress == null ? 0 : previousProgress.lastRenumberedRowId;
      long numbered =
          new ParkedMessageRows(transaction, outboxName, keyDigest).renumberNextBatch(source, from);
      if (numbered > 0) {
        return new UnparkProgress(true, still.lastUnparkedRowId, numbered);
      }
    }
    int aside = OutboxTables.parkingLaneOf(still.lane);
    int most = UNPARK_BATCH_ROWS;
    List<Long> rows = findRowIdsOfKey(aside, keyDigest, most);
    if (!rows.isEmpty() && rows.getFirst() <= still.lastUnparkedRowId) {
      // A relay of version 0.1 moves returned rows aside again, so return all at once.
      most = Integer.MAX_VALUE;
      rows = findRowIdsOfKey(aside, keyDigest, most);
    }
    new OutboxRows(transaction, outboxName).moveToLane(rows, still.lane);
    if (rows.size() == most) {
      long last = rows.getLast();
      transaction.update(SAVE_UNPARK_PROGRESS, Long.toString(last), outboxName, keyDigest);
      return new UnparkProgress(true, last, 0);
    }
    transaction.update(DELETE_PARKED_KEY, outboxName, keyDigest);
    return UnparkProgress.FINISHED;
  }

  private List<Long> findRowIdsOfKey(int lane, byte[] keyDigest, int maxRows) throws SQLException {
    String query =
        OutboxRows.withOutboxConditionAndLimit(transaction.dialect(), SELECT_ROW_IDS_OF_KEY);
    return transaction.queryList(
        query, row -> row.getLong(1), outboxName, lane, keyDigest, maxRows);
  }
}
