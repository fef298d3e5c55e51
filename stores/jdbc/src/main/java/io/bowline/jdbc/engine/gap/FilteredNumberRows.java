// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.gap;

import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;

/**
 * The lane numbers of the messages that groups have filtered, or skipped as unknown types, in table
 * {@code bowline_inbox_filtered}. They are written before the gap store has them as finished, and
 * kept as long as the inbox's rows.
 */
public final class FilteredNumberRows {
  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_inbox_filtered",
          "row_key, chain_key, first_number, group_key, topic, group_name, numbers, recorded");

  /** How many numbers a row can cover. A read relies on it, so it must never be lowered. */
  private static final int NUMBERS_PER_ROW = 8_192;

  private record Row(Gap.Chain chain, long firstNumber, BitSet numbers) {}

  private FilteredNumberRows() {}

  private static byte[] keyOf(Gap.Chain chain) {
    return RowKey.of(chain.topic(), chain.group(), chain.lane(), chain.source(), chain.epoch());
  }

  /**
   * The filtered numbers of a chain from the first to the last, and some beside them. The caller
   * checks that the {@link #TABLE} is readable.
   */
  public static NumberRangeSet read(Transaction transaction, Gap.Chain chain, long first, long last)
      throws SQLException {
    NumberRangeSet found = new NumberRangeSet();
    transaction.forEachRow(
        "select first_number, numbers from bowline_inbox_filtered where chain_key = ? and"
            + " first_number > ? and first_number <= ? order by first_number",
        row -> {
          long base = row.getLong(1);
          BitSet.valueOf(row.getBytes(2)).stream()
              .forEach(bit -> found.add(base + bit, base + bit));
        },
        keyOf(chain),
        first - NUMBERS_PER_ROW,
        last);
    return found;
  }

  /** Adds numbers, in one batch. */
  public static void insert(
      Transaction transaction, String inboxName, Map<Gap.Chain, NumberRangeSet> numbers)
      throws SQLException {
    List<Row> rows = new ArrayList<>();
    numbers.forEach((chain, set) -> rows.addAll(toRows(chain, set)));
    var _ =
        transaction.executeBatch(
            "insert into bowline_inbox_filtered (%s) values (?, ?, ?, ?, ?, ?, ?, %s)"
                .formatted(TABLE.columns(), transaction.dialect().nowMillisSql()),
            rows,
            row ->
                List.of(
                    RowKey.of(
                        transaction.id(),
                        row.chain.lane(),
                        row.chain.source(),
                        row.chain.epoch(),
                        row.firstNumber),
                    keyOf(row.chain),
                    row.firstNumber,
                    RowKey.of(inboxName),
                    RowKey.truncateName(row.chain.topic()),
                    RowKey.truncateName(row.chain.group()),
                    row.numbers.toByteArray()));
  }

  private static List<Row> toRows(Gap.Chain chain, NumberRangeSet numbers) {
    List<Row> rows = new ArrayList<>();
    Row row = null;
    for (Range range : numbers.ranges()) {
      for (long number = range.from(); number <= range.to(); number++) {
        if (row == null || number - row.firstNumber >= NUMBERS_PER_ROW) {
          row = new Row(chain, number, new BitSet());
          rows.add(row);
        }
        row.numbers.set((int) (number - row.firstNumber));
      }
    }
    return rows;
  }

  /** Describes the rows of an inbox, for the purge by age and topic. */
  public static PurgeableRows purgeableRows(String inboxName) {
    return PurgeableRows.of(
            TABLE.name(), PurgeableRows.TimeColumn.millisColumn("recorded"), "row_key")
        .where("group_key = ?", RowKey.of(inboxName))
        .withOwnerColumns("topic");
  }
}
