// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.OutboxReadRequest.ReadResult;
import io.bowline.outbox.engine.sending.OutboxLaneQueue;
import io.bowline.outbox.engine.sending.TestDestinations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** How much a lane reads at once. */
final class OutboxLaneReadPlannerTest {
  private static final int LARGE = 1_000_000;
  private static final LaneLease LEASE = new LaneLease(0, "relay", 1);

  private final OutboxLaneQueue queue = TestDestinations.queue();
  private final OutboxLaneReadPlanner reads =
      new OutboxLaneReadPlanner(
          queue, TestDestinations.all(), new OutboxReadScheduler(Duration.ZERO, 0), 0);

  private static List<OutboxRow> rows(int count, int bytes) {
    List<OutboxRow> rows = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      rows.add(new OutboxRow(i, 0, Message.to("scans").id("m" + i).body(new byte[bytes])));
    }
    return rows;
  }

  private void read(List<OutboxRow> rows, long now) {
    assertTrue(hasRoom(false, now));
    reads.acceptReadResult(
        Objects.requireNonNull(reads.nextRequest()),
        new ReadResult(rows, true, null, now),
        LEASE,
        now);
  }

  private boolean hasRoom(boolean full, long now) {
    reads.withdrawRequest();
    reads.requestRows(LEASE, full, now);
    return reads.hasOpenRequest();
  }

  private int rowsRequested() {
    assertTrue(hasRoom(false, 1));
    return Objects.requireNonNull(reads.nextRequest()).seek().read().most();
  }

  @Test
  void manySmallMessagesAreReadAtOnceAndFewLargeOnes() {
    assertEquals(4, rowsRequested(), "while their size is unknown");
    read(rows(50, 100), 1);
    assertEquals(1_000, rowsRequested());
    read(rows(1, LARGE), 1);
    assertEquals(4, rowsRequested());
  }

  @Test
  void nothingIsReadWhileMuchWaitsForItsDeletion() {
    List<OutboxRow> sent = rows(3, LARGE);
    read(sent, 1);
    sent.forEach(_ -> queue.takeRowsOfNextKey(1));
    sent.forEach(row -> queue.recordConfirm(row.id()));
    assertFalse(hasRoom(false, 1));
    queue.confirmedRows().endDeletion(queue.confirmedRows().beginDeletion(), true);
    assertTrue(hasRoom(false, 1));
  }

  @Test
  void laterRowsAreReadOnceThoseInMemoryMakeNoProgress() {
    long second = 1_000_000_000;
    read(rows(200, 1), 10 * second);

    assertFalse(hasRoom(false, 10 * second));
    assertTrue(hasRoom(false, 12 * second));
    assertFalse(hasRoom(true, 12 * second), "without memory");
  }
}
