// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link KeyLock}. Each test uses its own namespace of lock names.
 *
 * <pre>{@code
 * final class MyLockIT extends KeyLockConformance {
 *   @Override
 *   protected Opened open(String realm, Duration lease) {
 *     return SeverableLeases.process(new MyLockLeases(database, realm), lease);
 *   }
 * }
 * }</pre>
 */
public abstract class KeyLockConformance {
  private static final Duration NO_WAIT = Duration.ZERO;

  /** A lease that never expires during a test. */
  private static final Duration LONG_LEASE = Duration.ofMinutes(5);

  /** A lease that expires during a test, but not while a busy machine delays its renewal. */
  private static final Duration SHORT_LEASE = Duration.ofSeconds(5);

  private static final int THREADS = 6;
  private static final int ACQUISITIONS_PER_THREAD = 8;
  private static final long LOCK_HOLD_NANOS = 1_000_000;

  private final String lockNamespace = "locks-" + UUID.randomUUID();
  private final List<Opened> simulatedProcesses = new ArrayList<>();

  /** Lets a subclass run these tests against its locks. */
  protected KeyLockConformance() {}

  /**
   * The locks of one process, and how to disconnect it from the store.
   *
   * @param locks the locks
   * @param sever disconnects the process permanently: leases are neither renewed nor released, and
   *     the store is not notified
   */
  public record Opened(KeyLock locks, Runnable sever) {}

  /**
   * Opens the locks of another process, on the same data.
   *
   * @param realm the namespace of the lock names, which is new to the store
   * @param lease how long a name stays locked, approximately, after its holder has failed
   */
  protected abstract Opened open(String realm, Duration lease);

  /** The longest wait for an expected event, {@link Patience#limit} by default. */
  protected Duration patience() {
    return Patience.limit();
  }

  private Opened openSimulatedProcess(Duration lease) {
    Opened process = open(lockNamespace, lease);
    simulatedProcesses.add(process);
    return process;
  }

  private KeyLock openLocks() {
    return openSimulatedProcess(LONG_LEASE).locks;
  }

  /** Closes what a test opened. */
  @AfterEach
  final void closeAll() {
    simulatedProcesses.forEach(process -> process.locks.close());
  }

  private static Optional<HeldLock> tryAcquireNow(KeyLock locks, String lockName)
      throws InterruptedException {
    return locks.take(lockName, NO_WAIT);
  }

  private HeldLock acquireOrFail(KeyLock locks, String lockName) throws InterruptedException {
    return locks.take(lockName, patience()).orElseThrow();
  }

  @Test
  final void oneProcessHoldsANameAndTheOthersDoNot() throws InterruptedException {
    KeyLock one = openLocks();
    KeyLock other = openLocks();
    HeldLock held = acquireOrFail(one, "u1");
    assertTrue(held.isHeld());
    assertEquals("u1", held.name());
    assertEquals(Optional.empty(), tryAcquireNow(other, "u1"), "another process");
    assertEquals(Optional.empty(), tryAcquireNow(one, "u1"), "the same: it is not reentrant");
    assertTrue(acquireOrFail(other, "u2").isHeld(), "another name is free");
    held.close();
    assertFalse(held.isHeld());
    assertTrue(acquireOrFail(other, "u1").isHeld());
  }

  @Test
  final void tokensOnlyGrowFromOneHolderToTheNext() throws InterruptedException {
    List<KeyLock> processes = List.of(openLocks(), openLocks());
    long last = 0;
    for (int i = 0; i < 40; i++) {
      try (HeldLock held = acquireOrFail(processes.get(i % 2), "u1")) {
        long before = last;
        assertTrue(held.token() > before, () -> held.token() + " after " + before);
        last = held.token();
      }
    }
    KeyLock later = openLocks();
    long before = last;
    assertTrue(acquireOrFail(later, "u1").token() > before, "of a process that began later");
  }

