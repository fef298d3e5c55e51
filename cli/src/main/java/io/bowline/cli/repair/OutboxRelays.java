// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.util.Comparator;
import java.util.List;

/**
 * The relays of an outbox.
 *
 * @param all the running ones first
 * @param unchecked why they could not be read; empty if they were
 */
public record OutboxRelays(List<RelayRegistration> all, List<SkippedCheck> unchecked) {
  /** Reads the relays. A failure is recorded, since the account may be limited to other tables. */
  public static OutboxRelays read(Outboxes outboxes, String outboxName) {
    try {
      return new OutboxRelays(
          outboxes.relays(outboxName).stream()
              .sorted(
                  Comparator.comparing((RelayRegistration relay) -> !relay.isRunning())
                      .thenComparing(RelayRegistration::id))
              .toList(),
          List.of());
    } catch (RuntimeException failed) {
      String what = "the relays of outbox " + outboxName;
      return new OutboxRelays(
          List.of(), List.of(new SkippedCheck(what, String.valueOf(failed.getMessage()))));
    }
  }

  /** Whether it is known that a relay runs. */
  public boolean anyRuns() {
    return all.stream().anyMatch(RelayRegistration::isRunning);
  }

  /** Whether it is known that no relay runs. */
  public boolean noneRuns() {
    return unchecked.isEmpty() && !anyRuns();
  }

  /** Counts the lanes that a relay holds. */
  public int leasedLanes() {
    return all.stream().mapToInt(relay -> relay.lanes().size()).sum();
  }
}
