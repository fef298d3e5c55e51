// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.Gap;
import io.bowline.repair.engine.Effects.Effect;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.MessageVerdict.Severity;
import io.bowline.repair.engine.RecordedLetters.Fate;
import io.bowline.repair.engine.RecordedLetters.Letter;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One run that gives the messages of a group their verdicts. It writes nothing, its memory is
 * bounded, and it costs in proportion to what it judges and to the group's backlog.
 *
 * <pre>{@code
 * Reconciliation run = repair.beginJudging(Options.UNATTENDED);
 * run.judgeSpan(sender, since, until, visitor);   // what was sent, and applied, in a span
 * run.judgeIds(sender, earlierFindings, visitor); // some messages, whenever they were sent
 * run.judgeOpenGaps(false).forEach(gap -> gap.closeIfSettled(receiver.gaps()));
 * run.judgeOtherLetters(visitor);                 // last
 * }</pre>
 *
 * <p>A run reads the broker at its start, so begin a new run for each check. The verdicts come in
 * no particular order. Each method throws what its stores and the broker throw. Confined to one
 * thread.
 */
public final class Reconciliation {
  /** How many messages without an inbox row are collected before their numbers are looked up. */
  private static final int BATCH_MESSAGES = 30_000;

  private static final int IDS_PER_LOOKUP = 2_000;

  /** A message that was between two places has arrived after this time. */
  private static final long SECOND_LOOK_DELAY_MILLIS = 1_000;

  private final Connected broker;
  private final Receiver receiver;
  private final List<Sender> senders;
  private final Options options;
  private final Map<Sender, UnknownRowFinder> unknownRows = new HashMap<>();
  private final IdSet judgedLetters = new IdSet();
  private final GroupSnapshot first;
  private GroupSnapshot snapshot;
  private long compared;

  /** Null until a message is lacking. */
  private @Nullable Predicate<String> isDismissed;

  /**
   * How a run looks.
   *
   * @param mayReceiveLetters whether it may receive dead letters from a queue, and return them, if
   *     their count does not decide. Otherwise they are undecided
   * @param doubtsOlderMembers whether a message is passed, and not only unchecked, if a member that
   *     records no reasons may have finished it
   * @param positions those of earlier runs, by which a backlog in a log is judged; null to read it
   */
  public record Options(
      boolean mayReceiveLetters,
      boolean doubtsOlderMembers,
      Progress progress,
      @Nullable LogPositions positions) {
    /** Touches no queue: for pages that only show. */
    public static final Options UNATTENDED = new Options(false, false, Progress.NONE, null);
  }

  private Reconciliation(
      Connected broker,
      Receiver receiver,
      List<Sender> senders,
      Options options,
      GroupSnapshot snapshot) {
    this.broker = broker;
    this.receiver = receiver;
    this.senders = senders;
    this.options = options;
    this.first = snapshot;
    this.snapshot = snapshot;
  }

  /** Checks the set-up, and reads where the group's unfinished messages are. */
  static Reconciliation begin(
      Connected broker, Receiver receiver, List<Sender> senders, Options options) {
    RepairConditions.requireComparable(broker, receiver, senders);
    return new Reconciliation(
        broker,
        receiver,
        List.copyOf(senders),
        options,
        GroupSnapshot.read(broker, receiver, senders, options, List.of(), false));
  }

  /** When this run began, by a sender's clock. No span reaches beyond it. */
  public long beganAt(Sender sender) {
    return first.beganAt(sender);
  }

  /** Whether more messages wait than a run can remember, so that the others are undecided. */
  public boolean hasUnreadBacklog() {
    return snapshot.waiting.isIncomplete();
  }

  /** Why dead letters are in doubt, and the cure; empty unless the broker has refused a request. */
  public Optional<String> findLetterRefusal() {
    return snapshot.letters.refusal();
  }

