// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A link to an in-memory broker that passes sends at a fixed rate while it is slow, in order. */
final class SlowLink implements BrokerFault {
  private static final long NANOS_PER_SEND =
      TimeUnit.SECONDS.toNanos(1) / SendIsolationConformance.SLOW_LINK_BODIES_PER_SECOND;

  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private boolean slow;

  @Override
  public synchronized void strike() {
    slow = true;
  }

  @Override
  public synchronized void heal() {
    slow = false;
  }

  /** The transport behind this link. */
  Transport before(Transport healthy) {
    return BrokenSends.sending(healthy, this::send);
  }

  private synchronized CompletableFuture<Receipt> send(Transport healthy, Outgoing message) {
    if (!slow && waiting.isEmpty()) {
      return healthy.send(message);
    }
    CompletableFuture<Receipt> answer = new CompletableFuture<>();
    waiting.add(() -> relay(healthy.send(message), answer));
    if (waiting.size() == 1) {
      passLater();
    }
    return answer;
  }

  private void passLater() {
    CompletableFuture.delayedExecutor(
            slow ? NANOS_PER_SEND : 0, TimeUnit.NANOSECONDS, Runnable::run)
        .execute(this::passOne);
  }

  private void passOne() {
    Runnable next;
    synchronized (this) {
      next = waiting.element();
    }
    next.run();
    synchronized (this) {
      waiting.remove();
      if (!waiting.isEmpty()) {
        passLater();
      }
    }
  }

  private static void relay(CompletableFuture<Receipt> from, CompletableFuture<Receipt> to) {
    var _ =
        from.whenComplete((receipt, failure) -> {
          if (failure == null) {
            to.complete(receipt);
          } else {
            to.completeExceptionally(TransportException.of(failure));
          }
        });
  }
}
