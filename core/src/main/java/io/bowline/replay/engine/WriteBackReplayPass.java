// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.replay.engine.DeadLetterReorderBuffer.PolledLetter;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.DryRunning;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Loss;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TransportCapabilityLookup;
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
 * <p>Two steps keep the order of a key. A pass that ends early completes its {@link
 * ReplayWriteBackTracker}. Since a crash prevents that, a pass first reads ahead and sorts its
 * {@link DeadLetterReorderBuffer}.
 *
 * <p>Confined to one thread, except for the completion of sends.
 */
final class WriteBackReplayPass implements LaneListener {
  private static final Logger log = LoggerFactory.getLogger(WriteBackReplayPass.class);

  private static final int WINDOW_LETTERS = ReplaySender.MAX_LETTERS_IN_FLIGHT;
  private static final long WINDOW_BYTES = 16L << 20;
  private static final long READ_AHEAD_BYTES = 32L << 20;

  /** After this silence the broker is assumed to deliver no more without acknowledgements. */
  private static final Duration READ_AHEAD_IDLE_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration BACKLOG_RECOUNT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE_WAIT = ReplayTimeBudget.IDLE_WAIT;
  private static final Duration BUSY_WAIT = Duration.ofMillis(10);
  private static final Duration DRAIN_TIMEOUT = ReplayTimeBudget.DRAIN_TIMEOUT;

  private final ReplayLimits limits;
  private final ReplayRequest request;
  private final ReplaySender sender;
  private final Machine machine;
  private final SteadyClock clock;
  private final BlockingQueue<LetterSendResult> sendResults = new LinkedBlockingQueue<>();
  private final DeadLetterReorderBuffer unreadLetters;
  private final ReplayKeyQueues bufferedLetters = new ReplayKeyQueues();
  private final ReplayedLetters replayedLetters;

  /** True where a mere look may write letters back, and so leave some twice. */
  private final boolean looksForCopies;

  private final ReplayResultCollector tally;
  private final Consumer<ReplayProgress> progressListener;
  private final BrokerAdmin admin;
  private final StartState startState;
  private final DeadLetterCountdown countdown;
  private final ReplayWriteBackTracker writeBackProgress = new ReplayWriteBackTracker();
  private final int readAheadLetters;
  private final Subscription subscription;
  private final DeadLetterPoller reader;
  private boolean isWritingBackRest;
  private boolean hasAbandonedDrainAndWriteBack;
  private boolean interrupted;
  private boolean closing;
  private int selectedCount;
  private long writtenBackCount;
  private long backlogCountedAtNanos;
  private @Nullable End endReason;
  private @Nullable String failureText;

  /** The result of a send: a receipt or a failure. */
  private record LetterSendResult(
      InFlightDeadLetter letter,
      boolean toOrigin,
      @Nullable Receipt receipt,
      @Nullable Throwable failure) {}

  /**
   * What is known about the dead-letter topic before the replay begins.
   *
   * @param brokerLostLetters whether the broker has removed letters. The run then stays for the
   *     quiet time, so that its position passes the loss, which is not reported again
   */
  record StartState(
      int lanes, DeadLetterCountdown countdown, DeadLetterMarks marks, boolean brokerLostLetters) {}

