// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static io.bowline.gap.engine.Numbered.USUAL;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.message.LaneNumber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A detector that meets more runs of producers than it can keep in memory. */
@Tag("full")
class LongHistoryTest {
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final Map<Gap.Chain, ChainState> stored = new HashMap<>();
  private final List<Gap.Chain> loaded = new ArrayList<>();
  private GapDetector detector = withStore();
  private long now = 1_000_000;

  private GapDetector withStore() {
    ChainStateLoader store =
        new ChainStateLoader() {
          @Override
          public @Nullable ChainState load(Gap.Chain chain) {
            loaded.add(chain);
            return stored.get(chain);
          }

          @Override
          public void onChainAdded(int lane) {}
        };
    GapDetector fresh = new GapDetector("orders", "billing", GRACE, store);
    fresh.restoreLane(0, List.copyOf(stored.values()), now);
    return fresh;
  }

  private void arrive(Numbered run, long... numbers) {
    for (long number : numbers) {
      long opens = number == 1 ? 1 : 0;
      LaneNumber inLane = new LaneNumber(0, number, 0, List.of(), opens, LaneNumber.NOT_KNOWN);
      detector.onMessageArrived(0, run.at(inLane), false, now);
    }
  }

  private void process(Numbered run, long... numbers) {
    for (long number : numbers) {
      arrive(run, number);
      detector.markCompleted(0, run.at(number), false);
    }
    save();
  }

  private void save() {
    for (ChainState state : detector.takeChangedStates().getOrDefault(0, List.of())) {
      stored.put(new Gap.Chain("orders", "billing", state.source(), state.epoch(), 0), state);
    }
  }

  private void runs(int count, long... numbers) {
    for (int run = 0; run < count; run++) {
      now++;
      process(USUAL.source("job").epoch(1_000 + run), numbers);
    }
  }

  private List<GapEvent> afterGrace() {
    now += GRACE.toMillis();
    return detector.takeGapEvents(now);
  }

  private List<String> gapsAfterGrace() {
    now += GRACE.toMillis();
    return DueGaps.take(detector, now).stream()
        .map(gap -> gap.source() + " " + gap.from())
        .toList();
  }

  @Test
  void anEvictedChainIsLoadedAndShowsItsLoss() {
    process(USUAL, 1, 2);
    runs(ChainTrackerTable.MAX_CHAINS, 1);

    process(USUAL, 4);

    assertEquals(List.of("shop 3"), gapsAfterGrace());
    assertEquals(1, loaded.size(), "new runs are not looked up");
  }

  @Test
  void aChainBehindManyNewerOnesIsLoadedAfterARestart() {
    process(USUAL, 1, 2);
    runs(500, 1);
    detector = withStore();

    process(USUAL, 4);

    assertEquals(List.of("shop 3"), gapsAfterGrace());
    assertEquals(1, loaded.size());
  }

  @Test
  void anOldOpenGapIsListedAfterARestart() {
    process(USUAL, 1, 2, 4);
    assertEquals(List.of("shop 3"), gapsAfterGrace());
    runs(500, 1);

    detector = withStore();

    assertEquals(List.of(3L), detector.openGaps().stream().map(Gap::from).toList());
  }

  @Test
  void aChainStaysWhileOneOfItsMessagesIsUnfinished() {
    process(USUAL, 1);
    arrive(USUAL, 2);
    runs(ChainTrackerTable.MAX_CHAINS, 1);

    detector.markCompleted(0, USUAL.at(2), false);
    process(USUAL, 3);

    assertEquals(List.of(), gapsAfterGrace());
  }

  @Test
  void aChainThatNeitherMemoryNorStoreHasIsReportedAsForgotten() {
    detector = new GapDetector("orders", "billing", GRACE);
    process(USUAL, 1, 2);
    runs(ChainTrackerTable.MAX_CHAINS, 1);

    process(USUAL, 9);

    Gap.Chain shop = new Gap.Chain("orders", "billing", "shop", 7, 0);
    assertEquals(List.of(new GapEvent.ChainStateExpired(shop, 9)), afterGrace());
  }

  @Test
  void aChainWithMissingNumbersIsEvictedAfterThoseWithout() {
    process(USUAL, 1, 2, 4);
    runs(ChainTrackerTable.MAX_CHAINS, 1);

    assertEquals(List.of("shop 3"), gapsAfterGrace());
  }

  @Test
  void gapsThatDoNotFitIntoMemoryAreReported() {
    runs(ChainTrackerTable.MAX_CHAINS + 1, 1, 3);

    long dropped =
        afterGrace().stream()
            .filter(news -> news instanceof GapEvent.GapEvicted gap && gap.isStillInStore())
            .count();

    assertEquals(ChainTrackerTable.MAX_CHAINS / 10, dropped);
    assertEquals(ChainTrackerTable.MAX_CHAINS + 1 - dropped, detector.openGaps().size());
  }

  @Test
  void aGapBeyondTheLimitOfItsChainIsReported() {
    process(
        USUAL,
        LongStream.rangeClosed(0, MissingRangeList.DEFAULT_MAX_RANGES + 1)
            .map(i -> 2 * i + 1)
            .toArray());

    List<Long> dropped =
        afterGrace().stream()
            .flatMap(news ->
                news instanceof GapEvent.GapEvicted one
                    ? Stream.of(one.gap().from())
                    : Stream.empty())
            .toList();

    assertEquals(List.of(2L), dropped);
  }
}
