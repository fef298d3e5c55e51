// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Lists of ids for {@code in (…)}, padded to few different lengths, so that the database can reuse
 * its plans.
 */
public final class IdList {
  /** The most ids in one statement. */
  private static final int AT_ONCE = 1_024;

  private IdList() {}

  /** Splits a list into one part for each statement. */
  public static <T> List<List<T>> parts(List<T> ids) {
    return parts(ids, AT_ONCE);
  }

  /** Splits a list into parts of this size. */
  public static <T> List<List<T>> parts(List<T> all, int most) {
    List<List<T>> parts = new ArrayList<>();
    for (int from = 0; from < all.size(); from += most) {
      parts.add(all.subList(from, Math.min(all.size(), from + most)));
    }
    return parts;
  }

  /** The length with padding: a power of two. */
  public static int padded(List<?> ids) {
    return Math.max(1, Integer.highestOneBit(2 * ids.size() - 1));
  }

  /** The parameters of {@code in (…)}. */
  public static String marks(List<?> ids) {
    return String.join(", ", Collections.nCopies(padded(ids), "?"));
  }

  /** Sets the parameters after the first ones; the last id fills the padding. */
  public static void set(PreparedStatement statement, int before, List<?> ids) throws SQLException {
    int count = padded(ids);
    for (int i = 0; i < count; i++) {
      statement.setObject(before + i + 1, ids.get(Math.min(i, ids.size() - 1)));
    }
  }
}
