// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.engine.Durations;
import io.bowline.engine.LastMeasurement;
import io.bowline.engine.Plural;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredKeys.Summary;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member knows of its retry store: how full it is, and whether it works. Changed by the
 * store's thread; any thread may read it.
 */
public final class RetryStoreMonitor {
  private static final Logger log = LoggerFactory.getLogger(RetryStoreMonitor.class);
  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /** Up to so many keys are counted every second; more of them every 10 s. */
  private static final int MAX_KEYS_FOR_FREQUENT_COUNT = 1_000;

  /** A call of the store that has lasted so long is reported. */
  private static final long SLOW_CALL_NANOS = 5 * NANOS_PER_SECOND;

  /** A call that failed although the store can be reached is reported for so long. */
  private static final long FAILED_CALL_REPORTED_FOR_NANOS = 30 * NANOS_PER_SECOND;

  private static final Duration OVERDUE_THRESHOLD = Duration.ofMinutes(1);
  private static final long NO_PENDING_CALL = Long.MAX_VALUE;

  private final String consumerName;
  private final RetryStoreSettings settings;
  private final StoredKeys keys;
  private final SteadyClock clock;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The last counts of keys and messages in the retry store, plus what this member has added since.
   */
  private volatile Summary summary;

  private volatile long unansweredSinceNanos = NO_PENDING_CALL;
  private volatile @Nullable StoreFailure outage;
  private volatile @Nullable StoreFailure lastFailedCall;
  private long nextSummaryRefreshNanos;

  private record StoreFailure(String description, long atNanos) {}

  /**
   * Creates the monitor, and reads the first counts of keys and messages from the retry store.
   *
   * @throws RuntimeException of the store, if it cannot be used
   */
  public RetryStoreMonitor(
      String consumerName, RetryStoreSettings settings, StoredKeys keys, SteadyClock clock) {
    this.consumerName = consumerName;
    this.settings = settings;
    this.keys = keys;
    this.clock = clock;
    this.summary = keys.summary();
  }

  /** The last known counts of keys and messages in the retry store. */
  public Summary summary() {
    return summary;
  }

  /** A part of the last counts; NaN while the store is unreachable. */
  double currentOrNaN(ToDoubleFunction<Summary> part) {
    return isUnreachable() ? Double.NaN : part.applyAsDouble(summary);
  }

  /** Whether the store has not answered for so long that its counts are outdated. */
  boolean isUnreachable() {
    return clock.nanos() - LastMeasurement.MAX_AGE.toNanos() > unansweredSinceNanos;
  }

  /** The operator's view of the store. */
  public StoredKeys keys() {
    return keys;
  }

  /**
   * Makes a call that may fail for a reason of its own, such as a locked row or a message that is
   * too large.
   *
   * @return false if it failed
   * @throws RuntimeException if the store cannot be reached at all
   */
  boolean tryCall(String actionDescription, Runnable call) {
    try {
      runTrackingUnansweredTime(call);
      return true;
    } catch (RuntimeException | Error failure) { // the store may be user code
      refreshSummary();
      lastFailedCall =
          new StoreFailure(
              actionDescription + " by " + failure.getClass().getName(), clock.nanos());
      warnOncePerMinute(
          actionDescription, "{} failed to {}, and tries again", actionDescription, failure);
      return false;
    }
  }

  /**
   * Calls the store, and measures how long it has not answered. A failed call does not reset that
   * time.
   */
  private void runTrackingUnansweredTime(Runnable call) {
    unansweredSinceNanos = Math.min(unansweredSinceNanos, clock.nanos());
    call.run();
    unansweredSinceNanos = NO_PENDING_CALL;
  }

  /**
   * Reads the retry store's counts again if that is due or the store was unreachable. Returns when
   * that is next due.
   */
  long refreshSummaryIfDue() {
    if (outage != null || clock.nanos() >= nextSummaryRefreshNanos) {
      refreshSummary();
    }
    return nextSummaryRefreshNanos;
  }

  private void refreshSummary() {
    runTrackingUnansweredTime(() -> summary = keys.summary());
    nextSummaryRefreshNanos =
        clock.nanos()
            + (summary.keys() <= MAX_KEYS_FOR_FREQUENT_COUNT
                ? NANOS_PER_SECOND
                : 10 * NANOS_PER_SECOND);
    if (outage != null) {
      outage = null;
      log.info("{} reaches its retry store again", consumerName);
    }
  }

