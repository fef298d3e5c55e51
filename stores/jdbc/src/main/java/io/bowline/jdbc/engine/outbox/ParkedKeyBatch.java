// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.outbox.ParkedKeyNumbers.NumberedRow;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Unparks many keys in one transaction. It takes only those whose rows need nothing but a move back
 * into their lanes, and leaves the others to {@link ParkedKeyRows#unparkNextBatch}.
 */
public final class ParkedKeyBatch {
  /** The most keys of one transaction. */
  public static final int MAX_KEYS = SqlInClause.MAX_IDS_PER_QUERY;

  /** The most rows that one transaction reads, while it keeps the lanes of their keys locked. */
  private static final int MAX_ROWS = 5_000;

  private static final String SELECT_LANES =
      "select line_key, lane from bowline_outbox_parked where outbox = ? and parked_at >= 0 and"
          + " line_key in (%s)";
  private static final String LOCK_LANES =
      "select lane from bowline_outbox_lane where outbox = ? and lane in (%s) order by lane for"
          + " update";
  private static final String SELECT_ROWS =
      "select line_key, id, lane, key_number from bowline_outbox where outbox = ? and lane in (%s)"
          + " and line_key in (%s)";
  private static final String MOVE_BACK =
      "update bowline_outbox set lane = -1 - lane where id in (%s)";
  private static final String DELETE_KEYS =
      "delete from bowline_outbox_parked where outbox = ? and line_key in (%s)";

  private final Transaction transaction;
  private final String outboxName;

  private record Row(String token, long id, int lane, long keyNumber) {}

  public ParkedKeyBatch(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  /**
   * Unparks those of at most {@link #MAX_KEYS} keys that need no new numbers.
   *
   * @param dryRun whether to find the keys without locking or changing anything
   * @return the tokens of the unparked keys; empty if the keys have too many rows for one batch
   */
  public Optional<Set<String>> unparkKeys(List<String> tokens, boolean dryRun) throws SQLException {
    Set<Integer> lanes = new TreeSet<>(readLanes(tokens).values());
    if (!dryRun) {
      // While a lane is locked, relays move no row of its keys aside.
      var _ =
          SqlInClause.queryInParts(transaction, LOCK_LANES, _ -> 1, List.copyOf(lanes), outboxName);
    }
    Map<String, List<Row>> rowsByToken = new HashMap<>();
    readLanes(tokens)
        .forEach((token, lane) -> {
          if (lanes.contains(lane)) {
            rowsByToken.put(token, new ArrayList<>());
          }
        });
    if (rowsByToken.isEmpty()) {
      return Optional.of(Set.of());
    }
    List<Row> rows = readRows(lanes, List.copyOf(rowsByToken.keySet()));
    if (rows.size() > MAX_ROWS) {
      return Optional.empty();
    }
    rows.stream()
        .sorted(Comparator.comparingLong(Row::id))
        .forEach(row -> rowsByToken.computeIfAbsent(row.token, _ -> new ArrayList<>()).add(row));
    for (Map.Entry<String, List<Row>> key : Map.copyOf(rowsByToken).entrySet()) {
      ParkedKeyNumbers numbers = numbersOf(key.getValue());
      if (numbers.needsNewNumbers(numbers.findFirstNumbered().isPresent())) {
        rowsByToken.remove(key.getKey());
      }
    }
    if (!dryRun) {
      moveBackAndUnpark(rowsByToken);
    }
    return Optional.of(Set.copyOf(rowsByToken.keySet()));
  }

  private void moveBackAndUnpark(Map<String, List<Row>> rowsByToken) throws SQLException {
    List<Long> aside =
        rowsByToken.values().stream()
            .flatMap(List::stream)
            .filter(row -> row.lane < 0)
            .map(Row::id)
            .sorted()
            .toList();
    SqlInClause.updateInParts(transaction, MOVE_BACK, aside);
    SqlInClause.updateInParts(
        transaction, DELETE_KEYS, digestsOf(List.copyOf(rowsByToken.keySet())), outboxName);
  }

  /** Leaves out keys that are not parked, or whose unparking has begun. */
  private Map<String, Integer> readLanes(List<String> tokens) throws SQLException {
    Map<String, Integer> lanes = new HashMap<>();
    SqlInClause.queryInParts(
            transaction,
            SELECT_LANES,
            row -> Map.entry(HexFormat.of().formatHex(row.getBytes(1)), row.getInt(2)),
            digestsOf(tokens),
            outboxName)
        .forEach(key -> lanes.put(key.getKey(), key.getValue()));
    return lanes;
  }

  private List<Row> readRows(Set<Integer> lanes, List<String> tokens) throws SQLException {
    List<Integer> bothLanes =
        lanes.stream().flatMap(lane -> Stream.of(lane, OutboxTables.parkingLaneOf(lane))).toList();
    List<Object> values = new ArrayList<>(List.of(outboxName));
    values.addAll(bothLanes);
    values.addAll(digestsOf(tokens));
    values.add(MAX_ROWS + 1);
    return transaction.queryWithLimit(
        SELECT_ROWS.formatted(placeholders(bothLanes.size()), placeholders(tokens.size())),
        row ->
            new Row(
                HexFormat.of().formatHex(row.getBytes(1)),
                row.getLong(2),
                row.getInt(3),
                row.getLong(4)),
        values.toArray());
  }

  private static ParkedKeyNumbers numbersOf(List<Row> rowsOfKey) {
    return (afterId, minNumber, maxNumber) ->
        rowsOfKey.stream()
            .filter(row -> row.id > afterId)
            .filter(row -> row.keyNumber >= minNumber && row.keyNumber <= maxNumber)
            .findFirst()
            .map(row -> new NumberedRow(row.id, row.keyNumber));
  }

  private static List<byte[]> digestsOf(List<String> tokens) {
    return tokens.stream().map(HexFormat.of()::parseHex).toList();
  }

  private static String placeholders(int count) {
    return String.join(", ", Collections.nCopies(count, "?"));
  }
}
