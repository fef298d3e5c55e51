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
final class DeprecatedOutboxReadAdapter {
  /**
   * The row limit of a read that checks which of the relay's rows in memory still exist in the
   * store.
   */
  private static final int MAX_LOOKUP_ROWS = 256;

  private static final long MAX_LOOKUP_BYTES = 1 << 20;

  private final SeekableOutboxStore store;

  DeprecatedOutboxReadAdapter(SeekableOutboxStore store) {
    this.store = store;
  }

  LanePages readFrom(List<LaneSeek> lanes, long maxBytes) {
    List<LaneRead> plain =
        lanes.stream()
            .filter(DeprecatedOutboxReadAdapter::readsWholeLane)
            .map(LaneSeek::read)
            .toList();
    Map<LaneLease, List<OutboxRow>> rows =
        new HashMap<>(plain.isEmpty() ? Map.of() : store.readUnknown(plain, maxBytes));
    long left =
        maxBytes - rows.values().stream().mapToLong(DeprecatedOutboxReadAdapter::bodyBytes).sum();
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
        sums.put(lane.lease(), sumIdsOfRowsNotInMemory(lane));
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

  /**
   * Finds with one query the lanes that have rows after their read position, so that the others
   * need no read. A first row that the relay already has is checked only once further rows follow
   * it.
   */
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

  private List<OutboxRow> readPage(LaneSeek lane, long maxBytes) {
    LaneRead read = lane.remainder();
    int most = read.known().size() + read.most();
    List<OutboxRow> page = fetchRows(lane, most, Math.max(maxBytes, maxBytes + read.knownBytes()));
    int asked = 0;
    while (page.size() >= Math.max(1, asked) && page.stream().allMatch(read::knows)) {
      // Rows that the relay already has may have used up the byte limit.
      asked = page.size() + 1;
      page = fetchRows(lane, asked, Long.MAX_VALUE);
    }
    return page.stream().filter(row -> !read.knows(row)).limit(read.most()).toList();
  }

  private List<OutboxRow> fetchRows(LaneSeek lane, int maxRows, long maxBytes) {
    return lane.except().isEmpty()
        ? readAfter(lane.lease(), idBeforeStart(lane), maxRows, maxBytes)
        : store.readExcept(lane.lease(), lane.except(), idBeforeStart(lane), maxRows, maxBytes);
  }

  private List<OutboxRow> readAfter(LaneLease lease, long rowId, int maxRows, long maxBytes) {
    return store.readAfter(Map.of(lease, rowId), maxRows, maxBytes).getOrDefault(lease, List.of());
  }

  /**
   * Adds up the row ids up to the read position, without the rows that the relay has in memory.
   * Those can only be deleted, so one that exists before and after the store's sum was part of it.
   */
  private long sumIdsOfRowsNotInMemory(LaneSeek lane) {
    List<Long> existing = findExistingRowIds(lane.lease(), lane.knownBefore());
    while (true) {
      long sum = store.sumOfIds(lane.lease(), lane.from());
      List<Long> remaining = findExistingRowIds(lane.lease(), existing);
      if (remaining.size() == existing.size()) {
        return sum - existing.stream().mapToLong(Long::longValue).sum();
      }
      existing = remaining;
    }
  }

  private List<Long> findExistingRowIds(LaneLease lease, List<Long> ascendingIds) {
    List<Long> existing = new ArrayList<>();
    List<Long> listed = List.of();
    for (long id : ascendingIds) {
      if (listed.isEmpty() || id > listed.get(listed.size() - 1)) {
        int most = Math.min(MAX_LOOKUP_ROWS, ascendingIds.size());
        listed =
            readAfter(lease, id - 1, most, MAX_LOOKUP_BYTES).stream().map(OutboxRow::id).toList();
      }
      if (listed.contains(id)) {
        existing.add(id);
      }
    }
    return existing;
  }

  static Map<LaneLease, List<OutboxRow>> readRowsNotInMemory(
      OutboxStore store, List<LaneRead> lanes, long maxBytes) {
    Map<LaneLease, List<OutboxRow>> first =
        store.readFirst(
            lanes.stream().map(LaneRead::lease).toList(),
            lanes.stream().mapToInt(lane -> lane.known().size() + lane.most()).max().orElse(1),
            Math.max(maxBytes, maxBytes + lanes.stream().mapToLong(LaneRead::knownBytes).sum()));
    Set<Integer> ready =
        first.containsValue(List.<OutboxRow>of())
            ? Set.copyOf(store.ready(lanes.get(0).lease().relay()))
            : Set.of();
    Map<LaneLease, List<OutboxRow>> unknown = new LinkedHashMap<>();
    long left = maxBytes;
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
      OutboxStore store, List<LaneLease> leases, int maxRowsPerLane, long maxBytes) {
    Map<LaneLease, List<OutboxRow>> first = new LinkedHashMap<>();
    Set<Integer> ready =
        leases.isEmpty() ? Set.of() : Set.copyOf(store.ready(leases.get(0).relay()));
    long left = maxBytes;
    for (LaneLease lease : leases) {
      if (ready.contains(lease.lane())) {
        List<OutboxRow> rows = left > 0 ? store.read(lease, maxRowsPerLane, left) : List.of();
        left -= bodyBytes(rows);
        first.put(lease, rows);
      }
    }
    return first;
  }

  static UnsupportedOperationException readNotImplementedError(OutboxStore store) {
    return new UnsupportedOperationException(
        "Outbox %s cannot be read this way: implement SeekableOutboxStore.readFrom in %s, and call only that"
            .formatted(store.name(), store.getClass().getName()));
  }
}
