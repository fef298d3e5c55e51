// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.OldRows;
import io.bowline.jdbc.engine.sql.PurgeThread;
import io.bowline.jdbc.engine.sql.Transactions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Deletes the old rows of an inbox, by a {@link PurgeThread} unless the user does it. */
public final class InboxPurge implements AutoCloseable {

  /** How much later than the time in its row an effect may be committed: 1 hour. */
  private static final Duration LONGEST_HANDLER = Duration.ofHours(1);

  private final Transactions transactions;
  private final InboxRows rows;
  private final Duration older;
  private final String group;
  private final @Nullable PurgeThread thread;

  /**
   * @param every the pause of the background purge; null for none
   */
  public InboxPurge(
      Transactions transactions,
      InboxRows rows,
      String group,
      Duration remembers,
      @Nullable Duration every) {
    this.transactions = transactions;
    this.rows = rows;
    this.older = remembers.plus(LONGEST_HANDLER);
    this.group = group;
    this.thread = every == null ? null : started(every);
  }

  private PurgeThread started(Duration every) {
    String name = "bowline-inbox-purge-" + group;
    return new PurgeThread(name, "the inbox of group " + group, this::some, every);
  }

  private int some() {
    return transactions.run(
        "Deleting old rows of the inbox of group " + group,
        transaction -> rows.delete(transaction, older, PurgeThread.ROWS_AT_ONCE));
  }

  /** Deletes all old rows without pauses, and returns their number. */
  public long all() {
    return OldRows.deleteAll(PurgeThread.ROWS_AT_ONCE, this::some);
  }

  @Override
  public void close() {
    if (thread != null) {
      thread.close();
    }
  }
}
