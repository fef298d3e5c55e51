// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.message.MessageInterceptor;
import io.bowline.message.engine.MessageInterceptorChain;
import io.bowline.outbox.engine.store.OutboxSizeLimit;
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
 * @param keyOrder whether appends lock the counters of their keys even without key sequences
 * @param keySequenceSource the source whose numbers the rows have; null if they have none
 * @param sentRetention how long sent messages are kept; null if they are deleted
 * @param maxKeptBytes the most that kept messages may take; null if the user has set their time
 * @param transactionManager runs transactions; null if the outbox runs them itself
 * @param keyIdleTimeByTopic by topic, the idle time after which the sequence of a key is deleted
 * @param schedulingEnabled whether messages may be scheduled, and relays release them
 */
public record OutboxSettings(
    OutboxSizeLimit pendingLimit,
    boolean keyOrder,
    @Nullable String keySequenceSource,
    @Nullable Duration sentRetention,
    @Nullable Long maxKeptBytes,
    @Nullable ManagedTransactions transactionManager,
    LockWaitTimeout lockWait,
    Telemetry telemetry,
    Map<String, Duration> keyIdleTimeByTopic,
    boolean schedulingEnabled,
    MessageInterceptorChain interceptors) {
  /** The longest time for which sent messages are kept: 10 years. Longer settings are capped. */
  private static final Duration MAX_SENT_MESSAGE_RETENTION = Duration.ofDays(3_650);

  public OutboxSettings withPendingLimit(OutboxSizeLimit newLimit) {
    return new OutboxSettings(
        newLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withKeySequences(String sequenceSource) {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        sequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withoutKeyOrder() {
    return new OutboxSettings(
        pendingLimit,
        false,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  /** The counters that appends to this outbox lock; null if they lock none. */
  public @Nullable KeyCounters keyCountersOf(String outboxName) {
    return hasOrderCounters()
        ? KeyCounters.forOrderOf(outboxName)
        : KeyCounters.ofSequences(keySequenceSource);
  }

  /** Whether there are counters that only give order, which relays delete when they are idle. */
  public boolean hasOrderCounters() {
    return keyOrder && keySequenceSource == null;
  }

  public OutboxSettings withSentRetention(Duration minRetention) {
    if (minRetention.isNegative()) {
      throw new IllegalArgumentException(
          "keepSent of an outbox must not be negative, but it was "
              + minRetention
              + ": use 0 to keep nothing");
    }
    Duration known =
        minRetention.compareTo(MAX_SENT_MESSAGE_RETENTION) < 0
            ? minRetention
            : MAX_SENT_MESSAGE_RETENTION;
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        known.isZero() ? null : known,
        null,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withTransactionManager(ManagedTransactions newManager) {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        newManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withLockWait(LockWaitTimeout newLockWait) {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        newLockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withTelemetry(Telemetry newTelemetry) {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        newTelemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors);
  }

  public OutboxSettings withKeyIdleTime(String topic, Duration idleTime) {
    if (keySequenceSource == null) {
      throw new IllegalStateException(
          "forgetKeys needs an outbox with key sequences: call keySequences before it");
    }
    requireValidKeyIdleTime(topic, idleTime);
    Map<String, Duration> all = new HashMap<>(keyIdleTimeByTopic);
    all.put(topic, idleTime);
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        Map.copyOf(all),
        schedulingEnabled,
        interceptors);
  }

  public static void requireValidKeyIdleTime(String topic, Duration idleTime) {
    if (idleTime.isNegative() || idleTime.isZero()) {
      throw new IllegalArgumentException(
          "The time after which keys of topic %s are forgotten is above 0, but it was %s"
              .formatted(topic, idleTime));
    }
  }

  public OutboxSettings withInterceptor(MessageInterceptor addedInterceptor) {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        schedulingEnabled,
        interceptors.followedBy(addedInterceptor));
  }

  public OutboxSettings withScheduling() {
    return new OutboxSettings(
        pendingLimit,
        keyOrder,
        keySequenceSource,
        sentRetention,
        maxKeptBytes,
        transactionManager,
        lockWait,
        telemetry,
        keyIdleTimeByTopic,
        true,
        interceptors);
  }

  /** The tables that an append needs. */
  public RequiredTable[] tablesForAppend() {
    return keySequenceSource == null
        ? new RequiredTable[] {OutboxTables.PENDING_MESSAGES}
        : new RequiredTable[] {OutboxTables.PENDING_MESSAGES, KeySequenceRows.TABLE};
  }

  /** The tables that scheduling a message needs. */
  public RequiredTable[] tablesForScheduling() {
    return keySequenceSource == null
        ? new RequiredTable[] {OutboxTables.SCHEDULED}
        : new RequiredTable[] {OutboxTables.SCHEDULED, KeySequenceRows.TABLE};
  }

  /** The tables that relays need to send; the table of scheduled messages is not among them. */
  public RequiredTable[] tablesForRelay() {
    List<RequiredTable> needed = new ArrayList<>(List.of(tablesForAppend()));
    needed.addAll(
        List.of(
            OutboxTables.LANE_LEASES, OutboxTables.RELAY_REGISTRATIONS, OutboxTables.PARKED_KEYS));
    // Operators need no right on what is only there by default. Relays check that separately.
    if (sentRetention != null && maxKeptBytes == null) {
      needed.add(OutboxTables.SENT_MESSAGES);
    }
    return needed.toArray(RequiredTable[]::new);
  }
}
