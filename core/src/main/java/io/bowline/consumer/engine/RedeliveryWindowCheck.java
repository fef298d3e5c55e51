// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import static io.bowline.engine.Durations.words;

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
 * @param copies whether there are copies that a replay brings back
 * @param longestCall how long a call of the handler may last
 */
record RedeliveryWindowCheck(
    Retry retry, Duration longestCall, RedeliveryWindow window, boolean copies) {
  private static final String RETENTION = "the topic's retention, as audited";

  /** Longer durations are capped at this one: 10 years. */
  private static final Duration LONGEST = Duration.ofDays(3_650);

  RedeliveryWindowCheck {
    longestCall = bounded(longestCall);
    window =
        new RedeliveryWindow(
            bounded(window.redelivered()), bounded(window.replayed()), window.audited());
  }

  private static Duration bounded(Duration span) {
    return span.compareTo(LONGEST) < 0 ? span : LONGEST;
  }

  /** How long after it was processed a message may reach its handler again. */
  Duration longest() {
    Duration waiting = window.redelivered().plus(copies ? window.replayed() : Duration.ZERO);
    return waiting.plus(calls()).plus(waits());
  }

  private boolean ends() {
    return retry.limit() < Integer.MAX_VALUE;
  }

  private Duration calls() {
    return longestCall.multipliedBy(ends() ? retry.limit() : 1);
  }

  private Duration waits() {
    return retry.longestWait(ends() ? retry.limit() : 1);
  }

  /** Why a consumer must not start with this handler or store; empty if it may. */
  Optional<String> refusal(Remembers memory) {
    if (memory.remembers().compareTo(longest()) >= 0) {
      return Optional.empty();
    }
    return Optional.of(
        "%s remembers processed messages for %s, but they may be delivered again up to %s later, and would"
                .formatted(memory.memory(), words(memory.remembers()), words(longest()))
            + " then be processed twice: "
            + sum()
            + ". Increase the time that it remembers, or set redeliveredFor and replayedFor to your"
            + " values");
  }

  private String sum() {
    return words(window.redelivered())
        + " from the broker (%s) + ".formatted(window.audited() ? RETENTION : "redeliveredFor")
        + (copies ? words(window.replayed()) + " among dead letters (replayedFor) + " : "")
        + "%s behind an earlier message of the key (%d x %s stuckAfter, and %s of back-offs)"
            .formatted(
                words(calls().plus(waits())),
                ends() ? retry.limit() : 1,
                words(longestCall),
                words(waits()));
  }
}
