// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

import io.bowline.engine.Backoff;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.LeaseOwner;
import io.bowline.engine.store.TransactionScope;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks that are leased and renewed, by one thread for all. Thread-safe.
 *
 * <p>A lease is renewed after a third of it. Its holder considers it lost a sixth before its end,
 * measured from before the store was asked, since clocks of machines run at different speeds; only
 * the clock of the store decides when another process may have it. The clocks are never compared,
 * and the store's clock must not jump back by more than a lease.
 */
public final class LeasedLocks implements KeyLock {
  /** The default length of a lease: 30 s. */
  public static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  /** The shortest lease: 1 s. A shorter one is lost by any pause. */
  public static final Duration SHORTEST_LEASE = Duration.ofSeconds(1);

  private static final Logger log = LoggerFactory.getLogger(LeasedLocks.class);

  /** How long an interrupted thread waits for the release of its locks. */
  private static final Duration CANCELLED_RELEASE_TIMEOUT = Duration.ofSeconds(1);

  /** The first pause between attempts to take a lock that others hold; later pauses are longer. */
  private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(10);

  private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(250);

  private final LockLeases store;
  private final Duration leaseDuration;
  private final LongSupplier nanoClock;
  private final Set<LeasedLockHandle> ownedLeases = ConcurrentHashMap.newKeySet();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final LeaseOwner leaseOwner = new LeaseOwner();
  private final long renewAtRemainingNanos;
  private final Runnable removeLeaseEndListener;
  private final ScheduledExecutorService renewalTimer =
      Machine.REAL.timer(Threads.daemonFactory("bowline-locks"), true);

  /** Whether the last renewal failed and was logged. Used by the renewing thread. */
  private boolean renewalFailureLogged;

  private LeasedLocks(LockLeases store, Duration leaseDuration, LongSupplier nanoClock) {
    if (leaseDuration.compareTo(SHORTEST_LEASE) < 0) {
      throw new IllegalArgumentException(
          "A lease of " + leaseDuration + " for locks: it takes " + SHORTEST_LEASE + " at least");
    }
    this.store = store;
    this.leaseDuration = leaseDuration;
    this.nanoClock = nanoClock;
    renewAtRemainingNanos =
        LeaseMargin.usableNanos(leaseDuration) - LeaseMargin.renewAfter(leaseDuration).toNanos();
    removeLeaseEndListener = store.tellWhatIsOver(this::onLeaseEndedByStore);
  }

  /** Creates locks in this store, with leases of 30 s. */
  public static LeasedLocks in(LockLeases store) {
    return in(store, DEFAULT_LEASE);
  }

  /**
   * Creates locks with leases of this length. After its holder has crashed, a name stays locked for
   * that long. The default is 30 s.
   *
   * @throws IllegalArgumentException if it is below 1 s
   */
  public static LeasedLocks in(LockLeases store, Duration lease) {
    LeasedLocks locks = new LeasedLocks(store, lease, System::nanoTime);
    locks.startRenewing();
    return locks;
  }

  private void startRenewing() {
    var _ =
        Threads.repeat(
            renewalTimer, LeaseMargin.retryAfter(leaseDuration), this::renewOrExpireLeases);
  }

