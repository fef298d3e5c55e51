// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.UserText;
import io.bowline.machine.Machine;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.replay.engine.UnreadLetters.Unread;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Connected;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Capabilities;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over the dead letters. Each one is sent to its topic or back to the end of the dead
 * letters, and accepted when that is confirmed. So the accepted letters of a lane have no gaps, and
 * later passes do not see what this one replayed. The end of a lane is reached when a letter
 * arrives that this pass has sent itself, or when it has accepted as many as the broker counted.
 * Silence is the end only where the broker cannot count.
 *
 * <p>Two steps keep the order of a key. A pass that ends early completes its {@link Rotation}.
 * Since a crash prevents that, a pass first reads ahead and sorts its {@link UnreadLetters}.
 *
 * <p>Confined to one thread, except for the completion of sends.
 */
final class ReplayRun implements LaneListener {
  private static final Logger log = LoggerFactory.getLogger(ReplayRun.class);

  private static final int WINDOW = LetterSender.WINDOW;
  private static final long WINDOW_BYTES = 16L << 20;
  private static final long READ_AHEAD_BYTES = 32L << 20;

  /** After this silence the broker is assumed to deliver no more without acknowledgements. */
  private static final Duration READ_AHEAD_PAUSE = Duration.ofSeconds(3);

  private static final Duration RECOUNT_PAUSE = Duration.ofSeconds(1);
  private static final Duration IDLE_WAIT = RunTime.IDLE_WAIT;
  private static final Duration BUSY_WAIT = Duration.ofMillis(10);
  private static final Duration DRAIN_TIMEOUT = RunTime.DRAIN_TIMEOUT;

  private final ReplayLimits limits;
  private final Selection selection;
  private final LetterSender sender;
  private final Machine machine;
  private final SteadyClock clock;
  private final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
  private final UnreadLetters unread;
  private final ReplayQueues lines = new ReplayQueues();
  private final ReplayTally tally;
  private final Consumer<ReplayProgress> progress;
  private final BrokerAdmin admin;
  private final Start start;
  private final Countdown countdown;
  private final Rotation rotation = new Rotation();
  private final int readAhead;
  private final Subscription subscription;
  private final GroupReader reader;
  private boolean completing;
  private boolean givenUp;
  private boolean interrupted;
  private boolean closing;
  private int chosen;
  private long writtenBack;
  private long countedAt;
  private @Nullable End end;
  private @Nullable String trouble;

  /** The result of a send: a receipt or a failure. */
  private record Sent(
      Letter letter, boolean toOrigin, @Nullable Receipt receipt, @Nullable Throwable failure) {}

  /**
   * What was found out before the run.
   *
   * @param lost whether the broker has removed letters. The run then stays for the quiet time, so
   *     that its position passes the loss, which is not reported again
   */
  record Start(int lanes, Countdown countdown, Marks marks, boolean lost) {}

  ReplayRun(
      Connected broker,
      ReplayLimits limits,
      RunTime time,
      Selection selection,
      LetterSender sender,
      Start start,
      ReplayTally tally,
      Consumer<ReplayProgress> progress) {
    this.admin = broker.transport().admin();
    this.machine = broker.machine();
    this.clock = machine.clock();
    this.limits = limits;
    this.selection = selection;
    this.sender = sender;
    this.start = start;
    this.tally = tally;
    this.progress = progress;
    this.countdown = start.countdown;
    this.unread = new UnreadLetters(selection);
    this.readAhead = countdown.total() > limits.maxUnacknowledged() ? 0 : (int) countdown.total();
    // The copies that arrive at the end of a lane stay unsettled, and must leave room for others.
    int unsettled = Math.max(readAhead, WINDOW * (1 + start.lanes));
    this.subscription =
        broker
            .transport()
            .subscribe(
                new SubscriptionSpec(selection.topic(), selection.reader(), unsettled), this);
    this.reader = new GroupReader(subscription, limits, time, countdown);
    this.countedAt = clock.nanos();
  }

