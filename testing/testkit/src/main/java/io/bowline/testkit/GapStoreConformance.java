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
import io.bowline.testkit.engine.store.Concurrently;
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
  private static final int ROUNDS = 20;
  private static final int MANY_RUNS = 2_500;
  private static final int RUNS_PER_TRIM = 500;

  private final String topic = "topic-" + UUID.randomUUID();

  /** For subclasses. */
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

  private GroupLane lane(int lane) {
    return new GroupLane(topic, "billing", lane);
  }

  private static ChainState chain(String source, long epoch, long watermark) {
    Extent extent = new Extent(1, watermark, true);
    return new ChainState(
        source, epoch, extent, List.of(), List.of(), List.of(), List.of(), Counts.NONE);
  }

  private static ChainState chain(long epoch, long watermark) {
    return chain("shop", epoch, watermark);
  }

  /** A state with all parts, with their greatest and least values. */
  private static ChainState rich(long epoch) {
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

  /** Compares chains as a set, since their order is not specified. */
  private static Set<ChainState> claimed(GapStore store, GroupLane lane) {
    return new HashSet<>(store.claim(lane).chains());
  }

  private static void save(GapStore store, Claim claim, ChainState... chains) {
    assertTrue(store.save(claim, List.of(chains)), "the claim holds, so it is saved");
  }

  @Test
  final void savingSeveralLanesRefusesOnlyThoseWithAnOutdatedClaim() {
    GapStore store = open();
    List<GapStore.Change> changes =
        IntStream.range(0, 3)
            .mapToObj(
                lane -> new GapStore.Change(store.claim(lane(lane)), List.of(chain(1, lane + 5L))))
            .toList();
    open().claim(lane(1));

    assertEquals(Set.of(lane(1)), store.saveAll(changes));

    assertEquals(Set.of(chain(1, 5)), claimed(store, lane(0)));
    assertEquals(Set.of(), claimed(store, lane(1)));
    assertEquals(Set.of(chain(1, 7)), claimed(store, lane(2)));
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
    assertEquals(List.of(), open().claim(lane(0)).chains());
    assertEquals(Map.of(), open().read(topic, "billing"));
  }

  @Test
  final void theNextClaimReturnsTheLastSave() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 1), chain(8, 5));
    save(store, claim, chain(7, 2));
    assertEquals(Set.of(chain(8, 5), chain(7, 2)), claimed(open(), lane(0)));
  }

  @Test
  final void everyPartOfAStateIsKept() {
    GapStore store = open();
    save(store, store.claim(lane(0)), rich(7), rich(-1));
    assertEquals(Set.of(rich(7), rich(-1)), claimed(open(), lane(0)));
  }

  @Test
  final void manyChainsAreSavedAtOnce() {
    GapStore store = open();
    ChainState[] many =
        IntStream.range(0, 300).mapToObj(i -> chain(i, i + 1)).toArray(ChainState[]::new);
    save(store, store.claim(lane(0)), many);
    assertEquals(Set.of(many), claimed(open(), lane(0)));
  }

  private Gap.Chain name(ChainState state) {
    return new Gap.Chain(topic, "billing", state.source(), state.epoch(), 0);
  }

  /** Saves runs of a short-lived producer, and trims the lane as a consumer does. */
  private static void saveRuns(GapStore store, Claim claim, int from, int to) {
    for (int first = from; first < to; first += RUNS_PER_TRIM) {
      IntStream epochs = IntStream.range(first, Math.min(to, first + RUNS_PER_TRIM));
      save(store, claim, epochs.mapToObj(run -> chain("job", run, 1)).toArray(ChainState[]::new));
      store.trim(claim);
    }
  }

  @Test
  final void anOpenGapOutlivesThousandsOfLaterRuns() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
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
    save(store, claim, open);

    saveRuns(store, claim, 0, MANY_RUNS);

    assertTrue(claimed(open(), lane(0)).contains(open));
    List<Gap> gaps = open().gaps(topic, "billing");
    assertEquals(List.of(name(open)), gaps.stream().map(Gap::chain).toList());
    assertTrue(open().dismiss(gaps.get(0), "operator", "sent again"));
    assertEquals(List.of(), open().gaps(topic, "billing"));
  }

  @Test
  final void aQuietProducerOutlivesThousandsOfRunsOfAnother() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 3));

    saveRuns(store, claim, 0, MANY_RUNS);

    assertTrue(claimed(open(), lane(0)).contains(chain(7, 3)));
  }

  @Test
  final void oneChainIsFoundWithoutAClaim() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 3), rich(7));

    assertEquals(Optional.of(chain(7, 3)), open().find(name(chain(7, 3))));
    assertEquals(Optional.of(rich(7)), open().find(name(rich(7))));
    assertEquals(Optional.empty(), open().find(name(chain(8, 3))));
    save(store, claim, chain(7, 4));
  }

  @Test
  final void aPartialClaimHasTheWantedAndTheOpenChains() {
    GapStore store = open();
    Claim first = store.claim(lane(0));
    save(store, first, chain(7, 3), chain(8, 1), rich(5), rich(6), rich(7));
    save(store, first, chain("trade", 5, 70));

    Set<Gap.Chain> wanted = Set.of(name(chain(7, 3)), name(chain(9, 1)), name(rich(7)));
    Claim second = open().claimPart(lane(0), wanted);

    List<ChainState> chains = second.chains();
    assertTrue(chains.containsAll(Set.of(chain(7, 3), rich(6), rich(7))), chains::toString);
    assertFalse(chains.contains(rich(5)), "an outdated state");
    assertEquals(chains.size(), Set.copyOf(chains).size(), "each chain once");
    assertTrue(second.number() > first.number());
    assertFalse(store.save(first, List.of(chain(7, 4))));
  }

  @Test
  final void tenTimesTheHistoryCostsAtMostHalfAsMuchAgain() {
    GapStore store = open();
    Assumptions.assumeTrue(reads().isPresent(), "the database does not count what it reads");
    saveRuns(store, store.claim(lane(0)), 0, 100);
    long young = readsOfBatches(store);

    saveRuns(store, store.claim(lane(0)), 100, 1_000);
    long old = readsOfBatches(store);

    assertTrue(2 * old <= 3 * young, young + " reads after 100 runs, " + old + " after 1,000");
  }

  /** Makes all calls that a batch of messages can cause, often enough to meet rare work too. */
  private long readsOfBatches(GapStore store) {
    long before = reads().orElseThrow();
    for (int batch = 1; batch <= 300; batch++) {
      Claim claim = store.claimPart(lane(0), Set.of(name(chain(7, 1))));
      assertTrue(store.find(name(chain("job", 99, 1))).isPresent());
      save(store, claim, chain(7, batch));
    }
    return reads().orElseThrow() - before;
  }

  @Test
  final void eachClaimIsAboveTheLast() {
    long last = open().claim(lane(0)).number();
    for (int i = 0; i < 3; i++) {
      long next = open().claim(lane(0)).number();
      assertTrue(next > last, next + " after " + last);
      last = next;
    }
  }

  @Test
  final void anEarlierClaimSavesNothing() {
    GapStore store = open();
    Claim first = store.claim(lane(0));
    save(store, first, chain(7, 1));
    GapStore next = open();
    Claim second = next.claim(lane(0));
    assertFalse(store.save(first, List.of(chain(7, 2), chain(9, 1))));
    assertFalse(store.save(first, List.of()));
    save(next, second, chain(8, 1));
    assertEquals(Set.of(chain(7, 1), chain(8, 1)), claimed(open(), lane(0)));
  }

  @Test
  final void lanesGroupsAndTopicsAreKeptApart() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 1));
    for (GroupLane other :
        List.of(
            lane(1),
            new GroupLane(topic, "shipping", 0),
            new GroupLane(topic, "Billing", 0),
            new GroupLane(topic + "b", "illing", 0),
            new GroupLane(topic + " ", "billing", 0))) {
      assertEquals(List.of(), store.claim(other).chains(), other::toString);
    }
    save(store, claim, chain(7, 2));
  }

  @Test
  final void sourcesAndEpochsAreKeptApart() {
    GapStore store = open();
    ChainState[] all = {
      chain("shop", 7, 1),
      chain("shop", 8, 2),
      chain("Shop", 7, 3),
      chain("shop ", 7, 4),
      chain("shop", -7, 5)
    };
    save(store, store.claim(lane(0)), all);
    assertEquals(Set.of(all), claimed(open(), lane(0)));
  }

  @Test
  final void namesMayBeLongAndOfAnyLetters() {
    String odd = topic + "/3 {17} 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _ :";
    String longOne = odd + "x".repeat(300);
    GapStore store = open();
    for (String name : List.of(odd, longOne, longOne + "x", "}" + odd)) {
      GroupLane lane = new GroupLane(name, name, 1);
      save(store, store.claim(lane), chain(name, 7, 1), chain(name + "x", 7, 2));
      Set<ChainState> saved = Set.of(chain(name, 7, 1), chain(name + "x", 7, 2));
      assertEquals(saved, claimed(open(), lane));
      assertEquals(saved, new HashSet<>(open().read(name, name).getOrDefault(1, List.of())));
    }
  }

  @Test
  final void aReportReadsAllLanesAndClaimsNone() {
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, rich(7), chain(8, 2));
    save(store, store.claim(lane(12)), chain(9, 3));
    save(store, store.claim(new GroupLane(topic, "shipping", 5)), chain(1, 1));
    Map<Integer, List<ChainState>> read = open().read(topic, "billing");
    assertEquals(Set.of(0, 12), read.keySet());
    assertEquals(Set.of(rich(7), chain(8, 2)), new HashSet<>(read.get(0)));
    assertEquals(List.of(chain(9, 3)), read.get(12));
    save(store, claim, chain(8, 3));
  }

  /**
   * One member always saves two chains together, until another one takes over: the next claim must
   * see both in the same state.
   */
  @Test
  final void aClaimSeesAWholeSaveAndNothingIsSavedBehindIt() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      GroupLane lane = lane(round);
      GapStore saving = open();
      Claim claim = saving.claim(lane);
      AtomicBoolean followed = new AtomicBoolean();
      AtomicLong saves = new AtomicLong();
      List<Set<ChainState>> seen =
          atOnce(
              () -> saveUntil(followed, saves, saving, claim),
              () -> {
                while (saves.get() < 3) {
                  Thread.onSpinWait();
                }
                Set<ChainState> following = claimed(open(), lane);
                followed.set(true);
                return following;
              });
      Set<ChainState> following = seen.get(1);
      assertEquals(following, claimed(open(), lane), "something was saved behind a claim");
      assertTrue(
          following.stream().map(ChainState::extent).distinct().count() <= 1,
          () -> "half of a save: " + following);
    }
  }

  private static Set<ChainState> saveUntil(
      AtomicBoolean followed, AtomicLong saves, GapStore store, Claim claim) {
    try {
      while (true) {
        boolean over = followed.get();
        long number = saves.get() + 1;
        if (!store.save(claim, List.of(chain(7, number), chain(8, number)))) {
          return Set.of();
        }
        assertFalse(over, "an earlier claim saves on");
        saves.incrementAndGet();
      }
    } finally {
      saves.set(Long.MAX_VALUE);
    }
  }

  @Test
  final void onlyTheLastOfConcurrentClaimsCanSave() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      GroupLane lane = lane(round);
      GapStore one = open();
      GapStore other = open();
      List<Claim> claims = atOnce(() -> one.claim(lane), () -> other.claim(lane));
      boolean oneIsLast = claims.get(0).number() > claims.get(1).number();
      assertTrue(oneIsLast || claims.get(0).number() < claims.get(1).number(), "two alike");
      assertEquals(oneIsLast, one.save(claims.get(0), List.of(chain(7, 1))));
      assertEquals(!oneIsLast, other.save(claims.get(1), List.of(chain(7, 1))));
    }
  }

  private static <T> List<T> atOnce(Callable<T> one, Callable<T> other) throws Exception {
    CyclicBarrier begin = new CyclicBarrier(2);
    return Concurrently.results(
        2,
        thread -> {
          begin.await();
          return (thread == 0 ? one : other).call();
        });
  }

  @Test
  final void savedStateSurvivesAKilledDatabase() {
    BrokerServer database = breakable();
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, rich(7));
    database.kill();
    database.start();
    GapStore next = open();
    Claim later = untilClaimed(next, lane(0));
    assertEquals(List.of(rich(7)), later.chains());
    assertTrue(later.number() > claim.number(), "claims go on above the earlier ones");
  }

  /**
   * While the database is down each call fails; afterwards the same store continues to save under
   * the same claim.
   */
  @Test
  final void aKilledDatabaseIsFoundAgainByTheSameStore() {
    BrokerServer database = breakable();
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 1));
    database.kill();
    try {
      failsInTime(() -> store.save(claim, List.of(chain(7, 2))));
      failsInTime(() -> store.claim(lane(1)));
    } finally {
      database.start();
    }
    untilSaved(store, claim, chain(7, 3));
    assertEquals(List.of(chain(7, 3)), untilClaimed(open(), lane(0)).chains());
  }

  @Test
  final void aFrozenDatabaseTimesOutAndItsLateWritesAreHarmless() {
    BrokerServer database = breakable();
    GapStore store = open();
    Claim claim = store.claim(lane(0));
    save(store, claim, chain(7, 1));
    database.pause();
    try {
      failsInTime(() -> store.save(claim, List.of(chain(7, 2))));
    } finally {
      database.resume();
    }
    untilSaved(store, claim, chain(7, 3));
    assertEquals(List.of(chain(7, 3)), untilClaimed(open(), lane(0)).chains());
  }

  private static void failsInTime(Runnable call) {
    assertTimeoutPreemptively(
        Patience.limit(), () -> assertThrows(RuntimeException.class, call::run));
  }

  private static void untilSaved(GapStore store, Claim claim, ChainState chain) {
    assertTrue(answered(() -> store.save(claim, List.of(chain))), "there was no other claim");
  }

  private static Claim untilClaimed(GapStore store, GroupLane lane) {
    return answered(() -> store.claim(lane));
  }

  /** The answer of the store when its database is back. */
  private static <T> T answered(Supplier<T> question) {
    List<T> answers = new ArrayList<>();
    List<RuntimeException> failures = new ArrayList<>();
    Patience.until(
        "the store answers",
        () -> {
          try {
            return answers.add(question.get());
          } catch (RuntimeException notYet) {
            failures.add(0, notYet);
            return false;
          }
        },
        () -> failures.get(0));
    return answers.get(0);
  }

  private BrokerServer breakable() {
    Optional<BrokerServer> database = server().filter(BrokerServer::breakable);
    Assumptions.assumeTrue(database.isPresent(), "no database that may be broken");
    return database.orElseThrow();
  }
}
