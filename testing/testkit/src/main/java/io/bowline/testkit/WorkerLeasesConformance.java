// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerLeases;
import io.bowline.id.WorkerRange;
import io.bowline.testkit.engine.store.Concurrently;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link WorkerLeases}. Each test uses its own name. Leases that must
 * expire last fractions of a second, all others an hour, so that the speed of the machine does not
 * matter.
 *
 * <pre>{@code
 * final class MyWorkerLeasesIT extends WorkerLeasesConformance {
 *   @Override
 *   protected WorkerLeases open(String name) {
 *     return new MyWorkerLeases(database, name);
 *   }
 * }
 * }</pre>
 */
public abstract class WorkerLeasesConformance {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration NONE = Duration.ZERO;
  private static final Duration MOMENT = Duration.ofMillis(1);
  private static final Duration SHORT = Duration.ofMillis(400);

  /** The largest difference between the clocks of store and test during a short lease, in ms. */
  private static final long TOLERANCE = 40;

  private static final int THREADS = 8;
  private static final WorkerRange ONE = new WorkerRange(3, 3);
  private static final WorkerRange OTHER = new WorkerRange(4, 4);
  private static final WorkerRange SENTINEL = new WorkerRange(100, 100);

  private final String name = "ids-" + UUID.randomUUID();
  private long time = 1_000;

  /** For subclasses. */
  protected WorkerLeasesConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for a process that restarts
   * after a crash. The subclass closes them.
   *
   * @param name the name of the worker ids, new to the store
   */
  protected abstract WorkerLeases open(String name);

  /** The longest wait for an expected event, {@link Patience#limit} by default. */
  protected Duration patience() {
    return Patience.limit();
  }

  private WorkerLeases open() {
    return open(name);
  }

  private static LeaseTerms terms(Duration length, long from, long upTo) {
    return new LeaseTerms(length, NONE, from, upTo);
  }

  /** Terms for a time that was never used. */
  private LeaseTerms terms(Duration length, Duration coolDown) {
    time += 2;
    return new LeaseTerms(length, coolDown, time, time + 1);
  }

  private static Optional<WorkerLease> take(
      WorkerLeases store, WorkerRange range, LeaseTerms terms) {
    return store.take(range, UUID.randomUUID().toString(), terms);
  }

  private WorkerLease taken(WorkerLeases store, WorkerRange range, Duration length) {
    return take(store, range, terms(length, NONE)).orElseThrow();
  }

  private WorkerLease awaitFree(WorkerLeases store, WorkerRange range) {
    List<WorkerLease> taken = new ArrayList<>();
    Patience.until(
        patience(),
        range + " is free",
        () -> take(store, range, terms(HOUR, NONE)).map(taken::add).orElse(false),
        () -> "that it is held");
    return taken.get(0);
  }

  /** Returns when all short leases have expired by the store's clock. */
  private void passMoment(WorkerLeases store) {
    taken(store, SENTINEL, MOMENT);
    store.giveBack(awaitFree(store, SENTINEL), terms(MOMENT, NONE));
  }

  private static void assertAtLeast(Duration least, long beganNanos) {
    long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    assertTrue(took + TOLERANCE >= least.toMillis(), () -> "after " + took + " ms, not " + least);
  }

  @Test
  final void eachHolderHasAnotherWorkerIdOfTheRange() {
    WorkerLeases store = open();
    WorkerRange three = new WorkerRange(1_021, 1_023);
    Set<Integer> workers = new TreeSet<>();
    for (int i = 0; i < 3; i++) {
      workers.add(taken(store, three, HOUR).worker());
    }
    assertEquals(Set.of(1_021, 1_022, 1_023), workers);
    assertTrue(take(store, three, terms(HOUR, NONE)).isEmpty(), "all are held");
    assertEquals(0, taken(store, new WorkerRange(0, 0), HOUR).worker());
  }

  @Test
  final void aLeaseNamesItsHolder() {
    String owner = UUID.randomUUID().toString();
    WorkerLease lease = open().take(ONE, owner, terms(HOUR, NONE)).orElseThrow();
    assertEquals(new WorkerLease(3, owner), lease);
  }

  @Test
  final void aLeaseExcludesOtherProcesses() {
    WorkerLease lease = taken(open(), ONE, HOUR);
    assertTrue(take(open(), ONE, terms(HOUR, NONE)).isEmpty(), "it is held");
    assertTrue(open().renew(lease, terms(HOUR, NONE)), "its owner is known by the token alone");
  }

  @Test
  final void namesAreApart() {
    assertEquals(3, taken(open(), ONE, HOUR).worker());
    assertEquals(3, taken(open(name + "-other"), ONE, HOUR).worker());
  }

  @Test
  final void anUnrenewedWorkerIsFreeAfterLeaseAndCoolDown() {
    WorkerLeases store = open();
    long began = System.nanoTime();
    assertTrue(take(store, OTHER, terms(MOMENT, HOUR)).isPresent());
    assertTrue(take(store, ONE, terms(SHORT, SHORT)).isPresent());
    awaitFree(store, ONE);
    assertAtLeast(SHORT.multipliedBy(2), began);
    assertTrue(take(store, OTHER, terms(HOUR, NONE)).isEmpty(), "its cool-down lasts an hour");
  }

  @Test
  final void aRenewedLeaseIsKept() {
    WorkerLeases store = open();
    WorkerLease kept = taken(store, ONE, SHORT);
    var left = taken(store, OTHER, SHORT);
    assertTrue(store.renew(kept, terms(HOUR, NONE)));
    assertEquals(left.worker(), awaitFree(store, OTHER).worker());
    assertTrue(take(store, ONE, terms(HOUR, NONE)).isEmpty(), "it was renewed");
  }

