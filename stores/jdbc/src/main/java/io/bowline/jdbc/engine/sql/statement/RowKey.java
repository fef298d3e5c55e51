// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.RowKeyDigest;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Primary keys of rows: 16 bytes of a digest of the names. Names themselves may be too long for an
 * index, and some collations treat different letters as equal.
 */
public final class RowKey {
  /** The length of a key in bytes. */
  public static final int LENGTH_BYTES = RowKeyDigest.LENGTH_BYTES;

  /** The most characters of a name in a column, which only people read. */
  private static final int MAX_COLUMN_CHARS = 255;

  /** The most names in an error. */
  private static final int MAX_NAMES_IN_ERROR = 5;

  private RowKey() {}

  /** The key for these names in this order; a number counts as its digits. */
  public static byte[] of(Object... names) {
    return RowKeyDigest.of(names);
  }

  /**
   * The indexes of the keys in ascending order. All transactions use this order for their rows, so
   * that two with common rows do not deadlock.
   */
  public static List<Integer> indexesInLockOrder(List<byte[]> keys) {
    return IntStream.range(0, keys.size())
        .boxed()
        .sorted((one, other) -> Arrays.compare(keys.get(one), keys.get(other)))
        .toList();
  }

  /** A name, truncated to the length of its column. */
  public static String truncateName(String name) {
    return truncateName(name, MAX_COLUMN_CHARS);
  }

  /** A name, truncated to this length. */
  public static String truncateName(String name, int maxChars) {
    int end = Math.min(name.length(), maxChars); // H2 counts a letter beyond 16 bits twice
    boolean halved = end < name.length() && Character.isHighSurrogate(name.charAt(end - 1));
    String cut = name.substring(0, halved ? end - 1 : end);
    return cut.replace('\0', '?'); // PostgreSQL refuses the NUL character
  }

  /** The first few of these names, each once, for errors. */
  public static String summarizeNames(List<String> names) {
    List<String> distinct = names.stream().distinct().toList();
    String first =
        String.join(
            ", ",
            distinct.stream()
                .limit(MAX_NAMES_IN_ERROR)
                .map(name -> LogSafeText.truncateAndEscape(name, MAX_COLUMN_CHARS))
                .toList());
    return distinct.size() > MAX_NAMES_IN_ERROR
        ? first + " and " + (distinct.size() - MAX_NAMES_IN_ERROR) + " more"
        : first;
  }
}
