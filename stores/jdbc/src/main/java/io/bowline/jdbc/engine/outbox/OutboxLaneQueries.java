// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.SqlByDialect;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The queries for the first rows of lanes, in one transaction.
 *
 * <p>A query also returns whether each row is parked, and the epoch of the lane's lease. One
 * statement reads the rows and both facts, so a key that is unparked meanwhile is seen either as
 * parked or from its first row, and nothing is returned from a lane that another relay has taken
 * over.
 */
final class OutboxLaneQueries {
  /** The most bytes of a message that is read with its row; larger ones are read separately. */
  private static final int MAX_INLINE_MESSAGE_BYTES = 4_096;

  /** Up to this many lanes are read without asking first which of them have rows. */
  private static final int MAX_LANES_WITHOUT_EMPTY_CHECK = 4;

  /**
   * The query for the first rows of one lane. Its format arguments are the lane, the highest known
   * id, the position, the comparison with the outbox, and a further condition. Up to the highest
   * known id it returns message ids instead of messages.
   */
  private static final String SELECT_LANE_ROWS =
      "select id, key_number, line_key, lane, octet_length(message) as bytes,"
          + " case when octet_length(message) <= "
          + MAX_INLINE_MESSAGE_BYTES
          + " and id > %2$s then message end as small,"
          + " case when exists (select 1 from bowline_outbox_parked where outbox = ?) then "
          + ParkedKeySql.PARKED_AFTER_ROW_ID_SUBQUERY
          + " end as parked, (select epoch from bowline_outbox_lane where outbox = ? and lane ="
          + " %1$s) as epoch, case when id <= %2$s then message_id end as shown, appended_at from"
          + " bowline_outbox where outbox %4$s and lane = %1$s and id > %3$s%5$s"
          + OutboxRows.ORDER_BY_LANE_INDEX;

  private static final String SELECT_LANE_ROWS_BY_ARRAYS =
      "select o.* from unnest((select cast(? as integer[])), (select cast(? as bigint[])),"
          + " (select cast(? as bigint[])), (select cast(? as integer[])))"
          + " w (lane, last_known, after_id, most) cross join lateral (%s) o";

  private static final SqlByDialect MULTI_LANE_ARRAY_QUERY =
      new SqlByDialect(OutboxLaneQueries::multiLaneArrayQuery);

  private static final String SELECT_LANES_WITH_ROWS =
      "select l.lane from bowline_outbox_lane l where l.outbox = ? and (%s) is not null"
          + " and l.lane in (%s)";

  /**
   * The request for the rows of one lane.
   *
   * @param afterId only rows with higher ids are read
   * @param excludedKeyDigests the digests of keys whose rows are left out
   */
  record PageRequest(LaneRead laneRead, long afterId, List<byte[]> excludedKeyDigests) {
    static PageRequest of(LaneSeek seek) {
      List<byte[]> except = new ArrayList<>();
      seek.except().forEach(key -> except.add(OutboxMessages.keyDigest(key.topic(), key.key())));
      return new PageRequest(
          seek.remainder(), seek.from() == 0 ? Long.MIN_VALUE : seek.from() - 1, except);
    }

    LaneLease lease() {
      return laneRead.lease();
    }

    long highestRowIdInRelayMemory() {
      return laneRead.known().isEmpty()
          ? Long.MIN_VALUE
          : Collections.max(laneRead.known().keySet());
    }
  }

  /**
   * A row as it was read.
   *
   * @param sizeBytes bytes of its body, or of the whole message if the message is not read yet
   * @param decodedRow null if the message has to be read separately: it is large, unreadable, or
   *     was committed late
   * @param parked whether its key was parked at this row when it was read
   */
  record FetchedRow(
      long rowId,
      ByteBuffer keyDigest,
      long sizeBytes,
      @Nullable OutboxRow decodedRow,
      boolean parked) {
    static FetchedRow fromRow(ResultSet row) throws SQLException {
      long id = row.getLong(1);
      byte[] small = row.getBytes(6);
      OutboxRow whole =
          small == null
              ? null
              : OutboxRowDecodeResult.decode(id, row.getLong(2), small, row.getLong("appended_at"))
                  .decodedRow();
      long size = whole == null ? row.getLong(5) : whole.message().body().length;
      ByteBuffer keyDigest = ByteBuffer.wrap(row.getBytes(3));
      return new FetchedRow(
          id, keyDigest, size, whole, ParkedKeySql.isParked(id, row.getString(7)));
    }
  }