  boolean isAnswering() {
    return outage == null && clock.nanos() - SLOW_CALL_NANOS < unansweredSinceNanos;
  }

  /** Records and logs that the store cannot be reached. */
  void recordOutage(Throwable failure) {
    StoreFailure before = outage;
    outage =
        new StoreFailure(
            failure.getClass().getName(), before == null ? clock.nanos() : before.atNanos);
    warnOncePerMinute(
        "away",
        "{} cannot reach its retry store: {}",
        "messages that need it stay at the broker, and stored ones wait",
        failure);
  }

  private void warnOncePerMinute(String cause, String format, String detail, Throwable failure) {
    SafeLogging.run(() -> throttledLog.warnFor(cause, format, consumerName, detail, failure));
  }

  /** Counts what this member has stored, until the next count includes it. */
  void addToCounts(int newKeys, int newParkedKeys, int newMessages) {
    Summary was = summary;
    summary =
        new Summary(
            was.keys() + newKeys,
            was.parked() + newParkedKeys,
            was.messages() + newMessages,
            was.oldest(),
            was.overdue());
  }

  long roomForMessages() {
    return settings.maxMessages() - summary.messages();
  }

  long roomForKeys() {
    return settings.maxKeys() - summary.keys();
  }

  long roomForParkedKeys() {
    return settings.maxParkedKeys() - summary.parked();
  }

  /**
   * What makes the consumer DEGRADED, a sentence each.
   *
   * @param failingThreshold how long a message may fail before that is reported
   */
  public List<String> healthReasons(Duration failingThreshold) {
    List<String> reasons = new ArrayList<>();
    addFailureReasons(reasons);
    Summary now = summary;
    if (roomForKeys() <= 0 || roomForMessages() <= 0) {
      reasons.add(
          format(
              "the retry store is full, with %s of %s: further ones wait in memory"
                  + " and stay at the broker. Fix what fails, or raise maxStored",
              Plural.of(now.messages(), "message"), Plural.of(now.keys(), "key")));
    }
    if (now.parked() > 0) {
      String limit =
          settings.maxParkedKeys() > 0 && roomForParkedKeys() <= 0
              ? ", which is the limit of parkKey, so further ones keep being retried"
              : "";
      reasons.add(
          format(
              "%,d %s parked in the retry store%s. Retry, skip or edit: see bowline retries",
              now.parked(), now.parked() == 1 ? "key is" : "keys are", limit));
    }
    long waiting = now.keys() - now.parked();
    if (waiting > 0 && now.oldest().compareTo(failingThreshold) >= 0) {
      reasons.add(
          format(
              "%,d %s for another attempt in the retry store, whose oldest message was stored %s"
                  + " ago. For the reasons, see bowline retries list",
              waiting, waiting == 1 ? "key waits" : "keys wait", formatWholeSeconds(now.oldest())));
    }
    if (now.overdue().compareTo(OVERDUE_THRESHOLD) >= 0) {
      reasons.add(
          "a key in the retry store has been due for "
              + formatWholeSeconds(now.overdue())
              + ": the members are paused, or need more concurrency");
    }
    if (now.oldest().compareTo(settings.degradedAfterMessageAge()) > 0) {
      reasons.add(
          "a message has been in the retry store for "
              + formatWholeSeconds(now.oldest())
              + ", longer than replayedFor: if it is a duplicate, it may take effect twice");
    }
    return reasons;
  }

  private void addFailureReasons(List<String> reasons) {
    long now = clock.nanos();
    long since = unansweredSinceNanos;
    StoreFailure away = outage;
    StoreFailure refused = lastFailedCall;
    String effect = ": messages that need it stay at the broker. The WARNs in the log say why";
    if (away != null) {
      String span = formatWholeSeconds(Duration.ofNanos(now - away.atNanos));
      reasons.add(
          "the retry store has been unreachable for " + span + " by " + away.description + effect);
    } else if (since != NO_PENDING_CALL && now - since >= SLOW_CALL_NANOS) {
      reasons.add(
          "the retry store has not answered for "
              + formatWholeSeconds(Duration.ofNanos(now - since))
              + ": messages that need it stay at the broker. Check its database, its connection"
              + " pool, and locks");
    } else if (refused != null && now - refused.atNanos < FAILED_CALL_REPORTED_FOR_NANOS) {
      reasons.add("the consumer failed to " + refused.description + effect);
    }
  }

  private static String formatWholeSeconds(Duration span) {
    return Durations.format(span.truncatedTo(ChronoUnit.SECONDS));
  }

  private static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