  /**
   * Judges each message that an outbox has sent in a span. Then it reports the inbox rows of that
   * span whose messages the outbox should have kept, and does not know.
   *
   * @param since milliseconds since 1970 by the sender's clock
   * @param until excluded
   */
  public void judgeSpan(Sender sender, long since, long until, Consumer<JudgedMessage> visitor) {
    long end = Math.min(until, beganAt(sender));
    IdSet keptIds = new IdSet();
    Batch batch = new Batch(sender, (_, judged) -> visitor.accept(judged));
    sender
        .kept()
        .forEachPage(
            since,
            end,
            page -> {
              page.forEach(message -> keptIds.add(message.idColumn()));
              batch.add(page);
              return true;
            });
    batch.finish();
    unknownRowsOf(sender)
        .forEachUnknownRow(
            since,
            end,
            keptIds,
            options.progress(),
            judged -> visitor.accept(applyDismissal(judged)));
  }

  /**
   * Judges the kept messages with these ids. An id that the outbox does not keep gets no verdict,
   * and one that it keeps twice gets two.
   */
  public void judgeIds(Sender sender, Collection<String> ids, Consumer<JudgedMessage> visitor) {
    judgeKept(sender, ids, (_, judged) -> visitor.accept(judged));
  }

  private void judgeKept(
      Sender sender, Collection<String> ids, BiConsumer<Kept, JudgedMessage> visitor) {
    Batch batch = new Batch(sender, visitor);
    partition(List.copyOf(ids)).forEach(some -> batch.add(sender.kept().find(some)));
    batch.finish();
  }

  /**
   * Judges the messages of the group's reported gaps, whenever they were sent.
   *
   * @param groupFilters whether the user has said that passed messages are correct
   */
  public List<CheckedGap> judgeOpenGaps(boolean groupFilters) {
    return judgeGaps(
        receiver.gaps().gaps(receiver.topic(), receiver.group()).stream()
            .filter(gap -> gap.state() == Gap.State.GAP)
            .toList(),
        groupFilters);
  }

  /** Judges the messages of these gaps of the group, up to 30,000 that have no inbox row. */
  public List<CheckedGap> judgeGaps(List<Gap> gaps, boolean groupFilters) {
    OpenGapCheck check = new OpenGapCheck(receiver.effects());
    gaps.forEach(gap -> check.follow(gap, senders));
    Map<String, JudgedMessage> judgedById = new HashMap<>();
    for (Sender sender : senders) {
      judgeKept(
          sender,
          check.idsOf(sender),
          (message, judged) -> judgedById.put(message.idColumn(), judged));
    }
    return check.conclude(judgedById, groupFilters);
  }

  /**
   * Judges the group's recorded letters that are not known to be done with, and that this run has
   * not judged yet. Their messages may be of any age, and need not be kept.
   */
  public void judgeOtherLetters(Consumer<JudgedMessage> visitor) {
    List<Letter> letters = new ArrayList<>();
    receiver
        .letters()
        .forEachPage(page -> {
          page.stream()
              .filter(one -> one.fate() == Fate.OPEN && !judgedLetters.contains(one.inboxId()))
              .forEach(letters::add);
          if (letters.size() >= BATCH_MESSAGES) {
            judgeLetters(letters, visitor);
            letters.clear();
          }
        });
    judgeLetters(letters, visitor);
  }

  private void judgeLetters(List<Letter> letters, Consumer<JudgedMessage> visitor) {
    Set<String> left = new LinkedHashSet<>();
    letters.forEach(letter -> left.add(letter.inboxId()));
    removeApplied(left);
    for (Sender sender : senders) {
      judgeIds(
          sender,
          List.copyOf(left),
          judged -> {
            if (left.remove(judged.id())) {
              visitor.accept(judged);
            }
          });
    }
    List<Letter> inDoubt = judgeUnkeptLetters(left, false, visitor);
    if (!inDoubt.isEmpty()) {
      lookAgain(inDoubt, snapshot.waiting.hasReports() ? GroupSnapshot.REPORT_DELAY_MILLIS : 0);
      judgeUnkeptLetters(inDoubt.stream().map(Letter::inboxId).toList(), true, visitor);
    }
  }

