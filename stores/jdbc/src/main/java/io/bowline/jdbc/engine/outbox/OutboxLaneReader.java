// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.outbox.OutboxLaneQueries.FetchedRow;
import io.bowline.jdbc.engine.outbox.OutboxLaneQueries.PageRequest;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Reads the messages of lanes for a relay, in one transaction. Also moves rows of parked keys
 * aside, and parks the keys of unreadable rows.
 */
public final class OutboxLaneReader {
  /**
   * The most rows that one read scans ahead for further rows of parked keys, to move them to a lane
   * that relays do not read.
   */
  private static final int MAX_ROWS_SCANNED_FOR_PARKED_KEYS = 5_000;

  static final String SELECT_PARKED_STATE_AFTER =
      "select id, "
          + ParkedKeySql.PARKED_AFTER_ROW_ID_SUBQUERY
          + " from bowline_outbox where outbox %s and lane = ?"
          + " and id > ?"
          + OutboxRows.ORDER_BY_LANE_INDEX;
  private static final String SELECT_PARKED_STATE =
      "select id, "
          + ParkedKeySql.PARKED_AFTER_ROW_ID_SUBQUERY
          + " from bowline_outbox where id in (%s)";
  static final String SUM_IDS =
      "select sum(id) from bowline_outbox where outbox = ? and lane = ? and id <= ?";
  private static final String SUM_IDS_EXCEPT =
      "select ("
          + SUM_IDS
          + ") - (select coalesce(sum(id), 0) from bowline_outbox where outbox = ? and lane = ? and"
          + " id in (%s))";

  private static final Comparator<PageRequest> BY_LANE =
      Comparator.comparingInt(page -> page.lease().lane());

  private final Transaction transaction;
  private final String outboxName;
  private final OutboxLaneQueries queries;

  public OutboxLaneReader(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
    this.queries = new OutboxLaneQueries(transaction, outboxName);
  }

  /** Reads the rows that the relay does not know yet, and the requested sums of row ids. */
  public LanePages read(List<LaneSeek> seeks, long maxBytes) throws SQLException {
    List<PageRequest> pages = seeks.stream().map(PageRequest::of).toList();
    Map<LaneLease, List<OutboxRow>> rows = loadMessages(pages, queries.readPages(pages), maxBytes);
    Map<LaneLease, Long> sums = new HashMap<>();
    for (LaneSeek seek : seeks) {
      if (seek.needsSum(rows)) {
        sums.put(seek.lease(), sumOfIds(seek.lease().lane(), seek.from(), seek.knownBefore()));
      }
    }
    return new LanePages(rows, sums);
  }

  /**
   * The sum of a lane's row ids up to {@code lastRowId}, without the excluded ones, modulo 2^64.
   */
  public long sumOfIds(int lane, long lastRowId, List<Long> excludedRowIds) throws SQLException {
    List<Object> values = new ArrayList<>(List.of(outboxName, lane, lastRowId));
    String query = SUM_IDS;
    if (!excludedRowIds.isEmpty()) { // one statement, since excluded rows may be deleted meanwhile
      int marks = SqlInClause.sizeRoundedUpToPowerOfTwo(excludedRowIds);
      query = SUM_IDS_EXCEPT.formatted("?" + ", ?".repeat(marks - 1));
      values.addAll(List.of(outboxName, lane));
      IntStream.range(0, marks)
          .forEach(i -> values.add(excludedRowIds.get(i % excludedRowIds.size())));
    }
    return transaction
        .queryFirst(
            query,
            row -> Objects.requireNonNullElse(row.getBigDecimal(1), BigDecimal.ZERO),
            values.toArray())
        .orElse(BigDecimal.ZERO)
        .longValue();
  }

  private Map<LaneLease, List<OutboxRow>> loadMessages(
      List<PageRequest> pages, Map<Integer, List<FetchedRow>> rowsByLane, long maxBytes)
      throws SQLException {
    List<PageRequest> filled =
        pages.stream().filter(page -> rowsByLane.containsKey(page.lease().lane())).toList();
    // Pages are sorted by lane to avoid deadlocks, since moving rows aside locks their lane.
    for (PageRequest page : filled.stream().sorted(BY_LANE).toList()) {
      removeParkedRowsAndMoveAside(
          page.lease(), Objects.requireNonNull(rowsByLane.get(page.lease().lane())));
    }
    List<List<FetchedRow>> selected = selectWithinByteLimit(filled, rowsByLane, maxBytes);
    Map<Long, OutboxRowDecodeResult> apart =
        OutboxRowDecodeResult.fetchByIds(
            transaction,
            selected.stream()
                .flatMap(List::stream)
                .filter(one -> one.decodedRow() == null)
                .map(FetchedRow::rowId)
                .toList());
    Map<LaneLease, List<OutboxRow>> read = new LinkedHashMap<>();
    for (int i = 0; i < filled.size(); i++) {
      LaneRead lane = filled.get(i).laneRead();
      List<OutboxRow> rows = decodeOrPark(lane.lease(), selected.get(i), apart);
      // An empty list has the relay read again, which a lane with only known rows does not need.
      boolean hasOnlyKnownRows = !rows.isEmpty() && rows.stream().allMatch(lane::knows);
      if (!hasOnlyKnownRows) {
        rows.removeIf(lane::knows);
        read.put(lane.lease(), rows.subList(0, Math.min(rows.size(), lane.most())));
      }
    }
    return read;
  }

