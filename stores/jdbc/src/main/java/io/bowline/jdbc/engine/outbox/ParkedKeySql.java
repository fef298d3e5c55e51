// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.schema.OptionalIndex;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the table of parked keys which rows are parked. While a key is being unparked, some
 * of its rows are back in their lane, and the key is parked from the next row on. Such a key is
 * stored with a negative time, and with the id of the last row that is back instead of the refused
 * message's id.
 */
final class ParkedKeySql {
  /**
   * A column for {@link #isParked} in a query of {@code bowline_outbox}. It looks up only the key
   * of the row, so that its cost does not grow with the number of parked keys.
   */
  static final String PARKED_AFTER_ROW_ID_SUBQUERY =
      "(select case when p.parked_at < 0 then p.message_id else '0' end from bowline_outbox_parked"
          + " p where p.outbox = bowline_outbox.outbox and p.line_key = bowline_outbox.line_key)";

  /** The index for the rows of one parked key. Without it, all parked rows of the lane are read. */
  static final OptionalIndex ROWS_BY_KEY_INDEX =
      new OptionalIndex(
          "bowline_outbox_parked_rows",
          "bowline_outbox",
          "unparking a key reads the rows of all parked keys of its lane");

  /**
   * The condition of {@link #ROWS_BY_KEY_INDEX} on PostgreSQL, which a query must repeat literally.
   */
  static final String AND_IN_PARKING_LANE = " and lane < 0";

  private ParkedKeySql() {}

  /**
   * Returns the id of the last row that a running unparking has moved back into its outbox lane; 0
   * if there is none.
   */
  static long lastUnparkedRowId(long parkedAtColumn, String messageIdColumn) {
    return parkedAtColumn < 0 ? Long.parseLong(messageIdColumn) : 0;
  }

  /**
   * Whether the row with this id and this value of {@link #PARKED_AFTER_ROW_ID_SUBQUERY} is parked.
   */
  static boolean isParked(long rowId, @Nullable String parkedAfterId) {
    return parkedAfterId != null && rowId > Long.parseLong(parkedAfterId);
  }
}
