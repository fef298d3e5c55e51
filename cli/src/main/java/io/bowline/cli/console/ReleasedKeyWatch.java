// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.OutboxRelays;
import io.bowline.cli.repair.Outboxes;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Waits briefly for what a relay does with a key that was just released. The release alone says
 * little, since the broker may refuse its message again.
 */
record ReleasedKeyWatch(Outboxes outboxes, String outboxName, String keyToken) {
  private static final Duration MAX_WAIT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * @param change the sentence that says what the operator has done
   */
  ChangePlan.Result awaitOutcome(String change) {
    try {
      return OutboxRelays.read(outboxes, outboxName).noneRuns()
          ? notSentYet(change, "No relay runs, so its messages still wait in the outbox.")
          : watchRelay(change);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
      return notSentYet(change, "The console has not waited for a relay.");
    } catch (RuntimeException failed) {
      return notSentYet(change, "It is not known whether they were sent: " + failed.getMessage());
    }
  }

  private ChangePlan.Result watchRelay(String change) throws InterruptedException {
    OutboxStore outbox = outboxes.open(outboxName, null);
    long releasedNanos = System.nanoTime();
    Duration waited = Duration.ZERO;
    while (waited.compareTo(MAX_WAIT) < 0) {
      Threads.pause(Machine.REAL, POLL_INTERVAL);
      waited = Duration.ofNanos(System.nanoTime() - releasedNanos);
      // Read first, since the age leaves out a key that is parked again.
      boolean hasOnlyNewerMessages = outbox.pending().oldest().compareTo(waited.dividedBy(2)) < 0;
      Optional<Parked> again = outbox.findParked(keyToken);
      if (again.isPresent()) {
        return ChangePlan.Result.withoutSuccess(
            "Parked again",
            "%s The key is parked again, for message %s: %s"
                .formatted(change, again.get().messageId(), again.get().reason()));
      }
      if (hasOnlyNewerMessages) {
        return ChangePlan.Result.of(change + " The broker has confirmed the key's messages.");
      }
    }
    return notSentYet(
        change,
        "The outbox has a backlog, so the key may still be parked again. Look at it later.");
  }

  private static ChangePlan.Result notSentYet(String change, String why) {
    return new ChangePlan.Result(change, List.of(why));
  }
}
