// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.id.engine.LeasedWorkerIdSource;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** A leased worker id, its keeper's steps taken by hand; and the keeper itself. */
class LeasedWorkerIdSourceTest {
  private static final Duration LENGTH = Duration.ofSeconds(30);
  private static final Duration COOL_DOWN = Duration.ofSeconds(20);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private final SetTime clock = new SetTime();
  private final SetTime storeClock = new SetTime();
  private final ModelLeases store = new ModelLeases(storeClock::millis);
  private final LeasedWorkerIdSource worker = worker(new WorkerRange(3, 4));
  private final SnowflakeIds ids = new SnowflakeIds(worker, clock.time(), SECOND, "");

  private LeasedWorkerIdSource worker(WorkerRange range) {
    return new LeasedWorkerIdSource(
        store, new LeasedWorkerIdSource.Settings(range, LENGTH, COOL_DOWN, clock.time()));
  }

  private void advance(long millis) {
    clock.advance(millis);
    storeClock.advance(millis);
  }

  private String refusal() {
    return String.valueOf(assertThrows(IdsUnavailable.class, ids::next).getMessage());
  }

  private int drawn() {
    return SnowflakeIds.workerOf(ids.next()).orElseThrow();
  }

  @Test
  void idsBearTheWorkerIdThatIsHeld() {
    assertTrue(worker.renewOrAcquireLease());
    assertEquals(3, drawn());
  }

  @Test
  void withoutALeaseNothingIsDrawn() {
    assertTrue(refusal().contains("from 3 to 4"));
    store.unreachable = true;
    assertFalse(worker.renewOrAcquireLease());
    assertTrue(refusal().contains("store is down"));
  }

  @Test
  void renewedLeaseStaysValid() {
    assertTrue(worker.renewOrAcquireLease());
    for (int i = 0; i < 10; i++) {
      advance(20_000);
      assertTrue(worker.renewOrAcquireLease());
      assertEquals(3, drawn());
    }
    assertEquals(List.of("take", "renew 3"), store.asked.subList(0, 2));
  }

  @Test
  void theHolderStopsBeforeTheStoreMayGiveItAway() {
    assertTrue(worker.renewOrAcquireLease());
    advance(24_999);
    assertEquals(3, drawn());
    advance(1);
    assertTrue(refusal().contains("not renewed in time"));
  }

  @Test
  void aSlowAnswerCostsTheHolderAndNotTheStore() {
    clock.onPause = () -> {};
    LeasedWorkerIdSource slow =
        new LeasedWorkerIdSource(
            new WorkerLeases() {
              @Override
              public java.util.Optional<WorkerLease> take(
                  WorkerRange range, String owner, LeaseTerms terms) {
                var taken = store.take(range, owner, terms);
                advance(26_000);
                return taken;
              }

              @Override
              public boolean renew(WorkerLease lease, LeaseTerms terms) {
                return store.renew(lease, terms);
              }

              @Override
              public void giveBack(WorkerLease lease, LeaseTerms terms) {}
            },
            new LeasedWorkerIdSource.Settings(WorkerRange.ALL, LENGTH, COOL_DOWN, clock.time()));
    assertTrue(slow.renewOrAcquireLease());
    assertFalse(
        slow.isStillLeased(slow.currentGrant()), "26 s of its 25 were over when the answer came");
  }

  @Test
  void whileTheStoreFailsTheLastLeaseIsUsedUpAndThenNothingIsDrawn() {
    assertTrue(worker.renewOrAcquireLease());
    store.unreachable = true;
    advance(10_000);
    assertFalse(worker.renewOrAcquireLease());
    assertEquals(3, drawn());
    advance(15_000);
    assertFalse(worker.renewOrAcquireLease());
    assertTrue(refusal().contains("store is down"));
    store.unreachable = false;
    assertTrue(worker.renewOrAcquireLease());
    assertEquals(3, drawn(), "the worker id was still free");
  }

  @Test
  void aLeaseThatIsLostIsFollowedByAnother() {
    assertTrue(worker.renewOrAcquireLease());
    String before = ids.next();
    store.giveAway(3);
    advance(10_000);
    assertTrue(worker.renewOrAcquireLease());
    String after = ids.next();
    assertEquals(OptionalInt.of(4), SnowflakeIds.workerOf(after));
    assertTrue(after.compareTo(before) > 0);
  }

