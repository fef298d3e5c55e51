// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static io.bowline.consumer.engine.health.HealthSnapshot.formatDuration;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.admission.CallAdmissionGate.BlockReason;
import io.bowline.consumer.engine.health.HealthSnapshot.BlockingMessage;
import io.bowline.consumer.engine.health.HealthSnapshot.ParentLaneWait;
import io.bowline.consumer.engine.health.HealthSnapshot.PollingPhase;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Derives the health of a consumer from its state. Pure. */
final class ConsumerHealthEvaluator {
  /** This many failed calls in a row are reported. */
  static final int CONSECUTIVE_FAILURE_THRESHOLD = 10;

  /**
   * This many losses of lanes within 10 min are reported: a single one is normal when a broker
   * restarts.
   */
  static final int LANE_LOSS_THRESHOLD = 3;

  /**
   * A health reason names at most this many newly added lanes that wait for their old lanes to be
   * finished.
   */
  private static final int MAX_LISTED_FENCED_LANES = 8;

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /** A failure to read that is over sooner is not reported: leaders change, connections return. */
  private static final long READ_FAILURE_GRACE_NANOS = 3 * NANOS_PER_SECOND;

  /** An attempt to join, with the back-off before it, normally ends within this time. */
  private static final long MAX_JOIN_NANOS = 120 * NANOS_PER_SECOND;

  private final long stuckAfterNanos;

  /** How long messages may stand still before that is reported. */
  private final long stallThresholdNanos;

  /**
   * Creates the rules, with thresholds that allow for a rate limit.
   *
   * @param stuckAfterNanos in nanoseconds
   * @param twoCallIntervalNanos the time of two calls under a rate limit, in nanoseconds; otherwise
   *     0
   */
  ConsumerHealthEvaluator(long stuckAfterNanos, long twoCallIntervalNanos) {
    this.stuckAfterNanos = Math.max(stuckAfterNanos, twoCallIntervalNanos);
    this.stallThresholdNanos = Math.max(stallThresholdNanos(stuckAfterNanos), twoCallIntervalNanos);
  }

  static long stallThresholdNanos(long stuckAfterNanos) {
    return Math.max(stuckAfterNanos / 10, Math.min(stuckAfterNanos, 30 * NANOS_PER_SECOND));
  }

  Health evaluate(HealthSnapshot snapshot, long nowNanos) {
    HealthSnapshot.PollLoopState loop = snapshot.pollLoop();
    if (loop.phase() == PollingPhase.CLOSED) {
      return new Health(Status.CLOSED, List.of("it was closed"));
    }
    if (loop.phase() == PollingPhase.DIED) {
      return healthAfterThreadDied("its polling thread", String.valueOf(loop.failureText()));
    }
    List<String> stuck = new ArrayList<>();
    List<String> degraded = new ArrayList<>();
    addBlockedDeliveryReasons(snapshot, nowNanos, degraded);
    addBufferedMessageReasons(snapshot.bufferedMessages(), nowNanos, stuck, degraded);
    addPollingReasons(loop, nowNanos, stuck, degraded);
    addProgressReasons(snapshot, nowNanos, stuck, degraded);
    addCallFailureReasons(snapshot.recentCalls(), nowNanos, degraded);
    degraded.addAll(snapshot.externalReasons());
    if (snapshot.recentLaneLosses() >= LANE_LOSS_THRESHOLD) {
      degraded.add(
          "lanes were lost "
              + snapshot.recentLaneLosses()
              + " times within 10 min, and their messages redelivered each time. The WARNs in the"
              + " log say why");
    }
    Status status =
        stuck.isEmpty() ? degraded.isEmpty() ? Status.UP : Status.DEGRADED : Status.STUCK;
    stuck.addAll(degraded);
    return new Health(status, stuck);
  }

  private void addBlockedDeliveryReasons(
      HealthSnapshot snapshot, long nowNanos, List<String> degradedReasons) {
    if (snapshot.gate().pause() == null && snapshot.gate().openCircuit() == null) {
      BlockedLaneFormatter.addHealthReasons(
          snapshot.deliveryObstacles().blockedLanes(), nowNanos, degradedReasons);
    }
    BlockReason unreadable = snapshot.deliveryObstacles().readFailure();
    if (unreadable != null
        && nowNanos - unreadable.sinceNanos()
            >= Math.min(READ_FAILURE_GRACE_NANOS, stuckAfterNanos)) {
      degradedReasons.add(
          "reading has been failing for "
              + formatDuration(nowNanos - unreadable.sinceNanos())
              + ": "
              + unreadable.reason());
    }
    addLaneGrowthWaitReasons(snapshot.deliveryObstacles().fencedLanes(), nowNanos, degradedReasons);
  }

