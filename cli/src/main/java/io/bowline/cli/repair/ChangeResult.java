// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What has come of an applied change. If it has no warnings, the change was applied completely.
 *
 * @param setback the title for a change that was made and has not helped; null for any other
 */
public record ChangeResult(String summary, List<String> warnings, @Nullable String setback) {
  private static final Duration MAX_WAIT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  public ChangeResult(String summary, List<String> warnings) {
    this(summary, warnings, null);
  }

  public static ChangeResult of(String summary) {
    return new ChangeResult(summary, List.of());
  }

  static ChangeResult setback(String title, String summary) {
    return new ChangeResult(summary, List.of(), title);
  }

  static ChangeResult unknown(String why) {
    return new ChangeResult("", List.of(why));
  }

  /** Puts the sentence that says what the operator has done before the summary. */
  public ChangeResult after(String change) {
    return new ChangeResult((change + " " + summary).strip(), warnings, setback);
  }

  /**
   * Waits up to 15 s for what a service does with a change, since the change alone says little.
   *
   * @param probe gets the time that has passed, and is empty while the outcome is open
   */
  static ChangeResult await(
      Function<Duration, Optional<ChangeResult>> probe, ChangeResult ifStillOpen) {
    long startNanos = System.nanoTime();
    try {
      for (Duration waited = Duration.ZERO; waited.compareTo(MAX_WAIT) < 0; ) {
        Threads.pause(Machine.REAL, POLL_INTERVAL);
        waited = Duration.ofNanos(System.nanoTime() - startNanos);
        Optional<ChangeResult> outcome = probe.apply(waited);
        if (outcome.isPresent()) {
          return outcome.get();
        }
      }
      return ifStillOpen;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return unknown("The wait for the outcome was interrupted.");
    } catch (RuntimeException failed) {
      return unknown("The outcome is not known: " + failed.getMessage());
    }
  }
}
