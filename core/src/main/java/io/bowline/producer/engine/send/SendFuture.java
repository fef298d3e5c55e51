// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.message.LaneNumber;
import io.bowline.transport.Receipt;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The future that {@code send} returns. If a thread only waits in it, and nothing depends on it,
 * the client's thread wakes that thread directly, which then completes the future itself. Passing
 * it through the callback thread would wake one more thread for each message, which costs a caller
 * that waits for each receipt a quarter of its throughput.
 */
public final class SendFuture extends CompletableFuture<Receipt> {
  private static final VarHandle WAITER_HANDLE = waiterHandle();

  /** How often a waiting thread checks for a completion that it missed, in nanoseconds: 1 s. */
  private static final long MISSED_WAKE_UP_CHECK_NANOS = 1_000_000_000L;

  /**
   * The send of this future. It is null after completion, so that a future that is kept does not
   * keep its message in memory.
   */
  private @Nullable PendingSend send;

  private volatile @Nullable Thread waiter;

  /** Whether the send has ended and the waiting thread is to complete this future. */
  private volatile boolean sendHasEnded;

  /** The message's number in its lane; written before the first attempt. */
  @Nullable LaneNumber laneNumber;

  SendFuture(PendingSend send) {
    this.send = send;
  }

  private static VarHandle waiterHandle() {
    try {
      return MethodHandles.lookup().findVarHandle(SendFuture.class, "waiter", Thread.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** The number under which the message was sent. Only valid after its confirm. */
  public LaneNumber laneNumber() {
    return Objects.requireNonNull(laneNumber);
  }

  void forgetSend() {
    send = null;
  }

  /** Dependent futures are ordinary ones, since they have no send. */
  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new CompletableFuture<>();
  }

  /**
   * Whether a thread waits for this future and nothing depends on it: then {@link #wakeWaiter} may
   * leave the completion to that thread.
   */
  boolean hasWaiterAndNoDependents() {
    return waiter != null && getNumberOfDependents() == 0;
  }

  /** Wakes the waiting thread after the send has ended; false if it has stopped waiting. */
  boolean wakeWaiter() {
    // This precedes reading the waiter: a waiter that leaves reads in the opposite order.
    sendHasEnded = true;
    Thread waits = waiter;
    if (waits != null) {
      LockSupport.unpark(waits);
    }
    return waits != null;
  }

  @Override
  public Receipt join() {
    awaitDirectWakeUp(Long.MAX_VALUE);
    return super.join();
  }

  @Override
  public Receipt get() throws InterruptedException, ExecutionException {
    awaitDirectWakeUp(Long.MAX_VALUE);
    return super.get();
  }

  @Override
  public Receipt get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    long start = System.nanoTime();
    long longest = unit.toNanos(timeout);
    awaitDirectWakeUp(longest);
    return super.get(longest - (System.nanoTime() - start), TimeUnit.NANOSECONDS);
  }

  /**
   * Parks the thread so that the client's thread can wake it directly. Returns early if another
   * thread already waits like this, or on an interrupt; the caller then waits in the ordinary way.
   */
  private void awaitDirectWakeUp(long timeoutNanos) {
    Thread me = Thread.currentThread();
    PendingSend waitsFor = send;
    // A fork-join pool replaces blocked threads, but only if they wait in the ordinary way.
    boolean usual = isDone() || me instanceof ForkJoinWorkerThread;
    if (waitsFor == null || usual || !WAITER_HANDLE.compareAndSet(this, null, me)) {
      return;
    }
    long start = System.nanoTime();
    long left = timeoutNanos;
    while (!sendHasEnded && !isDone() && left > 0 && !me.isInterrupted()) {
      LockSupport.parkNanos(this, Math.min(left, MISSED_WAKE_UP_CHECK_NANOS));
      left = timeoutNanos - (System.nanoTime() - start);
    }
    waiter = null; // before reading sendHasEnded: the other side uses the opposite order
    if (sendHasEnded) {
      waitsFor.complete();
    }
  }

  @Override
  public boolean complete(Receipt receipt) {
    boolean first = super.complete(receipt);
    unparkWaiter();
    return first;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    boolean first = super.completeExceptionally(failure);
    unparkWaiter();
    return first;
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    boolean cancelled = super.cancel(mayInterrupt);
    unparkWaiter();
    return cancelled;
  }

  private void unparkWaiter() {
    Thread waits = waiter;
    if (waits != null && waits != Thread.currentThread()) {
      LockSupport.unpark(waits);
    }
  }
}
