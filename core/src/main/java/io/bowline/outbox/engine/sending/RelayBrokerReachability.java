// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a relay with stalled rows leaves its lanes to other relays. Missing confirms may
 * be the fault of one topic, so the relay pings the broker, and counts as cut off while the pings
 * get no answer. If the broker answers but stores nothing, only another relay can show where the
 * fault is, so this relay backs off, twice as long each time. If the others cannot send the stalled
 * rows either, the back-off ends when those rows are gone. The lease thread calls {@link
 * #checkIfMustYieldLanes} and {@link #endBackoffIfCauseIsGone}; any thread may call the other
 * methods.
 */
public final class RelayBrokerReachability {
  /** If the lease is below 5 s, the timeouts for the broker are derived from 5 s instead. */
  private static final long MIN_BASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * Limits the relay's back-off to 16 leases, which also bounds the delay if the other relay fails
   * meanwhile.
   */
  private static final int MAX_BACKOFF_DOUBLINGS = 4;

  private static final String BROKER_UNREACHABLE_MESSAGE =
      "This relay cannot reach its broker, and leaves its lanes to any other relay until it can."
          + " Check the network and the login of this instance: ";
  private static final String NOTHING_STORED_MESSAGE =
      "The broker stores no messages of this relay, which leaves its lanes to any other relay and"
          + " tries again later. If the topic exists, check the permissions of this instance. ";

  private final Connected broker;
  private final Executor pingExecutor;
  private final long baseTimeoutNanos;

  /** The topic with stalled sends for which the broker is being pinged; null if there is none. */
  private @Nullable String stalledTopic;

  /**
   * A topic for which a message was recently confirmed. Every second ping of the broker uses it,
   * since the stalled topic may be the only one that fails.
   */
  private volatile @Nullable String recentlyConfirmedTopic;

  /** Whether a message was confirmed since the last check, and when the first one was. */
  private volatile boolean confirmedSinceCheck;

  private volatile long firstConfirmSinceCheckNanos;
  private boolean pingsConfirmedTopicNext;
  private long pingsUnansweredSinceNanos;
  private long stalledSinceNanos;
  private long backoffUntilNanos;
  private int backoffDoublings;
  private long backoffSinceNanos;

  /** The rows that caused the relay's back-off were appended before this time. */
  private long stalledRowsAppendedBeforeNanos;

  /**
   * Whether the stalled rows still waited one lease after this relay had left them to other relays.
   */
  private boolean otherRelaysFailToo;

  private volatile boolean retryRequested;
  private volatile boolean pingAnswered;
  private volatile boolean pinging;
  private volatile String pingFailureCause = "no answer";
  private volatile @Nullable String reasonToYieldLanes;

  public RelayBrokerReachability(
      Connected broker, Executor pingExecutor, Duration lease, long now) {
    this.broker = broker;
    this.pingExecutor = pingExecutor;
    this.baseTimeoutNanos = Math.max(MIN_BASE_TIMEOUT_NANOS, lease.toNanos());
    firstConfirmSinceCheckNanos = backoffUntilNanos = now;
  }

  public void recordConfirm(String topic, long nowNanos) {
    if (!confirmedSinceCheck) { // a volatile write for each confirm would be slow
      recentlyConfirmedTopic = topic;
      firstConfirmSinceCheckNanos = nowNanos;
      confirmedSinceCheck = true;
    }
  }

  /**
   * Starts a ping if one is due, and returns whether the relay should leave its lanes.
   *
   * @param newestStall the stall that began last; null if there is none, or no other relay to help
   */
  public boolean checkIfMustYieldLanes(@Nullable RelaySendStall newestStall, long nowNanos) {
    if (retryRequested) {
      retryRequested = false;
      endBackoff(nowNanos);
    }
    if (confirmedSinceCheck) {
      confirmedSinceCheck = false;
      stalledTopic = null;
      endBackoff(nowNanos);
    }
    if (pingAnswered || stalledTopic == null) {
      pingAnswered = false;
      pingsConfirmedTopicNext = true;
      pingsUnansweredSinceNanos = nowNanos;
    }
    boolean lost = nowNanos - pingsUnansweredSinceNanos >= 2 * baseTimeoutNanos / 3;
    stalledSinceNanos = lost || stalledTopic == null ? nowNanos : stalledSinceNanos;
    if (lost) {
      backoffUntilNanos = nowNanos;
      reasonToYieldLanes = BROKER_UNREACHABLE_MESSAGE + pingFailureCause;
    } else if (newestStall == null
        || firstConfirmSinceCheckNanos - newestStall.sinceNanos()
            > RelayDestination.STALLED_AFTER_NANOS) {
      stalledTopic = null; // a confirm during a stall shows that only its topic or key fails
    } else if (nowNanos - stalledSinceNanos < 2 * baseTimeoutNanos) {
      stalledTopic = newestStall.destination().topic();
    } else {
      backoffDoublings = Math.min(backoffDoublings + 1, MAX_BACKOFF_DOUBLINGS);
      backoffUntilNanos = nowNanos + (baseTimeoutNanos << backoffDoublings);
      backoffSinceNanos = nowNanos;
      stalledRowsAppendedBeforeNanos =
          otherRelaysFailToo
              ? stalledRowsAppendedBeforeNanos
              : stalledSinceNanos + RelayDestination.STALLED_AFTER_NANOS;
      reasonToYieldLanes = NOTHING_STORED_MESSAGE + newestStall.describe(nowNanos);
      stalledTopic = null;
    }
    reasonToYieldLanes = lost || nowNanos - backoffUntilNanos < 0 ? reasonToYieldLanes : null;
    String topic = stalledTopic;
    if (topic != null && !pinging) {
      pinging = true;
      String asked =
          pingsConfirmedTopicNext
              ? Objects.requireNonNullElse(recentlyConfirmedTopic, topic)
              : topic;
      pingsConfirmedTopicNext = !pingsConfirmedTopicNext;
      pingExecutor.execute(() -> pingBroker(asked));
    }
    return reasonToYieldLanes != null;
  }

  /**
   * Ends the relay's back-off if its cause was not in this relay, and is gone.
   *
   * @param oldestRowAge asks the store for the age of its oldest row; called only during a back-off
   */
  public void endBackoffIfCauseIsGone(Supplier<Duration> oldestRowAge, long nowNanos) {
    if (nowNanos - backoffUntilNanos >= 0) {
      return;
    }
    if (oldestRowAge.get().compareTo(Duration.ofNanos(nowNanos - stalledRowsAppendedBeforeNanos))
        >= 0) {
      otherRelaysFailToo |= nowNanos - backoffSinceNanos >= baseTimeoutNanos;
    } else if (otherRelaysFailToo) {
      endBackoff(nowNanos);
    }
  }

  /** Makes the next check end the relay's back-off. */
  public void retryNow() {
    retryRequested = true;
  }

  private void endBackoff(long nowNanos) {
    backoffDoublings = 0;
    backoffUntilNanos = nowNanos;
    otherRelaysFailToo = false;
  }

  private void pingBroker(String topic) {
    try {
      broker.transport().ping(topic);
      pingAnswered = true;
    } catch (RuntimeException | Error failure) {
      // A missing topic counts as an answer; a refused login counts as a lost connection.
      if (failure instanceof TransportException refusal
          && refusal.verdict() == Verdict.REFUSED
          && broker.state().away().isEmpty()) {
        pingAnswered = true;
      }
      pingFailureCause = RelaySendStall.causeOf(failure);
    } finally {
      pinging = false;
    }
  }

  /** Why the relay should leave its lanes, for its health; empty if it should keep them. */
  public Optional<String> reasonToYieldLanes() {
    return Optional.ofNullable(reasonToYieldLanes);
  }
}
