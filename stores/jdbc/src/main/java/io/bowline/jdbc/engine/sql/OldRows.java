// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.JdbcStoreException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes old rows in parts, on the caller's thread. */
public final class OldRows {
  private static final Logger log = LoggerFactory.getLogger(OldRows.class);

  private OldRows() {}

  /**
   * Deletes all old rows without pauses, and returns their number.
   *
   * @param some deletes at most {@code atOnce} rows and returns their number
   */
  public static long deleteAll(int atOnce, IntSupplier some) {
    long all = 0;
    int deleted;
    do {
      deleted = some.getAsInt();
      all += deleted;
    } while (deleted >= atOnce);
    return all;
  }

  /** Deletes some rows in one of this many calls, at random. A failure is only logged. */
  public static void deleteSometimes(int calls, Runnable some) {
    try {
      if (ThreadLocalRandom.current().nextInt(calls) == 0) {
        some.run();
      }
    } catch (JdbcStoreException later) {
      log.debug("Old rows could not be deleted; they are deleted later", later);
    }
  }
}
