// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.cli.prove.ledger.ProofLedgerEntry.Kind;
import io.bowline.cli.prove.ledger.ProofLedgerWriter;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A member of the consumer group. With a database it has an inbox and further stores. */
public final class ProofConsumer {
  static final int CONCURRENCY = 8;
  private static final Retry RETRY =
      Retry.forever().backoff(Duration.ofMillis(50), Duration.ofSeconds(2));

  private final ProofWorkload workload;
  private final ProofLedgerWriter ledger;
  private final CommandStopSignal stopSignal;

  public ProofConsumer(
      ProofWorkload workload, ProofLedgerWriter ledger, CommandStopSignal stopSignal) {
    this.workload = workload;
    this.ledger = ledger;
    this.stopSignal = stopSignal;
  }

  /** Consumes until the process is asked to stop. */
  public void run(Bowline bowline, Optional<ProofStores> stores) {
    ConsumerBuilder builder =
        bowline
            .consumer(workload.topic(), workload.group())
            .concurrency(CONCURRENCY)
            .retry(RETRY)
            .fatal(Poison.class)
            .deadLetters(workload.deadLetterTopic())
            .onGap(this::recordGap)
            .intercept(this::recordInvocation);
    if (stores.isEmpty()) {
      runUntilStopped(
          startConsumer(builder, message -> failIfPlanned(List.of(message)), this::failIfPlanned));
      return;
    }
    stores
        .get()
        .withInbox(
            builder,
            workload.group(),
            this::failIfPlanned,
            (single, batch) -> runUntilStopped(startConsumer(builder, single, batch)));
  }

  private ReliableConsumer startConsumer(
      ConsumerBuilder builder, Handler single, BatchHandler batch) {
    return workload.maxBatchSize() == 1
        ? builder.start(single)
        : builder.startBatchesAcrossKeys(workload.maxBatchSize(), batch);
  }

  private void runUntilStopped(ReliableConsumer consumer) {
    try (consumer) {
      ledger.writeOrHalt(Kind.READY);
      stopSignal.awaitRequest(Duration.ofNanos(Long.MAX_VALUE));
    }
  }

  private void recordInvocation(HandlerInterceptor.Invocation call) throws Exception {
    call.messages().forEach(this::recordReceived);
    call.proceed();
    call.messages().forEach(message -> ledger.writeOrHalt(Kind.HANDLED, messageNumber(message)));
  }

  private void recordReceived(Received message) {
    long number = messageNumber(message);
    Optional<Stamp> stamp = message.stamp();
    Optional<LaneNumber> lane = stamp.flatMap(Stamp::laneNumber);
    ledger.writeOrHalt(
        Kind.RECEIVED,
        number,
        lane.map(
                in -> chainId(stamp.orElseThrow().source(), stamp.orElseThrow().epoch(), in.lane()))
            .orElse(0L),
        lane.map(LaneNumber::sequence).orElse(0L));
    if (!workload.isIntact(number, message)) {
      ledger.writeOrHalt(Kind.DAMAGED, number);
    }
  }

  private void failIfPlanned(List<Received> messages) throws PlannedFailure, Poison {
    for (Received message : messages) {
      long number = messageNumber(message);
      if (ProofWorkload.isPoison(number)) {
        // A failed batch is split first, so only a single message fails for good.
        if (messages.size() == 1) {
          ledger.writeOrHalt(Kind.POISON, number);
        }
        throw new Poison();
      }
      if (message.attempt() <= ProofWorkload.plannedFailureCount(number)) {
        throw new PlannedFailure();
      }
    }
  }

  private void recordGap(Gap gap) {
    ledger.writeOrHalt(
        Kind.GAP, chainId(gap.source(), gap.epoch(), gap.lane()), gap.lane(), gap.from(), gap.to());
  }

  /**
   * Returns a short hash that identifies a chain: the sequence numbers of one producer epoch in one
   * lane.
   */
  private static long chainId(String source, long epoch, int lane) {
    return UUID.nameUUIDFromBytes((source + " " + epoch + " " + lane).getBytes(UTF_8))
            .getMostSignificantBits()
        >>> 24;
  }

  static long messageNumber(Received message) {
    return ProofWorkload.parseMessageNumber(message.headers()).orElse(-1);
  }

  private static final class Poison extends Exception {
    private static final long serialVersionUID = 1;

    Poison() {
      super("A dead letter that is part of the proof", null, false, false);
    }
  }
}