  /**
   * Creates locks without the renewing thread, for tests that call {@link #renewOrExpireLeases}.
   */
  static LeasedLocks withoutRenewalThread(
      LockLeases store, Duration lease, LongSupplier nanoClock) {
    return new LeasedLocks(store, lease, nanoClock);
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  @Override
  public Optional<HeldLock> take(String name, Duration maxWait) throws InterruptedException {
    String checked = Names.required("name of a lock", name);
    Optional<HeldLock> kept = retakeFromTransaction(checked);
    if (kept.isPresent()) {
      return kept;
    }
    String owner = UUID.randomUUID().toString();
    long until = nowNanos() + SteadyClock.nanos(maxWait);
    Backoff waits = Backoff.doubling(FIRST_RETRY_DELAY, MAX_RETRY_DELAY);
    while (true) {
      requireOpen(checked);
      long end = leaseEndNanosIfGrantedNow();
      Optional<LockLease> got = requestLease(checked, owner);
      if (got.isPresent()) {
        return Optional.of(registerLease(got.get(), end));
      }
      long left = until - nowNanos();
      if (left <= 0) {
        return Optional.empty();
      }
      closed.await(Math.min(left, waits.recordFailure(nowNanos())), TimeUnit.NANOSECONDS);
    }
  }

  /** Takes a lock again that this thread has closed, and that its transaction still keeps. */
  private Optional<HeldLock> retakeFromTransaction(String name) {
    if (!TransactionScope.isOpen()) {
      return Optional.empty();
    }
    return ownedLeases.stream()
        .filter(one -> one.wasClosedByThisThread() && one.name().equals(name))
        .findAny()
        .filter(kept -> kept.remainingNanos() > 0 && ownedLeases.remove(kept))
        .map(kept -> registerLease(kept.storeLease(), kept.endNanos()));
  }

  /**
   * Asks the store once for the lock. If the call fails and the thread was interrupted, the store
   * may have granted the lock all the same, so it is released at once.
   */
  private Optional<LockLease> requestLease(String name, String owner) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException(
          "Interrupted before the lock of " + LogSafeText.formatName(name) + " was requested");
    }
    try {
      return store.take(name, owner, leaseDuration);
    } catch (RuntimeException failure) {
      if (!Thread.interrupted()) {
        throw failure;
      }
      releaseForCancelledThread(() -> releaseInStore(new LockLease(name, owner, 0)));
      InterruptedException interrupted =
          new InterruptedException(
              "Interrupted while the lock of " + LogSafeText.formatName(name) + " was requested");
      interrupted.addSuppressed(failure);
      throw interrupted;
    }
  }

  private void requireOpen(String name) {
    if (closed.getCount() == 0) {
      throw new IllegalStateException(
          "Taking the lock of " + LogSafeText.formatName(name) + ": these locks are closed");
    }
  }

  private long leaseEndNanosIfGrantedNow() {
    return nowNanos() + LeaseMargin.usableNanos(leaseDuration);
  }

  private LeasedLockHandle registerLease(LockLease granted, long endNanos) {
    LeasedLockHandle lease = new LeasedLockHandle(this, granted, endNanos);
    ownedLeases.add(lease);
    if (closed.getCount() == 0) { // close() may have missed this lease
      lease.releaseNow();
      requireOpen(granted.name());
    }
    return lease;
  }

  /** Renews due leases and reports lost ones. Called by one thread. */
  void renewOrExpireLeases() {
    for (LeasedLockHandle lease : ownedLeases) {
      if (lease.remainingNanos() <= 0) {
        markLostAndRelease(lease, "it was not renewed in time, or this process was paused");
      } else if (lease.remainingNanos() <= renewAtRemainingNanos) {
        renewLease(lease);
      }
    }
  }

  private void renewLease(LeasedLockHandle lease) {
    try {
      long end = leaseEndNanosIfGrantedNow();
      if (leaseOwner.call(() -> store.renew(lease.storeLease(), leaseDuration))) {
        lease.extendUntil(end);
        renewalFailureLogged = false;
      } else if (ownedLeases.contains(lease)) {
        markLostAndRelease(
            lease, "its lease expired and another process took it, or the store lost it");
      }
    } catch (RuntimeException failure) {
      if (!renewalFailureLogged) {
        renewalFailureLogged = true;
        log.warn(
            "The lock of {} could not be renewed; retrying until it expires in {} ms",
            LogSafeText.formatName(lease.name()),
            TimeUnit.NANOSECONDS.toMillis(lease.remainingNanos()),
            failure);
      }
    }
  }

  /**
   * Treats a lock as lost because the store reports that its lease has ended, which may be before
   * it would expire.
   */
  private void onLeaseEndedByStore(LockLease granted) {
    for (LeasedLockHandle lease : ownedLeases) {
      if (lease.storeLease().equals(granted)) {
        markLostAndRelease(lease, "the store reports that it has ended");
      }
    }
  }

  /**
   * Marks a lock as lost, and releases it for others. The store may still have the lease if only
   * this process was paused.
   */
  private void markLostAndRelease(LeasedLockHandle lease, String why) {
    lease.markLost(why);
    releaseIfOwned(lease);
  }

  void releaseIfOwned(LeasedLockHandle lease) {
    if (ownedLeases.remove(lease)) {
      releaseInStore(lease.storeLease());
    }
  }

  private void releaseInStore(LockLease lease) {
    if (!Thread.currentThread().isInterrupted()) {
      try {
        store.giveBack(lease);
        return;
      } catch (RuntimeException failure) {
        if (!Thread.currentThread().isInterrupted()) {
          warnOfFailedRelease(lease, failure);
          return;
        }
      }
    }
    releaseForCancelledThread(() -> {
      try {
        store.giveBack(lease);
      } catch (RuntimeException failure) {
        warnOfFailedRelease(lease, failure);
      }
    });
  }

  /**
   * Pools and clients refuse an interrupted thread, so another one releases. The wait is short,
   * since the store may be away, and a lease ends by itself.
   */
  private static void releaseForCancelledThread(Runnable release) {
    Thread releasing = Threads.start("bowline-lock-release", release);
    Threads.runDespiteInterrupt(() -> Threads.join(releasing, CANCELLED_RELEASE_TIMEOUT));
  }

  private void warnOfFailedRelease(LockLease lease, RuntimeException failure) {
    log.warn(
        "The lock of {} could not be released; its lease ends within {}",
        LogSafeText.formatName(lease.name()),
        leaseDuration,
        failure);
  }

  @Override
  public void close() {
    closed.countDown();
    removeLeaseEndListener.run();
    // The timer is not interrupted: H2 closes its file when a writing thread is interrupted.
    renewalTimer.shutdown();
    Runnable releaseAll = () -> ownedLeases.forEach(LeasedLockHandle::releaseNow);
    if (Thread.currentThread().isInterrupted()) {
      releaseForCancelledThread(releaseAll);
    } else {
      releaseAll.run();
    }
  }
}
