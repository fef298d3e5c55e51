// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.retry.Retry;
import io.bowline.transport.Receipt;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** The caller's future, and who completes it. */
final class SendFutureTest {
  private static final Receipt RECEIPT = new Receipt("id", "orders", 0, "17");

  private final PendingSend send =
      new PendingSend(
          Message.to("orders"), "id", new SendAttemptTracker(Retry.attempts(1), 1), 0, null);
  private final SendFuture future = send.future();

  @Test
  void aWaitingThreadIsWokenAndCompletesTheFuture() throws InterruptedException {
    AtomicReference<Object> got = new AtomicReference<>();
    Thread waiter = waiting(() -> got.set(future.join()));
    send.receipt = RECEIPT;
    assertTrue(future.hasWaiterAndNoDependents());
    assertTrue(future.wakeWaiter());
    waiter.join();
    assertSame(RECEIPT, got.get());
    assertTrue(future.isDone());
  }

  @Test
  void dependentStagesRunOnTheCallbackThread() throws InterruptedException {
    AtomicReference<Thread> ranOn = new AtomicReference<>();
    var _ = future.thenRun(() -> ranOn.set(Thread.currentThread()));
    Thread waiter = waiting(future::join);
    assertFalse(future.hasWaiterAndNoDependents());
    send.receipt = RECEIPT;
    send.complete();
    waiter.join();
    assertSame(Thread.currentThread(), ranOn.get());
  }

  @Test
  void withoutAWaiterNoThreadIsWoken() {
    assertFalse(future.hasWaiterAndNoDependents());
    send.receipt = RECEIPT;
    send.complete();
    assertSame(RECEIPT, future.join());
  }

  @Test
  void aFailureIsWrappedAsByAnyFuture() throws InterruptedException {
    AtomicReference<Throwable> got = new AtomicReference<>();
    Thread waiter = waiting(() -> got.set(assertThrows(CompletionException.class, future::join)));
    SendException failure = new SendException(Outcome.UNKNOWN, "id", 1, "cut", null);
    send.failure = failure;
    assertTrue(future.hasWaiterAndNoDependents());
    assertTrue(future.wakeWaiter());
    waiter.join();
    assertSame(failure, Objects.requireNonNull(got.get()).getCause());
    assertSame(failure, assertThrows(ExecutionException.class, future::get).getCause());
  }

  @Test
  void aWaiterThatTimedOutDoesNotCompleteTheFuture() {
    assertThrows(TimeoutException.class, () -> future.get(1, TimeUnit.MILLISECONDS));
    assertFalse(future.hasWaiterAndNoDependents());
    assertFalse(future.wakeWaiter());
  }

  @Test
  void anInterruptEndsGetAndNotJoin() throws InterruptedException {
    AtomicReference<Object> got = new AtomicReference<>();
    Thread getting = waiting(() -> got.set(assertThrows(InterruptedException.class, future::get)));
    getting.interrupt();
    getting.join();
    assertInstanceOf(InterruptedException.class, got.get());
    Thread joining = waiting(() -> got.set(future.join()));
    joining.interrupt();
    await(() -> !future.hasWaiterAndNoDependents());
    send.receipt = RECEIPT;
    send.complete();
    joining.join();
    assertSame(RECEIPT, got.get());
  }

  @Test
  void cancellingWakesTheWaiter() throws InterruptedException {
    AtomicReference<Object> got = new AtomicReference<>();
    Thread waiter = waiting(() -> got.set(assertThrows(CancellationException.class, future::join)));
    assertTrue(future.cancel(false));
    waiter.join();
    assertInstanceOf(CancellationException.class, got.get());
  }

  @Test
  void aSecondWaiterIsServedByTheFirst() throws InterruptedException {
    Thread first = waiting(future::join);
    Thread second = new Thread(future::join);
    second.start();
    await(() -> future.getNumberOfDependents() == 1);
    assertFalse(future.hasWaiterAndNoDependents());
    send.receipt = RECEIPT;
    send.complete();
    first.join();
    second.join();
    assertTrue(future.isDone());
  }

  @Test
  void itIsCompletedOnce() {
    send.receipt = RECEIPT;
    send.complete();
    send.complete();
    CompletableFuture<Receipt> copy = future.copy();
    assertSame(RECEIPT, copy.join());
    assertFalse(future.complete(RECEIPT));
  }

  private Thread waiting(Runnable wait) {
    Thread thread = new Thread(wait);
    thread.start();
    await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    return thread;
  }

  private static void await(BooleanSupplier holds) {
    while (!holds.getAsBoolean()) {
      Thread.onSpinWait();
    }
  }
}
