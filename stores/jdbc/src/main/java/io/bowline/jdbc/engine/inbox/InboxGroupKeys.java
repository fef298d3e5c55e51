// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.util.List;

/**
 * The values of {@code group_key} in the inbox rows of a group. They say who wrote a row, which no
 * search for a duplicate depends on.
 */
public final class InboxGroupKeys {
  private InboxGroupKeys() {}

  /** The key of a member that may save no progress in a gap store, as each of version 1.10.0. */
  public static byte[] unsaved(String group) {
    return RowKey.of(group, 2);
  }

  /** The key of a member that saves its progress in a gap store. */
  public static byte[] saved(String group) {
    return RowKey.of(group, 3);
  }

  /** The keys under which rows are written today. */
  public static List<byte[]> current(String group) {
    return List.of(unsaved(group), saved(group));
  }
}