  /** Returns the letters that need a second look. */
  private List<Letter> judgeUnkeptLetters(
      Collection<String> ids, boolean isSecondLook, Consumer<JudgedMessage> visitor) {
    Map<String, Letter> letters = findLetters(List.copyOf(ids));
    removeApplied(letters.keySet());
    List<Letter> inDoubt = new ArrayList<>();
    for (Letter letter :
        letters.values().stream().sorted(Comparator.comparingLong(Letter::recordedAt)).toList()) {
      MessageVerdict verdict =
          snapshot.waiting.contains(letter.messageId())
              ? MessageVerdict.ON_ITS_WAY
              : LackingMessageCheck.judgeLetter(
                  snapshot,
                  letter,
                  () -> snapshot.presenceOfReplay(OptionalInt.empty(), isSecondLook));
      if (!isSecondLook && isAlarming(verdict)) {
        inDoubt.add(letter);
        continue;
      }
      visitor.accept(
          applyDismissal(
              new JudgedMessage(
                  verdict,
                  letter.messageId(),
                  letter.key(),
                  letter.recordedAt(),
                  null,
                  letter.hasCopy() ? letter.reference() : null,
                  verdict == MessageVerdict.UNDECIDED
                      && snapshot.hasUnreadBacklog(OptionalInt.empty()),
                  false,
                  false)));
    }
    return inDoubt;
  }

  private JudgedMessage applyDismissal(JudgedMessage judged) {
    if (!isAlarming(judged.verdict()) && !judged.neverArrived()) {
      return judged;
    }
    if (isDismissed == null) {
      isDismissed = receiver.effects().readDismissals();
    }
    return isDismissed.test(judged.id())
        ? new JudgedMessage(
            MessageVerdict.DISMISSED,
            judged.id(),
            judged.key(),
            judged.at(),
            judged.original(),
            judged.letter(),
            false,
            false,
            false)
        : judged;
  }

  private static boolean isAlarming(MessageVerdict verdict) {
    return verdict.severity().compareTo(Severity.DOUBT) >= 0;
  }

  private void removeApplied(Set<String> ids) {
    partition(List.copyOf(ids))
        .forEach(some -> receiver.effects().find(some).keySet().forEach(ids::remove));
  }

  private Map<String, Letter> findLetters(List<String> ids) {
    Map<String, Letter> letters = new HashMap<>();
    partition(ids).forEach(some -> letters.putAll(receiver.letters().find(some)));
    return letters;
  }

  /** Waits, and reads the broker and the stores again. */
  private void lookAgain(List<Letter> lettersInDoubt, long waitMillis) {
    try {
      var _ =
          broker
              .machine()
              .await(
                  new CountDownLatch(1),
                  Duration.ofMillis(Math.max(SECOND_LOOK_DELAY_MILLIS, waitMillis)));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("The thread that compares was interrupted", interrupted);
    }
    snapshot = GroupSnapshot.read(broker, receiver, senders, options, lettersInDoubt, true);
  }

  private UnknownRowFinder unknownRowsOf(Sender sender) {
    return unknownRows.computeIfAbsent(
        sender, one -> new UnknownRowFinder(receiver.effects(), one, senders, first));
  }

  static <T> List<List<T>> partition(List<T> all) {
    List<List<T>> parts = new ArrayList<>();
    for (int at = 0; at < all.size(); at += IDS_PER_LOOKUP) {
      parts.add(all.subList(at, Math.min(all.size(), at + IDS_PER_LOOKUP)));
    }
    return parts;
  }

