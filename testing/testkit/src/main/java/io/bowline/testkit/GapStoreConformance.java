// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.message.LaneNumber.Range;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import io.bowline.testkit.servers.BrokerServer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link GapStore}. Each run uses new topics.
 *
 * <pre>{@code
 * final class MyGapStoreIT extends GapStoreConformance {
 *   @Override
 *   protected GapStore open() {
 *     return new MyGapStore(database);
 *   }
 * }
 * }</pre>
 *
 * <p>With a {@link #server}, the store is also tested while its database is killed, paused or
 * disconnected.
 */
public abstract class GapStoreConformance {
  private static final int RACE_ROUNDS = 20;
  private static final int MANY_EPOCHS = 2_500;
  private static final int EPOCHS_SAVED_BETWEEN_TRIMS = 500;

  private final String topic = "topic-" + UUID.randomUUID();

  /** Lets a subclass run these tests against its gap store. */
  protected GapStoreConformance() {}

  /**
   * Opens a store for a member of the group. Each call returns a new one on the same data. The
   * subclass closes them.
   */
  protected abstract GapStore open();

  /** The store's database, if the tests may kill and pause it: no other test may use it. */
  protected Optional<BrokerServer> server() {
    return Optional.empty();
  }

  /**
   * How many rows or pages the store's database has read so far, if it counts them and no other
   * test uses it. The kit then checks that a long history does not make a message more expensive.
   */
  protected OptionalLong reads() {
    return OptionalLong.empty();
  }

  private GroupLane groupLane(int lane) {
    return new GroupLane(topic, "billing", lane);
  }

  private static ChainState chainState(String source, long epoch, long watermark) {
    Extent extent = new Extent(1, watermark, true);
    return new ChainState(
        source, epoch, extent, List.of(), List.of(), List.of(), List.of(), Counts.NONE);
  }

  private static ChainState chainState(long epoch, long watermark) {
    return chainState("shop", epoch, watermark);
  }

  /** Builds a chain state in which every field is filled, some with extreme values. */
  private static ChainState fullyPopulatedChainState(long epoch) {
    List<KeyNumbers> keys = List.of(new KeyNumbers("user-7 \u00e4\u4e2d'\"", 5, 9));
    return new ChainState(
        "trade",
        epoch,
        new Extent(3, Long.MAX_VALUE - 2_000, false),
        List.of(-1L, Long.MIN_VALUE, 5L),
        List.of(new Range(4, 4), new Range(200, 210)),
        List.of(new Range(20, 29)),
        List.of(
            new Absent(40, 49, 1_700_000_000_123L, true, true, keys),
            new Absent(60, 60, 1_700_000_000_124L, false, false, List.of())),
        new Counts(List.of(new Range(17, 18)), 9));
  }

  /**
   * Takes ownership of a lane in the store, and returns the saved state of each producer epoch
   * there. The result is a set, since the order is not specified.
   */
  private static Set<ChainState> claimAndReadChains(GapStore store, GroupLane lane) {
    return new HashSet<>(store.claim(lane).chains());
  }

  private static void saveOrFail(GapStore store, Claim claim, ChainState... chains) {
    assertTrue(store.save(claim, List.of(chains)), "the claim holds, so it is saved");
  }

  @Test
  final void savingSeveralLanesRefusesOnlyThoseWithAnOutdatedClaim() {
    GapStore store = open();
    List<GapStore.Change> changes =
        IntStream.range(0, 3)
            .mapToObj(lane ->
                new GapStore.Change(
                    store.claim(groupLane(lane)), List.of(chainState(1, lane + 5L))))
            .toList();
    open().claim(groupLane(1));

    assertEquals(Set.of(groupLane(1)), store.saveAll(changes));

    assertEquals(Set.of(chainState(1, 5)), claimAndReadChains(store, groupLane(0)));
    assertEquals(Set.of(), claimAndReadChains(store, groupLane(1)));
    assertEquals(Set.of(chainState(1, 7)), claimAndReadChains(store, groupLane(2)));
  }

  @Test
  final void aLossAtTheBrokerIsKeptUntilItIsDismissed() {
    Gap.Chain chain = new Gap.Chain(topic, "billing", Gap.Cause.DELETION.source(), 0, 3);
    Instant since = Instant.ofEpochMilli(1_000);
    Gap loss = new Gap(chain, 0, 0, List.of(), since, Gap.State.GAP);
    assertTrue(open().saveLoss(loss));
    assertEquals(List.of(loss), open().losses(topic, "billing"));
    assertTrue(open().saveLoss(new Gap(chain, 0, 0, List.of(), since, Gap.State.DISMISSED)));
    assertFalse(open().saveLoss(loss), "it was saved before");
    assertEquals(List.of(), open().losses(topic, "billing"));
  }

  @Test
  final void nothingIsKnownOfALaneThatIsNew() {
    assertEquals(List.of(), open().claim(groupLane(0)).chains());
    assertEquals(Map.of(), open().read(topic, "billing"));
  }

  @Test
  final void theNextClaimReturnsTheLastSave() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 1), chainState(8, 5));
    saveOrFail(store, claim, chainState(7, 2));
    assertEquals(
        Set.of(chainState(8, 5), chainState(7, 2)), claimAndReadChains(open(), groupLane(0)));
  }

  @Test
  final void everyPartOfAStateIsKept() {
    GapStore store = open();
    saveOrFail(
        store,
        store.claim(groupLane(0)),
        fullyPopulatedChainState(7),
        fullyPopulatedChainState(-1));
    assertEquals(
        Set.of(fullyPopulatedChainState(7), fullyPopulatedChainState(-1)),
        claimAndReadChains(open(), groupLane(0)));
  }

  @Test
  final void manyChainsAreSavedAtOnce() {
    GapStore store = open();
    ChainState[] many =
        IntStream.range(0, 300).mapToObj(i -> chainState(i, i + 1)).toArray(ChainState[]::new);
    saveOrFail(store, store.claim(groupLane(0)), many);
    assertEquals(Set.of(many), claimAndReadChains(open(), groupLane(0)));
  }

  private Gap.Chain chainOf(ChainState state) {
    return new Gap.Chain(topic, "billing", state.source(), state.epoch(), 0);
  }

  /**
   * Saves the states of many epochs of a short-lived producer, and lets the store remove old ones
   * from the lane, as a consumer does.
   */
  private static void saveEpochsAndTrim(GapStore store, Claim claim, int fromEpoch, int toEpoch) {
    for (int first = fromEpoch; first < toEpoch; first += EPOCHS_SAVED_BETWEEN_TRIMS) {
      IntStream epochs =
          IntStream.range(first, Math.min(toEpoch, first + EPOCHS_SAVED_BETWEEN_TRIMS));
      saveOrFail(
          store,
          claim,
          epochs.mapToObj(run -> chainState("job", run, 1)).toArray(ChainState[]::new));
      store.trim(claim);
    }
  }

  @Test
  final void anOpenGapOutlivesThousandsOfLaterRuns() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    ChainState open =
        new ChainState(
            "job",
            -1,
            new Extent(1, 4, true),
            List.of(1L << 1),
            List.of(),
            List.of(),
            List.of(new Absent(5, 5, 1_000, true, true, List.of())),
            Counts.NONE);
    saveOrFail(store, claim, open);

    saveEpochsAndTrim(store, claim, 0, MANY_EPOCHS);

    assertTrue(claimAndReadChains(open(), groupLane(0)).contains(open));
    List<Gap> gaps = open().gaps(topic, "billing");
    assertEquals(List.of(chainOf(open)), gaps.stream().map(Gap::chain).toList());
    assertTrue(open().dismiss(gaps.getFirst(), "operator", "sent again"));
    assertEquals(List.of(), open().gaps(topic, "billing"));
  }

  @Test
  final void aQuietProducerOutlivesThousandsOfRunsOfAnother() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 3));

    saveEpochsAndTrim(store, claim, 0, MANY_EPOCHS);

    assertTrue(claimAndReadChains(open(), groupLane(0)).contains(chainState(7, 3)));
  }

  @Test
  final void oneChainIsFoundWithoutAClaim() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 3), fullyPopulatedChainState(7));

    assertEquals(Optional.of(chainState(7, 3)), open().find(chainOf(chainState(7, 3))));
    assertEquals(
        Optional.of(fullyPopulatedChainState(7)),
        open().find(chainOf(fullyPopulatedChainState(7))));
    assertEquals(Optional.empty(), open().find(chainOf(chainState(8, 3))));
    saveOrFail(store, claim, chainState(7, 4));
  }

  @Test
  final void aPartialClaimHasTheWantedAndTheOpenChains() {
    GapStore store = open();
    Claim first = store.claim(groupLane(0));
    saveOrFail(
        store,
        first,
        chainState(7, 3),
        chainState(8, 1),
        fullyPopulatedChainState(5),
        fullyPopulatedChainState(6),
        fullyPopulatedChainState(7));
    saveOrFail(store, first, chainState("trade", 5, 70));

    Set<Gap.Chain> wanted =
        Set.of(
            chainOf(chainState(7, 3)),
            chainOf(chainState(9, 1)),
            chainOf(fullyPopulatedChainState(7)));
    Claim second = open().claimPart(groupLane(0), wanted);

    List<ChainState> chains = second.chains();
    assertTrue(
        chains.containsAll(
            Set.of(chainState(7, 3), fullyPopulatedChainState(6), fullyPopulatedChainState(7))),
        chains::toString);
    assertFalse(chains.contains(fullyPopulatedChainState(5)), "an outdated state");
    assertEquals(chains.size(), Set.copyOf(chains).size(), "each chain once");
    assertTrue(second.number() > first.number());
    assertFalse(store.save(first, List.of(chainState(7, 4))));
  }

  @Test
  final void tenTimesTheHistoryCostsAtMostHalfAsMuchAgain() {
    GapStore store = open();
    Assumptions.assumeTrue(reads().isPresent(), "the database does not count what it reads");
    saveEpochsAndTrim(store, store.claim(groupLane(0)), 0, 100);
    long young = measureDatabaseReads(store);

    saveEpochsAndTrim(store, store.claim(groupLane(0)), 100, 1_000);
    long old = measureDatabaseReads(store);

    assertTrue(2 * old <= 3 * young, young + " reads after 100 runs, " + old + " after 1,000");
  }

  /**
   * Counts the database reads of all store calls that a batch of messages can cause, repeated often
   * enough to include work that the store does only rarely.
   */
  private long measureDatabaseReads(GapStore store) {
    long before = reads().orElseThrow();
    for (int batch = 1; batch <= 300; batch++) {
      Claim claim = store.claimPart(groupLane(0), Set.of(chainOf(chainState(7, 1))));
      assertTrue(store.find(chainOf(chainState("job", 99, 1))).isPresent());
      saveOrFail(store, claim, chainState(7, batch));
    }
    return reads().orElseThrow() - before;
  }

  @Test
  final void eachClaimIsAboveTheLast() {
    long last = open().claim(groupLane(0)).number();
    for (int i = 0; i < 3; i++) {
      long next = open().claim(groupLane(0)).number();
      assertTrue(next > last, next + " after " + last);
      last = next;
    }
  }

  @Test
  final void anEarlierClaimSavesNothing() {
    GapStore store = open();
    Claim first = store.claim(groupLane(0));
    saveOrFail(store, first, chainState(7, 1));
    GapStore next = open();
    Claim second = next.claim(groupLane(0));
    assertFalse(store.save(first, List.of(chainState(7, 2), chainState(9, 1))));
    assertFalse(store.save(first, List.of()));
    saveOrFail(next, second, chainState(8, 1));
    assertEquals(
        Set.of(chainState(7, 1), chainState(8, 1)), claimAndReadChains(open(), groupLane(0)));
  }

  @Test
  final void lanesGroupsAndTopicsAreKeptApart() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 1));
    for (GroupLane other :
        List.of(
            groupLane(1),
            new GroupLane(topic, "shipping", 0),
            new GroupLane(topic, "Billing", 0),
            new GroupLane(topic + "b", "illing", 0),
            new GroupLane(topic + " ", "billing", 0))) {
      assertEquals(List.of(), store.claim(other).chains(), other::toString);
    }
    saveOrFail(store, claim, chainState(7, 2));
  }

  @Test
  final void sourcesAndEpochsAreKeptApart() {
    GapStore store = open();
    ChainState[] all = {
      chainState("shop", 7, 1),
      chainState("shop", 8, 2),
      chainState("Shop", 7, 3),
      chainState("shop ", 7, 4),
      chainState("shop", -7, 5)
    };
    saveOrFail(store, store.claim(groupLane(0)), all);
    assertEquals(Set.of(all), claimAndReadChains(open(), groupLane(0)));
  }

  @Test
  final void namesMayBeLongAndOfAnyLetters() {
    String odd = topic + "/3 {17} 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _ :";
    String longOne = odd + "x".repeat(300);
    GapStore store = open();
    for (String name : List.of(odd, longOne, longOne + "x", "}" + odd)) {
      GroupLane lane = new GroupLane(name, name, 1);
      saveOrFail(store, store.claim(lane), chainState(name, 7, 1), chainState(name + "x", 7, 2));
      Set<ChainState> saved = Set.of(chainState(name, 7, 1), chainState(name + "x", 7, 2));
      assertEquals(saved, claimAndReadChains(open(), lane));
      assertEquals(saved, new HashSet<>(open().read(name, name).getOrDefault(1, List.of())));
    }
  }

  @Test
  final void aReportReadsAllLanesAndClaimsNone() {
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, fullyPopulatedChainState(7), chainState(8, 2));
    saveOrFail(store, store.claim(groupLane(12)), chainState(9, 3));
    saveOrFail(store, store.claim(new GroupLane(topic, "shipping", 5)), chainState(1, 1));
    Map<Integer, List<ChainState>> read = open().read(topic, "billing");
    assertEquals(Set.of(0, 12), read.keySet());
    assertEquals(Set.of(fullyPopulatedChainState(7), chainState(8, 2)), new HashSet<>(read.get(0)));
    assertEquals(List.of(chainState(9, 3)), read.get(12));
    saveOrFail(store, claim, chainState(8, 3));
  }

  /**
   * Checks that a save is atomic. One member keeps saving two chains together until another member
   * takes over the lane, which must then see both chains in the same state.
   */
  @Test
  final void aClaimSeesAWholeSaveAndNothingIsSavedBehindIt() throws Exception {
    for (int round = 0; round < RACE_ROUNDS; round++) {
      GroupLane lane = groupLane(round);
      GapStore saving = open();
      Claim claim = saving.claim(lane);
      AtomicBoolean followed = new AtomicBoolean();
      AtomicLong saves = new AtomicLong();
      List<Set<ChainState>> seen =
          callConcurrently(
              () -> saveUntilClaimIsSuperseded(followed, saves, saving, claim),
              () -> {
                while (saves.get() < 3) {
                  Thread.onSpinWait();
                }
                Set<ChainState> following = claimAndReadChains(open(), lane);
                followed.set(true);
                return following;
              });
      Set<ChainState> following = seen.get(1);
      assertEquals(
          following, claimAndReadChains(open(), lane), "something was saved behind a claim");
      assertTrue(
          following.stream().map(ChainState::extent).distinct().count() <= 1,
          () -> "half of a save: " + following);
    }
  }

  private static Set<ChainState> saveUntilClaimIsSuperseded(
      AtomicBoolean hasNewerClaim, AtomicLong saveCount, GapStore store, Claim claim) {
    try {
      while (true) {
        boolean over = hasNewerClaim.get();
        long number = saveCount.get() + 1;
        if (!store.save(claim, List.of(chainState(7, number), chainState(8, number)))) {
          return Set.of();
        }
        assertFalse(over, "an earlier claim saves on");
        saveCount.incrementAndGet();
      }
    } finally {
      saveCount.set(Long.MAX_VALUE);
    }
  }

  @Test
  final void onlyTheLastOfConcurrentClaimsCanSave() throws Exception {
    for (int round = 0; round < RACE_ROUNDS; round++) {
      GroupLane lane = groupLane(round);
      GapStore one = open();
      GapStore other = open();
      List<Claim> claims = callConcurrently(() -> one.claim(lane), () -> other.claim(lane));
      boolean oneIsLast = claims.get(0).number() > claims.get(1).number();
      assertTrue(oneIsLast || claims.get(0).number() < claims.get(1).number(), "two alike");
      assertEquals(oneIsLast, one.save(claims.get(0), List.of(chainState(7, 1))));
      assertEquals(!oneIsLast, other.save(claims.get(1), List.of(chainState(7, 1))));
    }
  }

  private static <T> List<T> callConcurrently(Callable<T> firstTask, Callable<T> secondTask)
      throws Exception {
    CyclicBarrier begin = new CyclicBarrier(2);
    return ConcurrentTaskRunner.callAll(
        2,
        thread -> {
          begin.await();
          return (thread == 0 ? firstTask : secondTask).call();
        });
  }

  @Test
  final void savedStateSurvivesAKilledDatabase() {
    BrokerServer database = breakableDatabaseOrSkip();
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, fullyPopulatedChainState(7));
    database.kill();
    database.start();
    GapStore next = open();
    Claim later = claimWithRetries(next, groupLane(0));
    assertEquals(List.of(fullyPopulatedChainState(7)), later.chains());
    assertTrue(later.number() > claim.number(), "claims go on above the earlier ones");
  }

  /**
   * Checks that each call fails while the database is down, and that the same store saves again
   * afterwards without taking ownership of the lane anew.
   */
  @Test
  final void aKilledDatabaseIsFoundAgainByTheSameStore() {
    BrokerServer database = breakableDatabaseOrSkip();
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 1));
    database.kill();
    try {
      assertFailsInTime(() -> store.save(claim, List.of(chainState(7, 2))));
      assertFailsInTime(() -> store.claim(groupLane(1)));
    } finally {
      database.start();
    }
    saveWithRetries(store, claim, chainState(7, 3));
    assertEquals(List.of(chainState(7, 3)), claimWithRetries(open(), groupLane(0)).chains());
  }

  @Test
  final void aFrozenDatabaseTimesOutAndItsLateWritesAreHarmless() {
    BrokerServer database = breakableDatabaseOrSkip();
    GapStore store = open();
    Claim claim = store.claim(groupLane(0));
    saveOrFail(store, claim, chainState(7, 1));
    database.pause();
    try {
      assertFailsInTime(() -> store.save(claim, List.of(chainState(7, 2))));
    } finally {
      database.resume();
    }
    saveWithRetries(store, claim, chainState(7, 3));
    assertEquals(List.of(chainState(7, 3)), claimWithRetries(open(), groupLane(0)).chains());
  }

  private static void assertFailsInTime(Runnable call) {
    assertTimeoutPreemptively(
        Patience.limit(), () -> assertThrows(RuntimeException.class, call::run));
  }

  private static void saveWithRetries(GapStore store, Claim claim, ChainState chain) {
    assertTrue(
        retryUntilAnswered(() -> store.save(claim, List.of(chain))), "there was no other claim");
  }

  private static Claim claimWithRetries(GapStore store, GroupLane lane) {
    return retryUntilAnswered(() -> store.claim(lane));
  }

  /** Repeats a call of the store until its database is back, and returns the result. */
  private static <T> T retryUntilAnswered(Supplier<T> storeCall) {
    List<T> answers = new ArrayList<>();
    List<RuntimeException> failures = new ArrayList<>();
    Patience.until(
        "the store answers",
        () -> {
          try {
            return answers.add(storeCall.get());
          } catch (RuntimeException notYet) {
            failures.addFirst(notYet);
            return false;
          }
        },
        () -> failures.getFirst());
    return answers.getFirst();
  }

  private BrokerServer breakableDatabaseOrSkip() {
    Optional<BrokerServer> database = server().filter(BrokerServer::breakable);
    Assumptions.assumeTrue(database.isPresent(), "no database that may be broken");
    return database.orElseThrow();
  }
}
