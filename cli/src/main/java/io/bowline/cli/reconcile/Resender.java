// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.Bowline;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.message.Message;
import io.bowline.replay.engine.GroupResender;
import io.bowline.replay.engine.GroupResender.ConfirmedCopy;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies of the lacking messages to their group, and records the numbers of the copies. By
 * those, a later comparison sees that a copy was filtered or became a dead letter. Confined to one
 * thread.
 */
final class Resender {
  private static final int MAX_MESSAGES_IN_FLIGHT = 500;
  private static final long MAX_BYTES_IN_FLIGHT = 8 << 20;

  private final Ledgers ledgers;
  private final List<CompletableFuture<ConfirmedCopy>> inFlight = new ArrayList<>();
  private long bytesInFlight;
  private long confirmed;
  private long purged;
  private @Nullable String firstFailure;

  /**
   * The result of a resend, which stops after the first copies that fail.
   *
   * @param planned how many messages were to be sent
   * @param purged how many of them the outbox no longer had
   */
  record Result(long planned, long confirmed, long purged, Optional<String> failure) {
    static Result unsent(long planned) {
      return new Result(planned, 0, 0, Optional.empty());
    }
  }

  private Resender(Ledgers ledgers) {
    this.ledgers = ledgers;
  }

  static Result resend(Bowline bowline, Ledgers ledgers, Findings findings, ProgressLine progress) {
    LongList rows = findings.rowsToResend;
    if (rows.size() == 0) {
      return Result.unsent(0);
    }
    ReconcileRequest request = findings.request;
    try (GroupResender group =
        new GroupResender(bowline::producer, request.topic(), request.group())) {
      return new Resender(ledgers).sendAll(group, rows, progress);
    }
  }

  private Result sendAll(GroupResender group, LongList rows, ProgressLine progress) {
    for (int i = 0; i < rows.size() && firstFailure == null; i++) {
      Message message = ledgers.kept.read(rows.get(i)).orElse(null);
      if (message == null) {
        purged++;
        continue;
      }
      inFlight.add(group.send(message));
      bytesInFlight += message.body().length;
      if (inFlight.size() == MAX_MESSAGES_IN_FLIGHT || bytesInFlight >= MAX_BYTES_IN_FLIGHT) {
        awaitAndRecordCopies();
      }
      progress.show("Resending:", i + 1L, rows.size());
    }
    awaitAndRecordCopies();
    return new Result(rows.size(), confirmed, purged, Optional.ofNullable(firstFailure));
  }

  private void awaitAndRecordCopies() {
    Map<SentChain, Map<Long, String>> numbers = new HashMap<>();
    for (CompletableFuture<ConfirmedCopy> sent : inFlight) {
      try {
        ConfirmedCopy copy = sent.join();
        numbers
            .computeIfAbsent(copy.chain(), first -> new HashMap<>())
            .put(copy.number(), copy.messageId());
        confirmed++;
      } catch (CompletionException failed) {
        if (firstFailure == null) {
          firstFailure =
              String.valueOf(Optional.ofNullable(failed.getCause()).orElse(failed).getMessage());
        }
      }
    }
    inFlight.clear();
    bytesInFlight = 0;
    if (!numbers.isEmpty()) {
      ledgers.numbers.record(numbers);
    }
  }
}