  /** The kept messages of one sender that wait for their verdicts. */
  private final class Batch {
    private final Sender sender;
    private final BiConsumer<Kept, JudgedMessage> visitor;
    private final List<Kept> lacking = new ArrayList<>();

    Batch(Sender sender, BiConsumer<Kept, JudgedMessage> visitor) {
      this.sender = sender;
      this.visitor = (message, judged) -> visitor.accept(message, applyDismissal(judged));
    }

    void add(List<Kept> page) {
      lacking.addAll(reportAppliedAndWaiting(page));
      compared += page.size();
      options.progress().show("Comparing kept messages:", compared, 0);
      if (lacking.size() >= BATCH_MESSAGES) {
        finish();
      }
    }

    void finish() {
      Map<Kept, Optional<Letter>> inDoubt = judge(lacking, false);
      lacking.clear();
      if (inDoubt.isEmpty()) {
        return;
      }
      List<Letter> letters = inDoubt.values().stream().flatMap(Optional::stream).toList();
      long youngest =
          letters.isEmpty()
              ? inDoubt.keySet().stream().mapToLong(Kept::sentAt).max().orElseThrow()
              : snapshot.beganAt(sender);
      lookAgain(
          letters,
          snapshot.waiting.hasReports()
              ? GroupSnapshot.REPORT_DELAY_MILLIS - Math.max(0, snapshot.beganAt(sender) - youngest)
              : 0);
      judge(List.copyOf(inDoubt.keySet()), true);
    }

    /** Returns the other messages. */
    private List<Kept> reportAppliedAndWaiting(List<Kept> page) {
      Map<String, Effect> rows = receiver.effects().find(page.stream().map(Kept::id).toList());
      Set<Kept> reused = unknownRowsOf(sender).findReusedIds(page, rows);
      List<Kept> others = new ArrayList<>();
      for (Kept message : page) {
        if (rows.containsKey(message.id())) {
          report(
              message,
              reused.contains(message) ? MessageVerdict.REUSED_ID : MessageVerdict.APPLIED);
        } else if (snapshot.waiting.contains(message.id())
            || message.sentAt() > snapshot.beganAt(sender)) {
          report(message, MessageVerdict.ON_ITS_WAY);
        } else {
          others.add(message);
        }
      }
      return others;
    }

    private void report(Kept message, MessageVerdict verdict) {
      JudgedMessage.Original original = new JudgedMessage.Original(sender, message.rowId(), "");
      visitor.accept(
          message,
          new JudgedMessage(
              verdict,
              message.id(),
              message.key(),
              message.sentAt(),
              original,
              null,
              false,
              false,
              false));
    }

    /** Returns the messages that may have been between two places, with their letters. */
    private Map<Kept, Optional<Letter>> judge(List<Kept> messages, boolean isSecondLook) {
      Map<String, Letter> letters = findLetters(messages.stream().map(Kept::id).toList());
      // The record of a letter ends when its message takes effect, so the inbox is read last.
      List<Kept> left = new ArrayList<>();
      partition(messages).forEach(some -> left.addAll(reportAppliedAndWaiting(some)));
      Map<Kept, Optional<Letter>> inDoubt = new LinkedHashMap<>();
      if (left.isEmpty()) {
        return inDoubt;
      }
      LackingMessageCheck check =
          LackingMessageCheck.read(receiver, sender, snapshot, left, options);
      for (Kept message : left) {
        Letter letter = letters.get(message.id());
        JudgedMessage judged = check.judge(message, letter, isSecondLook);
        boolean mayHaveMoved =
            judged.verdict() == MessageVerdict.UNDECIDED
                || (letter != null && isAlarming(judged.verdict()));
        if (mayHaveMoved && !isSecondLook) {
          inDoubt.put(message, Optional.ofNullable(letter));
        } else {
          visitor.accept(message, judged);
        }
      }
      letters.keySet().forEach(judgedLetters::add);
      return inDoubt;
    }
  }
}
