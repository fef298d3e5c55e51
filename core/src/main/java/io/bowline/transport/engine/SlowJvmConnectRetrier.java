// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.Durations;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats the first connection of a client library if its timeout was spent on starting this JVM.
 * With a small share of a processor, loading a client's classes takes longer than a broker may take
 * to answer. A client that waits for a broker that is away loads next to nothing. Thread-safe.
 */
public final class SlowJvmConnectRetrier {
  private static final Logger log = LoggerFactory.getLogger(SlowJvmConnectRetrier.class);

  /** The most attempts, so the first connection takes at most that many timeouts. */
  private static final int MAX_FIRST_CONNECT_ATTEMPTS = 3;

  /** A JVM is still starting if it loads this many classes late in an attempt. */
  private static final int STILL_STARTING_CLASS_COUNT = 50;

  private final Set<String> attemptedSchemes = ConcurrentHashMap.newKeySet();
  private final Function<Duration, CompletableFuture<Long>> classesLoadedAfter;

  /** Creates an instance that watches the class loading of this JVM. */
  public SlowJvmConnectRetrier() {
    this(SlowJvmConnectRetrier::countLoadedClassesAfter);
  }

  /**
   * @param classesLoadedAfter how many classes have been loaded in all, once a delay has passed
   */
  SlowJvmConnectRetrier(Function<Duration, CompletableFuture<Long>> classesLoadedAfter) {
    this.classesLoadedAfter = classesLoadedAfter;
  }

  private static CompletableFuture<Long> countLoadedClassesAfter(Duration delay) {
    return CompletableFuture.supplyAsync(
        () -> ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount(),
        CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS, Runnable::run));
  }

  /**
   * Connects, and throws what the last attempt throws.
   *
   * @param scheme identifies the client library
   * @param timeout how long an attempt waits for the broker
   */
  public <T> T connectRetryingWhileJvmStarts(String scheme, Duration timeout, Supplier<T> attempt) {
    if (attemptedSchemes.contains(scheme)) {
      return attempt.get();
    }
    try {
      return connectWithRetries(timeout, attempt);
    } finally {
      // Connections that began meanwhile have waited for the same classes, so they count as first
      // too.
      attemptedSchemes.add(scheme);
    }
  }

  private <T> T connectWithRetries(Duration timeout, Supplier<T> attempt) {
    for (int tried = 1; tried < MAX_FIRST_CONNECT_ATTEMPTS; tried++) {
      var atHalf = classesLoadedAfter.apply(timeout.dividedBy(2));
      var nearEnd = classesLoadedAfter.apply(timeout.minus(timeout.dividedBy(10)));
      try {
        return attempt.get();
      } catch (TransportException failure) {
        boolean starting =
            atHalf
                .thenCombine(
                    nearEnd, (before, after) -> after - before >= STILL_STARTING_CLASS_COUNT)
                .exceptionally(_ -> false)
                .getNow(false);
        if (!starting
            || failure.verdict() != Verdict.UNKNOWN
            || Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        log.info(
            "This JVM was still starting when the connect timeout of {} ended, so connecting is"
                + " tried again",
            Durations.format(timeout));
      } finally {
        atHalf.cancel(false);
        nearEnd.cancel(false);
      }
    }
    return attempt.get();
  }
}