  WriteBackReplayPass(
      Connected broker,
      ReplayLimits limits,
      ReplayTimeBudget time,
      ReplayRequest request,
      ReplaySender sender,
      StartState startState,
      ReplayResultCollector tally,
      Consumer<ReplayProgress> progressListener) {
    this.admin = broker.transport().admin();
    this.machine = broker.machine();
    this.clock = machine.newClock();
    this.limits = limits;
    this.request = request;
    this.sender = sender;
    this.startState = startState;
    this.tally = tally;
    this.progressListener = progressListener;
    this.countdown = startState.countdown;
    this.unreadLetters = new DeadLetterReorderBuffer(request);
    this.replayedLetters = new ReplayedLetters(request);
    this.looksForCopies = broker.transport().capability(LetterQueues.class).isPresent();
    this.readAheadLetters =
        countdown.total() > limits.maxUnacknowledged() ? 0 : (int) countdown.total();
    // Letters that this replay has written back arrive again at the end of each lane and stay
    // unacknowledged, so the limit must leave room for the letters of other lanes.
    int unsettled = Math.max(readAheadLetters, WINDOW_LETTERS * (1 + startState.lanes));
    this.subscription =
        broker
            .transport()
            .subscribe(
                new SubscriptionSpec(request.topic(), request.readingGroup(), unsettled), this);
    this.reader = new DeadLetterPoller(subscription, time, countdown);
    this.backlogCountedAtNanos = clock.nanos();
  }

  DeadLetterPassResult run(Duration timeout) {
    long deadline = clock.nanos() + SteadyClock.nanos(timeout);
    try {
      readAheadAndSort(deadline - SteadyClock.nanos(timeout) / 2);
      while (endReason == null) {
        runIteration();
        endReason = endReason == null ? findEndReason(deadline) : endReason;
      }
      awaitPendingSends(deadline);
      writeBackRestOfLanes();
    } catch (RuntimeException broken) {
      stopWithFailure("the run broke: " + broken, broken);
      reportIncompleteWriteBack();
    } finally {
      close();
    }
    String doubt =
        endReason == End.DONE && !haveAllLanesReachedEnd() ? countdown.uncertainEndWarning() : null;
    return new DeadLetterPassResult(
        endReason == null ? End.TROUBLE : endReason, failureText, doubt, List.of());
  }

  /** Reads the whole backlog without acknowledging, if the broker allows it, and sorts it. */
  private void readAheadAndSort(long deadlineNanos) {
    while (unreadLetters.size() < readAheadLetters
        && unreadLetters.bytes() < READ_AHEAD_BYTES
        && !(unreadLetters.isEmpty()
            ? isSilentLongEnoughToEnd()
            : reader.isSilentFor(READ_AHEAD_IDLE_TIMEOUT))
        && mayWait(deadlineNanos)
        && endReason == null) {
      int before = unreadLetters.size();
      pollIntoUnread(Math.min(WINDOW_LETTERS, readAheadLetters - before), IDLE_WAIT);
      if (unreadLetters.size() > before) {
        reader.recordProgress();
      } else if (doAllLanesAwaitAcknowledgements()) {
        break;
      }
    }
    writeBackProgress.requireFullPass(unreadLetters.sortAndGetReorderedLanes());
  }

  /** Whether each lane has delivered its one batch, on a broker that holds back the next. */
  private boolean doAllLanesAwaitAcknowledgements() {
    return TransportCapabilityLookup.lanePausing(subscription).deliversAfterSettling()
        && TransportCapabilityLookup.lossFacts(subscription).deliversInTurns()
        && unreadLetters.lanes().containsAll(countdown.lanesThatMayHaveMore(startState.lanes));
  }

  private void runIteration() {
    applySendResults(sendResults.poll());
    if (roomInWindow() == 0) {
      applySendResults(awaitSendResult(IDLE_WAIT));
    }
    if (unreadLetters.isEmpty()) {
      int wanted = roomInWindow();
      pollIntoUnread(
          wanted, wanted == 0 ? Duration.ZERO : bufferedLetters.size() > 0 ? BUSY_WAIT : IDLE_WAIT);
      fillWindow();
    } else {
      // An empty poll waits for the acknowledgements so far. The next sends travel meanwhile.
      fillWindow();
      pollIntoUnread(0, Duration.ZERO);
    }
    progressListener.accept(
        new ReplayProgress(Step.CHANGING, countdown.processedRecordCount(), countdown.total()));
  }

  private void fillWindow() {
    stopIfInterrupted();
    while (!unreadLetters.isEmpty()
        && roomInWindow() > 0
        && (endReason == null || isWritingBackRest)) {
      processFirstUnread();
    }
  }

