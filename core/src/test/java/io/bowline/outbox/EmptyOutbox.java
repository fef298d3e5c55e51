// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.message.Message;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** An outbox in which nothing ever waits. */
public class EmptyOutbox implements OutboxStore {

  @Override
  public String name() {
    return "trades";
  }

  @Override
  public int lanes() {
    return 1;
  }

  @Override
  public Standing beat(String relay, Duration lease) {
    return new Standing(List.of(), 1, 0);
  }

  @Override
  public List<LaneLease> take(String relay, int most, Duration lease) {
    return List.of();
  }

  @Override
  public void giveBack(List<LaneLease> leases) {}

  @Override
  public void leave(String relay) {}

  @Override
  public List<Integer> ready(String relay) {
    return List.of();
  }

  @Override
  public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
    return new LanePages(Map.of(), Map.of());
  }

  @Override
  public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
    return Set.of();
  }

  /** Answers a read of the only lane, which has these rows. */
  protected static LanePages pageOf(List<OutboxRow> rows, List<LaneSeek> lanes) {
    LaneSeek seek = lanes.getFirst();
    List<OutboxRow> page =
        rows.stream()
            .filter(row -> row.id() >= seek.from() && !seek.read().knows(row))
            .filter(row -> !seek.except().contains(keyOf(row.message())))
            .limit(seek.read().most())
            .toList();
    Map<LaneLease, List<OutboxRow>> found = page.isEmpty() ? Map.of() : Map.of(seek.lease(), page);
    List<Long> known = seek.knownBefore();
    long sum =
        rows.stream()
            .mapToLong(OutboxRow::id)
            .filter(id -> id <= seek.from() && !known.contains(id))
            .sum();
    return new LanePages(found, seek.needsSum(found) ? Map.of(seek.lease(), sum) : Map.of());
  }

  private static SequenceKey keyOf(Message message) {
    return new SequenceKey(message.topic(), message.key().orElseThrow());
  }

  @Override
  public boolean park(LaneLease lease, OutboxRow row, String reason) {
    return true;
  }

  @Override
  public List<Parked> parked(int most) {
    return List.of();
  }

  @Override
  public boolean unpark(String token) {
    return false;
  }

  @Override
  public Pending pending() {
    return new Pending(0, Duration.ZERO, 0);
  }

  @Override
  public boolean numbered() {
    return false;
  }

  @Override
  public Listening listen(Runnable woken) {
    return () -> {};
  }
}