  Ending run(Duration timeout) {
    long deadline = clock.nanos() + SteadyClock.nanos(timeout);
    try {
      readAhead(deadline - SteadyClock.nanos(timeout) / 2);
      while (end == null) {
        turn();
        end = end == null ? over(deadline) : end;
      }
      drain(deadline);
      completeRotation();
    } catch (RuntimeException broken) {
      stop("the run broke: " + broken, broken);
      reportIncomplete();
    } finally {
      close();
    }
    String doubt = end == End.DONE && !areAllAtOwnCopies() ? countdown.doubt() : null;
    return new Ending(end == null ? End.TROUBLE : end, trouble, doubt, List.of());
  }

  /** Reads the whole backlog without acknowledging, if the broker allows it, and sorts it. */
  private void readAhead(long until) {
    while (unread.size() < readAhead
        && unread.bytes() < READ_AHEAD_BYTES
        && !(unread.isEmpty() ? isQuiet() : reader.isSilentFor(READ_AHEAD_PAUSE))
        && mayWait(until)
        && end == null) {
      int before = unread.size();
      poll(Math.min(WINDOW, readAhead - before), IDLE_WAIT);
      if (unread.size() > before) {
        reader.progressed();
      }
    }
    rotation.begin(unread.sort());
  }

  private void turn() {
    settle(sent.poll());
    if (room() == 0) {
      settle(await(IDLE_WAIT));
    }
    int wanted = unread.isEmpty() ? room() : 0;
    poll(wanted, wanted == 0 ? Duration.ZERO : lines.size() > 0 ? BUSY_WAIT : IDLE_WAIT);
    noteInterrupt();
    while (!unread.isEmpty() && room() > 0 && (end == null || completing)) {
      takeFirst();
    }
    progress.accept(new ReplayProgress(Step.CHANGING, countdown.passed(), countdown.total()));
  }

  private int room() {
    return lines.bytes() < WINDOW_BYTES ? WINDOW - lines.size() : 0;
  }

  private void poll(int most, Duration wait) {
    reader.poll(most, wait).forEach(unread::add);
  }

  private @Nullable End over(long deadline) {
    if (clock.nanos() - deadline >= 0) {
      return End.TIMEOUT;
    }
    if (lines.size() > 0 || !unread.isEmpty()) {
      return null;
    }
    if (areAllAtOwnCopies() || (isCountedOut() && !start.lost && !rotation.awaitsOwnCopy(false))) {
      return End.DONE;
    }
    if (!isQuiet()) {
      return null;
    }
    if (!countdown.isKnown() || isCountedOut() || isEmptyAtBroker()) {
      return End.DONE;
    }
    if (reader.isOverdue()) {
      String why = subscription.readFailure().orElse("another replay may hold them; try again");
      stop(
          "the broker has more dead letters than the %d that arrived: %s"
              .formatted(countdown.passed(), why),
          null);
    }
    return end;
  }

  private boolean areAllAtOwnCopies() {
    return rotation.lanesAtEnd() >= start.lanes;
  }

  private boolean isCountedOut() {
    return reader.isCountedOut(rotation::isAtEnd);
  }

  /** Counts again, since lanes may have been lost, or letters removed. */
  private boolean isEmptyAtBroker() {
    if (clock.nanos() - countedAt < RECOUNT_PAUSE.toNanos()) {
      return false;
    }
    countedAt = clock.nanos();
    try {
      Backlog left = admin.backlog(selection.topic(), selection.reader());
      return subscription.readFailure().isEmpty()
          && (left.lanes().isEmpty()
              ? left.messages() <= writtenBack
              : Countdown.of(left).isReached(rotation::isAtEnd));
    } catch (TransportException uncounted) {
      log.debug("The dead letters of {} cannot be counted now", selection.topic(), uncounted);
      return false;
    }
  }

  private boolean isQuiet() {
    return reader.isQuiet(awaitsOwnCopy());
  }

  private boolean awaitsOwnCopy() {
    return rotation.awaitsOwnCopy(Capabilities.lanePausing(subscription).deliversAfterSettling());
  }

