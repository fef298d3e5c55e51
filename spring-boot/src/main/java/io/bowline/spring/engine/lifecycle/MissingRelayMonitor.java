// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.Threads;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.tables.UnservedTables;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Reports messages that the outboxes among the beans have appended where no relay runs.
 * Thread-safe.
 */
public final class MissingRelayMonitor implements AutoCloseable {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /** Several threads, so that a database that hangs does not delay the checks of others. */
  private static final int MAX_THREADS = 4;

  private final Set<UnservedTables> watchedOutboxTables = new CopyOnWriteArraySet<>();
  private final ScheduledExecutorService timer =
      Threads.newTimer("bowline-outbox-tables", MAX_THREADS, Duration.ofSeconds(1));

  public void watchOutbox(JdbcOutbox outbox) {
    UnservedTables tables = outbox.watchTables();
    if (tables != null && watchedOutboxTables.add(tables)) {
      // A mock of the application's tests returns null.
      var _ = Threads.repeat(timer, CHECK_INTERVAL, tables::checkAndLogMissingRelays);
    }
  }

  /** A sentence for each table in which messages may be stranded. */
  public List<String> problems() {
    return watchedOutboxTables.stream()
        .flatMap(tables -> tables.missingRelayWarnings().stream())
        .distinct()
        .toList();
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
