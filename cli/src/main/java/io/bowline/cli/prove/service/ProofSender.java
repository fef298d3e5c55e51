// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import io.bowline.Bowline;
import io.bowline.cli.prove.ledger.ProofLedgerEntry.Kind;
import io.bowline.cli.prove.ledger.ProofLedgerWriter;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.engine.ThrottledLog;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One of the two processes that send the test messages of {@code bowline prove}. With a database,
 * both run a relay, and the second sends through the outbox.
 */
public final class ProofSender {
  private static final Duration PACING_INTERVAL = Duration.ofMillis(50);
  private static final int MAX_MESSAGES_PER_TRANSACTION = 100;
  private static final int TRANSACTIONS_PER_PLANNED_ROLLBACK = 50;

  private final ProofWorkload workload;
  private final ProofLedgerWriter ledger;
  private final CommandStopSignal stopSignal;
  private final int index;
  private final ThrottledLog throttledLog = new ThrottledLog(ProofSender.class);
  private long nextMessageNumber;
  private long transactionCount;

  /**
   * Prepares the sender with this index, from 0.
   *
   * @param lowestMessageNumber no lower number is used, since a killed predecessor may have used it
   */
  public ProofSender(
      ProofWorkload workload,
      ProofLedgerWriter ledger,
      CommandStopSignal stopSignal,
      int index,
      long lowestMessageNumber) {
    this.workload = workload;
    this.ledger = ledger;
    this.stopSignal = stopSignal;
    this.index = index;
    this.nextMessageNumber =
        lowestMessageNumber
            + Math.floorMod(index - lowestMessageNumber, ProofWorkload.SENDER_COUNT);
  }

  /** Sends while {@code sending} holds, and returns when the process is asked to stop. */
  public void run(Bowline bowline, Optional<ProofStores> stores, BooleanSupplier sending) {
    if (stores.isEmpty()) {
      sendDirectly(bowline, sending);
      return;
    }
    stores
        .get()
        .withOutbox((outbox, appender) -> {
          OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("prove-relay")).start();
          try (relay) {
            if (index == 0) {
              sendDirectly(bowline, sending);
            } else {
              sendAtRate(sending, count -> appendToOutbox(appender, count));
            }
          }
        });
  }

  private void sendDirectly(Bowline bowline, BooleanSupplier sending) {
    try (ReliableProducer producer = bowline.producer("prove-sender-" + (index + 1)).open()) {
      sendAtRate(
          sending,
          count -> {
            for (int i = 0; i < count && sending.getAsBoolean() && !stopSignal.isRequested(); i++) {
              long number = allocateAndLogMessageNumber();
              var _ =
                  producer
                      .send(workload.message(number))
                      .whenComplete(
                          (_, failure) -> ledger.writeOrHalt(classifyOutcome(failure), number));
            }
          });
    }
  }

  private Kind classifyOutcome(@Nullable Throwable failure) {
    if (failure == null) {
      return Kind.CONFIRMED;
    }
    warnOfFailedSend(failure);
    return failure instanceof SendException send && send.outcome() == Outcome.REJECTED
        ? Kind.REJECTED
        : Kind.UNKNOWN;
  }

  private void appendToOutbox(ProofStores.OutboxAppender outbox, int count) {
    List<Long> numbers = Stream.generate(this::allocateAndLogMessageNumber).limit(count).toList();
    boolean rollsBack = ++transactionCount % TRANSACTIONS_PER_PLANNED_ROLLBACK == 0;
    AtomicBoolean mayCommit = new AtomicBoolean();
    Kind outcome = Kind.CONFIRMED;
    try {
      outbox.append(
          numbers.stream().map(workload::message).toList(),
          () -> {
            if (rollsBack) {
              throw new PlannedFailure();
            }
            return mayCommit.getAndSet(true);
          });
    } catch (PlannedFailure _) {
      outcome = Kind.ROLLED_BACK;
    } catch (Exception failure) {
      warnOfFailedSend(failure);
      outcome = mayCommit.get() ? Kind.UNKNOWN : Kind.REJECTED;
    }
    for (long number : numbers) {
      ledger.writeOrHalt(outcome, number);
    }
  }

  private void warnOfFailedSend(Throwable failure) {
    throttledLog.warnFor(failure.getClass().getName(), "A send failed: {}", failure.getMessage());
  }

  private long allocateAndLogMessageNumber() {
    long number = nextMessageNumber;
    nextMessageNumber += ProofWorkload.SENDER_COUNT;
    ledger.writeOrHalt(Kind.INTENDED, number, workload.keyOf(number));
    return number;
  }

  /**
   * Sends at the workload's rate until the process stops. A sender that was blocked makes up for at
   * most one second.
   */
  private void sendAtRate(BooleanSupplier sending, IntConsumer send) {
    ledger.writeOrHalt(Kind.READY);
    double rate = (double) workload.messagesPerSecond() / ProofWorkload.SENDER_COUNT;
    double due = 0;
    long before = System.nanoTime();
    while (!stopSignal.awaitRequest(due >= 1 ? Duration.ZERO : PACING_INTERVAL)) {
      long now = System.nanoTime();
      due = sending.getAsBoolean() ? Math.min(rate + 1, due + rate * (now - before) / 1e9) : 0;
      before = now;
      int count = Math.min(MAX_MESSAGES_PER_TRANSACTION, (int) due);
      if (count > 0) {
        due -= count;
        send.accept(count);
      }
    }
  }
}
