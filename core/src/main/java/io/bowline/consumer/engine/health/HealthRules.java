// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static io.bowline.consumer.engine.health.HealthSnapshot.span;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.admission.Gate.Obstacle;
import io.bowline.consumer.engine.health.HealthSnapshot.Fenced;
import io.bowline.consumer.engine.health.HealthSnapshot.Phase;
import io.bowline.consumer.engine.health.HealthSnapshot.Place;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Derives the health of a consumer from its state. Pure. */
final class HealthRules {
  /** This many failed calls in a row are reported. */
  static final int MANY_FAILURES = 10;

  /**
   * This many losses of lanes within 10 min are reported: a single one is normal when a broker
   * restarts.
   */
  static final int MANY_LOSSES = 3;

  /** The most lanes waiting at a fence that a reason names. */
  private static final int MOST_FENCES = 8;

  private static final long SECOND = 1_000_000_000;

  /** A failure to read that is over sooner is not reported: leaders change, connections return. */
  private static final long UNREADABLE = 3 * SECOND;

  /** An attempt to join, with the back-off before it, normally ends within this time. */
  private static final long LONGEST_JOIN = 120 * SECOND;

  private final long stuckAfter;

  /** How long messages may stand still before that is reported. */
  private final long standstill;

  /**
   * Creates the rules, with thresholds that allow for a rate limit.
   *
   * @param stuckAfter in nanoseconds
   * @param pace the time of two calls under a rate limit, in nanoseconds; otherwise 0
   */
  HealthRules(long stuckAfter, long pace) {
    this.stuckAfter = Math.max(stuckAfter, pace);
    this.standstill = Math.max(standstill(stuckAfter), pace);
  }

  static long standstill(long stuckAfter) {
    return Math.max(stuckAfter / 10, Math.min(stuckAfter, 30 * SECOND));
  }

  Health of(HealthSnapshot snapshot, long now) {
    HealthSnapshot.Loop loop = snapshot.loop();
    if (loop.phase() == Phase.CLOSED) {
      return new Health(Status.CLOSED, List.of("it was closed"));
    }
    if (loop.phase() == Phase.DIED) {
      return died("its polling thread", String.valueOf(loop.trouble()));
    }
    List<String> stuck = new ArrayList<>();
    List<String> degraded = new ArrayList<>();
    flow(snapshot, now, degraded);
    messages(snapshot.held(), now, stuck, degraded);
    polling(loop, now, stuck, degraded);
    progress(snapshot, now, stuck, degraded);
    calls(snapshot.calls(), now, degraded);
    degraded.addAll(snapshot.outside());
    if (snapshot.losses() >= MANY_LOSSES) {
      degraded.add(
          "lanes were lost "
              + snapshot.losses()
              + " times within 10 min, and their messages redelivered each time. The WARNs in the"
              + " log say why");
    }
    Status status =
        stuck.isEmpty() ? degraded.isEmpty() ? Status.UP : Status.DEGRADED : Status.STUCK;
    stuck.addAll(degraded);
    return new Health(status, stuck);
  }

  private void flow(HealthSnapshot snapshot, long now, List<String> degraded) {
    if (snapshot.gate().paused() == null && snapshot.gate().broken() == null) {
      WaitingLaneText.describe(snapshot.flow().lanes(), now, degraded);
    }
    Obstacle unreadable = snapshot.flow().unreadable();
    if (unreadable != null && now - unreadable.since() >= Math.min(UNREADABLE, stuckAfter)) {
      degraded.add(
          "reading has been failing for "
              + span(now - unreadable.since())
              + ": "
              + unreadable.why());
    }
    fences(snapshot.flow().fenced(), now, degraded);
  }

  private void fences(Map<Integer, Fenced> fenced, long now, List<String> degraded) {
    List<String> waits = new ArrayList<>();
    fenced.forEach(
        (lane, fence) -> {
          if (now - fence.since() >= Math.min(UNREADABLE, stuckAfter)) {
            waits.add(
                "lane %d has been waiting for lane %d for %s"
                    .formatted(lane, fence.parent(), span(now - fence.since())));
          }
        });
    if (!waits.isEmpty()) {
      int more = waits.size() - MOST_FENCES;
      degraded.add(
          "the topic has grown, and "
              + String.join(", ", waits.subList(0, Math.min(waits.size(), MOST_FENCES)))
              + (more > 0 ? ", and " + more + " more lanes wait" : "")
              + ": a new lane starts when the group has finished the older messages of its keys");
    }
  }

  private void messages(
      HealthSnapshot.Held held, long now, List<String> stuck, List<String> degraded) {
    Place running = held.running();
    if (running != null && now - running.since() >= stuckAfter) {
      stuck.add(
          "the handler of "
              + running.message()
              + " has been at work for "
              + span(now - running.since())
              + behind(running)
              + ". See what it waits for in a thread dump; a longer stuckAfter is for handlers that"
              + " may take so long");
    }
    Place failing = held.failing();
    if (failing != null && now - failing.since() >= standstill) {
      degraded.add(
          failing.message()
              + " has been failing for "
              + span(now - failing.since())
              + ", in "
              + failing.calls()
              + " calls"
              + behind(failing)
              + ". The log has the reason");
    }
    if (held.undelivered() > 0) {
      degraded.add(
          held.undelivered() == 1
              ? "the dead letter of 1 message is not confirmed: it stays at the broker, and its key"
                  + " waits. The WARNs in the log say why"
              : String.format(
                  Locale.ROOT,
                  "the dead letters of %,d messages are not confirmed: these messages stay at the"
                      + " broker, and their keys wait. The WARNs in the log say why",
                  held.undelivered()));
    }
  }

