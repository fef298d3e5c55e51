// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Receipt;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Ends each send exactly once: records its outcome, frees its place in the window and has its
 * future completed. Thread-safe.
 */
public final class SendOutcomes {
  final SendWindow window;
  final UnresolvedSends unresolved;
  private final BatchingExecutor<PendingSend> completions;
  private final SteadyClock clock;
  private final SendMeters meters;
  private final LongAdder confirmed = new LongAdder();
  private final LongAdder rejected = new LongAdder();
  private final LongAdder unknown = new LongAdder();

  SendOutcomes(
      SendWindow window,
      BatchingExecutor<PendingSend> completions,
      SteadyClock clock,
      SendMeters meters) {
    this.window = window;
    this.unresolved = new UnresolvedSends(window.mostMessages());
    this.completions = completions;
    this.clock = clock;
    this.meters = meters;
  }

  /** Rejects a send that had no place in the window, on the caller's thread. */
  void notEntered(PendingSend send, SendException why) {
    rejected.increment();
    send.failure = why;
    measure(send, Outcome.REJECTED);
    send.complete();
  }

  /** Ends a confirmed send; false if it had ended before. */
  public boolean confirmed(PendingSend send, Receipt receipt) {
    if (!unresolved.remove(send)) {
      return false;
    }
    send.receipt = receipt;
    confirmed.increment();
    ended(send, Outcome.CONFIRMED);
    return true;
  }

  /** Ends an unconfirmed send; false if it had ended before. */
  public boolean failed(PendingSend send, SendException failure) {
    boolean mine = unresolved.remove(send);
    if (mine) {
      ended(send, failure);
    }
    return mine;
  }

  /** Ends a send that was already removed from the unresolved ones. */
  void ended(PendingSend send, SendException failure) {
    send.failure = failure;
    (failure.outcome() == Outcome.REJECTED ? rejected : unknown).increment();
    ended(send, failure.outcome());
  }

  private void ended(PendingSend send, Outcome outcome) {
    measure(send, outcome);
    boolean byItsWaiter = send.future.isAwaitedAlone();
    if (!byItsWaiter) {
      completions.add(send);
    }
    window.leave(send.lane().share, send.size, send.reserved);
    if (byItsWaiter && !send.future.wakeWaiter()) { // the waiting thread timed out
      completions.add(send);
    }
  }

  private void measure(PendingSend send, Outcome outcome) {
    if (meters.on()) {
      meters.topic(send.message.topic()).ended(outcome, clock.nanos() - send.began);
    }
  }

  /** Counts a retry. */
  public void retrying(PendingSend send) {
    send.retried();
    meters.topic(send.message.topic()).retried();
  }

  /** Counts a message that was stored after later ones of its key. */
  public void reordered(String topic) {
    meters.topic(topic).reordered();
  }

  /** The sends that are in flight now. */
  List<PendingSend> open() {
    List<PendingSend> open = new ArrayList<>();
    unresolved.forEach(open::add);
    return open;
  }

  SendReport report(List<SendResult> closing) {
    return new SendReport(confirmed.sum(), rejected.sum(), unknown.sum(), closing);
  }
}
