// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import static io.bowline.engine.Durations.format;

import io.bowline.consumer.engine.settings.RedeliveryWindow;
import io.bowline.dedupe.Remembers;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Optional;

/**
 * Checks that a processed message is remembered for as long as it may be delivered again. It may
 * wait at the broker, or among the dead letters and then at the broker, and then behind an earlier
 * message of its key that uses up its attempts. If those attempts are unlimited, only one counts:
 * behind a message that never succeeds, nothing was processed that could be delivered again. Pure.
 *
 * @param hasReplayableCopies whether there are copies that a replay brings back
 * @param maxHandlerDuration how long a call of the handler may last
 */
record RedeliveryWindowCheck(
    Retry retry,
    Duration maxHandlerDuration,
    RedeliveryWindow window,
    boolean hasReplayableCopies) {
  private static final String AUDITED_RETENTION_TEXT = "the topic's retention, as audited";

  /** Longer durations are capped at this one: 10 years. */
  private static final Duration MAX_DURATION = Duration.ofDays(3_650);

  RedeliveryWindowCheck {
    maxHandlerDuration = capDuration(maxHandlerDuration);
    window =
        new RedeliveryWindow(
            capDuration(window.redeliveredFor()),
            capDuration(window.replayedFor()),
            window.isFromAudit());
  }

  private static Duration capDuration(Duration span) {
    return span.compareTo(MAX_DURATION) < 0 ? span : MAX_DURATION;
  }

  /** How long after it was processed a message may reach its handler again. */
  Duration maxRedeliveryDelay() {
    Duration waiting =
        window.redeliveredFor().plus(hasReplayableCopies ? window.replayedFor() : Duration.ZERO);
    return waiting.plus(totalCallTime()).plus(totalBackoffTime());
  }

  private boolean hasAttemptLimit() {
    return retry.limit() < Integer.MAX_VALUE;
  }

  private Duration totalCallTime() {
    return maxHandlerDuration.multipliedBy(hasAttemptLimit() ? retry.limit() : 1);
  }

  private Duration totalBackoffTime() {
    return retry.longestWait(hasAttemptLimit() ? retry.limit() : 1);
  }

  /** Why a consumer must not start with this handler or store; empty if it may. */
  Optional<String> findRefusalReason(Remembers deduplicator) {
    if (deduplicator.remembers().compareTo(maxRedeliveryDelay()) >= 0) {
      return Optional.empty();
    }
    return Optional.of(
        "%s remembers processed messages for %s, but they may be delivered again up to %s later, and would"
                .formatted(
                    deduplicator.memory(),
                    format(deduplicator.remembers()),
                    format(maxRedeliveryDelay()))
            + " then be processed twice: "
            + describeDelayParts()
            + ". "
            + describeRemedy());
  }

  private String describeRemedy() {
    if (!window.isFromAudit()) {
      return "Increase the time that it remembers, or set redeliveredFor and replayedFor to your"
          + " values";
    }
    // The time to remember must also cover the rounding of the retention.
    long retentionDays = roundUpToDays(window.redeliveredFor());
    long daysToRemember =
        retentionDays + roundUpToDays(maxRedeliveryDelay().minus(window.redeliveredFor()));
    return ("Set remembers to %1$s d and redeliveredFor to %2$s d (for an inbox in Spring Boot"
            + " bowline.inbox.remembers=%1$sd and bowline.listener.redelivered-for=%2$sd)")
        .formatted(daysToRemember, retentionDays);
  }

  private static long roundUpToDays(Duration span) {
    return span.plusDays(1).minusNanos(1).toDays();
  }

  private String describeDelayParts() {
    return format(window.redeliveredFor())
        + " from the broker (%s) + "
            .formatted(window.isFromAudit() ? AUDITED_RETENTION_TEXT : "redeliveredFor")
        + (hasReplayableCopies
            ? format(window.replayedFor()) + " among dead letters (replayedFor) + "
            : "")
        + "%s behind an earlier message of the key (%d x %s stuckAfter, and %s of back-offs)"
            .formatted(
                format(totalCallTime().plus(totalBackoffTime())),
                hasAttemptLimit() ? retry.limit() : 1,
                format(maxHandlerDuration),
                format(totalBackoffTime()));
  }
}
