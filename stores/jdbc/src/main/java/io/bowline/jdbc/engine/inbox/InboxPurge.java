// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.PurgeThread;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Sweep;
import io.bowline.jdbc.engine.sql.Transactions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the old rows of an inbox, by a {@link PurgeThread} unless the user does it. For other
 * topics the group may have an inbox that remembers for longer, so their rows stay.
 */
public final class InboxPurge implements AutoCloseable {

  /** How much later than the time in its row an effect may be committed: 1 hour. */
  private static final Duration LONGEST_HANDLER = Duration.ofHours(1);

  private final Transactions transactions;
  private final List<Sweep> sweeps;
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
    this.sweeps =
        rows.ranges().stream().map(range -> new Sweep(range, PurgeThread.ROWS_AT_ONCE)).toList();
    this.older = remembers.plus(LONGEST_HANDLER);
    this.group = group;
    this.thread = every == null ? null : started(every);
  }

  private PurgeThread started(Duration every) {
    String name = "bowline-inbox-purge-" + group;
    return new PurgeThread(name, "the inbox of group " + group, this::some, every);
  }

  /** The inbox serves this topic. */
  public void serves(String topic) {
    String shown = RowKey.shown(topic);
    sweeps.forEach(sweep -> sweep.own(shown));
  }

  private int some() {
    boolean more = false;
    for (Sweep sweep : sweeps) {
      more |= sweep.next(transactions, what(), older).more();
    }
    return more ? PurgeThread.ROWS_AT_ONCE : 0;
  }

  private String what() {
    return "Deleting old rows of the inbox of group " + group;
  }

  /**
   * Deletes all old rows without pauses, and returns their number. An inbox that serves no topic
   * was opened for this call, which then means the whole group.
   */
  public long all() {
    return sweeps.stream()
        .mapToLong(
            sweep -> Sweep.toTheEnd(() -> sweep.nextOfAnyIfUnowned(transactions, what(), older)))
        .sum();
  }

  @Override
  public void close() {
    if (thread != null) {
      thread.close();
    }
  }
}
