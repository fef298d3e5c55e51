// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.LoggedLines;
import io.bowline.engine.store.DatabaseInspector;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class UnservedOutboxCheckTest {
  /** A database in which each outbox has a message that has been due for an hour. */
  private record OverdueOutboxes(Map<String, Long> relayCounts) implements DatabaseInspector {
    @Override
    public Map<String, Long> countRelaysByOutbox() {
      return relayCounts;
    }

    @Override
    public Duration readLongestWait(String outbox) {
      return Duration.ofHours(1);
    }
  }

  @Test
  void anOverdueOutboxIsReportedOnlyIfItHasNoRelay() {
    DatabaseInspector database = new OverdueOutboxes(Map.of("renamed", 0L, "slow", 1L, "busy", 2L));
    try (LoggedLines warnings = new LoggedLines("io.bowline.warnings.unserved-outbox")) {
      new UnservedOutboxCheck(Optional.of(database), "checking", "checking", () -> 0).warnIfDue();

      assertEquals(
          List.of("Outbox renamed"),
          warnings.with("in the database of outbox checking").stream()
              .map(line -> line.substring(0, line.indexOf(',')))
              .toList());
    }
  }
}
