// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the lane numbers of confirmed messages before their rows are deleted. The numbers only
 * serve to repair a gap, so a failure to record them does not stop the relay. Every deletion passes
 * through this class, but numbers are added only if the store keeps sent messages. Thread-safe.
 */
public final class SentLaneNumberRecorder {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** The most lane numbers queued for recording: more than a relay has rows in memory. */
  private static final int MAX_UNRECORDED_NUMBERS = 500_000;

  /** How long no lane numbers are recorded after their table was found missing: 1 min. */
  private static final long MISSING_TABLE_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String outboxLabel;
  private final OutboxStore store;
  private final LongSupplier nanoClock;
  private final BlockingQueue<ConfirmedLaneNumber> unrecordedNumbers =
      new LinkedBlockingQueue<>(MAX_UNRECORDED_NUMBERS);
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile long recordingPausedUntilNanos;
  private volatile boolean tableWasMissing;
  private volatile Consumer<Set<SentChain>> chainListener = _ -> {};

  private record ConfirmedLaneNumber(SentChain chain, long number, String messageId) {}

  public SentLaneNumberRecorder(String outboxLabel, OutboxStore store, LongSupplier nanoClock) {
    this.outboxLabel = outboxLabel;
    this.store = store;
    this.nanoClock = nanoClock;
    this.recordingPausedUntilNanos = nanoClock.getAsLong();
  }

  /** Names who is notified of the chains whose numbers have just been recorded. */
  public void onNumbersRecorded(Consumer<Set<SentChain>> listener) {
    chainListener = listener;
  }

  public void queueForRecording(SentChain chain, long number, String messageId) {
    if (nanoClock.getAsLong() - recordingPausedUntilNanos >= 0) {
      unrecordedNumbers.offer(new ConfirmedLaneNumber(chain, number, messageId));
    }
  }

  /** Records the waiting numbers, and then deletes the rows. Returns the lost leases. */
  Set<LaneLease> recordNumbersAndDeleteRows(Map<LaneLease, Map<Long, String>> rows) {
    List<ConfirmedLaneNumber> taken = new ArrayList<>();
    unrecordedNumbers.drainTo(taken);
    Optional<RuntimeException> failure =
        taken.isEmpty() ? Optional.empty() : tryRecordNumbers(taken);
    try {
      Set<LaneLease> lost = store.finishMessages(rows);
      // The store may be back.
      failure.flatMap(_ -> tryRecordNumbers(taken)).ifPresent(this::onRecordingFailed);
      return lost;
    } catch (RuntimeException outage) {
      failure.ifPresent(_ -> taken.forEach(unrecordedNumbers::offer));
      throw outage;
    }
  }

  private Optional<RuntimeException> tryRecordNumbers(List<ConfirmedLaneNumber> numbers) {
    Map<SentChain, Map<Long, String>> chains = new HashMap<>();
    for (ConfirmedLaneNumber one : numbers) {
      chains.computeIfAbsent(one.chain, _ -> new HashMap<>()).put(one.number, one.messageId);
    }
    try {
      store.recordNumbers(chains);
      chainListener.accept(chains.keySet());
      return Optional.empty();
    } catch (RuntimeException failure) {
      return Optional.of(failure);
    }
  }

  private void onRecordingFailed(RuntimeException failure) {
    if (failure instanceof UnreadableTable table) {
      recordingPausedUntilNanos = nanoClock.getAsLong() + MISSING_TABLE_PAUSE_NANOS;
      if (!tableWasMissing) {
        tableWasMissing = true;
        warnOfUnrecordedNumbers(table.summary());
      }
    } else if (throttledLog.allows("numbers")) {
      warnOfUnrecordedNumbers(failure + ThrottledLog.NOTICE);
    }
  }

  private void warnOfUnrecordedNumbers(String cause) {
    log.warn(
        "Outbox {} keeps sent messages without their lane numbers, so a gap among them can be"
            + " resent only by key or time: {}",
        outboxLabel,
        cause);
  }
}