  private void takeFirst() {
    Unread first = unread.first();
    int lane = first.delivery().lane();
    if (selection.isOfThisRun(first.received())) {
      rotation.reachedEnd(lane);
    }
    boolean needless = completing && !rotation.isBegun(lane) && subscription.holdsLanesAlone();
    if (rotation.isAtEnd(lane) || needless) {
      unread.removeFirst(); // left as it is, for a later run
      return;
    }
    reader.progressed();
    if (!start.marks.isLetter(first.received())) {
      unread.removeFirst();
      var unused = accept(first.delivery());
      return;
    }
    Fate fate;
    try {
      fate = completing ? Fate.NOT_SELECTED : selection.fate(first.received());
    } catch (RuntimeException ofUser) {
      stop("the selection failed: " + ofUser, ofUser);
      return;
    }
    unread.removeFirst();
    take(first, fate);
    if (end == null && isLast(fate)) {
      end = End.LIMIT;
    }
  }

  private void take(Unread next, Fate fate) {
    Letter letter = new Letter(next.delivery(), next.received(), fate);
    letter.kept = completing;
    boolean discarded = fate == Fate.REPLAYED && selection.change().discards();
    if (discarded || sender.isSpareCopy(letter.received)) {
      accepted(letter);
    } else {
      checkOrder(next);
      if (lines.add(letter)) {
        begin(letter);
      }
    }
  }

  private void checkOrder(Unread letter) {
    if (unread.wasOvertaken(letter) && tally.outOfOrder()) {
      log.warn(
          "Dead letter {} of {} for {} in lane {} follows a newer one of its key: an earlier replay"
              + " wrote it back and did not complete, or ran while the key failed. Check the state"
              + " of that key. The report counts further such letters",
          UserText.escaped(letter.received().id()),
          selection.topic(),
          selection.group(),
          letter.delivery().lane());
    }
  }

  private boolean isLast(Fate fate) {
    chosen += fate == Fate.REPLAYED ? 1 : 0;
    return chosen >= limits.limit();
  }

  /**
   * Sends the letter, unless the run is ending. If its lane was lost, the next letter of its key
   * follows instead.
   */
  private void begin(Letter letter) {
    if (letter.lost) {
      tally.comesAgain();
      next(letter);
      return;
    }
    noteInterrupt();
    if (completing ? givenUp : end == End.TIMEOUT || end == End.TROUBLE) {
      return;
    }
    if (letter.goesToOrigin()) {
      letter.fate = sender.admit(letter.received);
    }
    letter.begun = true;
    boolean toOrigin = letter.goesToOrigin();
    var unused =
        (toOrigin ? sender.toOrigin(letter.received) : sender.toTheEnd(letter.received))
            .whenComplete(
                (receipt, failure) -> sent.add(new Sent(letter, toOrigin, receipt, failure)));
  }

  private void settle(@Nullable Sent first) {
    for (Sent next = first; next != null; next = sent.poll()) {
      if (next.toOrigin && next.letter.kept) {
        continue; // too late: the letter is being written back
      }
      next.letter.begun = false;
      reader.progressed();
      if (next.receipt == null) {
        failed(next.letter, next.failure);
      } else {
        confirmed(next.letter, next.receipt);
      }
    }
  }

  private void confirmed(Letter letter, Receipt receipt) {
    writtenBack += letter.goesToOrigin() ? 0 : 1;
    if (!letter.goesToOrigin() && letter.delivery.key() != null) {
      rotation.wroteBack(letter.delivery.lane(), receipt.lane());
    }
    accepted(letter);
    next(letter);
  }

  private void accepted(Letter letter) {
    if (!letter.kept) {
      tally.add(letter.received, letter.fate);
    }
    if (letter.lost || !accept(letter.delivery)) {
      tally.comesAgain();
    }
  }

  private boolean accept(Delivery delivery) {
    boolean accepted = subscription.accept(delivery);
    if (accepted) {
      countdown.pass(delivery.lane());
    }
    return accepted;
  }

  private void next(Letter letter) {
    lines.done(letter).ifPresent(this::begin);
  }

  /**
   * A letter that its topic refuses permanently is sent back; after any other failure the run
   * stops.
   */
  private void failed(Letter letter, @Nullable Throwable failure) {
    if (!letter.goesToOrigin() || !sender.noteRefusal(letter.received, failure)) {
      stop("message " + letter.received.id() + " was not confirmed: " + failure, failure);
      givenUp |= completing;
      return;
    }
    letter.fate = Fate.REFUSED;
    begin(letter);
  }

