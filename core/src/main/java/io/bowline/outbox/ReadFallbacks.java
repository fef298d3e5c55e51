// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The defaults of the reading methods, for stores that implement only deprecated ones. Each builds
 * a newer form of reading from older ones: {@code readFrom} from {@code readUnknown} and {@code
 * readAfter}, {@code readUnknown} from {@code readFirst}, and that from {@code read}.
 */
@SuppressWarnings("deprecation") // calling those methods is its job
final class ReadFallbacks {
  /** The rows and bytes of a read that looks for known rows. */
  private static final int MAX_LOOKUP_ROWS = 256;

  private static final long MAX_LOOKUP_BYTES = 1 << 20;

  private final SeekableOutboxStore store;

  ReadFallbacks(SeekableOutboxStore store) {
    this.store = store;
  }

  LanePages readFrom(List<LaneSeek> lanes, long bytes) {
    List<LaneRead> plain =
        lanes.stream().filter(ReadFallbacks::readsWholeLane).map(LaneSeek::read).toList();
    Map<LaneLease, List<OutboxRow>> rows =
        new HashMap<>(plain.isEmpty() ? Map.of() : store.readUnknown(plain, bytes));
    long left = bytes - rows.values().stream().mapToLong(ReadFallbacks::bodyBytes).sum();
    for (LaneSeek lane :
        findLanesWithRows(lanes.stream().filter(one -> !readsWholeLane(one)).toList())) {
      List<OutboxRow> page = left > 0 ? readPage(lane, left) : List.of();
      if (left <= 0 || !page.isEmpty()) {
        rows.put(lane.lease(), page);
      }
      left -= bodyBytes(page);
    }
    Map<LaneLease, Long> sums = new HashMap<>();
    for (LaneSeek lane : lanes) {
      if (lane.needsSum(rows)) {
        sums.put(lane.lease(), sumUnknownIds(lane));
      }
    }
    return new LanePages(rows, sums);
  }

  private static boolean readsWholeLane(LaneSeek lane) {
    return lane.from() == 0 && lane.except().isEmpty();
  }

  private static long bodyBytes(List<OutboxRow> rows) {
    return rows.stream().mapToLong(row -> row.message().body().length).sum();
  }

  /** One call spares most lanes a read. A known first row is compared only once others follow. */
  private List<LaneSeek> findLanesWithRows(List<LaneSeek> lanes) {
    Map<LaneLease, Long> positions = new HashMap<>();
    for (LaneSeek lane : lanes) {
      boolean passed =
          lane.sum() != LaneSeek.Sum.ALWAYS && lane.read().known().containsKey(lane.from());
      positions.put(lane.lease(), passed ? lane.from() : idBeforeStart(lane));
    }
    Set<LaneLease> filled = lanes.isEmpty() ? Set.of() : store.readAfter(positions, 1, 1).keySet();
    return lanes.stream().filter(lane -> filled.contains(lane.lease())).toList();
  }

  private static long idBeforeStart(LaneSeek lane) {
    return Math.max(0, lane.from() - 1);
  }

  private List<OutboxRow> readPage(LaneSeek lane, long bytes) {
    LaneRead read = lane.remainder();
    int most = read.known().size() + read.most();
    List<OutboxRow> page = fetchRows(lane, most, Math.max(bytes, bytes + read.knownBytes()));
    int asked = 0;
    while (page.size() >= Math.max(1, asked) && page.stream().allMatch(read::knows)) {
      asked = page.size() + 1; // known rows may have used up the bytes
      page = fetchRows(lane, asked, Long.MAX_VALUE);
    }
    return page.stream().filter(row -> !read.knows(row)).limit(read.most()).toList();
  }

  private List<OutboxRow> fetchRows(LaneSeek lane, int most, long bytes) {
    return lane.except().isEmpty()
        ? readAfter(lane.lease(), idBeforeStart(lane), most, bytes)
        : store.readExcept(lane.lease(), lane.except(), idBeforeStart(lane), most, bytes);
  }

  private List<OutboxRow> readAfter(LaneLease lease, long id, int most, long bytes) {
    return store.readAfter(Map.of(lease, id), most, bytes).getOrDefault(lease, List.of());
  }

  /** Known rows only vanish, so those that exist before and after a sum were part of it. */
  private long sumUnknownIds(LaneSeek lane) {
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
        int most = Math.min(MAX_LOOKUP_ROWS, ascending.size());
        listed =
            readAfter(lease, id - 1, most, MAX_LOOKUP_BYTES).stream().map(OutboxRow::id).toList();
      }
      if (listed.contains(id)) {
        existing.add(id);
      }
    }
    return existing;
  }

  static Map<LaneLease, List<OutboxRow>> readUnknown(
      OutboxStore store, List<LaneRead> lanes, long bytes) {
    Map<LaneLease, List<OutboxRow>> first =
        store.readFirst(
            lanes.stream().map(LaneRead::lease).toList(),
            lanes.stream().mapToInt(lane -> lane.known().size() + lane.most()).max().orElse(1),
            Math.max(bytes, bytes + lanes.stream().mapToLong(LaneRead::knownBytes).sum()));
    Set<Integer> ready =
        first.containsValue(List.<OutboxRow>of())
            ? Set.copyOf(store.ready(lanes.get(0).lease().relay()))
            : Set.of();
    Map<LaneLease, List<OutboxRow>> unknown = new LinkedHashMap<>();
    long left = bytes;
    for (LaneRead lane : lanes) {
      List<OutboxRow> rows = first.get(lane.lease());
      if (rows == null || (rows.isEmpty() && !ready.contains(lane.lease().lane()))) {
        continue;
      }
      if (rows.isEmpty() && left > 0) {
        long most = Math.max(left, left + lane.knownBytes());
        rows = store.read(lane.lease(), lane.known().size() + lane.most(), most);
      }
      List<OutboxRow> fresh =
          rows.stream().filter(row -> !lane.knows(row)).limit(lane.most()).toList();
      left -= bodyBytes(fresh);
      if (rows.isEmpty() || !fresh.isEmpty()) {
        unknown.put(lane.lease(), fresh);
      }
    }
    return unknown;
  }

  static Map<LaneLease, List<OutboxRow>> readFirst(
      OutboxStore store, List<LaneLease> leases, int most, long bytes) {
    Map<LaneLease, List<OutboxRow>> first = new LinkedHashMap<>();
    Set<Integer> ready =
        leases.isEmpty() ? Set.of() : Set.copyOf(store.ready(leases.get(0).relay()));
    long left = bytes;
    for (LaneLease lease : leases) {
      if (ready.contains(lease.lane())) {
        List<OutboxRow> rows = left > 0 ? store.read(lease, most, left) : List.of();
        left -= bodyBytes(rows);
        first.put(lease, rows);
      }
    }
    return first;
  }

  static UnsupportedOperationException missingRead(OutboxStore store) {
    return new UnsupportedOperationException(
        "Outbox %s cannot be read this way: implement SeekableOutboxStore.readFrom in %s, and call only that"
            .formatted(store.name(), store.getClass().getName()));
  }
}
