// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The default of {@link SeekableOutboxStore#readFrom}, which asks for one lane after the other. */
final class SeeksByLane {
  /** The rows and bytes of a read that looks for known rows. */
  private static final int LISTED_ROWS = 256;

  private static final long LISTED_BYTES = 1 << 20;

  private final SeekableOutboxStore store;

  SeeksByLane(SeekableOutboxStore store) {
    this.store = store;
  }

  LanePages read(List<LaneSeek> lanes, long bytes) {
    List<LaneRead> plain = lanes.stream().filter(SeeksByLane::isPlain).map(LaneSeek::read).toList();
    Map<LaneLease, List<OutboxRow>> rows =
        new HashMap<>(plain.isEmpty() ? Map.of() : store.readUnknown(plain, bytes));
    long left = bytes - rows.values().stream().mapToLong(SeeksByLane::size).sum();
    for (LaneSeek lane : withRows(lanes.stream().filter(one -> !isPlain(one)).toList())) {
      List<OutboxRow> page = left > 0 ? readPage(lane, left) : List.of();
      if (left <= 0 || !page.isEmpty()) {
        rows.put(lane.lease(), page);
      }
      left -= size(page);
    }
    Map<LaneLease, Long> sums = new HashMap<>();
    for (LaneSeek lane : lanes) {
      if (lane.needsSum(rows)) {
        sums.put(lane.lease(), sumUnknown(lane));
      }
    }
    return new LanePages(rows, sums);
  }

  private static boolean isPlain(LaneSeek lane) {
    return lane.from() == 0 && lane.except().isEmpty();
  }

  private static long size(List<OutboxRow> rows) {
    return rows.stream().mapToLong(row -> row.message().body().length).sum();
  }

  /** One call spares most lanes a read. A known first row is compared only once others follow. */
  private List<LaneSeek> withRows(List<LaneSeek> lanes) {
    Map<LaneLease, Long> positions = new HashMap<>();
    for (LaneSeek lane : lanes) {
      boolean passed =
          lane.sum() != LaneSeek.Sum.ALWAYS && lane.read().known().containsKey(lane.from());
      positions.put(lane.lease(), passed ? lane.from() : before(lane));
    }
    Set<LaneLease> filled = lanes.isEmpty() ? Set.of() : store.readAfter(positions, 1, 1).keySet();
    return lanes.stream().filter(lane -> filled.contains(lane.lease())).toList();
  }

  private static long before(LaneSeek lane) {
    return Math.max(0, lane.from() - 1);
  }

  private List<OutboxRow> readPage(LaneSeek lane, long bytes) {
    LaneRead read = lane.remainder();
    int most = read.known().size() + read.most();
    List<OutboxRow> page = fetch(lane, most, Math.max(bytes, bytes + read.knownBytes()));
    int asked = 0;
    while (page.size() >= Math.max(1, asked) && page.stream().allMatch(read::knows)) {
      asked = page.size() + 1; // known rows may have used up the bytes
      page = fetch(lane, asked, Long.MAX_VALUE);
    }
    return page.stream().filter(row -> !read.knows(row)).limit(read.most()).toList();
  }

  private List<OutboxRow> fetch(LaneSeek lane, int most, long bytes) {
    return lane.except().isEmpty()
        ? readAfter(lane.lease(), before(lane), most, bytes)
        : store.readExcept(lane.lease(), lane.except(), before(lane), most, bytes);
  }

  private List<OutboxRow> readAfter(LaneLease lease, long id, int most, long bytes) {
    return store.readAfter(Map.of(lease, id), most, bytes).getOrDefault(lease, List.of());
  }

  /** Known rows only vanish, so those that exist before and after a sum were part of it. */
  private long sumUnknown(LaneSeek lane) {
    List<Long> existing = findExisting(lane.lease(), lane.knownBefore());
    while (true) {
      long sum = store.sumOfIds(lane.lease(), lane.from());
      List<Long> remaining = findExisting(lane.lease(), existing);
      if (remaining.size() == existing.size()) {
        return sum - existing.stream().mapToLong(Long::longValue).sum();
      }
      existing = remaining;
    }
  }

  private List<Long> findExisting(LaneLease lease, List<Long> ascending) {
    List<Long> existing = new ArrayList<>();
    List<Long> listed = List.of();
    for (long id : ascending) {
      if (listed.isEmpty() || id > listed.get(listed.size() - 1)) {
        int most = Math.min(LISTED_ROWS, ascending.size());
        listed = readAfter(lease, id - 1, most, LISTED_BYTES).stream().map(OutboxRow::id).toList();
      }
      if (listed.contains(id)) {
        existing.add(id);
      }
    }
    return existing;
  }
}