  private final Transaction transaction;
  private final Dialect dialect;
  private final String outboxName;

  OutboxLaneQueries(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.dialect = transaction.dialect();
    this.outboxName = outboxName;
  }

  /**
   * Reads the first rows of each outbox lane that has any, ordered by id. A row that the relay
   * already has in memory is included only if {@code message_id} cannot hold its whole message id,
   * and then does not count towards the limit.
   */
  Map<Integer, List<FetchedRow>> readPages(List<PageRequest> pages) throws SQLException {
    Map<Integer, List<FetchedRow>> found =
        new HashMap<>(
            readFirstRows(
                pages.stream().filter(page -> page.excludedKeyDigests.isEmpty()).toList()));
    for (PageRequest page : pages) {
      if (!page.excludedKeyDigests.isEmpty()) {
        found.putAll(readExcludingKeys(page));
      }
    }
    return found;
  }

  private Map<Integer, List<FetchedRow>> readFirstRows(List<PageRequest> pages)
      throws SQLException {
    if (dialect.supportsArrays() && !pages.isEmpty()) {
      return readWithArrayParameters(pages);
    }
    List<PageRequest> filled =
        pages.size() > MAX_LANES_WITHOUT_EMPTY_CHECK ? skipEmptyLanes(pages) : pages;
    if (filled.size() > 1 && transaction.prefersUnion()) {
      return readByUnion(filled);
    }
    Map<Integer, List<FetchedRow>> found = new HashMap<>();
    for (PageRequest page : filled) {
      found.putAll(readByUnion(List.of(page)));
    }
    return found;
  }

  /** The first rows of a lane, without the rows of the keys that the page excludes. */
  private Map<Integer, List<FetchedRow>> readExcludingKeys(PageRequest page) throws SQLException {
    List<byte[]> keyDigests = page.excludedKeyDigests;
    int marks = SqlInClause.sizeRoundedUpToPowerOfTwo(keyDigests);
    List<Object> values = singleLaneQueryParameters(page);
    for (int i = 0; i < marks; i++) {
      values.add(keyDigests.get(i % keyDigests.size()));
    }
    values.add(page.laneRead.most() + page.laneRead.known().size());
    String others = " and line_key not in (?" + ", ?".repeat(marks - 1) + ")";
    return queryRowsByLane(List.of(page), singleLaneQuery(dialect, others), values);
  }

  /**
   * Reads several lanes by one query with array parameters. One query plan serves all lanes, and
   * the server omits the rows that the relay already has in memory.
   */
  private Map<Integer, List<FetchedRow>> readWithArrayParameters(List<PageRequest> pages)
      throws SQLException {
    int[] lanes = new int[pages.size()];
    long[] lastKnown = new long[pages.size()];
    long[] after = new long[pages.size()];
    int[] most = new int[pages.size()];
    RowIdentityArrays known = new RowIdentityArrays();
    for (int i = 0; i < pages.size(); i++) {
      PageRequest page = pages.get(i);
      lanes[i] = page.lease().lane();
      lastKnown[i] = page.highestRowIdInRelayMemory();
      after[i] = page.afterId;
      most[i] = page.laneRead.most() + known.addAndReturnOverlongIds(page.laneRead.known()).size();
    }
    List<Object> values =
        List.of(
            lanes,
            lastKnown,
            after,
            most,
            outboxName,
            outboxName,
            outboxName,
            known.rowIds(),
            known.messageIds());
    return queryRowsByLane(pages, MULTI_LANE_ARRAY_QUERY.textFor(dialect), values);
  }

