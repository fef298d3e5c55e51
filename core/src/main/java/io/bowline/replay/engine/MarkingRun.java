// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Connected;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Replays or discards a few of many dead letters, and leaves the others where they are. A letter
 * gets one of the {@link Marks} after its replay was confirmed, so a crash can only repeat it.
 * Confined to one thread.
 */
final class MarkingRun {
  private static final long BATCH_BYTES = 8L << 20;

  private final Connected broker;
  private final Selection selection;
  private final ReplayLimits limits;
  private final RunTime time;
  private final Marks marks;
  private final ReplayTally tally;
  private final LetterSender sender;

  /** The letters that are sent together; of each key at most one. */
  private final List<Received> batch = new ArrayList<>();

  private final Set<String> keysOfBatch = new HashSet<>();
  private long bytes;
  private int chosen;
  private @Nullable String trouble;

  MarkingRun(
      Connected broker,
      Selection selection,
      ReplayLimits limits,
      RunTime time,
      Marks marks,
      ReplayTally tally,
      LetterSender sender) {
    this.broker = broker;
    this.selection = selection;
    this.limits = limits;
    this.time = time;
    this.marks = marks;
    this.tally = tally;
    this.sender = sender;
  }

  Ending run(LetterScan scan) {
    Ending read = scan.read(marks, Step.CHANGING, this::take);
    try {
      if (read.trouble() == null && trouble == null) {
        flush();
      }
    } catch (RuntimeException broken) {
      fail("the run broke: " + broken);
    }
    return trouble == null ? read : read.failed(trouble);
  }

  private boolean take(Received letter) {
    Fate fate = selection.fate(letter);
    if (fate != Fate.REPLAYED) {
      tally.add(letter, fate);
      return true;
    }
    if (batch.size() >= LetterSender.WINDOW
        || bytes >= BATCH_BYTES
        || (!selection.change().discards()
            && letter.key().filter(keysOfBatch::contains).isPresent())) {
      flush();
    }
    Fate admitted = selection.change().discards() ? fate : sender.admit(letter);
    if (admitted != Fate.REPLAYED) {
      tally.add(letter, admitted);
    } else {
      batch.add(letter);
      bytes += letter.body().length;
      letter.key().ifPresent(keysOfBatch::add);
    }
    return ++chosen < limits.limit() && trouble == null;
  }

  private void flush() {
    List<Received> letters = List.copyOf(batch);
    batch.clear();
    keysOfBatch.clear();
    bytes = 0;
    mark(selection.change().discards() ? letters : replay(letters));
  }

  /** Returns the letters that their topics have confirmed. */
  private List<Received> replay(List<Received> letters) {
    List<CompletableFuture<Receipt>> sends = letters.stream().map(sender::toOrigin).toList();
    List<Received> confirmed = new ArrayList<>();
    for (int i = 0; i < letters.size(); i++) {
      Received letter = letters.get(i);
      Throwable failure = failureOf(sends.get(i));
      if (failure == null) {
        confirmed.add(letter);
      } else if (sender.noteRefusal(letter, failure)) {
        tally.add(letter, Fate.REFUSED);
      } else {
        fail("message " + letter.id() + " was not confirmed: " + failure);
      }
    }
    return confirmed;
  }

  private void mark(List<Received> letters) {
    List<Outgoing> records =
        letters.stream()
            .map(letter -> marks.of(letter, broker.machine().clock().instant()))
            .toList();
    List<CompletableFuture<Receipt>> sends =
        records.stream().map(broker.transport()::send).toList();
    long since = time.now();
    for (int i = 0; i < letters.size(); i++) {
      Throwable failure = failureOf(sends.get(i));
      while (failure != null && mayRepeat(failure, since)) {
        failure = failureOf(broker.transport().send(records.get(i)));
      }
      if (failure == null || !selection.change().discards()) {
        tally.add(letters.get(i), Fate.REPLAYED);
      }
      if (failure != null) {
        tally.comesAgain();
        fail(
            "dead letter %s may stay, as its mark was not confirmed: %s"
                .formatted(letters.get(i).id(), failure));
      }
    }
  }

  private boolean mayRepeat(Throwable failure, long since) {
    return failure instanceof TransportException sent
        && sent.verdict() != Verdict.REFUSED
        && !time.isOver()
        && !time.hasPassed(since, limits.arrivalTimeout())
        && time.pause();
  }

  private @Nullable Throwable failureOf(CompletableFuture<Receipt> send) {
    try {
      time.await(send);
      return null;
    } catch (ExecutionException failed) {
      return failed.getCause() == null ? failed : failed.getCause();
    } catch (TimeoutException late) {
      return late;
    }
  }

  private void fail(String why) {
    trouble = trouble == null ? why : trouble;
  }
}
