// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.store.DatabaseInspector;
import io.bowline.outbox.engine.store.TestOutboxNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of other outboxes in a relay's database whose messages no relay sends, as after a renaming.
 * One thread at a time calls it.
 */
final class UnservedOutboxCheck {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.unserved-outbox");

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);
  private static final Duration TOLERATED_WAIT = Duration.ofMinutes(1);

  /** The most outboxes that one check reads. */
  private static final int MAX_OUTBOXES = 20;

  private final Optional<DatabaseInspector> database;
  private final String ownName;
  private final String ownLabel;
  private final LongSupplier nanoClock;
  private List<String> reported = List.of();
  private long nextCheckNanos;

  UnservedOutboxCheck(
      Optional<DatabaseInspector> database,
      String ownName,
      String ownLabel,
      LongSupplier nanoClock) {
    this.database = database;
    this.ownName = ownName;
    this.ownLabel = ownLabel;
    this.nanoClock = nanoClock;
    this.nextCheckNanos = nanoClock.getAsLong();
  }

  /** Reads the database at intervals, and warns once of each outbox. Never throws. */
  void warnIfDue() {
    if (database.isEmpty() || nanoClock.getAsLong() - nextCheckNanos < 0) {
      return;
    }
    nextCheckNanos = nanoClock.getAsLong() + CHECK_INTERVAL.toNanos();
    try {
      List<String> unserved = findUnserved(database.get());
      unserved.stream().filter(name -> !reported.contains(name)).forEach(this::warnOf);
      reported = unserved;
    } catch (RuntimeException failure) {
      log.debug("The outboxes beside {} cannot be checked", ownLabel, failure);
    }
  }

  private List<String> findUnserved(DatabaseInspector inspector) {
    return inspector.countRelaysByOutbox().entrySet().stream()
        .filter(relays -> relays.getValue() == 0)
        .map(Map.Entry::getKey)
        .filter(name -> !name.equals(ownName) && !TestOutboxNames.matches(name))
        .limit(MAX_OUTBOXES)
        .filter(name -> inspector.readLongestWait(name).compareTo(TOLERATED_WAIT) >= 0)
        .toList();
  }

  private void warnOf(String outbox) {
    log.warn(
        "Outbox {}, in the database of outbox {}, has messages that have been due for over a"
            + " minute, and no relay sends them. If it was renamed, run a relay under the former"
            + " name until it has no waiting or scheduled messages. Otherwise check the service"
            + " that owns it. Logged once",
        outbox,
        ownLabel);
  }
}
