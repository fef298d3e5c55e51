// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.Threads;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.jdbc.engine.sql.watch.StagedOpening;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the opening of a handler that is slow to use its connection. Only its inbox row makes a new
 * owner of the message wait for that call. One timer serves many calls. Thread-safe.
 */
final class OverdueOpenings {
  private static final Logger log = LoggerFactory.getLogger(OverdueOpenings.class);

  /** An opening is sent after one to two of these. */
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private List<Staged> sinceLastTimer = new ArrayList<>();

  private record Staged(ConnectionWatch watch, StagedOpening opening) {}

  synchronized void add(ConnectionWatch watch, StagedOpening opening) {
    if (sinceLastTimer.isEmpty()) {
      runAfterInterval(this::checkAfterInterval);
    }
    sinceLastTimer.add(new Staged(watch, opening));
  }

  private synchronized void checkAfterInterval() {
    List<Staged> due = sinceLastTimer;
    sinceLastTimer = new ArrayList<>();
    due.removeIf(staged -> !staged.watch.isAwaitingUse(staged.opening));
    if (!due.isEmpty()) {
      runAfterInterval(() -> due.forEach(OverdueOpenings::sendIfStillStaged));
    }
  }

  private static void runAfterInterval(Runnable quickTask) {
    CompletableFuture.delayedExecutor(INTERVAL.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
        .execute(quickTask);
  }

  private static void sendIfStillStaged(Staged staged) {
    if (staged.watch.isAwaitingUse(staged.opening)) {
      Threads.runInBackground(
          "bowline-inbox-row",
          () -> {
            try {
              staged.watch.sendOpening(null);
            } catch (SQLException refusal) {
              log.debug("A handler's next use of its connection will fail", refusal);
            }
          });
    }
  }
}
