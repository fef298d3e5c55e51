// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How much a lane reads at once. */
final class ReadPacingTest {
  private static final int LARGE = 1_000_000;

  private final ReadPacing pacing = new ReadPacing(0);
  private final LaneQueue queue = TestDestinations.queue();

  private static List<OutboxRow> rows(int count, int bytes) {
    List<OutboxRow> rows = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      rows.add(new OutboxRow(i, 0, Message.to("scans").id("m" + i).body(new byte[bytes])));
    }
    return rows;
  }

  private void reads(List<OutboxRow> rows) {
    pacing.read(rows, true, true, 1);
  }

  @Test
  void manySmallMessagesAreReadAtOnceAndFewLargeOnes() {
    reads(rows(50, 100));
    assertEquals(1_000, pacing.rows());
    reads(rows(1, LARGE));
    assertEquals(4, pacing.rows());
  }

  @Test
  void fewAreReadAfterAReadingThatFailed() {
    reads(rows(50, 100));
    pacing.forgetSize();
    assertEquals(4, pacing.rows());
  }

  @Test
  void nothingIsReadWhileMuchWaitsForItsDeletion() {
    List<OutboxRow> sent = rows(3, LARGE);
    reads(sent);
    queue.add(sent);
    sent.forEach(row -> queue.next(1));
    sent.forEach(row -> queue.confirmed(row.id()));
    assertEquals(false, pacing.hasRoom(queue, false, 1));
    queue.confirmed().endDeletion(queue.confirmed().beginDeletion(), true);
    assertEquals(true, pacing.hasRoom(queue, false, 1));
  }

  @Test
  void laterRowsAreReadOnceThoseInMemoryMakeNoProgress() {
    long second = 1_000_000_000;
    List<OutboxRow> waiting = rows(200, 1);
    queue.add(waiting);
    pacing.read(waiting, true, true, 10 * second);

    assertEquals(false, pacing.hasRoom(queue, false, 10 * second));
    assertEquals(true, pacing.hasRoom(queue, false, 12 * second));
    assertEquals(false, pacing.hasRoom(queue, true, 12 * second), "without memory");
  }
}
