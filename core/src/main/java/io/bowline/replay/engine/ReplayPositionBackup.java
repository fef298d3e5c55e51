// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.ExpiredPositionRecovery;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves how far a group's dead letters have been replayed, on brokers that forget the position of
 * an idle group. After each replay or discard, the position is appended to the dead-letter topic as
 * a small record: see {@link DeadLetterMarks}. That record follows the letters that it settles, so
 * retention never removes it first. Confined to one thread.
 */
final class ReplayPositionBackup {
  private static final Logger log = LoggerFactory.getLogger(ReplayPositionBackup.class);

  /**
   * How many records before the group's position are searched for its last position mark. Without
   * that search, each mark of one group would move the position of another group that shares the
   * topic, which would then write a new mark too.
   */
  private static final int LOOK_BACK_RECORDS = 16;

  private final Connected broker;
  private final ExpiredPositionRecovery positions;
  private final ReplayRequest request;
  private final DeadLetterMarks marks;

  /** The position after the last record that the replay's group has acknowledged, by lane. */
  private final Map<Integer, Long> acknowledgedUpToByLane = new HashMap<>();

  private final Map<Integer, Long> positionToSaveByLane = new HashMap<>();

  /**
   * Prepares to save and restore the reading group's position for one replay or discard.
   *
   * @param marks has noted the records after the position at which that began
   */
  ReplayPositionBackup(
      Connected broker,
      ExpiredPositionRecovery positions,
      ReplayRequest request,
      DeadLetterMarks marks) {
    this.broker = broker;
    this.positions = positions;
    this.request = request;
    this.marks = marks;
  }

  /** Gives the broker back the positions that it has forgotten; returns whether it did. */
  boolean restoreForgottenPositions() {
    return tryAdvanceGroup(marks.positionsForgottenByBroker());
  }

  /**
   * Moves the reading group to these positions, and returns whether it did. A failure does no harm,
   * since records in the dead-letter topic also say which letters are settled.
   */
  private boolean tryAdvanceGroup(Map<Integer, Long> positionByLane) {
    if (positionByLane.isEmpty()) {
      return false;
    }
    try {
      positions.advanceGroup(request.topic(), request.readingGroup(), positionByLane);
      return true;
    } catch (TransportException failed) {
      log.debug("Group {} was not moved to its marks", request.readingGroup(), failed);
      return false;
    }
  }

  /**
   * Saves the group's present position as a mark in the dead-letter topic, also one that an earlier
   * run has left unsaved. That is done after a timeout or an interrupt too.
   *
   * @return a warning if it failed
   */
  Optional<String> savePositionInTopic(Duration timeout) {
    boolean interrupted = Thread.interrupted();
    Duration least = ReplayTimeBudget.DRAIN_TIMEOUT;
    ReplayTimeBudget time =
        new ReplayTimeBudget(
            broker.machine(), interrupted || timeout.compareTo(least) < 0 ? least : timeout);
    try {
      readLastAcknowledged(time);
      writePositionMarks(time);
      return Optional.empty();
    } catch (ExecutionException failed) {
      return Optional.of(warnOfUnrecordedPosition(String.valueOf(failed.getCause())));
    } catch (TimeoutException _) {
      return Optional.of(warnOfUnrecordedPosition("the broker did not answer in time"));
    } catch (RuntimeException failed) {
      return Optional.of(warnOfUnrecordedPosition(failed.toString()));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void readLastAcknowledged(ReplayTimeBudget time) throws TimeoutException {
    try (BacklogCursor cursor =
        positions.browseLastAcknowledged(
            request.topic(), request.readingGroup(), LOOK_BACK_RECORDS)) {
      if (BacklogCursorReader.read(cursor, time::isOver, this::noteAcknowledgedRecord, _ -> {})
          != End.DONE) {
        throw new TimeoutException();
      }
    }
  }

  private boolean noteAcknowledgedRecord(Delivery delivery) {
    marks.recordIfMark(delivery);
    Received record = delivery.asReceived();
    long position = DeadLetterMarks.numericPosition(record);
    acknowledgedUpToByLane.put(delivery.lane(), position + 1);
    // This position stands for the letters before those that are read.
    positionToSaveByLane.putIfAbsent(delivery.lane(), position);
    if (!Watermark.is(record) && !request.isOfOtherGroup(record)) {
      positionToSaveByLane.put(delivery.lane(), position + 1);
    }
    return true;
  }

  /**
   * Writes a position mark to each lane that needs one. If that is the group's next record, the
   * group is moved past it, so that it does not count as backlog.
   */
  private void writePositionMarks(ReplayTimeBudget time)
      throws ExecutionException, TimeoutException {
    Instant now = broker.machine().newClock().instant();
    IdentityHashMap<CompletableFuture<Receipt>, Long> sends = new IdentityHashMap<>();
    acknowledgedUpToByLane.forEach((lane, position) -> {
      if (positionToSaveByLane.getOrDefault(lane, 0L) > marks.settledBeforePosition(lane)) {
        sends.put(broker.transport().send(marks.createPositionMark(lane, position, now)), position);
      }
    });
    Map<Integer, Long> passed = new HashMap<>();
    for (Map.Entry<CompletableFuture<Receipt>, Long> send : sends.entrySet()) {
      time.awaitSend(send.getKey());
      Receipt stored = send.getKey().join();
      if (stored.position().equals(send.getValue().toString())) {
        passed.put(stored.lane(), send.getValue() + 1);
      }
    }
    var _ = tryAdvanceGroup(passed);
  }

  private String warnOfUnrecordedPosition(String cause) {
    String warning =
        "The position of group %s could not be recorded in topic %s. Dead letters that were replayed or discarded will return if the broker deletes that idle group, as Kafka does after offsets.retention.minutes. Remove the cause, and run any replay or discard before then. The cause: %s"
            .formatted(request.readingGroup(), request.topic(), cause);
    log.warn("{}", warning);
    return warning;
  }
}
