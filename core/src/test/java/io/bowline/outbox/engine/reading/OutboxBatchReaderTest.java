// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.lane.SteppedRelay;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Every lane is read, whatever happens to the others. Each of the four has one row. */
final class OutboxBatchReaderTest {
  @AutoClose private final SteppedRelay relay = new SteppedRelay();
  private final Set<Integer> returned = new TreeSet<>();
  private final OutboxBatchReader reader;
  private int unreadable = -1;
  private int failedReads;

  OutboxBatchReaderTest() {
    relay.renew();
    reader =
        relay.reader(new FourRows(), IntStream.range(0, 4).mapToObj(relay::leasedLane).toList());
  }

  private final class FourRows extends EmptyOutbox {
    @Override
    public LanePages readFrom(List<LaneSeek> seeks, long bytes) {
      List<LaneRead> reads = seeks.stream().map(LaneSeek::read).toList();
      if (reads.stream().anyMatch(read -> read.lease().lane() == unreadable)) {
        throw new IllegalStateException("a row is damaged");
      }
      Map<LaneLease, List<OutboxRow>> found = new HashMap<>();
      for (LaneRead read : reads) {
        int lane = read.lease().lane();
        if (read.most() > 0 && returned.add(lane)) {
          Message message = Message.to("orders").id("m" + lane);
          found.put(read.lease(), List.of(new OutboxRow(lane + 1, 0, message)));
        }
      }
      return new LanePages(found, Map.of());
    }
  }

  private void readFor(Duration time) {
    for (int i = 0; i < time.toMillis() / 10; i++) {
      relay.runLane();
      reader.readAndDeliverRows(_ -> failedReads++);
      relay.advance(Duration.ofMillis(10));
    }
  }

  @Test
  void aLaneThatCannotBeReadStopsNoOtherAndIsTriedAgainAfterAPause() {
    unreadable = 1;
    readFor(Duration.ofMillis(900));
    assertEquals(Set.of(0, 2, 3), returned);
    assertEquals(3, failedReads, "with all lanes, with half of them, and alone");

    unreadable = -1;
    readFor(Duration.ofSeconds(1));
    assertEquals(Set.of(0, 1, 2, 3), returned);
    assertEquals(
        OutboxReadScheduler.ReadOutcome.EMPTY,
        reader.readAndDeliverRows(Assertions::fail),
        "all lanes are read together again");
  }

  @Test
  void withoutMemoryAnEmptyLaneStillGetsARow() {
    relay.useUpMemory();
    readFor(Duration.ofMillis(10));
    assertEquals(Set.of(0, 1, 2, 3), returned);
  }
}
