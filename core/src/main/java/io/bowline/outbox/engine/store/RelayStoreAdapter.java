// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Pending;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.Standing;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Presents any {@link OutboxStore} to a relay, whether or not it can seek. */
public final class RelayStoreAdapter implements RelayStore {
  private final String outboxLabel;
  private final OutboxStore store;

  public RelayStoreAdapter(String outboxLabel, OutboxStore store) {
    this.outboxLabel = outboxLabel;
    this.store = store;
  }

  @Override
  public String name() {
    return outboxLabel;
  }

  @Override
  public Standing renewLeases(String relay, Duration lease) {
    return store.beat(relay, lease);
  }

  @Override
  public boolean isLaneDistributionUnchanged(String relay, Standing lastStanding) {
    return store.isUnchanged(relay, lastStanding);
  }

  @Override
  public List<LaneLease> acquireLanes(String relay, int maxLanes, Duration lease) {
    return store.take(relay, maxLanes, lease);
  }

  @Override
  public Optional<String> describeLockedLanes() {
    return store.lockedLanes();
  }

  @Override
  public void releaseLane(LaneLease lease) {
    store.giveBack(List.of(lease));
  }

  @Override
  public void deregister(String relay) {
    store.leave(relay);
  }

  @Override
  public boolean canSeek() {
    return store instanceof SeekableOutboxStore;
  }

  @Override
  @SuppressWarnings("deprecation") // a store that cannot seek has no newer way to read
  public LanePages readLanes(List<LaneSeek> seeks, long maxBytes) {
    return store instanceof SeekableOutboxStore seekable
        ? seekable.readFrom(seeks, maxBytes)
        : new LanePages(
            store.readUnknown(seeks.stream().map(LaneSeek::read).toList(), maxBytes), Map.of());
  }

  @Override
  public List<Integer> findLanesWithRows(String relay) {
    return store.ready(relay);
  }

  @Override
  public Pending countPending(int limit) {
    return store.pending(limit);
  }

  @Override
  public void recordLaneNumbers(Map<SentChain, Map<Long, String>> confirmed) {
    store.recordNumbers(confirmed);
  }

  @Override
  public Set<LaneLease> deleteConfirmed(Map<LaneLease, Map<Long, String>> rows) {
    return store.finishMessages(rows);
  }

  @Override
  public boolean park(LaneLease lease, OutboxRow row, String reason) {
    return store.park(lease, row, reason);
  }
}
