// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

import io.bowline.engine.LeaseMargin;
import io.bowline.engine.Threads;
import io.bowline.engine.store.LeaseOwner;
import io.bowline.id.IdsUnavailable;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerLeases;
import io.bowline.id.WorkerRange;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leased worker id, which a thread renews and finally returns; if it is lost, another one is
 * leased. Thread-safe.
 */
public final class LeasedWorkerIdSource implements WorkerIdSource {
  private static final Logger log = LoggerFactory.getLogger(LeasedWorkerIdSource.class);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final WorkerLeases store;
  private final Settings settings;
  private final BlockingQueue<Boolean> wakeSignal = new ArrayBlockingQueue<>(1);
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread renewalThread =
      Threads.newDaemon("bowline-worker-lease", new LeaseOwner().mark(this::renewUntilClosed));

  /**
   * The current lease. Like the next field, it is used by the renewing thread, and by {@link #open}
   * before that thread starts.
   */
  private @Nullable WorkerLease lease;

  private long lastTickBeforeLease;

  private volatile @Nullable WorkerIdGrant usableWorkerId;
  private volatile LeaseProblem lastProblem = new LeaseProblem("none was taken yet", null);
  private volatile long lastUsedTick;

  /** The reason why there is no worker id, or why it was not renewed. */
  private record LeaseProblem(String reason, @Nullable Throwable cause) {}

  public record Settings(
      WorkerRange range, Duration leaseDuration, Duration coolDown, IdClocks clocks) {
    LeaseTerms terms(long from, long upTo) {
      return new LeaseTerms(leaseDuration, coolDown, from, upTo);
    }

    LeaseTerms termsFromNow() {
      long now = clocks.clock().millis();
      return terms(now, now + leaseDuration.toMillis());
    }
  }

  public LeasedWorkerIdSource(WorkerLeases store, Settings settings) {
    this.store = store;
    this.settings = settings;
  }

  /** Leases a worker id, and renews it from then on. */
  public void open() {
    renewOrAcquireLease();
    var held = currentGrant();
    renewalThread.start();
    log.debug("Worker id {} is renewed from now on", held.workerId());
  }

  @Override
  public WorkerIdGrant currentGrant() {
    WorkerIdGrant held = usableWorkerId;
    if (held != null) {
      return held;
    }
    LeaseProblem seen = lastProblem;
    throw new IdsUnavailable(
        "Generating a Snowflake id: no worker id from "
            + settings.range.first()
            + " to "
            + settings.range.last()
            + " is held, since "
            + seen.reason
            + ". After the cause is fixed, a worker id is taken automatically within "
            + LeaseMargin.retryAfter(settings.leaseDuration),
        seen.cause);
  }

  @Override
  public boolean isStillLeased(WorkerIdGrant held) {
    return settings.clocks.nanoClock().getAsLong() - held.leaseEndNanos() < 0;
  }

  @Override
  public void requestRenewal() {
    wakeSignal.offer(true);
  }

  @Override
  public void close(long lastTick) {
    lastUsedTick = lastTick;
    closing.countDown();
    requestRenewal();
    Threads.runDespiteInterrupt(() -> Threads.join(renewalThread, CLOSE_TIMEOUT));
  }

  private void renewUntilClosed() {
    boolean well = true;
    while (!awaitNextRenewalOrClose(well)) {
      well = renewOrAcquireLease();
    }
    usableWorkerId = null;
    releaseLease();
  }

  /**
   * Waits until the next step; returns true when closed. Callers cannot shorten the wait after a
   * failure.
   */
  private boolean awaitNextRenewalOrClose(boolean lastSucceeded) {
    long nanos =
        (lastSucceeded
                ? LeaseMargin.renewAfter(settings.leaseDuration)
                : LeaseMargin.retryAfter(settings.leaseDuration))
            .toNanos();
    try {
      if (lastSucceeded) {
        wakeSignal.poll(nanos, TimeUnit.NANOSECONDS);
      } else {
        closing.await(nanos, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException unexpected) {
      log.warn("The thread that renews a worker id was interrupted, and continues", unexpected);
    }
    return closing.getCount() == 0;
  }

  /** Renews the lease, or takes another one; returns false if there is none now. */
  public boolean renewOrAcquireLease() {
    WorkerLease held = lease;
    try {
      if (held != null && tryRenewLease(held)) {
        return true;
      }
      if (held != null) {
        lease = null;
        usableWorkerId = null;
        log.warn(
            "Worker id {} was lost by {}: its lease expired before it was renewed, or the store"
                + " lost it. Taking another one",
            held.worker(),
            held.owner());
      }
      return tryAcquireLease();
    } catch (RuntimeException | Error failure) {
      onStoreFailure(failure);
      return false;
    }
  }

  private boolean tryRenewLease(WorkerLease held) {
    long end = leaseEndNanosIfGrantedNow();
    LeaseTerms terms = settings.termsFromNow();
    if (!store.renew(held, terms)) {
      return false;
    }
    makeWorkerIdUsable(held, terms, end);
    return true;
  }

  private boolean tryAcquireLease() {
    long end = leaseEndNanosIfGrantedNow();
    LeaseTerms terms = settings.termsFromNow();
    Optional<WorkerLease> got = store.take(settings.range, UUID.randomUUID().toString(), terms);
    if (got.isEmpty()) {
      recordProblem(
          "all are in use, reserved after their lease, or were used by a clock that is ahead",
          null);
      return false;
    }
    WorkerLease taken = got.get();
    lease = taken;
    lastTickBeforeLease = SnowflakeBits.lastTickBefore(terms.from() - SnowflakeBits.EPOCH_MILLIS);
    makeWorkerIdUsable(taken, terms, end);
    log.info("Worker id {} is held by {}", taken.worker(), taken.owner());
    return true;
  }

  private long leaseEndNanosIfGrantedNow() {
    return settings.clocks.nanoClock().getAsLong()
        + LeaseMargin.usableNanos(settings.leaseDuration);
  }

  private void makeWorkerIdUsable(WorkerLease held, LeaseTerms terms, long endNanos) {
    long upTo = terms.upTo() - SnowflakeBits.EPOCH_MILLIS;
    usableWorkerId = new WorkerIdGrant(held.worker(), lastTickBeforeLease, upTo, endNanos);
    lastProblem = new LeaseProblem("", null);
  }

  private void onStoreFailure(Throwable failure) {
    WorkerIdGrant held = usableWorkerId;
    if (held != null && !isStillLeased(held)) {
      usableWorkerId = null;
    }
    recordProblem("the store of the leases failed: " + failure.getMessage(), failure);
  }

  /** Logs a problem once, until a lease is taken or renewed again. */
  private void recordProblem(String why, @Nullable Throwable failure) {
    boolean first = lastProblem.reason.isEmpty();
    lastProblem = new LeaseProblem(why, failure);
    if (first) {
      log.warn(
          "No worker id from {} to {} could be taken or renewed, because {}. Retrying; ids are"
              + " generated until the last lease expires",
          settings.range.first(),
          settings.range.last(),
          why);
    }
  }

  public void releaseLease() {
    WorkerLease held = lease;
    if (held == null) {
      return;
    }
    long used =
        SnowflakeBits.millisOfTick(Math.max(lastUsedTick, lastTickBeforeLease))
            + SnowflakeBits.EPOCH_MILLIS;
    try {
      store.giveBack(held, settings.terms(used, used));
      log.info("Worker id {} was released", held.worker());
    } catch (RuntimeException failure) {
      log.warn("Worker id {} could not be released; its lease expires", held.worker(), failure);
    }
  }
}