  private int roomInWindow() {
    return bufferedLetters.bytes() < WINDOW_BYTES ? WINDOW_LETTERS - bufferedLetters.size() : 0;
  }

  private void pollIntoUnread(int maxLetters, Duration wait) {
    reader.poll(maxLetters, wait).forEach(unreadLetters::add);
  }

  private @Nullable End findEndReason(long deadlineNanos) {
    if (clock.nanos() - deadlineNanos >= 0) {
      return End.TIMEOUT;
    }
    if (bufferedLetters.size() > 0 || !unreadLetters.isEmpty()) {
      return null;
    }
    if (haveAllLanesReachedEnd()
        || (hasReadAllCounted()
            && !startState.brokerLostLetters
            && !writeBackProgress.awaitsWrittenBackLetter(false))) {
      return End.DONE;
    }
    if (!isSilentLongEnoughToEnd()) {
      return null;
    }
    if (!countdown.isKnown() || hasReadAllCounted() || isEmptyAtBroker()) {
      return End.DONE;
    }
    if (reader.isSilentFor(limits.takeoverTimeout())) {
      String why = subscription.readFailure().orElse("another replay may hold them; try again");
      stopWithFailure(
          "the broker has more dead letters than the %d that arrived: %s"
              .formatted(countdown.processedRecordCount(), why),
          null);
    }
    return endReason;
  }

  private boolean haveAllLanesReachedEnd() {
    return writeBackProgress.finishedLaneCount() >= startState.lanes;
  }

  private boolean hasReadAllCounted() {
    return reader.hasReadAllCounted(writeBackProgress::isAtEnd);
  }

  /**
   * Whether the broker has no dead letters left, except those that this replay has written back.
   * The broker is asked again, at most once a second, since lanes may have been lost or letters
   * removed.
   */
  private boolean isEmptyAtBroker() {
    if (clock.nanos() - backlogCountedAtNanos < BACKLOG_RECOUNT_INTERVAL.toNanos()) {
      return false;
    }
    backlogCountedAtNanos = clock.nanos();
    try {
      Backlog left = admin.backlog(request.topic(), request.readingGroup());
      return subscription.readFailure().isEmpty()
          && (left.lanes().isEmpty()
              ? left.messages() <= writtenBackCount
              : DeadLetterCountdown.of(left).hasReachedZero(writeBackProgress::isAtEnd));
    } catch (TransportException uncounted) {
      log.debug("The dead letters of {} cannot be counted now", request.topic(), uncounted);
      return false;
    }
  }

  private boolean isSilentLongEnoughToEnd() {
    boolean expectsMore = awaitsWrittenBackLetter() || !reader.hasProgressed();
    return reader.isSilentFor(expectsMore ? limits.arrivalTimeout() : limits.quietTime());
  }

  private boolean awaitsWrittenBackLetter() {
    return writeBackProgress.awaitsWrittenBackLetter(
        TransportCapabilityLookup.lanePausing(subscription).deliversAfterSettling());
  }

  private void processFirstUnread() {
    PolledLetter first = unreadLetters.first();
    int lane = first.delivery().lane();
    if (request.wasSentByThisReplay(first.received())) {
      writeBackProgress.markLaneAtEnd(lane);
    }
    boolean needless =
        isWritingBackRest
            && !writeBackProgress.needsFullPass(lane)
            && subscription.holdsLanesAlone();
    if (writeBackProgress.isAtEnd(lane) || needless) {
      unreadLetters.removeFirst(); // left as it is, for a later run
      return;
    }
    reader.recordProgress();
    if (!startState.marks.isUnsettledLetter(first.received())) {
      unreadLetters.removeFirst();
      var _ = tryAcknowledge(first.delivery());
      return;
    }
    Fate fate;
    try {
      fate = isWritingBackRest ? Fate.NOT_SELECTED : request.decideFate(first.received());
    } catch (RuntimeException ofUser) {
      stopWithFailure("the selection failed: " + ofUser, ofUser);
      return;
    }
    String refusal =
        fate == Fate.REPLAYED ? sender.updateRecord(first.received()).orElse(null) : null;
    if (refusal != null) {
      stopWithFailure(refusal, null);
      return;
    }
    unreadLetters.removeFirst();
    processLetter(first, fate);
    if (endReason == null && countAndCheckLimit(fate)) {
      endReason = End.LIMIT;
    }
  }

