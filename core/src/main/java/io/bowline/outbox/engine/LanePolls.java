// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.SeekableOutboxStore;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The query that serves all lanes with few, small messages. For one thread.
 *
 * <p>While a long snapshot keeps deleted rows, scanning an empty lane is expensive. Then all lanes
 * are scanned only at intervals, and in between those that have rows behind a recent id. A lane is
 * always read from its start, so a row that commits late keeps its order; at worst it waits for the
 * next scan.
 */
final class LanePolls {
  /** A scan is expensive if it takes 5 ms more than two reads from a position. */
  private static final long EXPENSIVE = TimeUnit.MILLISECONDS.toNanos(5);

  /** The pause between two scans, as a multiple of the time by which they exceed that. */
  private static final int PAUSE_PER_EXCESS = 500;

  /** A late commit waits no longer than any row of an idle outbox may. */
  private static final long LONGEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(PollPace.LONGEST_MILLIS);

  /** The position stays 2 s behind the newest row, for transactions that are still open. */
  private static final long POSITION_LAG = TimeUnit.SECONDS.toNanos(2);

  /** The time of reads from a position counts after so many, since the first ones are slow. */
  private static final int TRIAL_SEEKS = 10;

  private final OutboxStore store;
  private final LongSupplier nanos;

  /** The lanes in which the last poll found nothing. */
  private final Set<LaneLease> empty = new HashSet<>();

  private long scannedAt;
  private long lastScan;

  /** The shorter of the last two scans that found little. */
  private long scanTime;

  /** The shortest read from a position. */
  private long seekTime;

  private long seeks;
  private long position;
  private long nextPosition;
  private long movedAt;
  private long sumOfIds;
  private boolean changed;

  LanePolls(OutboxStore store, LongSupplier nanos) {
    this.store = store;
    this.nanos = nanos;
  }

  /** The first rows of these lanes, as {@link OutboxStore#readFirst} returns them. */
  Map<LaneLease, List<OutboxRow>> poll(List<LaneLease> leases) {
    Map<LaneLease, List<OutboxRow>> first;
    if (leases.isEmpty()) {
      first = Map.of();
    } else if (store instanceof SeekableOutboxStore seekable && !isScanDue()) {
      first = read(likelyToHaveRows(seekable, leases));
    } else {
      first = scan(leases);
    }
    empty.clear();
    empty.addAll(leases);
    empty.removeAll(first.keySet());
    note(
        first.values().stream().flatMap(List::stream).mapToLong(OutboxRow::id).summaryStatistics());
    changed |= first.containsValue(List.<OutboxRow>of());
    return first;
  }

  /** Whether the last poll found rows, and not just those of the poll before it. */
  boolean foundNewRows() {
    return changed;
  }

  /** Shortens a pause in milliseconds, so that it does not put off the next scan. */
  long limit(long pause) {
    long left = LONGEST_PAUSE - (nanos.getAsLong() - scannedAt);
    return left > 0 ? Math.min(pause, TimeUnit.NANOSECONDS.toMillis(left) + 1) : pause;
  }

  private boolean isScanDue() {
    long excess = scanTime - EXPENSIVE - (seeks < TRIAL_SEEKS ? 0 : 2 * seekTime);
    return nextPosition == 0
        || nanos.getAsLong() - scannedAt >= Math.min(LONGEST_PAUSE, PAUSE_PER_EXCESS * excess);
  }

  private Map<LaneLease, List<OutboxRow>> scan(List<LaneLease> leases) {
    long begun = nanos.getAsLong();
    Map<LaneLease, List<OutboxRow>> first = read(leases);
    scannedAt = nanos.getAsLong();
    if (first.size() <= 1) {
      scanTime = Math.min(lastScan, scannedAt - begun);
      lastScan = scannedAt - begun;
    }
    return first;
  }

  private List<LaneLease> likelyToHaveRows(SeekableOutboxStore seekable, List<LaneLease> leases) {
    Map<LaneLease, Long> positions = new LinkedHashMap<>();
    leases.forEach(lease -> positions.put(lease, position));
    long begun = nanos.getAsLong();
    Set<LaneLease> recent = seekable.readAfter(positions, 1, 1).keySet();
    long took = nanos.getAsLong() - begun;
    seekTime = seeks++ == 0 ? took : Math.min(seekTime, took);
    return leases.stream()
        .filter(lease -> recent.contains(lease) || !empty.contains(lease))
        .toList();
  }

  private Map<LaneLease, List<OutboxRow>> read(List<LaneLease> leases) {
    return leases.isEmpty()
        ? Map.of()
        : store.readFirst(leases, ReadPacing.SHOWN, ReadPacing.READ_BYTES);
  }

  private void note(LongSummaryStatistics ids) {
    changed = ids.getCount() > 0 && ids.getSum() != sumOfIds;
    sumOfIds = ids.getSum();
    long now = nanos.getAsLong();
    if (changed && (nextPosition == 0 || now - movedAt >= POSITION_LAG)) {
      position = nextPosition == 0 ? ids.getMin() : Math.min(nextPosition, ids.getMax());
      nextPosition = ids.getMax();
      movedAt = now;
    }
  }
}
