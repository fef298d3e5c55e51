// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.LockWait;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.message.MessageInterceptor;
import io.bowline.message.engine.MessageInterceptors;
import io.bowline.outbox.engine.store.OutboxBound;
import io.bowline.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of an outbox.
 *
 * @param source the source whose numbers the rows have; null if they have none
 * @param sentRetention how long sent messages are kept; null if they are deleted
 * @param manager runs transactions; null if the outbox runs them itself
 * @param keyIdleTimeByTopic by topic, the idle time after which the sequence of a key is deleted
 * @param scheduling whether messages may be scheduled, and relays release them
 */
public record OutboxSettings(
    OutboxBound pendingLimit,
    @Nullable String source,
    @Nullable Duration sentRetention,
    @Nullable ManagedTransactions manager,
    LockWait lockWait,
    Telemetry telemetry,
    Map<String, Duration> keyIdleTimeByTopic,
    boolean scheduling,
    MessageInterceptors interceptors) {
  /** The longest time for which sent messages are kept: 10 years. Longer settings are capped. */
  private static final Duration MAX_RETENTION = Duration.ofDays(3_650);

  public OutboxSettings withPendingLimit(OutboxBound other) {
    return new OutboxSettings(
        other,
        source,
        sentRetention,
        manager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withKeySequences(String sequenceSource) {
    return new OutboxSettings(
        pendingLimit,
        sequenceSource,
        sentRetention,
        manager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withSentRetention(Duration atLeast) {
    if (atLeast.isNegative() || atLeast.isZero()) {
      throw new IllegalArgumentException(
          "keepSent of an outbox is above 0, but it was "
              + atLeast
              + ": leave it out to keep nothing");
    }
    Duration known = atLeast.compareTo(MAX_RETENTION) < 0 ? atLeast : MAX_RETENTION;
    return new OutboxSettings(
        pendingLimit,
        source,
        known,
        manager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withManager(ManagedTransactions by) {
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        by,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withLockWait(LockWait other) {
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        manager,
        other,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withTelemetry(Telemetry by) {
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        manager,
        lockWait,
        by,
        keyIdleTimeByTopic,
        scheduling,
        interceptors);
  }

  public OutboxSettings withKeyIdleTime(String topic, Duration idle) {
    if (source == null) {
      throw new IllegalStateException(
          "forgetKeys needs an outbox with key sequences: call keySequences before it");
    }
    if (idle.isNegative() || idle.isZero()) {
      throw new IllegalArgumentException(
          "The time after which keys of topic %s are forgotten is above 0, but it was %s"
              .formatted(topic, idle));
    }
    Map<String, Duration> all = new HashMap<>(keyIdleTimeByTopic);
    all.put(topic, idle);
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        manager,
        lockWait,
        telemetry,
        Map.copyOf(all),
        scheduling,
        interceptors);
  }

  public OutboxSettings withInterceptor(MessageInterceptor by) {
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        manager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        scheduling,
        interceptors.followedBy(by));
  }

  public OutboxSettings withScheduling() {
    return new OutboxSettings(
        pendingLimit,
        source,
        sentRetention,
        manager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        true,
        interceptors);
  }

  /** The tables that an append needs. */
  public Table[] tablesForAppend() {
    return source == null
        ? new Table[] {OutboxTables.ROWS}
        : new Table[] {OutboxTables.ROWS, KeySequenceRows.TABLE};
  }

  /** The tables that scheduling a message needs. */
  public Table[] tablesForScheduling() {
    return source == null
        ? new Table[] {OutboxTables.SCHEDULED}
        : new Table[] {OutboxTables.SCHEDULED, KeySequenceRows.TABLE};
  }

  /** The tables that relays need to send; the table of scheduled messages is not among them. */
  public Table[] tablesForRelay() {
    List<Table> needed = new ArrayList<>(List.of(tablesForAppend()));
    needed.addAll(List.of(OutboxTables.LANE, OutboxTables.RELAY, OutboxTables.PARKED));
    if (sentRetention != null) {
      needed.add(OutboxTables.SENT);
    }
    return needed.toArray(Table[]::new);
  }
}
