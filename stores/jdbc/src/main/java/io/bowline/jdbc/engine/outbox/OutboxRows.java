// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.Pending;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/** Counts and moves the waiting messages of an outbox, in one transaction. */
public final class OutboxRows {
  /** From this number of parked keys on, an index for their rows is suggested. */
  private static final int MIN_PARKED_KEYS_TO_SUGGEST_INDEX = 10_000;

  /** Orders rows like the lane index: ordered by id alone, H2 reads and sorts the whole lane. */
  static final String ORDER_BY_LANE_INDEX = " order by outbox, lane, id";

  static final String SELECT_RELAY_LANES_WITH_ROWS =
      "select l.lane from bowline_outbox_lane l where l.outbox = ? and l.owner = ?"
          + " and (%s) is not null";
  private static final String MOVE_TO_LANE = "update bowline_outbox set lane = ? where id in (%s)";
  private static final String SELECT_ROWS_TO_COUNT =
      "select 1 as one from bowline_outbox where outbox = ?";
  private static final String COUNT_BY_TOPIC =
      "select topic, count(*) from bowline_outbox where outbox = ? and lane >= 0 group by topic";
  private static final String SELECT_PARKED_TO_COUNT =
      "select 1 as one from bowline_outbox_parked where outbox = ?";
  private static final String SELECT_FROM_JOINED_LANE =
      "select %s from %s where o.outbox %s and o.lane = l.lane%s order by o.outbox, o.lane, o.id";
  static final String SELECT_OLDEST_APPEND_TIME =
      "select min(x.first_at) from (select (%s) as first_at from bowline_outbox_lane l"
          + " where l.outbox = ?) x";

  private static final String SELECT_ROWS_FROM_LANE =
      "select lane, appended_at from bowline_outbox where outbox %s and lane >= ?"
          + ORDER_BY_LANE_INDEX;

  private record FirstRow(int lane, long appendedAtMillis) {}

  private final Transaction transaction;
  private final String outboxName;

  public OutboxRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  /** Completes a query for a lane's rows with the outbox comparison and a limit as parameters. */
  static String withOutboxConditionAndLimit(Dialect dialect, String query) {
    return dialect.withLimit(query.formatted(dialect.leadingIndexColumnEqualsSql("?")));
  }

  /** Completes a query with a subquery for the first row of each lane {@code l}. */
  static String withFirstRowOfLaneSubquery(Dialect dialect, String query) {
    return query.formatted(firstRowOfLaneSubquery(dialect, "o.appended_at", ""));
  }

  /**
   * A subquery for a column of the first row {@code o} in lane {@code l} that meets a further
   * condition. Beside the optional index for parked keys, MySQL needs the hint, or it scans the
   * whole outbox for each lane.
   */
  static String firstRowOfLaneSubquery(Dialect dialect, String column, String condition) {
    return dialect.withLimit(
        SELECT_FROM_JOINED_LANE.formatted(
            column,
            dialect.withIndexHint("bowline_outbox o", "bowline_outbox_next"),
            dialect.leadingIndexColumnEqualsSql("l.outbox"),
            condition),
        "1");
  }

  /** Moves rows to another lane. */
  void moveToLane(List<Long> ids, int lane) throws SQLException {
    SqlInClause.updateInParts(transaction, MOVE_TO_LANE, ids, lane);
  }

  public List<Integer> findLanesWithRows(String relay) throws SQLException {
    return transaction.queryList(
        withFirstRowOfLaneSubquery(transaction.dialect(), SELECT_RELAY_LANES_WITH_ROWS),
        row -> row.getInt(1),
        outboxName,
        relay);
  }

  /** Counts messages and parked keys up to a limit. */
  public Pending countPending(int limit) throws SQLException {
    Dialect dialect = transaction.dialect();
    long rows = countUpTo(limit);
    long oldest =
        rows == 0
            ? 0
            : transaction.queryLong(
                withFirstRowOfLaneSubquery(dialect, SELECT_OLDEST_APPEND_TIME), outboxName);
    if (rows > 0 && oldest == 0 && !new OutboxLeaseRows(transaction, outboxName).hasLanes()) {
      oldest = findOldestAppendTimeBeforeLanesExist();
    }
    Duration age =
        Duration.ofMillis(oldest == 0 ? 0 : Math.max(0, transaction.queryNowMillis() - oldest));
    int parked = (int) transaction.countWithLimit(SELECT_PARKED_TO_COUNT, outboxName, limit);
    if (parked >= MIN_PARKED_KEYS_TO_SUGGEST_INDEX) {
      ParkedKeySql.ROWS_BY_KEY_INDEX.warnOnceIfMissing(transaction);
    }
    return new Pending(rows, age, parked);
  }

  /** Reads the first row of each lane that has any, and returns 0 if none has. */
  private long findOldestAppendTimeBeforeLanesExist() throws SQLException {
    LongStream.Builder appendTimes = LongStream.builder();
    Optional<FirstRow> first = findFirstRowFromLane(0);
    while (first.isPresent()) {
      appendTimes.add(first.get().appendedAtMillis);
      first = findFirstRowFromLane(first.get().lane + 1);
    }
    return appendTimes.build().min().orElse(0);
  }

  private Optional<FirstRow> findFirstRowFromLane(int lane) throws SQLException {
    return transaction.queryFirst(
        withOutboxConditionAndLimit(transaction.dialect(), SELECT_ROWS_FROM_LANE),
        row -> new FirstRow(row.getInt(1), row.getLong(2)),
        outboxName,
        lane,
        1);
  }

  /** How many messages wait, counted up to a limit. */
  public long countUpTo(long limit) throws SQLException {
    return transaction.countWithLimit(SELECT_ROWS_TO_COUNT, outboxName, limit);
  }

  /** How many messages wait whose keys are not parked, counted up to a limit. */
  long countUnparked(long maxCount) throws SQLException {
    return transaction.countWithLimit(
        SELECT_ROWS_TO_COUNT + " and lane >= 0", outboxName, maxCount);
  }

  /** Counts the waiting messages by topic, without parked keys. Scans the whole backlog. */
  Map<String, Long> countUnparkedByTopic() throws SQLException {
    Map<String, Long> counts = new LinkedHashMap<>();
    transaction
        .queryList(COUNT_BY_TOPIC, row -> Map.entry(row.getString(1), row.getLong(2)), outboxName)
        .forEach(topic -> counts.put(topic.getKey(), topic.getValue()));
    return counts;
  }
}
