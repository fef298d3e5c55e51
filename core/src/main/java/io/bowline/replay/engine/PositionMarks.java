// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Connected;
import io.bowline.transport.Delivery;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.ExpiringPositions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the position of a group's replays where the broker would forget it: they are rare, so their
 * group is idle. After each run, the position is copied into the topic as one of the {@link Marks}.
 * That follows the letters that it settles, so retention never removes it first. Confined to one
 * thread.
 */
final class PositionMarks {
  private static final Logger log = LoggerFactory.getLogger(PositionMarks.class);

  /**
   * How many records before the position are searched for the last mark. Without that search,
   * groups that share a topic would answer each other's marks with new ones.
   */
  private static final int LOOK_BACK_RECORDS = 16;

  private final Connected broker;
  private final ExpiringPositions positions;
  private final Selection selection;
  private final Marks marks;

  /** By lane: the position after the last acknowledged record, and how far a mark must reach. */
  private final Map<Integer, Long> acknowledgedUpToByLane = new HashMap<>();

  private final Map<Integer, Long> markNeededUpToByLane = new HashMap<>();

  /**
   * Creates the position marks of one run.
   *
   * @param marks has noted the records after the position that the run began with
   */
  PositionMarks(Connected broker, ExpiringPositions positions, Selection selection, Marks marks) {
    this.broker = broker;
    this.positions = positions;
    this.selection = selection;
    this.marks = marks;
  }

  /** Gives the broker back the positions that it has forgotten; returns whether it did. */
  boolean restoreForgottenPositions() {
    return tryAdvanceGroup(marks.forgottenPositions());
  }

  /**
   * Moves the group to these positions, and returns whether it did. The marks hide their letters
   * wherever the group stands, so a failure does no harm.
   */
  private boolean tryAdvanceGroup(Map<Integer, Long> to) {
    if (to.isEmpty()) {
      return false;
    }
    try {
      positions.advanceGroup(selection.topic(), selection.readingGroup(), to);
      return true;
    } catch (TransportException failed) {
      log.debug("Group {} was not moved to its marks", selection.readingGroup(), failed);
      return false;
    }
  }

  /**
   * Marks the present position, also one that an earlier run has left unmarked. That is done after
   * a timeout or an interrupt too.
   *
   * @return a warning if it failed
   */
  Optional<String> markCurrentPosition(Duration timeout) {
    boolean interrupted = Thread.interrupted();
    Duration least = RunTime.DRAIN_TIMEOUT;
    RunTime time =
        new RunTime(
            broker.machine(), interrupted || timeout.compareTo(least) < 0 ? least : timeout);
    try {
      readLastAcknowledged(time);
      writePositionMarks(time);
      return Optional.empty();
    } catch (ExecutionException failed) {
      return Optional.of(warnOfUnrecordedPosition(String.valueOf(failed.getCause())));
    } catch (TimeoutException late) {
      return Optional.of(warnOfUnrecordedPosition("the broker did not answer in time"));
    } catch (RuntimeException failed) {
      return Optional.of(warnOfUnrecordedPosition(failed.toString()));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void readLastAcknowledged(RunTime time) throws TimeoutException {
    try (BacklogCursor cursor =
        positions.browseLastAcknowledged(
            selection.topic(), selection.readingGroup(), LOOK_BACK_RECORDS)) {
      if (CursorPass.read(cursor, time::isOver, this::noteAcknowledgedRecord, done -> {})
          != End.DONE) {
        throw new TimeoutException();
      }
    }
  }

  private boolean noteAcknowledgedRecord(Delivery delivery) {
    marks.noteIfMark(delivery);
    Received record = delivery.asReceived();
    long position = Marks.numericPosition(record);
    acknowledgedUpToByLane.put(delivery.lane(), position + 1);
    markNeededUpToByLane.putIfAbsent(
        delivery.lane(), position); // for the letters before those that are read
    if (!Watermark.is(record) && !selection.isOfOtherGroup(record)) {
      markNeededUpToByLane.put(delivery.lane(), position + 1);
    }
    return true;
  }

  /** Where a mark is the group's next record, the group passes it, so that no backlog is left. */
  private void writePositionMarks(RunTime time) throws ExecutionException, TimeoutException {
    Instant now = broker.machine().clock().instant();
    Map<CompletableFuture<Receipt>, Long> sends = new HashMap<>();
    acknowledgedUpToByLane.forEach(
        (lane, position) -> {
          if (markNeededUpToByLane.getOrDefault(lane, 0L) > marks.settledBefore(lane)) {
            sends.put(
                broker.transport().send(marks.createPositionMark(lane, position, now)), position);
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
    var unused = tryAdvanceGroup(passed);
  }

  private String warnOfUnrecordedPosition(String seen) {
    String warning =
        "The position of group %s could not be recorded in topic %s. Dead letters that were replayed or discarded will return if the broker deletes that idle group, as Kafka does after offsets.retention.minutes. Remove the cause, and run any replay or discard before then. The cause: %s"
            .formatted(selection.readingGroup(), selection.topic(), seen);
    log.warn("{}", warning);
    return warning;
  }
}
