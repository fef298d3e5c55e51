// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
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
 * Runs the reads of a relay, and leaves out empty lanes while reading them is expensive. For one
 * thread.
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

  /** Only the time of a scan that returns at most so many rows says what empty lanes cost. */
  private static final int LITTLE = 4;

  private final OutboxStore store;
  private final LongSupplier nanos;

  /** The lanes in which the last poll found nothing. */
  private final Set<LaneLease> empty = new HashSet<>();

  private long scannedAt;
  private long lastScan;

  /** The shorter of the last two scans that found little, or of any later one. */
  private long scanTime;

  /** The shortest read from a position. */
  private long seekTime;

  private long seeks;
  private long position;
  private long nextPosition;
  private long movedAt;

  LanePolls(OutboxStore store, LongSupplier nanos) {
    this.store = store;
    this.nanos = nanos;
  }

  /** The result of {@link OutboxStore#readUnknown}. */
  Map<LaneLease, List<OutboxRow>> poll(List<LaneRead> lanes, long bytes) {
    Map<LaneLease, List<OutboxRow>> found =
        store instanceof SeekableOutboxStore seekable && !isScanDue()
            ? read(likelyToHaveRows(seekable, lanes), bytes)
            : scan(lanes, bytes);
    empty.clear();
    lanes.forEach(lane -> empty.add(lane.lease()));
    empty.removeAll(found.keySet());
    advance(
        found.values().stream().flatMap(List::stream).mapToLong(OutboxRow::id).summaryStatistics());
    return found;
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

  private Map<LaneLease, List<OutboxRow>> scan(List<LaneRead> lanes, long bytes) {
    long begun = nanos.getAsLong();
    Map<LaneLease, List<OutboxRow>> found = read(lanes, bytes);
    scannedAt = nanos.getAsLong();
    if (found.values().stream().mapToInt(List::size).sum() <= LITTLE) {
      scanTime = Math.min(lastScan, scannedAt - begun);
      lastScan = scannedAt - begun;
    } else {
      scanTime = Math.min(scanTime, scannedAt - begun);
    }
    return found;
  }

  private List<LaneRead> likelyToHaveRows(SeekableOutboxStore seekable, List<LaneRead> lanes) {
    Map<LaneLease, Long> positions = new LinkedHashMap<>();
    lanes.forEach(lane -> positions.put(lane.lease(), position));
    long begun = nanos.getAsLong();
    Set<LaneLease> recent = seekable.readAfter(positions, 1, 1).keySet();
    long took = nanos.getAsLong() - begun;
    seekTime = seeks++ == 0 ? took : Math.min(seekTime, took);
    return lanes.stream()
        .filter(lane -> recent.contains(lane.lease()) || !empty.contains(lane.lease()))
        .toList();
  }

  private Map<LaneLease, List<OutboxRow>> read(List<LaneRead> lanes, long bytes) {
    return lanes.isEmpty() ? Map.of() : store.readUnknown(lanes, bytes);
  }

  private void advance(LongSummaryStatistics ids) {
    long now = nanos.getAsLong();
    if (ids.getCount() > 0 && (nextPosition == 0 || now - movedAt >= POSITION_LAG)) {
      position = nextPosition == 0 ? ids.getMin() : Math.min(nextPosition, ids.getMax());
      nextPosition = ids.getMax();
      movedAt = now;
    }
  }
}