  static String multiLaneArrayQuery(Dialect dialect) {
    String equal = dialect.leadingIndexColumnEqualsSql("?");
    String lane =
        SELECT_LANE_ROWS.formatted(
            "w.lane",
            "w.last_known",
            "w.after_id",
            equal,
            " and not " + RowIdentityArrays.CONTAINS_ROW_CONDITION);
    return SELECT_LANE_ROWS_BY_ARRAYS.formatted(dialect.withLimit(lane, "w.most"));
  }

  private Map<Integer, List<FetchedRow>> readByUnion(List<PageRequest> pages) throws SQLException {
    LaneLease none = new LaneLease(OutboxTables.NO_LANE, "", 0);
    PageRequest padding = new PageRequest(new LaneRead(none, Map.of(), 0, 1), 0, List.of());
    int parts = SqlInClause.sizeRoundedUpToPowerOfTwo(pages);
    List<Object> values = new ArrayList<>();
    for (int i = 0; i < parts; i++) {
      PageRequest page = i < pages.size() ? pages.get(i) : padding;
      values.addAll(singleLaneQueryParameters(page));
      values.add(page.laneRead.most() + page.laneRead.known().size());
    }
    String lane = singleLaneQuery(dialect, "");
    String union = String.join(" union all ", Collections.nCopies(parts, "(" + lane + ")"));
    return queryRowsByLane(pages, parts == 1 ? lane : union, values);
  }

  /**
   * The query for one lane, with {@link #singleLaneQueryParameters}, the condition's values and a
   * limit to bind.
   */
  static String singleLaneQuery(Dialect dialect, String condition) {
    return dialect.withLimit(
        SELECT_LANE_ROWS.formatted(
            "?", "?", "?", dialect.leadingIndexColumnEqualsSql("?"), condition));
  }

  private List<Object> singleLaneQueryParameters(PageRequest page) {
    long last = page.highestRowIdInRelayMemory();
    int lane = page.lease().lane();
    return new ArrayList<>(
        List.of(last, outboxName, outboxName, lane, last, outboxName, lane, page.afterId));
  }

  private Map<Integer, List<FetchedRow>> queryRowsByLane(
      List<PageRequest> pages, String query, List<Object> values) throws SQLException {
    Map<Integer, LaneRead> reads = new HashMap<>();
    pages.forEach(page -> reads.put(page.lease().lane(), page.laneRead));
    Map<Integer, List<FetchedRow>> byLane = new HashMap<>();
    transaction.forEachRowWithEarlyCommit(
        query,
        row -> {
          LaneRead read = Objects.requireNonNull(reads.get(row.getInt(4)));
          String shown = row.getString(9);
          boolean known = shown != null && shown.equals(read.known().get(row.getLong(1)));
          if (!known && row.getLong(8) == read.lease().epoch()) {
            byLane
                .computeIfAbsent(row.getInt(4), _ -> new ArrayList<>())
                .add(FetchedRow.fromRow(row));
          }
        },
        values.toArray());
    // A union need not keep the order of its parts.
    byLane.values().forEach(rows -> rows.sort(Comparator.comparingLong(FetchedRow::rowId)));
    return byLane;
  }

  /** Leaves out empty lanes, by a query that costs much less than reading them. */
  private List<PageRequest> skipEmptyLanes(List<PageRequest> pages) throws SQLException {
    long lowest = pages.stream().mapToLong(PageRequest::afterId).min().orElseThrow();
    List<Integer> lanes = pages.stream().map(page -> page.lease().lane()).toList();
    List<Integer> found =
        SqlInClause.queryInParts(
            transaction,
            lanesWithRowsQuery(dialect),
            row -> row.getInt(1),
            lanes,
            outboxName,
            lowest);
    return pages.stream().filter(page -> found.contains(page.lease().lane())).toList();
  }

  /** The query for the lanes with rows after an id. Parameters: the outbox, the id, the lanes. */
  static String lanesWithRowsQuery(Dialect dialect) {
    String first = OutboxRows.firstRowOfLaneSubquery(dialect, "o.id", " and o.id > ?");
    return SELECT_LANES_WITH_ROWS.formatted(first, "%s");
  }
}
