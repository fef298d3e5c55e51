// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/** Reads a cursor to its end, for dead letters and for the searches of the command line. */
public final class BacklogCursorReader {
  private BacklogCursorReader() {}

  /**
   * Passes each record to a visitor, and leaves the cursor open.
   *
   * @param visitor returns whether it wants more
   * @param progress receives the number of records so far, also while none arrives
   * @return DONE at the end, LIMIT if the visitor wanted no more, or TIMEOUT
   * @throws IllegalStateException if the thread is interrupted; its flag stays set
   */
  public static End read(
      BacklogCursor cursor,
      BooleanSupplier timeIsOver,
      Predicate<Delivery> visitor,
      LongConsumer progress) {
    long done = 0;
    while (!cursor.isAtEnd()) {
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException("the thread that reads was interrupted");
      }
      if (timeIsOver.getAsBoolean()) {
        return End.TIMEOUT;
      }
      for (Delivery record : cursor.next(ReplayTimeBudget.IDLE_WAIT)) {
        done++;
        if (!visitor.test(record)) {
          return End.LIMIT;
        }
      }
      progress.accept(done);
    }
    return End.DONE;
  }
}