  /**
   * Selects for each page as many rows as fit into the remaining bytes, and at least one row
   * overall. A row that is only read to compare its message id does not count.
   */
  private static List<List<FetchedRow>> selectWithinByteLimit(
      List<PageRequest> pages, Map<Integer, List<FetchedRow>> rowsByLane, long maxBytes) {
    List<List<FetchedRow>> selected = new ArrayList<>();
    long size = 0;
    int count = 0;
    for (PageRequest page : pages) {
      List<FetchedRow> rows = new ArrayList<>();
      int before = count;
      for (FetchedRow one : rowsByLane.getOrDefault(page.lease().lane(), List.of())) {
        String known = page.laneRead().known().get(one.rowId());
        if (known == null || RowIdentityArrays.fitsMessageIdColumn(known)) {
          if (count - before == page.laneRead().most()
              || (count > 0 && one.sizeBytes() > maxBytes - size)) {
            break;
          }
          size += one.sizeBytes();
          count++;
        }
        rows.add(one);
      }
      selected.add(rows);
    }
    return selected;
  }

  /**
   * Decodes rows, except those that another relay has deleted meanwhile. An unreadable row is
   * parked with its key.
   *
   * @param separatelyReadRows the rows whose messages were read separately
   */
  private List<OutboxRow> decodeOrPark(
      LaneLease lease, List<FetchedRow> rows, Map<Long, OutboxRowDecodeResult> separatelyReadRows)
      throws SQLException {
    List<OutboxRow> all = new ArrayList<>(rows.size());
    Set<ByteBuffer> stopped = new HashSet<>();
    for (FetchedRow one : rows) {
      OutboxRowDecodeResult stored =
          one.decodedRow() == null
              ? separatelyReadRows.get(one.rowId())
              : new OutboxRowDecodeResult(one.rowId(), one.decodedRow(), "");
      if (stored == null || (!stopped.isEmpty() && stopped.contains(one.keyDigest()))) {
        continue;
      }
      if (stored.decodedRow() != null) {
        all.add(stored.decodedRow());
      } else {
        stopped.add(one.keyDigest());
        new ParkedKeyRows(transaction, outboxName)
            .parkUnreadable(lease, one.rowId(), stored.decodingError());
      }
    }
    return all;
  }

  /**
   * Removes the rows of parked keys from the list, and moves them to a lane that relays do not
   * read.
   */
  private void removeParkedRowsAndMoveAside(LaneLease lease, List<FetchedRow> rows)
      throws SQLException {
    List<FetchedRow> aside = rows.stream().filter(FetchedRow::parked).toList();
    if (rows.removeIf(FetchedRow::parked)) {
      moveRowsToParkingLane(lease, aside, rows.isEmpty());
    }
  }

  /**
   * Moves rows of parked keys to a lane that relays do not read. Rechecks them under the lane's
   * lock, since a key may have been unparked meanwhile.
   *
   * @param scanAhead whether many rows of parked keys may follow the given ones
   */
  private void moveRowsToParkingLane(
      LaneLease lease, List<FetchedRow> parkedRows, boolean scanAhead) throws SQLException {
    if (!new OutboxLeaseRows(transaction, outboxName).lockLaneIfLeaseValid(lease)) {
      return;
    }
    List<Long> ids = parkedRows.stream().map(FetchedRow::rowId).toList();
    List<Optional<Long>> still =
        SqlInClause.queryInParts(
            transaction, SELECT_PARKED_STATE, OutboxLaneReader::idIfParked, ids);
    if (scanAhead) { // scans ahead for further rows of parked keys, without reading their messages
      String next =
          OutboxRows.withOutboxConditionAndLimit(transaction.dialect(), SELECT_PARKED_STATE_AFTER);
      long last = ids.getLast();
      still.addAll(
          transaction.queryList(
              next,
              OutboxLaneReader::idIfParked,
              outboxName,
              lease.lane(),
              last,
              MAX_ROWS_SCANNED_FOR_PARKED_KEYS));
    }
    new OutboxRows(transaction, outboxName)
        .moveToLane(
            still.stream().flatMap(Optional::stream).toList(),
            OutboxTables.parkingLaneOf(lease.lane()));
  }

  private static Optional<Long> idIfParked(ResultSet row) throws SQLException {
    long id = row.getLong(1);
    return ParkedKeySql.isParked(id, row.getString(2)) ? Optional.of(id) : Optional.empty();
  }
}
