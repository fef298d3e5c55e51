// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.repair.engine.GroupProgress.KnownChain;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import io.bowline.repair.engine.MessageJudge.LaneCount;
import io.bowline.repair.engine.MessageJudge.Presence;
import io.bowline.repair.engine.RecordedLetters.Letter;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Where the unfinished messages of a group were at one time. The places are read in the order in
 * which a message passes them: the broker, the gap store, and the retry store. One that moves on
 * meanwhile is found in a later one, or in the inbox. Confined to one thread.
 */
final class GroupSnapshot {
  /** A queue's report is renewed every 5 s, so it counts a message of this age. */
  static final long REPORT_DELAY_MILLIS = Duration.ofSeconds(10).toMillis();

  final WaitingLetters letters;
  final WaitingMessages waiting;
  final GroupProgress progress;

  /** When the reading began, by the receiver's clock. */
  final long beganAt;

  private final Map<Sender, Long> beganAtBySender;
  private final Map<OptionalInt, Long> unfinishedByLane = new HashMap<>();
  private final Map<String, Long> highestOfUnknownChains = new HashMap<>();

  private GroupSnapshot(
      WaitingLetters letters,
      WaitingMessages waiting,
      GroupProgress progress,
      long beganAt,
      Map<Sender, Long> beganAtBySender) {
    this.letters = letters;
    this.waiting = waiting;
    this.progress = progress;
    this.beganAt = beganAt;
    this.beganAtBySender = beganAtBySender;
  }

  /**
   * Reads the places.
   *
   * @param lettersInDoubt their topics are read first, since a replay leads from there
   */
  static GroupSnapshot read(
      Connected broker,
      Receiver receiver,
      List<Sender> senders,
      Reconciliation.Options options,
      List<Letter> lettersInDoubt,
      boolean isSecondLook) {
    Map<Sender, Long> beganAtBySender = new HashMap<>();
    senders.forEach(sender -> beganAtBySender.put(sender, sender.kept().queryNowMillis()));
    long beganAt = receiver.effects().queryNowMillis();
    WaitingLetters letters = new WaitingLetters(broker, receiver, options.mayReceiveLetters());
    lettersInDoubt.forEach(letters::presenceOf);
    WaitingMessages waiting = new WaitingMessages(receiver, options.progress());
    // Nothing records when a letter was replayed, so only its id can show that it is on its way.
    LogPositions positions = lettersInDoubt.isEmpty() ? options.positions() : null;
    if (positions == null || !waiting.tryReadPositions(broker, positions, beganAt)) {
      waiting.readBroker(broker, isSecondLook);
    }
    GroupProgress progress = GroupProgress.read(receiver);
    waiting.readRetryStore();
    return new GroupSnapshot(letters, waiting, progress, beganAt, beganAtBySender);
  }

  /** When the reading began, by a sender's clock. */
  long beganAt(Sender sender) {
    return Objects.requireNonNull(beganAtBySender.get(sender));
  }

  OptionalInt laneOf(Sender sender, SentNumber sent) {
    return progress
        .chainOf(sender, sent)
        .map(chain -> OptionalInt.of(chain.id().lane()))
        .orElse(OptionalInt.empty());
  }

  /** Notes a send, so that the counts include a chain of which the group has received nothing. */
  void noteSend(Sender sender, SentNumber sent) {
    if (progress.chainOf(sender, sent).isEmpty()
        && waiting.countOf(OptionalInt.empty()).isPresent()) {
      highestOfUnknownChains.computeIfAbsent(
          sent.chainKey(), key -> sender.numbers().findHighestNumber(key, beganAt(sender)));
    }
  }

  /** Whether the broker has an unfinished send whose id was not seen there. */
  Presence presenceOf(Sender sender, Kept message, SentNumber sent) {
    OptionalInt lane = laneOf(sender, sent);
    long sentAt = Math.max(message.sentAt(), sent.recordedAt());
    if (sentAt > beganAt(sender) || waiting.mayBeUnread(lane, sentAt + beganAt - beganAt(sender))) {
      return Presence.PRESENT;
    }
    return waiting
        .countOf(lane)
        .map(count ->
            MessageJudge.judgeCount(
                count,
                () -> countUnfinished(lane),
                sentAt <= beganAt(sender) - REPORT_DELAY_MILLIS))
        .orElse(waiting.isIncomplete() ? Presence.UNKNOWN : Presence.ABSENT);
  }

  /**
   * Whether the broker has a replayed letter whose id was not seen there. Its number is not
   * recorded, so only a lane that holds nothing is a proof.
   */
  Presence presenceOfReplay(OptionalInt lane, boolean isInReport) {
    Optional<LaneCount> count = waiting.countOf(lane);
    boolean isAbsent =
        count.isPresent()
            ? MessageJudge.judgeCount(count.get(), () -> 1, isInReport) == Presence.ABSENT
            : !hasUnreadBacklog(lane);
    return isAbsent ? Presence.ABSENT : Presence.UNKNOWN;
  }

  /** Whether a lane, or any if it is not known, has ready messages whose ids were not read. */
  boolean hasUnreadBacklog(OptionalInt lane) {
    return waiting.isIncomplete()
        || waiting.mayBeUnread(lane, beganAt)
        || waiting.countOf(lane).filter(one -> one.ready() > 0).isPresent();
  }

  private long countUnfinished(OptionalInt lane) {
    long ofKnownChains = unfinishedByLane.computeIfAbsent(lane, this::countUnfinishedOfKnownChains);
    return lane.isPresent()
        ? ofKnownChains
        : ofKnownChains + highestOfUnknownChains.values().stream().mapToLong(Long::longValue).sum();
  }

  private long countUnfinishedOfKnownChains(OptionalInt lane) {
    long count = 0;
    for (KnownChain chain : progress.chains()) {
      if (lane.isEmpty() || lane.getAsInt() == chain.id().lane()) {
        for (Sender sender : beganAtBySender.keySet()) {
          count += progress.countUnfinished(chain, sender.numbers(), beganAt(sender));
        }
      }
    }
    return count;
  }
}
