// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.engine.machine.Machine;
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
  public static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(LateStart.class);
  private static final Retry RETRY =
      Retry.forever().backoff(Duration.ofMillis(100), MAX_RETRY_DELAY);

  /** How long the closing waits for an attempt in progress: 1 min. */
  private static final long CLOSE_TIMEOUT_MILLIS = TimeUnit.MINUTES.toMillis(1);

  private final String description;
  private final Supplier<? extends T> startAction;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final Semaphore retrySignal = new Semaphore(0);
  private final CountDownLatch attemptsEnded = new CountDownLatch(1);
  private volatile @Nullable T startedResource;
  private volatile @Nullable Throwable lastFailure;
  private volatile boolean closing;

  /** The start waits for something that has been logged already, so it is retried silently. */
  public static final class NotYet extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public NotYet(String why) {
      super(why);
    }
  }

  private LateStart(String description, Supplier<? extends T> startAction) {
    this.description = description;
    this.startAction = startAction;
  }

  /**
   * Begins to start something, and returns at once. The tries do not keep the JVM alive, nor does a
   * consumer that they start: for one, use {@link #startKeepingJvmAlive}.
   *
   * @param description its name in the log: {@code "relay of outbox trades"}
   * @param start starts it; called again after it threw, always by the same thread, which is not
   *     the caller's
   */
  public static <T extends AutoCloseable> LateStart<T> of(
      String description, Supplier<? extends T> start) {
    return startInBackground(description, start, true);
  }

  /**
   * Begins to start a consumer, and returns at once: the JVM stays alive until this is closed, as
   * it does for a consumer that starts at once.
   */
  public static <T extends AutoCloseable> LateStart<T> startKeepingJvmAlive(
      String description, Supplier<? extends T> start) {
    return startInBackground(description, start, false);
  }

  private static <T extends AutoCloseable> LateStart<T> startInBackground(
      String description, Supplier<? extends T> start, boolean daemon) {
    LateStart<T> late = new LateStart<>(description, start);
    Thread thread =
        new Thread(late::retryUntilStarted, "bowline-start-" + description.replace(' ', '-'));
    thread.setDaemon(daemon); // the polling thread of a consumer inherits it
    thread.start();
    return late;
  }

  /**
   * Starts something on this thread, if the broker is known to be there.
   *
   * @throws RuntimeException if it does not start; it is not tried again
   */
  public static <T extends AutoCloseable> LateStart<T> startNow(
      String description, Supplier<? extends T> start) {
    LateStart<T> late = new LateStart<>(description, start);
    late.startedResource = start.get();
    late.attemptsEnded.countDown();
    return late;
  }

  private void retryUntilStarted() {
    for (int attempt = 1; !closing && startedResource == null; attempt++) {
      try {
        startedResource = startAction.get();
        lastFailure = null;
      } catch (RuntimeException | Error thrown) {
        lastFailure = thrown;
        if (!closing && !(thrown instanceof NotYet)) {
          throttledLog.warn("The {} does not start, and is tried again", description, thrown);
        }
        awaitNextAttempt(RETRY.delayAfter(attempt, Machine.REAL.random()));
      }
    }
    attemptsEnded.countDown();
  }

  private void awaitNextAttempt(Duration pause) {
    try {
      boolean hurried = retrySignal.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
      log.debug("The start of the {} is tried again; asked to: {}", description, hurried);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      closing = true;
    }
  }

  /** The started resource; empty until the start has succeeded. */
  public Optional<T> startedResource() {
    return Optional.ofNullable(startedResource);
  }

  /** Why the last try failed; empty if none did, and once it has started. */
  public Optional<Throwable> lastFailure() {
    return Optional.ofNullable(lastFailure);
  }

  /** Makes the next attempt to start begin now, without waiting for its back-off. */
  public void retryNow() {
    if (retrySignal.availablePermits() == 0) {
      retrySignal.release();
    }
  }

  /** Stops retrying the start, and closes the resource if it has started. */
  @Override
  public void close() {
    closing = true;
    retryNow();
    try {
      boolean over = attemptsEnded.await(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      log.debug("The start of the {} has ended: {}", description, over);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    T running = startedResource;
    if (running != null) {
      closeLoggingFailure(running);
    }
  }

  /** The name of the resource, as it appears in the log. */
  @Override
  public String toString() {
    return description;
  }

  private void closeLoggingFailure(T resource) {
    try {
      resource.close();
    } catch (Exception failed) {
      if (failed instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      log.warn("The {} could not be closed", description, failed);
    }
  }
}