  @Test
  void ifNoWorkerIdIsFreeItIsSaidAndOneIsTakenLater() {
    store.giveAway(3);
    assertTrue(worker.renewOrAcquireLease());
    LeasedWorkerIdSource second = worker(new WorkerRange(3, 4));
    assertFalse(second.renewOrAcquireLease());
    String why =
        String.valueOf(assertThrows(IdsUnavailable.class, second::currentGrant).getMessage());
    assertTrue(why.contains("all are in use"), why);
    advance(50_001);
    assertTrue(second.renewOrAcquireLease());
    assertEquals(4, second.currentGrant().workerId());
  }

  @Test
  void releasedLeaseHasTheLastUsedTime() {
    var kept = worker(new WorkerRange(3, 3));
    kept.open();
    SnowflakeIds closing = new SnowflakeIds(kept, clock.time(), SECOND, "");
    advance(5_000);
    closing.next();
    advance(5_000);
    closing.close();
    assertEquals(SetTime.START + 5_000, store.upTo(3));
  }

  @Test
  void unusedLeaseIsReleasedUnchanged() {
    var kept = worker(new WorkerRange(3, 3));
    kept.open();
    new SnowflakeIds(kept, clock.time(), SECOND, "").close();
    assertEquals(SetTime.START - 1, store.upTo(3));
  }

  @Test
  void afterARestartWithAClockThatWasSetBackAnotherWorkerIdIsTaken() {
    worker.open();
    ids.next();
    ids.close();
    clock.setBy = -3_600_000;
    storeClock.advance(COOL_DOWN.toMillis() + 1);
    LeasedWorkerIdSource next = worker(new WorkerRange(3, 4));
    assertTrue(next.renewOrAcquireLease());
    assertEquals(
        4, next.currentGrant().workerId(), "3 was used at a later time than the clock shows");
  }

  @Test
  void afterAProcessStoodStillWhileTheTimeOfDayWentOnNothingIsDrawnUntilItsRenewal() {
    assertTrue(worker.renewOrAcquireLease());
    // As a suspended machine: its steady counter stood still too.
    clock.setBy = 3_600_000;
    assertTrue(refusal().contains("jumped ahead"));
    assertTrue(worker.renewOrAcquireLease());
    assertEquals(3, drawn());
  }

  @Test
  void theKeeperRenewsByItselfAndGivesBackAtTheEnd() {
    try (SnowflakeIds kept =
        SnowflakeIds.leased(store).prefix("").lease(Duration.ofMillis(300)).workers(9, 9).open()) {
      Await.until("it was renewed", () -> renewals() >= 3);
      assertEquals(OptionalInt.of(9), SnowflakeIds.workerOf(kept.next()));
    }
    synchronized (store) {
      assertEquals("giveBack 9", store.asked.getLast());
    }
  }

  private long renewals() {
    synchronized (store) {
      return store.asked.stream().filter("renew 9"::equals).count();
    }
  }

  @Test
  void openingFailsIfNoneIsToBeHad() {
    store.unreachable = true;
    SnowflakeBuilder builder = SnowflakeIds.leased(store).prefix("");
    String why = String.valueOf(assertThrows(IdsUnavailable.class, builder::open).getMessage());
    assertTrue(why.contains("from 0 to 1023") && why.contains("store is down"), why);
  }

  @Test
  void settingsThatCannotBeAreRefused() {
    SnowflakeBuilder builder = SnowflakeIds.leased(store).prefix("");
    assertThrows(IllegalArgumentException.class, () -> builder.lease(Duration.ofMillis(99)));
    assertThrows(IllegalArgumentException.class, () -> builder.coolDown(Duration.ofDays(2)));
    assertThrows(IllegalArgumentException.class, () -> builder.workers(5, 4));
    assertThrows(IllegalArgumentException.class, () -> builder.workers(0, 1_024));
  }

  @Test
  void anInterruptedThreadStillWaitsUntilTheWorkerIdIsReleased() throws InterruptedException {
    SnowflakeIds kept = SnowflakeIds.leased(store).prefix("").workers(9, 9).open();
    Thread closing =
        new Thread(() -> {
          Thread.currentThread().interrupt();
          kept.close();
        });
    synchronized (store) {
      closing.start();
      Await.until(
          "it waits for the store",
          () -> closing.getState() == Thread.State.TIMED_WAITING || !closing.isAlive());
      assertTrue(closing.isAlive());
    }
    closing.join();
  }
}
