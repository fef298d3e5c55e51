// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.LogSafeText;
import java.util.List;

/**
 * The result of resending messages. Each requested message is in one of the lists, so nothing was
 * left out if the last one is empty.
 *
 * @param <T> how they were requested: by message id, or as numbers of a key
 * @param resent the ids of messages that wait for a relay now, in the order in which they are sent
 * @param waiting the ids of messages that were still in the outbox, waiting or parked
 * @param missing messages that are neither kept nor waiting: deleted by age, sent without {@link
 *     JdbcOutbox#keepSent}, voided under that number, or never appended
 */
public record Resent<T>(List<String> resent, List<String> waiting, List<T> missing) {
  /** Copies the lists. */
  public Resent {
    resent = List.copyOf(resent);
    waiting = List.copyOf(waiting);
    missing = List.copyOf(missing);
  }

  /** Describes this result with the first ten entries of each list. */
  @Override
  public String toString() {
    return "Resent[resent=%s, waiting=%s, missing=%s]"
        .formatted(
            LogSafeText.formatList(resent),
            LogSafeText.formatList(waiting),
            LogSafeText.formatList(missing));
  }
}
