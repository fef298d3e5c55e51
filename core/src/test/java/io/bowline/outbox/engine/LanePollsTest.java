// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.SeekableOutboxStore;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Polls of a store in which reading a lane from its start takes 3 ms, as during a backup. */
final class LanePollsTest {
  private static final long MILLI = 1_000_000;
  private static final List<LaneRead> LANES =
      IntStream.range(0, 32)
          .mapToObj(lane -> new LaneRead(new LaneLease(lane, "relay", 1), Map.of(), 0, 16))
          .toList();

  private final Map<Long, Integer> laneOfRow = new TreeMap<>();
  private long now;
  private long timePerLane = 3 * MILLI;
  private int lanesScanned;
  private final LanePolls polls = new LanePolls(store(), () -> now);

  private SeekableOutboxStore store() {
    return (SeekableOutboxStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SeekableOutboxStore.class},
            (proxy, method, arguments) -> {
              now += 20 * MILLI;
              return arguments[0] instanceof Map<?, ?> positions
                  ? after(positions)
                  : scan((List<?>) arguments[0]);
            });
  }

  private Map<LaneLease, List<OutboxRow>> scan(List<?> lanes) {
    lanesScanned += lanes.size();
    now += lanes.size() * timePerLane;
    Map<Object, Long> starts = new HashMap<>();
    lanes.forEach(lane -> starts.put(((LaneRead) lane).lease(), 0L));
    return after(starts);
  }

  private Map<LaneLease, List<OutboxRow>> after(Map<?, ?> positions) {
    Map<LaneLease, List<OutboxRow>> found = new HashMap<>();
    laneOfRow.forEach(
        (id, lane) -> {
          if (positions.get(LANES.get(lane).lease()) instanceof Long position && id > position) {
            found
                .computeIfAbsent(LANES.get(lane).lease(), first -> new ArrayList<>())
                .add(new OutboxRow(id, 0, Message.to("t").id("m" + id)));
          }
        });
    return found;
  }

  /** Polls, and deletes what was found. */
  private List<Long> sent() {
    List<Long> ids =
        polls.poll(LANES, 1_000).values().stream()
            .flatMap(List::stream)
            .map(OutboxRow::id)
            .toList();
    ids.forEach(laneOfRow::remove);
    return ids;
  }

  private void sendTwenty() {
    for (long id = 100; id < 120; id++) {
      laneOfRow.put(id, 0);
      assertEquals(List.of(id), sent());
    }
  }

  @Test
  void onlyLanesWithNewRowsAreScanned() {
    sendTwenty();
    assertEquals(2 * 32 + 18, lanesScanned);
  }

  @Test
  void aLateCommitIsFoundBeforeALaterRowOfItsLaneOrWithinASecond() {
    sendTwenty();
    laneOfRow.putAll(Map.of(1L, 5, 2L, 6, 200L, 5));
    assertEquals(List.of(1L, 200L), sent());
    long pause = polls.limit(PollPace.LONGEST_MILLIS);
    assertTrue(pause < 500, "most of a second has passed since the last scan");
    now += pause * MILLI;
    assertEquals(List.of(2L), sent());
  }

  @Test
  void aStoreThatIsOnlyFarAwayIsScannedEachTime() {
    timePerLane = 0;
    sendTwenty();
    laneOfRow.put(1L, 5);
    assertEquals(List.of(1L), sent());
  }
}
