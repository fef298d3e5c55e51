// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.retrystore.RetryStoreThread.LoopCallbacks;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The store's thread outlasts an outage, and ends only when it has saved what it can. */
class RetryStoreThreadTest {
  private static final Duration YEAR = Duration.ofDays(365);

  private final SteppedMember member = new SteppedMember();
  private final RetryStoreThread thread = new RetryStoreThread(member.components);
  private final AtomicInteger rounds = new AtomicInteger();
  private final AtomicInteger roundsWhileAway = new AtomicInteger();

  @AfterEach
  void close() {
    thread.close(Duration.ZERO);
    member.close();
  }

  /** The store is away in this many rounds. Later ones ask for the next after an hour. */
  private void start(int failing, BooleanSupplier saved, BooleanSupplier running) {
    LongSupplier round =
        () -> {
          if (rounds.incrementAndGet() <= failing) {
            throw new IllegalStateException("the database is away");
          }
          return member.components.clock().nanos() + SteppedMember.HOUR.toNanos();
        };
    thread.start(new LoopCallbacks(round, roundsWhileAway::incrementAndGet, saved, running));
  }

  @Test
  void aRoundBeginsWhenItIsDue() {
    member.pass(YEAR);
    start(0, () -> true, () -> false);
    Await.until("it waits", member.machine::isPolling);

    member.pass(SteppedMember.HOUR);

    Await.until("the next round has begun", () -> rounds.get() == 2);
    assertEquals(0, roundsWhileAway.get());
  }

  @Test
  void closingTriesAFailedSaveAgain() {
    start(1, () -> rounds.get() > 1, () -> false);
    Await.until("the outage is reported", () -> !member.components.state().isAnswering());

    member.machine.runUntilDone(() -> thread.close(YEAR));

    assertTrue(rounds.get() > 1);
    assertEquals(1, roundsWhileAway.get());
  }

  @Test
  void closingWaitsForAStoreThatIsAwayOnlyWhileACallRuns() {
    start(Integer.MAX_VALUE, () -> false, () -> rounds.get() < 5);

    member.machine.runUntilDone(() -> thread.close(YEAR));

    assertTrue(rounds.get() >= 5, rounds + " rounds");
  }
}
