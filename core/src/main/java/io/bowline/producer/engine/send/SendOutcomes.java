// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.flow.SendWindow;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.retry.SteadyClock;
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
public final class SendOutcomes<S extends PendingSend> {
  public final SendWindow window;
  private final UnresolvedSends<S> unresolved;
  private final BatchingExecutor<PendingSend> completions;
  private final SteadyClock clock;
  private final SendMeters meters;
  private final LongAdder confirmed = new LongAdder();
  private final LongAdder rejected = new LongAdder();
  private final LongAdder unknown = new LongAdder();

  public SendOutcomes(
      int maxMessages,
      LongSupplier maxBytes,
      SendThreads threads,
      SteadyClock clock,
      SendMeters meters) {
    this.window = new SendWindow(maxMessages, maxBytes);
    this.unresolved = new UnresolvedSends<>(maxMessages);
    this.completions = new BatchingExecutor<>(threads.completions(), PendingSend::complete);
    this.clock = clock;
    this.meters = meters;
  }

  /** Registers a send that has its place in the window. */
  public void entered(S send) {
    unresolved.add(send);
  }

  /** Rejects a send that had no place in the window, on the caller's thread. */
  public void notEntered(S send, String why, @Nullable Throwable cause) {
    send.cancelLater();
    rejected.increment();
    send.failure = send.failure(Outcome.REJECTED, why, cause);
    measure(send, Outcome.REJECTED);
    send.complete();
  }

  /** Ends a confirmed send, unless it has ended. */
  public void confirmed(S send, Receipt receipt) {
    if (unresolved.remove(send)) {
      send.receipt = receipt;
      confirmed.increment();
      ended(send, Outcome.CONFIRMED);
    }
  }

  /** Ends a send that was not handed over, unless it has ended. */
  public void rejected(S send, String why, @Nullable Throwable cause) {
    failed(send, () -> send.failure(Outcome.REJECTED, why, cause));
  }

  /**
   * Ends an unconfirmed send, unless it has ended.
   *
   * @param failure is called when the lane can no longer start an attempt
   */
  public void failed(S send, Supplier<SendException> failure) {
    send.cancelLater();
    if (unresolved.remove(send)) {
      SendException why = failure.get();
      send.failure = why;
      (why.outcome() == Outcome.REJECTED ? rejected : unknown).increment();
      ended(send, why.outcome());
    }
  }

  private void ended(S send, Outcome outcome) {
    measure(send, outcome);
    SendFuture awaited = send.future != null && send.future.isAwaitedAlone() ? send.future : null;
    if (awaited == null && !send.endedInBatch()) {
      completions.add(send);
    }
    window.leave(send.share(), send.size, send.reserved);
    if (awaited != null && !awaited.wakeWaiter()) { // the waiting thread timed out
      completions.add(send);
    }
  }

  private void measure(S send, Outcome outcome) {
    if (meters.on()) {
      meters.topic(send.message.topic()).ended(outcome, clock.nanos() - send.began);
    }
  }

  public void retrying(S send) {
    send.retried();
    meters.topic(send.message.topic()).retried();
  }

  /** Counts a message that was stored after later ones of its key. */
  public void reordered(String topic) {
    meters.topic(topic).reordered();
  }

  /** Counts a message that waited for the outcome of the previous one of its key. */
  public void waitedForKey(String topic) {
    meters.topic(topic).waitedForKey();
  }

  /** Counts a change to more lanes that did not protect the order of keys. */
  public void movedUnprotected(String topic) {
    meters.topic(topic).movedUnprotected();
  }

  /** The sends that are in flight now. */
  public List<S> open() {
    return unresolved.list();
  }

  public SendReport report(List<SendResult> closing) {
    return new SendReport(confirmed.sum(), rejected.sum(), unknown.sum(), closing);
  }
}