  @Test
  final void neverDoTwoHoldItAtOnce() throws Exception {
    List<KeyLock> processes = List.of(openLocks(), openLocks());
    AtomicInteger inside = new AtomicInteger();
    AtomicInteger together = new AtomicInteger();
    List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
    CyclicBarrier start = new CyclicBarrier(THREADS);
    ConcurrentTaskRunner.callAll(
        THREADS,
        patience(),
        thread -> {
          for (int i = 0; i < ACQUISITIONS_PER_THREAD; i++) {
            start.await(patience().toMillis(), TimeUnit.MILLISECONDS);
            try (HeldLock held = acquireOrFail(processes.get(thread % 2), "u1")) {
              together.addAndGet(inside.incrementAndGet() - 1);
              tokens.add(held.token());
              LockSupport.parkNanos(LOCK_HOLD_NANOS);
              inside.decrementAndGet();
            }
          }
          return true;
        });
    assertEquals(0, together.get(), "met another one inside");
    assertEquals(THREADS * ACQUISITIONS_PER_THREAD, tokens.size());
    assertEquals(tokens.stream().sorted().distinct().toList(), tokens, "tokens in their order");
  }

  @Test
  final void itIsHeldForLongerThanALeaseAsLongAsItsProcessLives() throws InterruptedException {
    KeyLock one = openSimulatedProcess(SHORT_LEASE).locks;
    KeyLock other = openSimulatedProcess(SHORT_LEASE).locks;
    HeldLock held = acquireOrFail(one, "u1");
    assertEquals(Optional.empty(), other.take("u1", SHORT_LEASE.multipliedBy(3).dividedBy(2)));
    assertTrue(held.isHeld());
  }

  @Test
  final void aDisconnectedHolderNoticesBeforeAnotherHasTheLock() throws InterruptedException {
    Opened one = openSimulatedProcess(SHORT_LEASE);
    KeyLock other = openSimulatedProcess(SHORT_LEASE).locks;
    HeldLock held = acquireOrFail(one.locks, "u1");
    CountDownLatch lost = new CountDownLatch(1);
    held.onLost(lost::countDown);
    one.sever.run();
    HeldLock next = acquireOrFail(other, "u1");
    assertFalse(held.isHeld(), "both hold it");
    assertTrue(next.token() > held.token());
    assertTrue(lost.await(patience().toMillis(), TimeUnit.MILLISECONDS), "the loss is reported");
    held.close();
    assertEquals(
        Optional.empty(),
        tryAcquireNow(openLocks(), "u1"),
        "the loser freed the next holder's lock");
    assertTrue(next.isHeld());
  }

  @Test
  final void closingALockTwiceDoesNotFreeTheNextHolders() throws InterruptedException {
    KeyLock one = openLocks();
    KeyLock other = openLocks();
    HeldLock held = acquireOrFail(one, "u1");
    held.close();
    HeldLock next = acquireOrFail(other, "u1");
    held.close();
    assertEquals(Optional.empty(), tryAcquireNow(one, "u1"));
    assertTrue(next.isHeld());
  }

  @Test
  final void closingTheLocksGivesAllBackAndIsNoLoss() throws InterruptedException {
    KeyLock one = openLocks();
    HeldLock held = acquireOrFail(one, "u1");
    AtomicInteger lost = new AtomicInteger();
    held.onLost(lost::incrementAndGet);
    one.close();
    assertFalse(held.isHeld());
    assertEquals(0, lost.get());
    assertTrue(tryAcquireNow(openLocks(), "u1").isPresent(), "at once, not after a lease");
    assertThrows(IllegalStateException.class, () -> tryAcquireNow(one, "u2"));
  }

  @Test
  final void anInterruptedWaiterHoldsNoLock() throws InterruptedException {
    KeyLock one = openLocks();
    KeyLock other = openLocks();
    HeldLock held = acquireOrFail(one, "u1");
    Thread.currentThread().interrupt();
    assertThrows(InterruptedException.class, () -> other.take("u1", patience()));
    held.close();
    assertTrue(acquireOrFail(one, "u1").isHeld());
  }

  @Test
  final void similarNamesAreDifferentLocks() throws InterruptedException {
    KeyLock one = openLocks();
    String longName = "n".repeat(5_000);
    List<String> names =
        List.of("u", "U", "u ", "ü", "u/1", "/u/1", "u{1}", "u:1", longName, longName + "n");
    for (String name : names) {
      assertTrue(tryAcquireNow(one, name).isPresent(), name);
    }
    KeyLock other = openLocks();
    for (String name : names) {
      assertEquals(Optional.empty(), tryAcquireNow(other, name), name);
    }
    Opened apart = open(lockNamespace + "-2", LONG_LEASE);
    simulatedProcesses.add(apart);
    assertTrue(tryAcquireNow(apart.locks, "u").isPresent(), "another realm");
  }
}