  private void stop(String why, @Nullable Throwable cause) {
    if (end != End.TROUBLE) {
      end = End.TROUBLE;
      trouble = why;
      log.warn(
          "The replay of {} for {} stops; the remaining dead letters stay",
          selection.topic(),
          selection.group(),
          cause);
    }
  }

  /**
   * Stops the run at an interrupt. The thread's flag is cleared until the end, since sends and
   * acknowledgements must still be completed.
   */
  private void noteInterrupt() {
    if (Thread.interrupted()) {
      givenUp |= interrupted;
      interrupted = true;
      stop("the thread that replays was interrupted", null);
    }
  }

  /** Waits for sends in flight and, after a limit was reached, for the letters before it. */
  private void drain(long deadline) {
    long until = clock.nanos() + DRAIN_TIMEOUT.toNanos();
    while (left() > 0 && mayWait(end == End.LIMIT ? Math.max(until, deadline) : until)) {
      settle(await(BUSY_WAIT));
      poll(0, Duration.ZERO);
    }
  }

  /** Writes back the rest of each lane that was begun, however long that takes with progress. */
  private void completeRotation() {
    if (end == End.DONE || rotation.incomplete(lines.lanes()).isEmpty()) {
      if (awaitsOwnCopy()) {
        reportIncomplete();
      }
      return;
    }
    log.info("The replay of {} writes back the rest, to keep the order of keys", selection.topic());
    completing = true;
    reader.progressed();
    keepHeldLetters();
    while (!givenUp && !isRotated() && !reader.isSilentFor(limits.arrivalTimeout())) {
      turn();
    }
    if (!isRotated() || awaitsOwnCopy()) {
      reportIncomplete();
    }
  }

  /** A send to the original topic may never end, so it is no longer waited for. */
  private void keepHeldLetters() {
    rotation.begin(lines.lanes());
    List<Letter> idle =
        lines.heads().stream().filter(head -> !head.begun || head.goesToOrigin()).toList();
    lines.all().forEach(letter -> letter.kept = letter.goesToOrigin());
    idle.forEach(letter -> letter.begun = false);
    idle.forEach(this::begin);
  }

  private boolean isRotated() {
    return lines.size() == 0
        && (rotation.incomplete(Set.of()).isEmpty() || (unread.isEmpty() && isQuiet()));
  }

  private void reportIncomplete() {
    Set<Integer> incomplete = rotation.incomplete(lines.lanes());
    if (incomplete.isEmpty()) {
      return;
    }
    String split =
        ("lanes %s were written back only in part, so older dead letters of a key may follow newer"
                + " ones. The next replay restores their order as far as it can read ahead, and"
                + " counts the others as out of order")
            .formatted(incomplete);
    log.warn("The replay of {} for {} ended, but {}", selection.topic(), selection.group(), split);
    trouble = trouble == null ? split : trouble + "; " + split;
    end = End.TROUBLE;
  }

  private boolean mayWait(long until) {
    noteInterrupt();
    return clock.nanos() - until < 0 && !givenUp;
  }

  private int left() {
    return end == End.LIMIT ? lines.size() : lines.inFlight();
  }

  private @Nullable Sent await(Duration longest) {
    try {
      return machine.poll(sent, longest);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return sent.poll();
    }
  }

  private void close() {
    closing = true;
    try {
      subscription.close();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void assigned(Set<Integer> fresh) {
    reader.progressed();
  }

  @Override
  public void revoking(Set<Integer> leaving) {
    List<Letter> held = lines.of(leaving);
    held.stream().filter(letter -> !letter.begun).forEach(letter -> letter.lost = true);
    long until = clock.nanos() + (closing ? 0 : DRAIN_TIMEOUT.toNanos());
    while (held.stream().anyMatch(letter -> letter.begun) && mayWait(until)) {
      settle(await(BUSY_WAIT));
    }
    drop(leaving);
  }

  @Override
  public void lost(Set<Integer> gone) {
    countdown.lost(gone);
    drop(gone);
  }

  private void drop(Set<Integer> gone) {
    lines.of(gone).forEach(letter -> letter.lost = true);
    unread.drop(gone);
    rotation.lost(gone);
  }

  @Override
  public void missed(Loss loss) {
    tally.missed(loss);
  }
}
