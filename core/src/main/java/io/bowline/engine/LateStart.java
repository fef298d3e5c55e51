// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.machine.Machine;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts something that needs a broker, and tries again until it has started: so a service can
 * start while its broker is away. Thread-safe.
 *
 * @param <T> what is started, such as an outbox relay
 */
public final class LateStart<T extends AutoCloseable> implements AutoCloseable {
  /** The longest pause between two attempts: 5 s. */
  public static final Duration TRIED_AT_LEAST_EVERY = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(LateStart.class);
  private static final Retry RETRY =
      Retry.forever().backoff(Duration.ofMillis(100), TRIED_AT_LEAST_EVERY);

  /** How long the closing waits for an attempt in progress: 1 min. */
  private static final long LAST_TRY_MILLIS = TimeUnit.MINUTES.toMillis(1);

  private final String what;
  private final Supplier<? extends T> start;
  private final OncePerMinute warnings = new OncePerMinute();
  private final Semaphore hurry = new Semaphore(0);
  private final CountDownLatch triesOver = new CountDownLatch(1);
  private volatile @Nullable T started;
  private volatile @Nullable Throwable failure;
  private volatile boolean closing;

  /** The start waits for something that has been logged already, so it is retried silently. */
  public static final class NotYet extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public NotYet(String why) {
      super(why);
    }
  }

  private LateStart(String what, Supplier<? extends T> start) {
    this.what = what;
    this.start = start;
  }

  /**
   * Begins to start something, and returns at once. The tries do not keep the JVM alive, nor does a
   * consumer that they start: for one, use {@link #keepingAlive}.
   *
   * @param what its name in the log: {@code "relay of outbox trades"}
   * @param start starts it; called again after it threw, always by the same thread, which is not
   *     the caller's
   */
  public static <T extends AutoCloseable> LateStart<T> of(
      String what, Supplier<? extends T> start) {
    return begin(what, start, true);
  }

  /**
   * Begins to start a consumer, and returns at once: the JVM stays alive until this is closed, as
   * it does for a consumer that starts at once.
   */
  public static <T extends AutoCloseable> LateStart<T> keepingAlive(
      String what, Supplier<? extends T> start) {
    return begin(what, start, false);
  }

  private static <T extends AutoCloseable> LateStart<T> begin(
      String what, Supplier<? extends T> start, boolean daemon) {
    LateStart<T> late = new LateStart<>(what, start);
    Thread thread = new Thread(late::run, "bowline-start-" + what.replace(' ', '-'));
    thread.setDaemon(daemon); // the polling thread of a consumer inherits it
    thread.start();
    return late;
  }

  /**
   * Starts something on this thread, if the broker is known to be there.
   *
   * @throws RuntimeException if it does not start; it is not tried again
   */
  public static <T extends AutoCloseable> LateStart<T> now(
      String what, Supplier<? extends T> start) {
    LateStart<T> late = new LateStart<>(what, start);
    late.started = start.get();
    late.triesOver.countDown();
    return late;
  }

  private void run() {
    for (int attempt = 1; !closing && started == null; attempt++) {
      try {
        started = start.get();
        failure = null;
      } catch (RuntimeException | Error thrown) {
        failure = thrown;
        if (!closing && !(thrown instanceof NotYet) && warnings.allows("start")) {
          log.warn("The {} does not start, and is tried again. Logged once a minute", what, thrown);
        }
        await(RETRY.delayAfter(attempt, Machine.REAL.random()));
      }
    }
    triesOver.countDown();
  }

  private void await(Duration pause) {
    try {
      boolean hurried = hurry.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
      log.debug("The start of the {} is tried again; asked to: {}", what, hurried);
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
      closing = true;
    }
  }

  /** The started resource; empty until the start has succeeded. */
  public Optional<T> started() {
    return Optional.ofNullable(started);
  }

  /** Why the last try failed; empty if none did, and once it has started. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Ends the pause between two tries. */
  public void retryNow() {
    if (hurry.availablePermits() == 0) {
      hurry.release();
    }
  }

  /** Ends the tries, and closes what was started. */
  @Override
  public void close() {
    closing = true;
    retryNow();
    try {
      boolean over = triesOver.await(LAST_TRY_MILLIS, TimeUnit.MILLISECONDS);
      log.debug("The start of the {} has ended: {}", what, over);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    T running = started;
    if (running != null) {
      end(running);
    }
  }

  /** The name of the resource, as it appears in the log. */
  @Override
  public String toString() {
    return what;
  }

  private void end(T running) {
    try {
      running.close();
    } catch (Exception failed) {
      if (failed instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      log.warn("The {} could not be closed", what, failed);
    }
  }
}