  private void processLetter(PolledLetter next, Fate fate) {
    InFlightDeadLetter letter = new InFlightDeadLetter(next.delivery(), next.received(), fate);
    letter.keptForLaterRun = isWritingBackRest;
    boolean discarded = fate == Fate.REPLAYED && request.action().discards();
    if (discarded || sender.isRedundantCopyOfOtherGroup(letter.received)) {
      tallyAndAcknowledge(letter);
    } else {
      countAndWarnIfOutOfOrder(next);
      if (looksForCopies && letter.goesToOriginalTopic()) {
        letter.fingerprint = ReplayedLetters.fingerprintOf(letter.received);
      }
      if (bufferedLetters.add(letter)) {
        startSend(letter);
      }
    }
  }

  private void countAndWarnIfOutOfOrder(PolledLetter letter) {
    if (unreadLetters.recordAndCheckOvertaken(letter) && tally.countOutOfOrderAndCheckFirst()) {
      log.warn(
          "Dead letter {} of {} for {} in lane {} follows a newer one of its key: an earlier replay"
              + " wrote it back and did not complete, or ran while the key failed. Check the state"
              + " of that key. The report counts further such letters",
          LogSafeText.formatName(letter.received().id()),
          request.topic(),
          request.group(),
          letter.delivery().lane());
    }
  }

  private boolean countAndCheckLimit(Fate fate) {
    selectedCount += fate == Fate.REPLAYED ? 1 : 0;
    return selectedCount >= limits.maxLetters();
  }

  /**
   * Sends the letter, unless the run is ending. If its lane was lost, the next letter of its key
   * follows instead.
   */
  private void startSend(InFlightDeadLetter letter) {
    if (letter.laneLost) {
      tally.countUnacknowledged();
      startNextOfKey(letter);
      return;
    }
    stopIfInterrupted();
    if (isWritingBackRest
        ? hasAbandonedDrainAndWriteBack
        : endReason == End.TIMEOUT || endReason == End.TROUBLE) {
      return;
    }
    if (letter.goesToOriginalTopic() && replayedLetters.hasCopyOf(letter)) {
      settleSecondCopy(letter);
      return;
    }
    if (letter.goesToOriginalTopic()) {
      letter.fate = sender.admitForReplay(letter.received);
    }
    letter.sendInFlight = true;
    boolean toOrigin = letter.goesToOriginalTopic();
    var _ =
        (toOrigin
                ? sender.sendToOriginalTopic(letter.received)
                : sender.sendBackToDeadLetters(letter.received))
            .whenComplete((receipt, failure) ->
                sendResults.add(new LetterSendResult(letter, toOrigin, receipt, failure)));
  }

  private void settleSecondCopy(InFlightDeadLetter letter) {
    log.info(
        "Dead letter {} of {} for {} existed twice, and was replayed once",
        LogSafeText.formatName(letter.received.id()),
        request.topic(),
        request.group());
    if (!tryAcknowledge(letter.delivery)) {
      tally.countUnacknowledged();
    }
    startNextOfKey(letter);
  }

  private void applySendResults(@Nullable LetterSendResult firstResult) {
    for (LetterSendResult next = firstResult; next != null; next = sendResults.poll()) {
      if (next.toOrigin && next.letter.keptForLaterRun) {
        continue; // too late: the letter is being written back
      }
      next.letter.sendInFlight = false;
      reader.recordProgress();
      if (next.receipt == null) {
        onSendFailed(next.letter, next.failure);
      } else {
        onSendConfirmed(next.letter, next.receipt);
      }
    }
  }

