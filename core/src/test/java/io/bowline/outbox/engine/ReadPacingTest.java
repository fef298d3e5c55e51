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

  private final ReadPacing appetite = new ReadPacing(0);
  private final LaneQueue queue = TestDestinations.queue();

  private static List<OutboxRow> rows(int count, int bytes) {
    List<OutboxRow> rows = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      rows.add(new OutboxRow(i, 0, Message.to("scans").id("m" + i).body(new byte[bytes])));
    }
    return rows;
  }

  private void reads(List<OutboxRow> rows) {
    appetite.begins();
    appetite.ended(rows, true, 1);
  }

  @Test
  void manySmallMessagesAreReadAtOnceAndFewLargeOnes() {
    reads(rows(50, 100));
    assertEquals(1_000, appetite.rows(queue));
    reads(rows(1, LARGE));
    assertEquals(4, appetite.rows(queue));
  }

  @Test
  void fewAreReadAfterAReadingThatFailed() {
    reads(rows(50, 100));
    appetite.begins();
    assertEquals(4, appetite.rows(queue));
  }

  @Test
  void nothingIsReadWhileSentMessagesWouldFillTheReading() {
    List<OutboxRow> sent = rows(2, LARGE);
    reads(sent);
    queue.read(sent);
    sent.forEach(row -> queue.next(1));
    sent.forEach(row -> queue.confirmed(row.id()));
    assertEquals(false, appetite.wantsMore(queue, false, 1));
    queue.finished(List.of(1L, 2L), 1);
    assertEquals(true, appetite.wantsMore(queue, false, 1));
  }
}
