// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Received;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Replays or discards a few of many dead letters, and leaves the others where they are. For each, a
 * small record that declares it settled is appended to the topic: see {@link DeadLetterMarks}. That
 * follows the confirm of its replay, so a crash can only repeat the replay. Confined to one thread.
 */
final class MarkingReplayPass {
  private static final long MAX_BATCH_BYTES = 8L << 20;

  private final Connected broker;
  private final ReplayRequest request;
  private final ReplayLimits limits;
  private final ReplayTimeBudget timeBudget;
  private final DeadLetterMarks marks;
  private final ReplayResultCollector tally;
  private final ReplaySender sender;

  /** The letters that are sent together; of each key at most one. */
  private final List<Received> batch = new ArrayList<>();

  private final Set<String> keysOfBatch = new HashSet<>();
  private long batchBytes;
  private int selectedCount;
  private @Nullable String firstFailure;

  MarkingReplayPass(
      Connected broker,
      ReplayRequest request,
      ReplayLimits limits,
      ReplayTimeBudget timeBudget,
      DeadLetterMarks marks,
      ReplayResultCollector tally,
      ReplaySender sender) {
    this.broker = broker;
    this.request = request;
    this.limits = limits;
    this.timeBudget = timeBudget;
    this.marks = marks;
    this.tally = tally;
    this.sender = sender;
  }

  DeadLetterPassResult run(DeadLetterScanner scan) {
    DeadLetterPassResult read = scan.read(marks, Step.CHANGING, this::processLetter);
    try {
      if (read.failureText() == null && firstFailure == null) {
        flushBatch();
      }
    } catch (RuntimeException broken) {
      recordFailure("the run broke: " + broken);
    }
    return firstFailure == null ? read : read.withFailure(firstFailure);
  }

  private boolean processLetter(Received letter) {
    Fate fate = request.decideFate(letter);
    if (fate != Fate.REPLAYED) {
      tally.add(letter, fate);
      return true;
    }
    Optional<String> refusal = sender.updateRecord(letter);
    if (refusal.isPresent()) {
      flushBatch();
      recordFailure(refusal.get());
      return false;
    }
    if (batch.size() >= ReplaySender.MAX_LETTERS_IN_FLIGHT
        || batchBytes >= MAX_BATCH_BYTES
        || (!request.action().discards()
            && letter.key().filter(keysOfBatch::contains).isPresent())) {
      flushBatch();
    }
    Fate admitted = request.action().discards() ? fate : sender.admitForReplay(letter);
    if (admitted != Fate.REPLAYED) {
      tally.add(letter, admitted);
    } else {
      batch.add(letter);
      batchBytes += letter.body().length;
      letter.key().ifPresent(keysOfBatch::add);
    }
    return ++selectedCount < limits.maxLetters() && firstFailure == null;
  }

  private void flushBatch() {
    List<Received> letters = List.copyOf(batch);
    batch.clear();
    keysOfBatch.clear();
    batchBytes = 0;
    writeMarks(request.action().discards() ? letters : replayAndAwaitConfirms(letters));
  }

  /** Returns the letters that their topics have confirmed. */
  private List<Received> replayAndAwaitConfirms(List<Received> letters) {
    List<CompletableFuture<Receipt>> sends =
        letters.stream().map(sender::sendToOriginalTopic).toList();
    List<Received> confirmed = new ArrayList<>();
    for (int i = 0; i < letters.size(); i++) {
      Received letter = letters.get(i);
      Throwable failure = awaitFailureOrNull(sends.get(i));
      if (failure == null) {
        confirmed.add(letter);
      } else if (sender.recordIfRefusal(letter, failure)) {
        tally.add(letter, Fate.REFUSED);
      } else {
        recordFailure("message " + letter.id() + " was not confirmed: " + failure);
      }
    }
    return confirmed;
  }

  private void writeMarks(List<Received> letters) {
    List<Outgoing> records =
        letters.stream()
            .map(letter -> marks.createLetterMark(letter, broker.machine().newClock().instant()))
            .toList();
    List<CompletableFuture<Receipt>> sends =
        records.stream().map(broker.transport()::send).toList();
    long since = timeBudget.nowNanos();
    for (int i = 0; i < letters.size(); i++) {
      Throwable failure = awaitFailureOrNull(sends.get(i));
      while (failure != null && pauseIfRetryable(failure, since)) {
        failure = awaitFailureOrNull(broker.transport().send(records.get(i)));
      }
      if (failure == null || !request.action().discards()) {
        tally.add(letters.get(i), Fate.REPLAYED);
      }
      if (failure != null) {
        tally.countUnacknowledged();
        recordFailure(
            "dead letter %s may stay, as its mark was not confirmed: %s"
                .formatted(LogSafeText.formatName(letters.get(i).id()), failure));
      }
    }
  }

  private boolean pauseIfRetryable(Throwable failure, long firstAttemptNanos) {
    return failure instanceof TransportException sent
        && sent.verdict() != Verdict.REFUSED
        && !timeBudget.isOver()
        && !timeBudget.hasPassed(firstAttemptNanos, limits.arrivalTimeout())
        && timeBudget.pauseBeforeRetry();
  }

  private @Nullable Throwable awaitFailureOrNull(CompletableFuture<Receipt> send) {
    try {
      timeBudget.awaitSend(send);
      return null;
    } catch (ExecutionException failed) {
      return failed.getCause() == null ? failed : failed.getCause();
    } catch (TimeoutException late) {
      return late;
    }
  }

  private void recordFailure(String why) {
    firstFailure = firstFailure == null ? why : firstFailure;
  }
}