  private void onSendConfirmed(InFlightDeadLetter letter, Receipt receipt) {
    writtenBackCount += letter.goesToOriginalTopic() ? 0 : 1;
    if (!letter.goesToOriginalTopic() && letter.delivery.key() != null) {
      writeBackProgress.onLetterWrittenBack(letter.delivery.lane(), receipt.lane());
    }
    if (letter.goesToOriginalTopic()) {
      replayedLetters.add(letter);
    }
    tallyAndAcknowledge(letter);
    startNextOfKey(letter);
  }

  private void tallyAndAcknowledge(InFlightDeadLetter letter) {
    if (!letter.keptForLaterRun) {
      tally.add(letter.received, letter.fate);
    }
    if (letter.laneLost || !tryAcknowledge(letter.delivery)) {
      tally.countUnacknowledged();
    }
  }

  private boolean tryAcknowledge(Delivery delivery) {
    boolean accepted = subscription.accept(delivery);
    if (accepted) {
      countdown.countProcessedRecord(delivery.lane());
    }
    return accepted;
  }

  private void startNextOfKey(InFlightDeadLetter letter) {
    bufferedLetters.removeAndPeekNext(letter).ifPresent(this::startSend);
  }

  /**
   * A letter that its topic refuses permanently is sent back; after any other failure the run
   * stops.
   */
  private void onSendFailed(InFlightDeadLetter letter, @Nullable Throwable failure) {
    if (!letter.goesToOriginalTopic() || !sender.recordIfRefusal(letter.received, failure)) {
      stopWithFailure(
          "message " + letter.received.id() + " was not confirmed: " + failure, failure);
      hasAbandonedDrainAndWriteBack |= isWritingBackRest;
      return;
    }
    letter.fate = Fate.REFUSED;
    startSend(letter);
  }

  private void stopWithFailure(String why, @Nullable Throwable cause) {
    if (endReason != End.TROUBLE) {
      endReason = End.TROUBLE;
      failureText = why;
      log.warn(
          "The replay of {} for {} stops; the remaining dead letters stay",
          request.topic(),
          request.group(),
          cause);
    }
  }

  /**
   * Stops the run at an interrupt. The thread's flag is cleared until the end, since sends and
   * acknowledgements must still be completed.
   */
  private void stopIfInterrupted() {
    if (Thread.interrupted()) {
      hasAbandonedDrainAndWriteBack |= interrupted;
      interrupted = true;
      stopWithFailure("the thread that replays was interrupted", null);
    }
  }

  /** Waits for sends in flight and, after a limit was reached, for the letters before it. */
  private void awaitPendingSends(long deadlineNanos) {
    long until = clock.nanos() + DRAIN_TIMEOUT.toNanos();
    while (pendingLetterCount() > 0
        && mayWait(endReason == End.LIMIT ? Math.max(until, deadlineNanos) : until)) {
      applySendResults(awaitSendResult(BUSY_WAIT));
      pollIntoUnread(0, Duration.ZERO);
    }
  }

  /**
   * After an early end, moves the remaining letters of each partly rewritten lane to the end of the
   * dead-letter topic, so that keys keep their order. Where the broker may drop letters that are
   * returned, it moves those of all lanes. It ignores the timeout as long as it makes progress.
   */
  private void writeBackRestOfLanes() {
    if (endReason != End.DONE
        && subscription
            .capability(DryRunning.class)
            .filter(DryRunning::mayDropUnsettled)
            .isPresent()) {
      writeBackProgress.requireFullPass(countdown.lanesThatMayHaveMore(startState.lanes));
    }
    if (endReason == End.DONE
        || writeBackProgress.incompleteLanes(bufferedLetters.lanes()).isEmpty()) {
      if (awaitsWrittenBackLetter()) {
        reportIncompleteWriteBack();
      }
      return;
    }
    log.info("The replay of {} writes back the rest, to keep the order of keys", request.topic());
    isWritingBackRest = true;
    reader.recordProgress();
    writeBackBufferedLetters();
    while (!hasAbandonedDrainAndWriteBack
        && !isWriteBackComplete()
        && !reader.isSilentFor(limits.arrivalTimeout())) {
      runIteration();
    }
    if (!isWriteBackComplete() || awaitsWrittenBackLetter()) {
      reportIncompleteWriteBack();
    }
  }

