// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.flow.SendWindow;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.warnings.FailedSendLog;
import io.bowline.transport.Receipt;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends each send exactly once: records its outcome, frees its place in the window and has its
 * future completed. Thread-safe.
 */
public final class SendCompleter<S extends PendingSend> {
  public final SendWindow window;
  private final UnresolvedSendSet<S> unresolvedSends;
  private final BatchingExecutor<PendingSend> completions;
  private final SteadyClock clock;
  private final SendMeters meters;
  private final @Nullable FailedSendLog failureLog;
  private final LongAdder confirmedCount = new LongAdder();
  private final LongAdder rejectedCount = new LongAdder();
  private final LongAdder unknownCount = new LongAdder();

  public SendCompleter(
      int maxMessages,
      LongSupplier maxBytes,
      SendThreads threads,
      SteadyClock clock,
      SendMeters meters,
      boolean logsFailures) {
    this.window = new SendWindow(maxMessages, maxBytes);
    this.unresolvedSends = new UnresolvedSendSet<>(maxMessages);
    this.completions = new BatchingExecutor<>(threads.completionExecutor(), PendingSend::complete);
    this.clock = clock;
    this.meters = meters;
    this.failureLog = logsFailures ? new FailedSendLog() : null;
  }

  /** Registers a send that has its place in the window. */
  public void registerInFlight(S send) {
    unresolvedSends.add(send);
  }

  /** Rejects a send that had no place in the window, on the caller's thread. */
  public void rejectBeforeAdmission(S send, String why, @Nullable Throwable cause) {
    send.cancelLaterPipelinedSends();
    recordFailure(send, send.createFailure(Outcome.REJECTED, why, cause));
    recordSendDuration(send, Outcome.REJECTED);
    send.complete();
  }

  /** Ends a confirmed send, unless it has ended. */
  public void endAsConfirmed(S send, Receipt receipt) {
    if (unresolvedSends.remove(send)) {
      send.receipt = receipt;
      confirmedCount.increment();
      releaseAndComplete(send, Outcome.CONFIRMED);
    }
  }

  /** Ends a send that was not handed over, unless it has ended. */
  public void endAsRejected(S send, String why, @Nullable Throwable cause) {
    endAsFailed(send, () -> send.createFailure(Outcome.REJECTED, why, cause));
  }

  /**
   * Ends an unconfirmed send, unless it has ended.
   *
   * @param failure is called when the lane can no longer start an attempt
   */
  public void endAsFailed(S send, Supplier<SendException> failure) {
    send.cancelLaterPipelinedSends();
    if (unresolvedSends.remove(send)) {
      SendException why = failure.get();
      recordFailure(send, why);
      releaseAndComplete(send, why.outcome());
    }
  }

  private void recordFailure(S send, SendException failure) {
    send.failure = failure;
    (failure.outcome() == Outcome.REJECTED ? rejectedCount : unknownCount).increment();
    if (failureLog != null) {
      failureLog.logFailure(send.message.topic(), failure);
    }
  }

  private void releaseAndComplete(S send, Outcome outcome) {
    recordSendDuration(send, outcome);
    SendFuture awaited =
        send.future != null && send.future.hasWaiterAndNoDependents() ? send.future : null;
    if (awaited == null && !send.tryCountAsEndedInBatch()) {
      completions.add(send);
    }
    window.leave(send.laneWindowUsage(), send.bodyBytes, send.usesWindowReserve);
    if (awaited != null && !awaited.wakeWaiter()) { // the waiting thread timed out
      completions.add(send);
    }
  }

  private void recordSendDuration(S send, Outcome outcome) {
    if (meters.isEnabled()) {
      meters
          .metersOfTopic(send.message.topic())
          .recordSend(outcome, clock.nanos() - send.startNanos);
    }
  }

  public void countRetry(S send) {
    send.observeRetry();
    meters.metersOfTopic(send.message.topic()).countRetry();
  }

  /** Counts a message that was stored after later ones of its key. */
  public void countReordering(String topic) {
    meters.metersOfTopic(topic).countReordering();
  }

  /** Counts a message that waited for the outcome of the previous one of its key. */
  public void countWaitForKey(String topic) {
    meters.metersOfTopic(topic).countWaitForKey();
  }

  /** Counts a change to more lanes that did not protect the order of keys. */
  public void countLaneChangeRiskingOrder(String topic) {
    meters.metersOfTopic(topic).countLaneChangeRiskingOrder();
  }

  /** The sends that are in flight now. */
  public List<S> unresolvedSends() {
    return unresolvedSends.list();
  }

  public SendReport report(List<SendResult> resultsDuringClose) {
    return new SendReport(
        confirmedCount.sum(), rejectedCount.sum(), unknownCount.sum(), resultsDuringClose);
  }
}
