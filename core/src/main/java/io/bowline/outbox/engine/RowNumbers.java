// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxRow;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Numbers of keys that were assigned when the rows were appended. The producer asks for them on the
 * sending thread, and gets the number of the row that this thread is sending.
 */
final class RowNumbers implements KeySequences {
  private static final ThreadLocal<OutboxRow> SENDING = new ThreadLocal<>();

  /** Whether the producer has taken the number of that row. */
  private static final ThreadLocal<Boolean> TAKEN = ThreadLocal.withInitial(() -> false);

  <T> T with(OutboxRow row, Supplier<T> send) {
    SENDING.set(row);
    try {
      return send.get();
    } finally {
      SENDING.remove();
      TAKEN.remove();
    }
  }

  /** Within {@link #with}: whether the producer has admitted the row and asked for its number. */
  boolean isTaken() {
    return TAKEN.get();
  }

  @Override
  public List<Long> next(String source, List<SequenceKey> keys, Duration longest) {
    OutboxRow row = SENDING.get();
    if (row == null || keys.size() != 1) {
      throw new IllegalStateException("Numbers of an outbox are for its rows, one at a time");
    }
    TAKEN.set(true);
    return List.of(row.number());
  }

  @Override
  public boolean again() {
    OutboxRow row = SENDING.get();
    return row != null && row.again();
  }
}
