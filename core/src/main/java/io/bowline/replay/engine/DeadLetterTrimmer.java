// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Watermark;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.LogTrimming;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the settled letters at the start of each lane of a dead-letter topic, which has no
 * retention to do that. A {@linkplain DeadLetterMarks mark} follows what it settles in the same
 * lane, so it is never deleted before its letters. An instance serves one run, on one thread.
 */
final class DeadLetterTrimmer {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterTrimmer.class);

  /** The most groups whose marks are held in memory. A letter of a further group ends its lane. */
  private static final int MAX_GROUPS = 100;

  /** The most written-back letters of a group that are noted. With more, all its letters stay. */
  private static final int MAX_COPIES = 10_000;

  private final Transport transport;
  private final LogTrimming trimming;
  private final ReplayRequest request;
  private final ReplayTimeBudget timeBudget;

  /** For each group that stays where it is, the test for records that it has not read. */
  private final Map<String, Predicate<Origin>> unreadByListener = new HashMap<>();

  private final List<String> replayGroups = new ArrayList<>();
  private final Map<String, Predicate<Received>> isSettledByGroup = new HashMap<>();

  DeadLetterTrimmer(
      Transport transport,
      LogTrimming trimming,
      ReplayRequest request,
      ReplayTimeBudget timeBudget) {
    this.transport = transport;
    this.trimming = trimming;
    this.request = request;
    this.timeBudget = timeBudget;
  }

  /** Trims as far as it is proven safe. A failure only leaves the records to the next run. */
  void trim() {
    String topic = request.topic();
    try {
      if (!trimming.mayTrim(topic)) {
        return;
      }
      trimming.allReaders(topic).forEach(this::noteReader);
      Map<Integer, Long> ends = findEndsOfSettledLetters();
      if (!ends.isEmpty()) {
        // A group that is left behind would report the deleted records as lost.
        replayGroups.forEach(reader -> trimming.advanceGroup(topic, reader, ends));
        trimming.deleteBefore(topic, ends);
        log.info("Deleted the settled dead letters of {}, by lane before {}", topic, ends);
      }
    } catch (RuntimeException failed) {
      log.warn(
          "Topic {} keeps its replayed and discarded dead letters until a later replay or discard"
              + " can delete them: {}",
          topic,
          failed.toString());
    }
  }

  private void noteReader(String reader) {
    try (BacklogCursor backlog = openBacklog(reader)) {
      // Moving a replay's group would hide a loss that it has yet to report.
      if (ReplayGroups.isReplayGroup(reader) && backlog.losses().isEmpty()) {
        replayGroups.add(reader);
      } else {
        unreadByListener.put(reader, backlog.unacknowledged());
      }
    }
  }

  /** Where the first record that must stay is, for each lane with letters or marks before it. */
  private Map<Integer, Long> findEndsOfSettledLetters() {
    int lanes = transport.lanes(request.topic());
    Map<Integer, Long> ends = new HashMap<>();
    Set<Integer> endedLanes = new HashSet<>();
    try (BacklogCursor all = transport.admin().browse(request.topic()).orElseThrow()) {
      readWhileTimeRemains(
          all,
          delivery -> {
            Received record = delivery.asReceived();
            if (endedLanes.contains(delivery.lane()) || mustStay(record)) {
              endedLanes.add(delivery.lane());
            } else if (ends.containsKey(delivery.lane())
                || record.headers().containsKey(DeadLetterHeaders.GROUP)) {
              ends.put(delivery.lane(), DeadLetterMarks.numericPosition(record) + 1);
            }
            return endedLanes.size() < lanes;
          });
    }
    return ends;
  }

  private boolean mustStay(Received record) {
    if (unreadByListener.values().stream().anyMatch(unread -> unread.test(record.origin()))) {
      return true;
    }
    if (Watermark.is(record)) {
      return false;
    }
    if (EarlierLetterHeaders.isReturnedMessage(record)) {
      // A replay has returned it to a listener, whose position alone shows that it was read.
      return record
          .stamp()
          .flatMap(stamp -> ReplayGroups.ownerOf(stamp.source()))
          .filter(unreadByListener::containsKey)
          .isEmpty();
    }
    String group = record.headers().get(DeadLetterHeaders.GROUP);
    return group == null
        || !record.headers().containsKey(DeadLetterHeaders.TOPIC)
        || (isSettledByGroup.size() >= MAX_GROUPS && !isSettledByGroup.containsKey(group))
        || !isSettledByGroup.computeIfAbsent(group, this::readSettledLetters).test(record);
  }

  /**
   * Returns the test for a group's letters that lie before its replays' position, or are marked.
   * One that was written back is not settled while its copy waits: listeners skip the copy, so one
   * that starts later needs the original.
   */
  private Predicate<Received> readSettledLetters(String group) {
    DeadLetterMarks marks = new DeadLetterMarks(request.forGroup(group), transport);
    try (BacklogCursor backlog = openBacklog(ReplayGroups.of(group))) {
      Predicate<Origin> unread = backlog.unacknowledged();
      Map<String, Origin> lastCopyById = new HashMap<>();
      End end =
          readWhileTimeRemains(
              backlog,
              record -> {
                marks.recordIfMark(record);
                if (record.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR)
                    && group.equals(record.headers().get(DeadLetterHeaders.GROUP))) {
                  Received copy = record.asReceived();
                  lastCopyById.put(copy.id(), copy.origin());
                }
                return lastCopyById.size() <= MAX_COPIES;
              });
      lastCopyById
          .values()
          .removeIf(
              copy -> Long.parseLong(copy.position()) < marks.settledBeforePosition(copy.lane()));
      return letter ->
          end == End.DONE
              && !lastCopyById.containsKey(letter.id())
              && (!unread.test(letter.origin()) || !marks.isUnsettledLetter(letter));
    }
  }

  private BacklogCursor openBacklog(String reader) {
    return transport.admin().browse(request.topic(), reader).orElseThrow();
  }

  private End readWhileTimeRemains(BacklogCursor cursor, Predicate<Delivery> visitor) {
    return BacklogCursorReader.read(cursor, timeBudget::isOver, visitor, _ -> {});
  }
}