  private void addLaneGrowthWaitReasons(
      Map<Integer, ParentLaneWait> fenced, long nowNanos, List<String> degradedReasons) {
    List<String> waits = new ArrayList<>();
    fenced.forEach((lane, fence) -> {
      if (nowNanos - fence.sinceNanos() >= Math.min(READ_FAILURE_GRACE_NANOS, stuckAfterNanos)) {
        waits.add(
            "lane %d has been waiting for lane %d for %s"
                .formatted(
                    lane, fence.parentLane(), formatDuration(nowNanos - fence.sinceNanos())));
      }
    });
    if (!waits.isEmpty()) {
      int more = waits.size() - MAX_LISTED_FENCED_LANES;
      degradedReasons.add(
          "the topic has grown, and "
              + String.join(", ", waits.subList(0, Math.min(waits.size(), MAX_LISTED_FENCED_LANES)))
              + (more > 0 ? ", and " + more + " more lanes wait" : "")
              + ": a new lane starts when the group has finished the older messages of its keys");
    }
  }

  private void addBufferedMessageReasons(
      HealthSnapshot.InMemorySummary held,
      long nowNanos,
      List<String> stuckReasons,
      List<String> degradedReasons) {
    BlockingMessage running = held.longestRunning();
    if (running != null && nowNanos - running.sinceNanos() >= stuckAfterNanos) {
      stuckReasons.add(
          "the handler of "
              + running.messageDescription()
              + " has been at work for "
              + formatDuration(nowNanos - running.sinceNanos())
              + describeLaterMessages(running)
              + ". See what it waits for in a thread dump; a longer stuckAfter is for handlers that"
              + " may take so long");
    }
    BlockingMessage failing = held.longestFailing();
    if (failing != null && nowNanos - failing.sinceNanos() >= stallThresholdNanos) {
      degradedReasons.add(
          failing.messageDescription()
              + " has been failing for "
              + formatDuration(nowNanos - failing.sinceNanos())
              + ", in "
              + failing.failedCalls()
              + " calls"
              + describeLaterMessages(failing)
              + ". The log has the reason");
    }
    if (held.unconfirmedDeadLetters() > 0) {
      degradedReasons.add(
          held.unconfirmedDeadLetters() == 1
              ? "the dead letter of 1 message is not confirmed: it stays at the broker, and its key"
                  + " waits. The WARNs in the log say why"
              : String.format(
                  Locale.ROOT,
                  "the dead letters of %,d messages are not confirmed: these messages stay at the"
                      + " broker, and their keys wait. The WARNs in the log say why",
                  held.unconfirmedDeadLetters()));
    }
  }

  private static String describeLaterMessages(BlockingMessage blockingMessage) {
    return blockingMessage.laterMessageCount() == 0
        ? ""
        : String.format(
            Locale.ROOT,
            "; %,d later messages of its lane were taken since, and a crash may repeat them",
            blockingMessage.laterMessageCount());
  }

  /** The health of a consumer that has lost a thread by an exception of this class. */
  static Health healthAfterThreadDied(String thread, String failureClassName) {
    String advice = ", see the ERROR in the log. Restart the service, or replace this consumer";
    return new Health(Status.STUCK, List.of(thread + " died of " + failureClassName + advice));
  }

  private void addPollingReasons(
      HealthSnapshot.PollLoopState loop,
      long nowNanos,
      List<String> stuckReasons,
      List<String> degradedReasons) {
    long silent = nowNanos - loop.lastPollNanos();
    if (loop.phase() == PollingPhase.JOINING) {
      // The consumer is STUCK only if an attempt to join hangs. If the attempts fail, those of
      // a restarted process would fail too.
      (nowNanos - loop.lastJoinAttemptNanos() >= Math.max(stuckAfterNanos, MAX_JOIN_NANOS)
              ? stuckReasons
              : degradedReasons)
          .add(
              "the subscription broke by "
                  + loop.failureText()
                  + ", and joining the group anew has taken "
                  + formatDuration(silent)
                  + " so far. The WARNs in the log say what was seen");
    } else if (loop.phase() == PollingPhase.WORKING && silent >= stuckAfterNanos) {
      stuckReasons.add(
          "the broker's client has not returned from a poll for "
              + formatDuration(silent)
              + ". See the thread bowline-poll-… in a thread dump, and the broker");
    }
  }

