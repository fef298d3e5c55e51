// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

import io.bowline.engine.LeaseMargin;
import io.bowline.engine.Threads;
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
public final class LeasedWorker implements Worker {
  private static final Logger log = LoggerFactory.getLogger(LeasedWorker.class);

  private static final Duration LONGEST_CLOSE = Duration.ofSeconds(5);

  private final WorkerLeases store;
  private final Settings settings;
  private final BlockingQueue<Boolean> wake = new ArrayBlockingQueue<>(1);
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread keeper = Threads.daemon("bowline-worker-lease", this::keep);

  /**
   * The current lease. Like the next field, it is used by the renewing thread, and by {@link #open}
   * before that thread starts.
   */
  private @Nullable WorkerLease lease;

  private long floor;

  private volatile @Nullable WorkerHold hold;
  private volatile Trouble trouble = new Trouble("none was taken yet", null);
  private volatile long last;

  /** The reason why there is no worker id, or why it was not renewed. */
  private record Trouble(String why, @Nullable Throwable cause) {}

  public record Settings(WorkerRange range, Duration length, Duration coolDown, IdClocks time) {
    LeaseTerms terms(long from, long upTo) {
      return new LeaseTerms(length, coolDown, from, upTo);
    }

    LeaseTerms fromNow() {
      long now = time.clock().millis();
      return terms(now, now + length.toMillis());
    }
  }

  public LeasedWorker(WorkerLeases store, Settings settings) {
    this.store = store;
    this.settings = settings;
  }

  /** Leases a worker id, and renews it from then on. */
  public void open() {
    step();
    var held = hold();
    keeper.start();
    log.debug("Worker id {} is renewed from now on", held.worker());
  }

  @Override
  public WorkerHold hold() {
    WorkerHold held = hold;
    if (held != null) {
      return held;
    }
    Trouble seen = trouble;
    throw new IdsUnavailable(
        "Generating a Snowflake id: no worker id from "
            + settings.range.first()
            + " to "
            + settings.range.last()
            + " is held, since "
            + seen.why
            + ". After the cause is fixed, a worker id is taken automatically within "
            + LeaseMargin.retryAfter(settings.length),
        seen.cause);
  }

  @Override
  public boolean lasts(WorkerHold held) {
    return settings.time.nanos().getAsLong() - held.endNanos() < 0;
  }

  @Override
  public void hurry() {
    wake.offer(true);
  }

  @Override
  public void close(long lastTick) {
    last = lastTick;
    closing.countDown();
    hurry();
    Threads.join(keeper, LONGEST_CLOSE);
  }

  private void keep() {
    boolean well = true;
    while (!rest(well)) {
      well = step();
    }
    hold = null;
    giveBack();
  }

  /**
   * Waits until the next step; returns true when closed. Callers cannot shorten the wait after a
   * failure.
   */
  private boolean rest(boolean well) {
    long nanos =
        (well ? LeaseMargin.renewAfter(settings.length) : LeaseMargin.retryAfter(settings.length))
            .toNanos();
    try {
      if (well) {
        wake.poll(nanos, TimeUnit.NANOSECONDS);
      } else {
        closing.await(nanos, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException unexpected) {
      log.warn("The thread that renews a worker id was interrupted, and continues", unexpected);
    }
    return closing.getCount() == 0;
  }

  /** Renews the lease, or takes another one; returns false if there is none now. */
  public boolean step() {
    WorkerLease held = lease;
    try {
      if (held != null && renewed(held)) {
        return true;
      }
      if (held != null) {
        lease = null;
        hold = null;
        log.warn(
            "Worker id {} was lost by {}: its lease expired before it was renewed, or the store"
                + " lost it. Taking another one",
            held.worker(),
            held.owner());
      }
      return taken();
    } catch (RuntimeException | Error failure) {
      failed(failure);
      return false;
    }
  }

  private boolean renewed(WorkerLease held) {
    long end = endIfGrantedNow();
    LeaseTerms terms = settings.fromNow();
    if (!store.renew(held, terms)) {
      return false;
    }
    holds(held, terms, end);
    return true;
  }

  private boolean taken() {
    long end = endIfGrantedNow();
    LeaseTerms terms = settings.fromNow();
    Optional<WorkerLease> got = store.take(settings.range, UUID.randomUUID().toString(), terms);
    if (got.isEmpty()) {
      trouble(
          "all are in use, reserved after their lease, or were used by a clock that is ahead",
          null);
      return false;
    }
    WorkerLease taken = got.get();
    lease = taken;
    floor = SnowflakeBits.before(terms.from() - SnowflakeBits.EPOCH_MILLIS);
    holds(taken, terms, end);
    log.info("Worker id {} is held by {}", taken.worker(), taken.owner());
    return true;
  }

  private long endIfGrantedNow() {
    return settings.time.nanos().getAsLong() + LeaseMargin.usableNanos(settings.length);
  }

  private void holds(WorkerLease held, LeaseTerms terms, long end) {
    long upTo = terms.upTo() - SnowflakeBits.EPOCH_MILLIS;
    hold = new WorkerHold(held.worker(), floor, upTo, end);
    trouble = new Trouble("", null);
  }

  private void failed(Throwable failure) {
    WorkerHold held = hold;
    if (held != null && !lasts(held)) {
      hold = null;
    }
    trouble("the store of the leases failed: " + failure.getMessage(), failure);
  }

  /** Logs a problem once, until a lease is taken or renewed again. */
  private void trouble(String why, @Nullable Throwable failure) {
    boolean first = trouble.why.isEmpty();
    trouble = new Trouble(why, failure);
    if (first) {
      log.warn(
          "No worker id from {} to {} could be taken or renewed, because {}. Retrying; ids are"
              + " generated until the last lease expires",
          settings.range.first(),
          settings.range.last(),
          why);
    }
  }

  public void giveBack() {
    WorkerLease held = lease;
    if (held == null) {
      return;
    }
    long used = SnowflakeBits.millis(Math.max(last, floor)) + SnowflakeBits.EPOCH_MILLIS;
    try {
      store.giveBack(held, settings.terms(used, used));
      log.info("Worker id {} was released", held.worker());
    } catch (RuntimeException failure) {
      log.warn("Worker id {} could not be released; its lease expires", held.worker(), failure);
    }
  }
}
