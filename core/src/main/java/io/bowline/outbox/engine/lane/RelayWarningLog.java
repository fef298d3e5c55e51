// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.sending.OutboxLaneQueue.RefusedRow;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import io.bowline.outbox.engine.sending.RelayDestination;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The warnings of a relay about its rows and lanes, and its last failure for health. Thread-safe.
 */
public final class RelayWarningLog {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** How long {@link OutboxRelay#health} reports a failure of the store: 1 min. */
  private static final long FAILURE_SHOWN_IN_HEALTH_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How many key numbers of parked messages are remembered: 10,000. */
  private static final int MAX_PARKED_NUMBERS = 10_000;

  /** How many key numbers of failed messages are remembered: 10,000. */
  private static final int MAX_FAILED_NUMBERS = 10_000;

  private final String outbox;
  private final LongSupplier nanoClock;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile @Nullable RecentFailure lastFailure;

  /** The key numbers of parked messages, which are reused after a correction or a drop. */
  private final Set<ParkedRowKeyNumber> keyNumbersOfParkedRows =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(MAX_PARKED_NUMBERS)));

  /**
   * The key numbers of failed messages, whose reuse by a retry is no sign of a restored database.
   */
  private final Set<FailedSendKeyNumber> keyNumbersOfFailedSends =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(MAX_FAILED_NUMBERS)));

  /** A key number with its message id's hash: after a restore, another message has the number. */
  private record FailedSendKeyNumber(int messageIdHash, long number) {
    static FailedSendKeyNumber of(OutboxRow row) {
      return new FailedSendKeyNumber(OutboxRowAccessors.messageId(row).hashCode(), row.number());
    }
  }

  /** A key number with a hash of its key, which may be long. A collision only omits a warning. */
  private record ParkedRowKeyNumber(int topicAndKeyHash, long number) {
    static ParkedRowKeyNumber of(OutboxRow row) {
      return new ParkedRowKeyNumber(
          Objects.hash(row.message().topic(), row.message().key()), row.number());
    }
  }

  /** The time and the class name of a failure. */
  private record RecentFailure(long atNanos, String failureClass) {}

  public RelayWarningLog(String outbox, LongSupplier nanoClock) {
    this.outbox = outbox;
    this.nanoClock = nanoClock;
  }

  /** Records that an unconfirmed row has used its key number, so that a retry logs no warning. */
  void expectNumberReuse(OutboxRow row) {
    keyNumbersOfFailedSends.add(FailedSendKeyNumber.of(row));
  }

  /** Warns that a key number was used before, unless a retry or a parked message explains it. */
  void warnOfUnexpectedNumberReuse(OutboxRow row) {
    boolean expected =
        keyNumbersOfParkedRows.remove(ParkedRowKeyNumber.of(row))
            || keyNumbersOfFailedSends.contains(FailedSendKeyNumber.of(row));
    if (!expected) {
      throttledLog.warn(
          "Message {} to topic {} in outbox {} has number {} of its key, but this relay has sent"
              + " that or a higher one. A key is numbered from 1 again after its source or"
              + " application was renamed, or forgetKeys deleted its counter. Otherwise the"
              + " database may have been restored or failed over, or PostgreSQL was moved by"
              + " logical replication, and its sequences need setval: see docs/operation/outbox.md."
              + " It is sent all the same; a version guard dead-letters it unless it is a"
              + " duplicate",
          LogSafeText.formatName(OutboxRowAccessors.messageId(row)),
          LogSafeText.formatName(row.message().topic()),
          outbox,
          row.number());
    }
  }

  /** Logs a failed send, which will be retried. */
  void logNotSent(int lane, RelayDestination destination, Throwable failure) {
    throttledLog.warnFor(
        "send " + destination.topic(),
        "A message to {} of outbox {}, lane {}, could not be sent; it stays in the outbox and is"
            + " retried, while later messages of its key wait",
        destination,
        outbox,
        lane,
        LogSafeText.escapeFailure(failure));
  }

  void logParked(int lane, RefusedRow refused) {
    keyNumbersOfParkedRows.add(ParkedRowKeyNumber.of(refused.row()));
    throttledLog.warn(
        "Message {} to topic {} in outbox {}, lane {}, was refused by the broker, and is parked"
            + " with all later ones of its key: fix the cause, then unpark it. {}",
        LogSafeText.formatName(OutboxRowAccessors.messageId(refused.row())),
        LogSafeText.formatName(refused.row().message().topic()),
        outbox,
        lane,
        LogSafeText.formatText(refused.reason()));
  }

  public void logLanesLostToOtherRelay(List<Integer> lanes) {
    log.warn(
        "Each of the lanes {} of outbox {} was taken over by another relay, or is locked; messages"
            + " that two relays sent have the same ids",
        lanes,
        outbox);
  }

  /** Logs a failure of the store or of the task of a lane. */
  void logLaneFailure(int lane, Throwable failure) {
    recordFailure(failure);
    throttledLog.warn(
        "Lane {} of outbox {} could not be processed; it is retried", lane, outbox, failure);
  }

  public void logReadFailure(Throwable failure) {
    recordFailure(failure);
    throttledLog.warn(
        "Outbox {} cannot be read; it is retried. Check the database", outbox, failure);
  }

  /** Records a failure for {@link OutboxRelay#health}. */
  private void recordFailure(Throwable failure) {
    lastFailure = new RecentFailure(nanoClock.getAsLong(), failure.getClass().getName());
  }

  /** The class name of the last failure of a read or a lane; empty after a minute. */
  public Optional<String> recentFailureClassName() {
    RecentFailure last = lastFailure;
    return last == null || nanoClock.getAsLong() - last.atNanos > FAILURE_SHOWN_IN_HEALTH_NANOS
        ? Optional.empty()
        : Optional.of(last.failureClass);
  }
}