  private void addProgressReasons(
      HealthSnapshot snapshot,
      long nowNanos,
      List<String> stuckReasons,
      List<String> degradedReasons) {
    CallAdmissionGate.State gate = snapshot.gate();
    BlockReason paused = gate.pause();
    if (paused != null) {
      degradedReasons.add(
          "paused for " + formatDuration(nowNanos - paused.sinceNanos()) + ": " + paused.reason());
    }
    BlockReason postponed = snapshot.recentCalls().postponement();
    BlockReason broken = gate.openCircuit();
    if (broken != null) {
      degradedReasons.add(
          "messages have been held back for "
              + formatDuration(nowNanos - broken.sinceNanos())
              + ", since "
              + Objects.requireNonNullElse(snapshot.recentCalls().failedStore(), "the handler")
              + " failed again and again by "
              + broken.reason()
              + ". One is tried now and then"
              + (gate.isPastOutageLimit()
                  ? ". " + CallAdmissionGate.LONG_OPEN_CIRCUIT_ADVICE
                  : ""));
    } else if (paused == null
        && postponed == null
        && snapshot.bufferedMessages().unconfirmedDeadLetters() == 0) {
      addStallReason(
          snapshot.bufferedMessages(),
          nowNanos - lastProgressNanos(snapshot),
          stuckReasons,
          degradedReasons);
    }
  }

  /**
   * The consumer is STUCK only if nothing explains why no message is acknowledged, since a restart
   * ends no back-off or outage.
   */
  private void addStallReason(
      HealthSnapshot.InMemorySummary held,
      long standstillNanos,
      List<String> stuckReasons,
      List<String> degradedReasons) {
    if (held.messages() == 0 || standstillNanos < stallThresholdNanos) {
      return;
    }
    String none =
        held.messages() == 1
            ? "the only message in memory was not acknowledged for "
                + formatDuration(standstillNanos)
            : String.format(
                Locale.ROOT,
                "none of the %,d messages in memory was acknowledged for %s",
                held.messages(),
                formatDuration(standstillNanos));
    if (held.messagesAwaitingGapStore() > 0) {
      degradedReasons.add(
          none + ": handled ones wait for the gap store. The WARNs in the log say why");
    } else if (held.keysAwaitingRetryStore() > 0) {
      degradedReasons.add(none + ": their keys wait for the retry store");
    } else if (held.longestFailing() != null) {
      degradedReasons.add(none + ": they fail, or wait behind one that does");
    } else if (held.longestRunning() != null) {
      degradedReasons.add(none + ": no call of the handler has returned");
    } else {
      (standstillNanos >= stuckAfterNanos ? stuckReasons : degradedReasons).add(none);
    }
  }

  /**
   * Adds the health reasons for postponed messages, and for repeated failures of the handler or a
   * store. A few failures of a store are mentioned only to explain other reasons.
   */
  private static void addCallFailureReasons(
      HealthSnapshot.RecentCalls calls, long nowNanos, List<String> degradedReasons) {
    BlockReason postponed = calls.postponement();
    if (postponed != null && calls.failedStore() != null && calls.consecutiveFailures() > 0) {
      degradedReasons.add(
          "%s has been failing for %s by %s. Messages wait for it, and no attempt is spent; the log has the reason"
              .formatted(
                  calls.failedStore(),
                  formatDuration(nowNanos - postponed.sinceNanos()),
                  calls.lastFailureClass()));
      return;
    }
    if (postponed != null) {
      degradedReasons.add(
          "its handler has been postponing messages for "
              + formatDuration(nowNanos - postponed.sinceNanos())
              + " by "
              + postponed.reason()
              + ". They are kept, and no attempt is spent; the log has the reason");
    }
    if (calls.failedStore() != null
        && (calls.consecutiveFailures() >= CONSECUTIVE_FAILURE_THRESHOLD
            || (calls.consecutiveFailures() > 0 && !degradedReasons.isEmpty()))) {
      degradedReasons.add(
          "%s fails by %s. Messages wait for it, and no attempt is spent; the log has the reason"
              .formatted(calls.failedStore(), calls.lastFailureClass()));
    } else if (calls.consecutiveFailures() >= CONSECUTIVE_FAILURE_THRESHOLD) {
      degradedReasons.add(
          String.format(
              Locale.ROOT,
              "the last %,d calls of the handler all failed, at last by %s",
              calls.consecutiveFailures(),
              calls.lastFailureClass()));
    }
  }

  private static long lastProgressNanos(HealthSnapshot snapshot) {
    long any =
        Math.max(
            snapshot.pollLoop().lastSettledNanos(),
            snapshot.bufferedMessages().nonEmptySinceNanos());
    return Math.max(any, snapshot.gate().admittingSinceNanos());
  }
}
