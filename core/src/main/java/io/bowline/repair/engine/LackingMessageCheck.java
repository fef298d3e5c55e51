// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.engine.ReplayGroups;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import io.bowline.repair.engine.MessageJudge.NumberState;
import io.bowline.repair.engine.MessageJudge.Presence;
import io.bowline.repair.engine.RecordedLetters.Letter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the facts of one batch of kept messages that had no inbox row, and has them judged.
 * Confined to one thread.
 */
final class LackingMessageCheck {
  /** An older member may have finished a message for so long after its last inbox row. */
  private static final long OLDER_MEMBER_REACH_MILLIS = Duration.ofMinutes(1).toMillis();

  /** The broker may have had a message for so long when its outbox notes that it is sent. */
  private static final long RELAY_LAG_MILLIS = Duration.ofMinutes(1).toMillis();

  private final Sender sender;
  private final GroupSnapshot snapshot;
  private final SentNumberFinder numbers;
  private final Bounds bounds;
  private final MessageVerdict ifUnexplained;

  /** The times before which a fact is lacking, by the sender's clock. */
  private record Bounds(long inboxSince, long olderMembersUntil, long numbersSince) {}

  private LackingMessageCheck(
      Sender sender,
      GroupSnapshot snapshot,
      SentNumberFinder numbers,
      Bounds bounds,
      MessageVerdict ifUnexplained) {
    this.sender = sender;
    this.snapshot = snapshot;
    this.numbers = numbers;
    this.bounds = bounds;
    this.ifUnexplained = ifUnexplained;
  }

  /** Reads the numbers. Call it after the last look into the inbox, since the purges go on. */
  static LackingMessageCheck read(
      Receiver receiver,
      Sender sender,
      GroupSnapshot snapshot,
      List<Kept> messages,
      Reconciliation.Options options) {
    // The error of this measurement makes inbox rows look later, so fewer messages are resent.
    long lead = snapshot.beganAt - snapshot.beganAt(sender);
    long inboxSince = receiver.effects().findCompleteSince().orElse(Long.MAX_VALUE / 2);
    long lastOfOlder = receiver.effects().findLastEffectOfOlderMember();
    SentNumberFinder numbers = SentNumberFinder.read(sender, snapshot.progress, messages);
    messages.forEach(
        one -> numbers.numbersOf(one).forEach(sent -> snapshot.noteSend(sender, sent)));
    Bounds bounds =
        new Bounds(
            inboxSince - lead,
            lastOfOlder == 0
                ? Long.MIN_VALUE
                : findEndOfOlder(lastOfOlder - lead, sender, snapshot),
            sender.numbers().findOldestRecordedAt().orElse(Long.MAX_VALUE));
    return new LackingMessageCheck(
        sender,
        snapshot,
        numbers,
        bounds,
        options.doubtsOlderMembers() ? MessageVerdict.PASSED : MessageVerdict.NOT_CHECKED);
  }

  /** Without a gap store, a member that filters leaves no trace between its rare inbox rows. */
  private static long findEndOfOlder(long lastRowAt, Sender sender, GroupSnapshot snapshot) {
    long firstSavedAt = snapshot.progress.findFirstSavedAt(sender.numbers()).orElse(lastRowAt);
    return Math.max(lastRowAt, firstSavedAt) + OLDER_MEMBER_REACH_MILLIS;
  }

  JudgedMessage judge(Kept message, @Nullable Letter letter, boolean isSecondLook) {
    List<SentNumber> sends = numbers.numbersOf(message);
    OptionalInt lane =
        sends.isEmpty() ? OptionalInt.empty() : snapshot.laneOf(sender, sends.getFirst());
    MessageVerdict verdict =
        letter == null
            ? judgeByNumbers(message, sends)
            : judgeLetter(
                snapshot,
                letter,
                () ->
                    judgeSends(message, numbers.numbersOfCopies(message))
                            .contains(MessageVerdict.ON_ITS_WAY)
                        ? Presence.PRESENT
                        : snapshot.presenceOfReplay(lane, isSecondLook));
    boolean isOlder = letter == null && isOlderThanGroup(message, verdict, sends);
    String source =
        sends.stream()
            .flatMap(sent -> snapshot.progress.chainOf(sender, sent).stream())
            .map(chain -> chain.id().source())
            .filter(name -> !ReplayGroups.isReplayGroup(name))
            .findFirst()
            .orElse("");
    return new JudgedMessage(
        isOlder ? MessageVerdict.OLDER_THAN_GROUP : verdict,
        message.id(),
        message.key(),
        message.sentAt(),
        new JudgedMessage.Original(sender, message.rowId(), source),
        letter != null && letter.hasCopy() ? letter.reference() : null,
        !isOlder && verdict == MessageVerdict.UNDECIDED && snapshot.hasUnreadBacklog(lane),
        !isOlder
            && verdict == MessageVerdict.PASSED
            && letter == null
            && judgeSends(message, numbers.numbersOfCopies(message)).contains(verdict),
        isOlder && verdict.compareTo(MessageVerdict.UNDECIDED) >= 0);
  }

  static MessageVerdict judgeLetter(
      GroupSnapshot snapshot, Letter letter, Supplier<Presence> replay) {
    return MessageJudge.judgeLetter(
        letter.fate(),
        () ->
            letter.recordedAt() >= snapshot.beganAt
                ? Presence.PRESENT
                : snapshot.letters.presenceOf(letter),
        replay,
        () -> snapshot.letters.mayBeHandledUnrecorded(letter));
  }

  private MessageVerdict judgeByNumbers(Kept message, List<SentNumber> sends) {
    List<MessageVerdict> verdicts = new ArrayList<>(judgeSends(message, sends));
    if (verdicts.isEmpty()) {
      // A number is a little older than its message, so the purge takes it first.
      verdicts.add(
          message.appendedAt() <= bounds.numbersSince
              ? MessageVerdict.NOT_CHECKED
              : MessageVerdict.UNDECIDED);
    }
    if (isLacking(Collections.min(verdicts))) {
      verdicts.addAll(judgeSends(message, numbers.numbersOfCopies(message)));
    }
    return Collections.min(verdicts);
  }

  private boolean isOlderThanGroup(Kept message, MessageVerdict verdict, List<SentNumber> sends) {
    // A finished message may be applied before it counts as sent, but never before its append.
    long earliestEffect =
        verdict == MessageVerdict.PASSED
            ? message.appendedAt()
            : Math.max(message.appendedAt(), message.sentAt() - RELAY_LAG_MILLIS);
    return isLacking(verdict) && earliestEffect < bounds.inboxSince && !isAwaited(verdict, sends);
  }

  /** A group answers for what follows the first number that it has seen, however old that is. */
  private boolean isAwaited(MessageVerdict verdict, List<SentNumber> sends) {
    return verdict.compareTo(MessageVerdict.UNDECIDED) >= 0
        && sends.stream()
            .map(sent -> snapshot.progress.stateOf(sender, sent))
            .anyMatch(state -> state == NumberState.LOST || state == NumberState.UNFINISHED);
  }

  private static boolean isLacking(MessageVerdict verdict) {
    return verdict.compareTo(MessageVerdict.NOT_CHECKED) >= 0;
  }

  private List<MessageVerdict> judgeSends(Kept message, List<SentNumber> sends) {
    return sends.stream()
        .map(sent ->
            MessageJudge.judgeNumber(
                snapshot.progress.stateOf(sender, sent),
                () -> snapshot.presenceOf(sender, message, sent),
                message.appendedAt() < bounds.olderMembersUntil ? ifUnexplained : null))
        .toList();
  }
}
