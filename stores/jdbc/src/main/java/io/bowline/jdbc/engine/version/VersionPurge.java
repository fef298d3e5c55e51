// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.engine.sql.PurgeThread;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Sweep;
import io.bowline.jdbc.engine.sql.Transactions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes old {@link VersionProofs} on the threads of handlers, since a guard is never closed and
 * so cannot own a thread. For other topics the group may have a guard that remembers for longer, so
 * their rows stay. Thread-safe.
 */
public final class VersionPurge {
  private static final Logger log = LoggerFactory.getLogger(JdbcVersionGuard.class);

  /** The pause after a purge that left nothing to delete, or failed: 1 min. */
  private static final long EVERY_NANOS = Duration.ofMinutes(1).toNanos();

  /** The pause while more rows are to be deleted: 4 times the duration of the last purge. */
  private static final int REST = 4;

  private final Transactions transactions;
  private final VersionProofs proofs;
  private final Sweep sweep;
  private final String group;
  private final AtomicLong due = new AtomicLong(System.nanoTime());

  public VersionPurge(Transactions transactions, VersionProofs proofs, String group) {
    this.transactions = transactions;
    this.proofs = proofs;
    this.sweep = new Sweep(proofs, PurgeThread.ROWS_AT_ONCE);
    this.group = group;
  }

  /**
   * Deletes some rows in one transaction, if that is due. A failure is logged.
   *
   * @param topic one that the guard serves
   */
  public void ifDue(String topic) {
    sweep.own(RowKey.shown(topic));
    long begun = System.nanoTime();
    long at = due.get();
    if (begun - at < 0 || !due.compareAndSet(at, begun + EVERY_NANOS)) {
      return;
    }
    try {
      String what = "Deleting old rows of the version guard of group " + group;
      if (sweep.next(transactions, what, proofs.remembers()).more()) {
        long now = System.nanoTime();
        due.set(now + REST * (now - begun));
      }
    } catch (RuntimeException failure) {
      log.warn(
          "Group {}: old rows of table {} could not be deleted, so it grows; retrying in a minute."
              + " The account needs the right to delete in it",
          group,
          VersionRows.NAME,
          failure);
    }
  }
}