  private static String behind(Place place) {
    return place.behind() == 0
        ? ""
        : String.format(
            Locale.ROOT,
            "; %,d later messages of its lane were taken since, which all come again after a crash"
                + " where a lane is acknowledged from its beginning",
            place.behind());
  }

  /** The health of a consumer that has lost a thread by an exception of this class. */
  static Health died(String thread, String failure) {
    String advice = ", see the ERROR in the log. Close this consumer and start another";
    return new Health(Status.STUCK, List.of(thread + " died of " + failure + advice));
  }

  private void polling(
      HealthSnapshot.Loop loop, long now, List<String> stuck, List<String> degraded) {
    long silent = now - loop.polled();
    if (loop.phase() == Phase.JOINING) {
      // While the broker answers each attempt, a new process would get the same answer.
      (now - loop.triedToJoin() >= Math.max(stuckAfter, LONGEST_JOIN) ? stuck : degraded)
          .add(
              "the subscription broke by "
                  + loop.trouble()
                  + ", and joining the group anew has taken "
                  + span(silent)
                  + " so far. The WARNs in the log say what was seen");
    } else if (loop.phase() == Phase.WORKING && silent >= stuckAfter) {
      stuck.add(
          "the broker's client has not returned from a poll for "
              + span(silent)
              + ". See the thread bowline-poll-… in a thread dump, and the broker");
    }
  }

  private void progress(
      HealthSnapshot snapshot, long now, List<String> stuck, List<String> degraded) {
    Gate.State gate = snapshot.gate();
    Obstacle paused = gate.paused();
    if (paused != null) {
      degraded.add("paused for " + span(now - paused.since()) + ": " + paused.why());
    }
    Obstacle postponed = snapshot.calls().postponed();
    Obstacle broken = gate.broken();
    if (broken != null) {
      degraded.add(
          "messages have been held back for "
              + span(now - broken.since())
              + ", since "
              + Objects.requireNonNullElse(snapshot.calls().store(), "the handler")
              + " failed again and again by "
              + broken.why()
              + ". One is tried now and then"
              + (gate.overdue() ? ". " + Gate.OVERDUE_ADVICE : ""));
    } else if (paused == null && postponed == null && snapshot.held().undelivered() == 0) {
      acknowledgements(snapshot.held(), now - lastProgress(snapshot), stuck, degraded);
    }
  }

  /**
   * The consumer is STUCK only if nothing explains why no message is acknowledged, since a restart
   * ends no back-off or outage.
   */
  private void acknowledgements(
      HealthSnapshot.Held held, long still, List<String> stuck, List<String> degraded) {
    if (held.messages() == 0 || still < standstill) {
      return;
    }
    String none =
        held.messages() == 1
            ? "the only message in memory was not acknowledged for " + span(still)
            : String.format(
                Locale.ROOT,
                "none of the %,d messages in memory was acknowledged for %s",
                held.messages(),
                span(still));
    if (held.unsaved() > 0) {
      degraded.add(none + ": handled ones wait for the gap store. The WARNs in the log say why");
    } else if (held.unstored() > 0) {
      degraded.add(none + ": their keys wait for the retry store");
    } else if (held.failing() != null) {
      degraded.add(none + ": they fail, or wait behind one that does");
    } else if (held.running() != null) {
      degraded.add(none + ": no call of the handler has returned");
    } else {
      (still >= stuckAfter ? stuck : degraded).add(none);
    }
  }

  /** A few failures of a store degrade nothing, but may explain the other reasons. */
  private static void calls(HealthSnapshot.Calls calls, long now, List<String> degraded) {
    Obstacle postponed = calls.postponed();
    if (postponed != null) {
      degraded.add(
          "its handler has been postponing messages for "
              + span(now - postponed.since())
              + " by "
              + postponed.why()
              + ". They are kept, and no attempt is spent; the log has the reason");
    }
    if (calls.store() != null
        && (calls.failures() >= MANY_FAILURES || (calls.failures() > 0 && !degraded.isEmpty()))) {
      degraded.add(
          "%s fails by %s. Messages wait for it, and no attempt is spent; the log has the reason"
              .formatted(calls.store(), calls.last()));
    } else if (calls.failures() >= MANY_FAILURES) {
      degraded.add(
          String.format(
              Locale.ROOT,
              "the last %,d calls of the handler all failed, at last by %s",
              calls.failures(),
              calls.last()));
    }
  }

  private static long lastProgress(HealthSnapshot snapshot) {
    long any = Math.max(snapshot.loop().settled(), snapshot.held().since());
    return Math.max(any, snapshot.gate().open());
  }
}