  /**
   * Writes the letters in memory back to the dead-letter topic. Their sends to the original topic
   * may never end, and are no longer waited for.
   */
  private void writeBackBufferedLetters() {
    writeBackProgress.requireFullPass(bufferedLetters.lanes());
    List<InFlightDeadLetter> idle =
        bufferedLetters.firstLettersOfQueues().stream()
            .filter(head -> !head.sendInFlight || head.goesToOriginalTopic())
            .toList();
    bufferedLetters.all().forEach(letter -> letter.keptForLaterRun = letter.goesToOriginalTopic());
    idle.forEach(letter -> letter.sendInFlight = false);
    idle.forEach(this::startSend);
  }

  private boolean isWriteBackComplete() {
    return bufferedLetters.size() == 0
        && (writeBackProgress.incompleteLanes(Set.of()).isEmpty()
            || (unreadLetters.isEmpty() && isSilentLongEnoughToEnd()));
  }

  private void reportIncompleteWriteBack() {
    Set<Integer> incomplete = writeBackProgress.incompleteLanes(bufferedLetters.lanes());
    if (incomplete.isEmpty()) {
      return;
    }
    String split =
        ("lanes %s were written back only in part, so older dead letters of a key may follow newer"
                + " ones. The next replay restores their order as far as it can read ahead, and"
                + " counts the others as out of order")
            .formatted(incomplete);
    log.warn("The replay of {} for {} ended, but {}", request.topic(), request.group(), split);
    failureText = failureText == null ? split : failureText + "; " + split;
    endReason = End.TROUBLE;
  }

  private boolean mayWait(long deadlineNanos) {
    stopIfInterrupted();
    return clock.nanos() - deadlineNanos < 0 && !hasAbandonedDrainAndWriteBack;
  }

  private int pendingLetterCount() {
    return endReason == End.LIMIT ? bufferedLetters.size() : bufferedLetters.inFlightCount();
  }

  private @Nullable LetterSendResult awaitSendResult(Duration timeout) {
    try {
      return machine.poll(sendResults, timeout);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return sendResults.poll();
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
  public void assigned(Set<Integer> assignedLanes) {
    reader.recordProgress();
  }

  @Override
  public void revoking(Set<Integer> revokedLanes) {
    List<InFlightDeadLetter> held = bufferedLetters.lettersOfLanes(revokedLanes);
    held.stream().filter(letter -> !letter.sendInFlight).forEach(letter -> letter.laneLost = true);
    long until = clock.nanos() + (closing ? 0 : DRAIN_TIMEOUT.toNanos());
    while (held.stream().anyMatch(letter -> letter.sendInFlight) && mayWait(until)) {
      applySendResults(awaitSendResult(BUSY_WAIT));
    }
    dropLanes(revokedLanes);
  }

  @Override
  public void lost(Set<Integer> lostLanes) {
    countdown.onLanesLost(lostLanes);
    dropLanes(lostLanes);
  }

  private void dropLanes(Set<Integer> lanes) {
    bufferedLetters.lettersOfLanes(lanes).forEach(letter -> letter.laneLost = true);
    unreadLetters.dropLanes(lanes);
    writeBackProgress.onLanesLost(lanes);
  }

  @Override
  public void missed(Loss loss) {
    tally.recordLoss(loss);
  }
}
