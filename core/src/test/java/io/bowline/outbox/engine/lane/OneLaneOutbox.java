// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import io.bowline.outbox.engine.sending.RowOrderingKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The store of a {@link SteppedRelay}. Confined to the thread of the test. */
public final class OneLaneOutbox extends EmptyOutbox {
  public final Placements placements = new Placements();
  final List<String> parked = new ArrayList<>();
  public @Nullable LaneLease lease;
  public boolean registered;
  boolean numbered;
  int failingDeletions;
  public int relays = 1;
  public Duration oldest = Duration.ZERO;
  public Runnable duringRenewal = () -> {};

  private final List<OutboxRow> rows = new ArrayList<>();
  private long ids;
  private long epoch;

  /** Has the placement of one topic. */
  public static final class Placements implements PlacementStore {
    private List<TopicBrokerPlacement> all = List.of();

    @Override
    public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
      return all;
    }

    @Override
    public List<TopicBrokerPlacement> readAll() {
      return all;
    }

    @Override
    public boolean compareAndSet(
        @Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
      all = List.of(next);
      return true;
    }

    public void set(TopicBrokerPlacement.MoveState state) {
      all = List.of(all.getFirst().withState(state, null));
    }
  }

  /** The first letter of a text is its key. */
  public void append(String... texts) {
    for (String text : texts) {
      appendUncommitted(text).run();
    }
  }

  public void appendTo(String topic, String text) {
    appendUncommitted(topic, text).run();
  }

  /** Assigns an id, which is also the number of the key, and returns what commits the row. */
  Runnable appendUncommitted(String text) {
    return appendUncommitted("orders", text);
  }

  private Runnable appendUncommitted(String topic, String text) {
    Message message = Message.to(topic).key(text.substring(0, 1)).id(text).text(text);
    ids++;
    OutboxRow row = new OutboxRow(ids, ids, message);
    return () -> {
      rows.add(row);
      rows.sort(Comparator.comparingLong(OutboxRow::id));
    };
  }

  /** As after a restore: the last row is gone, and its id is assigned again. */
  void loseLastRow() {
    rows.removeLast();
    ids--;
  }

  List<OutboxRow> rows() {
    return List.copyOf(rows);
  }

  public List<String> texts() {
    return rows.stream().map(OutboxRowAccessors::messageId).toList();
  }

  public void leaseTo(String relay) {
    lease = new LaneLease(0, relay, ++epoch);
  }

  /** Another relay takes the lane, and sends and deletes all its rows. */
  void drainByAnotherRelay() {
    leaseTo("other");
    rows.clear();
  }

  @Override
  public List<Integer> ready(String relay) {
    return rows.isEmpty() ? List.of() : List.of(0);
  }

  @Override
  public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
    return pageOf(rows, lanes);
  }

  @Override
  public Pending pending() {
    return new Pending(rows.size(), oldest, 0);
  }

  @Override
  public boolean numbered() {
    return numbered;
  }

  @Override
  public Standing beat(String relay, Duration length) {
    duringRenewal.run();
    registered = true;
    List<LaneLease> mine =
        Stream.ofNullable(lease).filter(one -> one.relay().equals(relay)).toList();
    return new Standing(mine, relays, lease == null ? 1 : 0);
  }

  @Override
  public List<LaneLease> take(String relay, int most, Duration length) {
    leaseTo(relay);
    return Stream.ofNullable(lease).toList();
  }

  @Override
  public void giveBack(List<LaneLease> leases) {
    lease = leases.contains(lease) ? null : lease;
  }

  @Override
  public void leave(String relay) {
    registered = false;
    lease = null;
  }

  @Override
  public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
    if (failingDeletions-- > 0) {
      throw new IllegalStateException("the database is unavailable");
    }
    Set<LaneLease> lost = new HashSet<>(confirmed.keySet());
    if (lost.remove(lease)) {
      Map<Long, String> messageIds = confirmed.getOrDefault(lease, Map.of());
      rows.removeIf(row -> OutboxRowAccessors.messageId(row).equals(messageIds.get(row.id())));
    }
    return lost;
  }

  @Override
  public boolean park(LaneLease holder, OutboxRow first, String reason) {
    if (holder.equals(lease)) {
      parked.add(OutboxRowAccessors.messageId(first));
      rows.removeIf(row -> RowOrderingKey.of(row).equals(RowOrderingKey.of(first)));
    }
    return holder.equals(lease);
  }
}