  @Test
  final void aRenewalCountsFromItself() {
    WorkerLeases store = open();
    WorkerLease lease = taken(store, ONE, HOUR);
    WorkerLease kept = taken(store, OTHER, MOMENT);
    long began = System.nanoTime();
    assertTrue(store.renew(kept, terms(MOMENT, HOUR)));
    assertTrue(store.renew(lease, terms(SHORT, SHORT)));
    awaitFree(store, ONE);
    assertAtLeast(SHORT.multipliedBy(2), began);
    assertTrue(take(store, OTHER, terms(HOUR, NONE)).isEmpty(), "it was renewed for an hour");
  }

  @Test
  final void aReleasedWorkerIsFreeAfterItsCoolDown() {
    WorkerLeases store = open();
    WorkerLease lease = taken(store, ONE, HOUR);
    WorkerLease other = taken(store, OTHER, HOUR);
    long began = System.nanoTime();
    store.giveBack(other, terms(HOUR, HOUR));
    store.giveBack(lease, terms(HOUR, SHORT));
    awaitFree(store, ONE);
    assertAtLeast(SHORT, began);
    assertTrue(take(store, OTHER, terms(HOUR, NONE)).isEmpty(), "its cool-down lasts an hour");
  }

  @Test
  final void aReleasedLeaseCannotBeRenewed() {
    WorkerLeases store = open();
    WorkerLease lease = taken(store, ONE, HOUR);
    store.giveBack(lease, terms(HOUR, NONE));
    assertFalse(store.renew(lease, terms(HOUR, NONE)));
  }

  @Test
  final void aLostLeaseCanBeNeitherRenewedNorReleased() {
    WorkerLeases store = open();
    WorkerLease lost = taken(store, ONE, MOMENT);
    WorkerLease next = awaitFree(store, ONE);
    assertFalse(store.renew(lost, terms(MOMENT, NONE)), "another owner has it");
    store.giveBack(lost, terms(MOMENT, NONE));
    passMoment(store);
    assertTrue(take(store, ONE, terms(HOUR, NONE)).isEmpty(), "another owner still has it");
    assertTrue(store.renew(next, terms(HOUR, NONE)));
  }

  @Test
  final void aTimeThatMayHaveBeenUsedIsNotUsedAgain() {
    WorkerLeases store = open();
    assertTrue(take(store, ONE, terms(MOMENT, 10_000, 20_000)).isPresent());
    passMoment(store);
    assertTrue(take(open(), ONE, terms(HOUR, 20_000, 30_000)).isEmpty(), "used up to 20,000");
    assertTrue(take(store, ONE, terms(HOUR, 20_001, 30_000)).isPresent());
  }

  @Test
  final void afterAReleaseOnlyTheUsedTimeCounts() {
    WorkerLeases store = open();
    WorkerLease lease = take(store, ONE, terms(HOUR, 10_000, 20_000)).orElseThrow();
    store.giveBack(lease, terms(HOUR, 15_000, 15_000));
    passMoment(store);
    assertTrue(take(store, ONE, terms(HOUR, 15_000, 30_000)).isEmpty(), "used up to 15,000");
    assertTrue(take(store, ONE, terms(HOUR, 15_001, 30_000)).isPresent());
  }

  @Test
  final void renewalsRaiseTheReservedTimeAndNeverLowerIt() {
    WorkerLeases store = open();
    WorkerLease lease = take(store, ONE, terms(HOUR, 10_000, 20_000)).orElseThrow();
    assertTrue(store.renew(lease, terms(HOUR, 10_000, 30_000)));
    assertTrue(store.renew(lease, terms(MOMENT, 10_000, 25_000)));
    passMoment(store);
    assertTrue(take(store, ONE, terms(HOUR, 30_000, 40_000)).isEmpty(), "used up to 30,000");
    assertTrue(take(store, ONE, terms(HOUR, 30_001, 40_000)).isPresent());
  }

  @Test
  final void oneThatWasUsedLaterIsPassedOverForAnother() {
    WorkerLeases store = open();
    WorkerRange both = new WorkerRange(ONE.first(), ONE.first() + 1);
    WorkerLease ahead = take(store, both, terms(MOMENT, 10_000, 1_000_000)).orElseThrow();
    WorkerLease other = take(store, both, terms(MOMENT, 10_000, 20_000)).orElseThrow();
    assertNotEquals(ahead.worker(), other.worker(), "used up to 1,000,000");
    passMoment(store);
    WorkerLease next = take(store, both, terms(HOUR, 30_000, 40_000)).orElseThrow();
    assertEquals(other.worker(), next.worker(), "not " + ahead.worker());
  }

  @Test
  final void manyAtOnceGetDifferentWorkerIds() throws Exception {
    WorkerRange range = new WorkerRange(10, 9 + THREADS * THREADS);
    LeaseTerms terms = terms(HOUR, NONE);
    List<WorkerLeases> stores = Stream.generate(this::open).limit(THREADS).toList();
    List<Integer> all =
        Concurrently.collect(THREADS, thread -> workers(stores.get(thread), range, terms));
    assertEquals(THREADS * THREADS, Set.copyOf(all).size());
  }

  private static List<Integer> workers(WorkerLeases store, WorkerRange range, LeaseTerms terms) {
    List<Integer> workers = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      workers.add(take(store, range, terms).orElseThrow().worker());
    }
    return workers;
  }
}
