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
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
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
  private static final Duration NO_COOL_DOWN = Duration.ZERO;
  private static final Duration ONE_MILLISECOND = Duration.ofMillis(1);
  private static final Duration SHORT_DURATION = Duration.ofMillis(400);

  /** The largest difference between the clocks of store and test during a short lease, in ms. */
  private static final long CLOCK_TOLERANCE_MILLIS = 40;

  private static final int THREADS = 8;
  private static final WorkerRange SINGLE_WORKER_ID = new WorkerRange(3, 3);
  private static final WorkerRange OTHER_WORKER_ID = new WorkerRange(4, 4);
  private static final WorkerRange EXPIRY_PROBE_WORKER_ID = new WorkerRange(100, 100);

  private final String workerPoolName = "ids-" + UUID.randomUUID();
  private long lastReservedIdTimestamp = 1_000;

  /** Lets a subclass run these tests against its store of worker leases. */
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

  private WorkerLeases openStore() {
    return open(workerPoolName);
  }

  private static LeaseTerms termsReservingTimestamps(Duration leaseDuration, long from, long upTo) {
    return new LeaseTerms(leaseDuration, NO_COOL_DOWN, from, upTo);
  }

  /** Returns lease terms that reserve id timestamps which no earlier call has reserved. */
  private LeaseTerms termsWithUnusedTimestamps(Duration leaseDuration, Duration coolDown) {
    lastReservedIdTimestamp += 2;
    return new LeaseTerms(
        leaseDuration, coolDown, lastReservedIdTimestamp, lastReservedIdTimestamp + 1);
  }

  private static Optional<WorkerLease> tryTakeLease(
      WorkerLeases store, WorkerRange range, LeaseTerms terms) {
    return store.take(range, UUID.randomUUID().toString(), terms);
  }

  private WorkerLease takeLeaseOrFail(WorkerLeases store, WorkerRange range, Duration length) {
    return tryTakeLease(store, range, termsWithUnusedTimestamps(length, NO_COOL_DOWN))
        .orElseThrow();
  }

  private WorkerLease takeLeaseWhenFree(WorkerLeases store, WorkerRange range) {
    List<WorkerLease> taken = new ArrayList<>();
    Patience.until(
        patience(),
        range + " is free",
        () ->
            tryTakeLease(store, range, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
                .map(taken::add)
                .orElse(false),
        () -> "that it is held");
    return taken.getFirst();
  }

  /** Returns when all short leases have expired by the store's clock. */
  private void awaitShortLeaseExpiry(WorkerLeases store) {
    takeLeaseOrFail(store, EXPIRY_PROBE_WORKER_ID, ONE_MILLISECOND);
    store.giveBack(
        takeLeaseWhenFree(store, EXPIRY_PROBE_WORKER_ID),
        termsWithUnusedTimestamps(ONE_MILLISECOND, NO_COOL_DOWN));
  }

  private static void assertElapsedAtLeast(Duration minElapsed, long beganNanos) {
    long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    assertTrue(
        took + CLOCK_TOLERANCE_MILLIS >= minElapsed.toMillis(),
        () -> "after " + took + " ms, not " + minElapsed);
  }

  @Test
  final void eachHolderHasAnotherWorkerIdOfTheRange() {
    WorkerLeases store = openStore();
    WorkerRange three = new WorkerRange(1_021, 1_023);
    Set<Integer> workers = new TreeSet<>();
    for (int i = 0; i < 3; i++) {
      workers.add(takeLeaseOrFail(store, three, HOUR).worker());
    }
    assertEquals(Set.of(1_021, 1_022, 1_023), workers);
    assertTrue(
        tryTakeLease(store, three, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN)).isEmpty(),
        "all are held");
    assertEquals(0, takeLeaseOrFail(store, new WorkerRange(0, 0), HOUR).worker());
  }

  @Test
  final void aLeaseNamesItsHolder() {
    String owner = UUID.randomUUID().toString();
    WorkerLease lease =
        openStore()
            .take(SINGLE_WORKER_ID, owner, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .orElseThrow();
    assertEquals(new WorkerLease(3, owner), lease);
  }

  @Test
  final void aLeaseExcludesOtherProcesses() {
    WorkerLease lease = takeLeaseOrFail(openStore(), SINGLE_WORKER_ID, HOUR);
    assertTrue(
        tryTakeLease(openStore(), SINGLE_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "it is held");
    assertTrue(
        openStore().renew(lease, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN)),
        "its owner is known by the token alone");
  }

  @Test
  final void namesAreApart() {
    assertEquals(3, takeLeaseOrFail(openStore(), SINGLE_WORKER_ID, HOUR).worker());
    assertEquals(
        3, takeLeaseOrFail(open(workerPoolName + "-other"), SINGLE_WORKER_ID, HOUR).worker());
  }

  @Test
  final void anUnrenewedWorkerIsFreeAfterLeaseAndCoolDown() {
    WorkerLeases store = openStore();
    long began = System.nanoTime();
    assertTrue(
        tryTakeLease(store, OTHER_WORKER_ID, termsWithUnusedTimestamps(ONE_MILLISECOND, HOUR))
            .isPresent());
    assertTrue(
        tryTakeLease(
                store, SINGLE_WORKER_ID, termsWithUnusedTimestamps(SHORT_DURATION, SHORT_DURATION))
            .isPresent());
    takeLeaseWhenFree(store, SINGLE_WORKER_ID);
    assertElapsedAtLeast(SHORT_DURATION.multipliedBy(2), began);
    assertTrue(
        tryTakeLease(store, OTHER_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "its cool-down lasts an hour");
  }

  @Test
  final void aRenewedLeaseIsKept() {
    WorkerLeases store = openStore();
    WorkerLease kept = takeLeaseOrFail(store, SINGLE_WORKER_ID, SHORT_DURATION);
    var left = takeLeaseOrFail(store, OTHER_WORKER_ID, SHORT_DURATION);
    assertTrue(store.renew(kept, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN)));
    assertEquals(left.worker(), takeLeaseWhenFree(store, OTHER_WORKER_ID).worker());
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "it was renewed");
  }

  @Test
  final void aRenewalCountsFromItself() {
    WorkerLeases store = openStore();
    WorkerLease lease = takeLeaseOrFail(store, SINGLE_WORKER_ID, HOUR);
    WorkerLease kept = takeLeaseOrFail(store, OTHER_WORKER_ID, ONE_MILLISECOND);
    long began = System.nanoTime();
    assertTrue(store.renew(kept, termsWithUnusedTimestamps(ONE_MILLISECOND, HOUR)));
    assertTrue(store.renew(lease, termsWithUnusedTimestamps(SHORT_DURATION, SHORT_DURATION)));
    takeLeaseWhenFree(store, SINGLE_WORKER_ID);
    assertElapsedAtLeast(SHORT_DURATION.multipliedBy(2), began);
    assertTrue(
        tryTakeLease(store, OTHER_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "it was renewed for an hour");
  }

  @Test
  final void aReleasedWorkerIsFreeAfterItsCoolDown() {
    WorkerLeases store = openStore();
    WorkerLease lease = takeLeaseOrFail(store, SINGLE_WORKER_ID, HOUR);
    WorkerLease other = takeLeaseOrFail(store, OTHER_WORKER_ID, HOUR);
    long began = System.nanoTime();
    store.giveBack(other, termsWithUnusedTimestamps(HOUR, HOUR));
    store.giveBack(lease, termsWithUnusedTimestamps(HOUR, SHORT_DURATION));
    takeLeaseWhenFree(store, SINGLE_WORKER_ID);
    assertElapsedAtLeast(SHORT_DURATION, began);
    assertTrue(
        tryTakeLease(store, OTHER_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "its cool-down lasts an hour");
  }

  @Test
  final void aReleasedLeaseCannotBeRenewed() {
    WorkerLeases store = openStore();
    WorkerLease lease = takeLeaseOrFail(store, SINGLE_WORKER_ID, HOUR);
    store.giveBack(lease, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN));
    assertFalse(store.renew(lease, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN)));
  }

  @Test
  final void aLostLeaseCanBeNeitherRenewedNorReleased() {
    WorkerLeases store = openStore();
    WorkerLease lost = takeLeaseOrFail(store, SINGLE_WORKER_ID, ONE_MILLISECOND);
    WorkerLease next = takeLeaseWhenFree(store, SINGLE_WORKER_ID);
    assertFalse(
        store.renew(lost, termsWithUnusedTimestamps(ONE_MILLISECOND, NO_COOL_DOWN)),
        "another owner has it");
    store.giveBack(lost, termsWithUnusedTimestamps(ONE_MILLISECOND, NO_COOL_DOWN));
    awaitShortLeaseExpiry(store);
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN))
            .isEmpty(),
        "another owner still has it");
    assertTrue(store.renew(next, termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN)));
  }

  @Test
  final void aTimeThatMayHaveBeenUsedIsNotUsedAgain() {
    WorkerLeases store = openStore();
    assertTrue(
        tryTakeLease(
                store, SINGLE_WORKER_ID, termsReservingTimestamps(ONE_MILLISECOND, 10_000, 20_000))
            .isPresent());
    awaitShortLeaseExpiry(store);
    assertTrue(
        tryTakeLease(openStore(), SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 20_000, 30_000))
            .isEmpty(),
        "used up to 20,000");
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 20_001, 30_000))
            .isPresent());
  }

  @Test
  final void afterAReleaseOnlyTheUsedTimeCounts() {
    WorkerLeases store = openStore();
    WorkerLease lease =
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 10_000, 20_000))
            .orElseThrow();
    store.giveBack(lease, termsReservingTimestamps(HOUR, 15_000, 15_000));
    awaitShortLeaseExpiry(store);
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 15_000, 30_000))
            .isEmpty(),
        "used up to 15,000");
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 15_001, 30_000))
            .isPresent());
  }

  @Test
  final void renewalsRaiseTheReservedTimeAndNeverLowerIt() {
    WorkerLeases store = openStore();
    WorkerLease lease =
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 10_000, 20_000))
            .orElseThrow();
    assertTrue(store.renew(lease, termsReservingTimestamps(HOUR, 10_000, 30_000)));
    assertTrue(store.renew(lease, termsReservingTimestamps(ONE_MILLISECOND, 10_000, 25_000)));
    awaitShortLeaseExpiry(store);
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 30_000, 40_000))
            .isEmpty(),
        "used up to 30,000");
    assertTrue(
        tryTakeLease(store, SINGLE_WORKER_ID, termsReservingTimestamps(HOUR, 30_001, 40_000))
            .isPresent());
  }

  @Test
  final void oneThatWasUsedLaterIsPassedOverForAnother() {
    WorkerLeases store = openStore();
    WorkerRange both = new WorkerRange(SINGLE_WORKER_ID.first(), SINGLE_WORKER_ID.first() + 1);
    WorkerLease ahead =
        tryTakeLease(store, both, termsReservingTimestamps(ONE_MILLISECOND, 10_000, 1_000_000))
            .orElseThrow();
    WorkerLease other =
        tryTakeLease(store, both, termsReservingTimestamps(ONE_MILLISECOND, 10_000, 20_000))
            .orElseThrow();
    assertNotEquals(ahead.worker(), other.worker(), "used up to 1,000,000");
    awaitShortLeaseExpiry(store);
    WorkerLease next =
        tryTakeLease(store, both, termsReservingTimestamps(HOUR, 30_000, 40_000)).orElseThrow();
    assertEquals(other.worker(), next.worker(), "not " + ahead.worker());
  }

  @Test
  final void manyAtOnceGetDifferentWorkerIds() throws Exception {
    WorkerRange range = new WorkerRange(10, 9 + THREADS * THREADS);
    LeaseTerms terms = termsWithUnusedTimestamps(HOUR, NO_COOL_DOWN);
    List<WorkerLeases> stores = Stream.generate(this::openStore).limit(THREADS).toList();
    List<Integer> all =
        ConcurrentTaskRunner.callAllAndFlatten(
            THREADS, thread -> takeWorkerIds(stores.get(thread), range, terms));
    assertEquals(THREADS * THREADS, Set.copyOf(all).size());
  }

  private static List<Integer> takeWorkerIds(
      WorkerLeases store, WorkerRange range, LeaseTerms terms) {
    List<Integer> workers = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      workers.add(tryTakeLease(store, range, terms).orElseThrow().worker());
    }
    return workers;
  }
}
