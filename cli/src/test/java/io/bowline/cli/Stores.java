// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import java.time.Duration;
import java.util.List;

/** Puts into stores what members and relays would. */
public final class Stores {
  private static final Duration LEASE = Duration.ofMinutes(1);

  private Stores() {}

  /** A chain of lane 2 that misses 17 to 19, reported or not. */
  public static void miss(GapStore store, String topic, String group, boolean reported) {
    miss(store, topic, group, reported, 5);
  }

  /** The gap names the numbers of user-7 from 4 up to this one. */
  public static void miss(GapStore store, String topic, String group, boolean reported, long last) {
    save(
        store,
        topic,
        group,
        new Absent(17, 19, 1_000, true, reported, List.of(new KeyNumbers("user-7", 4, last))));
  }

  /** A gap that a member has reported just now, after its restart. */
  public static void missWithoutKeys(GapStore store, String topic, String group) {
    save(
        store, topic, group, new Absent(17, 19, System.currentTimeMillis(), true, true, List.of()));
  }

  private static void save(GapStore store, String topic, String group, Absent absent) {
    ChainState chain =
        new ChainState(
            "trade-service",
            0x1a2b,
            new Extent(1, 16, true),
            List.of(),
            List.of(),
            List.of(),
            List.of(absent),
            ChainState.Counts.NONE);
    GapStore.Claim claim = store.claim(new GroupLane(topic, group, 2));
    if (!store.save(claim, List.of(chain))) {
      throw new IllegalStateException("Another one claimed " + claim);
    }
  }

  /** A message that waits, and one whose key is parked. */
  public static void parkOne(JdbcOutbox outbox) throws Exception {
    outbox.inTransaction(
        connection -> outbox.append(connection, Message.to("beans").key("user-7").text("100")));
    parkAll(outbox, "too large");
    outbox.inTransaction(
        connection -> outbox.append(connection, Message.to("beans").key("user-8").text("100")));
  }

  public static void parkAll(OutboxStore outbox, String reason) {
    for (LaneLease lease : outbox.take("relay-1", outbox.lanes(), LEASE)) {
      for (OutboxRow row : readLane(outbox, lease, 10, 1_000)) {
        if (!outbox.park(lease, row, reason)) {
          throw new IllegalStateException("Lease lost: " + lease);
        }
      }
    }
    outbox.leave("relay-1");
  }
}
