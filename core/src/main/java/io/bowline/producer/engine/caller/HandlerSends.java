// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.producer.BatchResult;
import io.bowline.transport.Receipt;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The direct sends of one handler call: those on the handler's thread, and those in stages that
 * depend on them. Outside a handler the static methods do nothing. Thread-safe.
 */
public final class HandlerSends {
  private static final ThreadLocal<@Nullable HandlerSends> CURRENT = new ThreadLocal<>();

  private @Nullable Map<Send, Throwable> unseenFailures;
  private int openCount;

  /** Completes when no send is open any longer; null while nobody waits for that. */
  private @Nullable CompletableFuture<Void> allEnded;

  private volatile boolean hasSent;

  /** One send or batch. */
  private final class Send {
    private boolean isSeen;

    void markSeen() {
      synchronized (HandlerSends.this) {
        isSeen = true;
        if (unseenFailures != null) {
          unseenFailures.remove(this);
        }
      }
    }

    void recordFailure(@Nullable Throwable failure) {
      synchronized (HandlerSends.this) {
        if (failure != null && !isSeen) {
          unseenFailures = unseenFailures == null ? new LinkedHashMap<>() : unseenFailures;
          unseenFailures.put(this, failure);
        }
      }
    }
  }

  /** Marks the start of a handler call on this thread, or its end if the argument is null. */
  public static void set(@Nullable HandlerSends sends) {
    CURRENT.set(sends);
  }

  /** Adds a send to the thread's call, and returns the future for its caller. */
  public static CompletableFuture<Receipt> track(CompletableFuture<Receipt> result) {
    HandlerSends call = CURRENT.get();
    return call == null ? result : call.add(result, null);
  }

  /** Adds a batch to the thread's call, and returns the future for its caller. */
  public static CompletableFuture<BatchResult> trackBatch(CompletableFuture<BatchResult> result) {
    HandlerSends call = CURRENT.get();
    return call == null ? result : call.add(result, HandlerSends::firstFailureOf);
  }

  private static @Nullable Throwable firstFailureOf(BatchResult batch) {
    return batch.results().stream().flatMap(one -> one.failure().stream()).findFirst().orElse(null);
  }

  /**
   * Counts a send until its dependent stages have run.
   *
   * @param failureInValue null if the future itself fails
   */
  private <T> CompletableFuture<T> add(
      CompletableFuture<T> result, @Nullable Function<T, @Nullable Throwable> failureInValue) {
    Send send = new Send();
    CompletableFuture<T> observed = new ObservedFuture<>(send::markSeen, failureInValue == null);
    synchronized (this) {
      openCount++;
      hasSent = true;
    }
    var _ =
        result.whenComplete((value, failure) -> {
          HandlerSends ofThread = CURRENT.get();
          CURRENT.set(this);
          try {
            if (failure == null) {
              send.recordFailure(failureInValue == null ? null : failureInValue.apply(value));
              observed.complete(value);
            } else {
              send.recordFailure(failure);
              observed.completeExceptionally(failure);
            }
          } finally {
            CURRENT.set(ofThread);
            countEndedSend();
          }
        });
    return observed;
  }

  private void countEndedSend() {
    CompletableFuture<Void> awaited;
    synchronized (this) {
      if (--openCount > 0 || allEnded == null) {
        return;
      }
      awaited = allEnded;
      allEnded = null;
    }
    awaited.complete(null);
  }

  /** Whether the handler has sent anything so far. */
  public boolean hasSent() {
    return hasSent;
  }

  /** Completes when no send is open, and fails with the first failure that was not seen. */
  public synchronized CompletableFuture<Void> outcome() {
    if (openCount > 0 && allEnded == null) {
      allEnded = new CompletableFuture<>();
    }
    return allEnded == null ? takeOutcome() : allEnded.thenCompose(_ -> takeOutcome());
  }

  private synchronized CompletableFuture<Void> takeOutcome() {
    Map<Send, Throwable> failures = unseenFailures;
    unseenFailures = null;
    return failures == null || failures.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.failedFuture(failures.values().iterator().next());
  }

  /** Waits for the {@link #outcome}, which the deadlines of the sends bound. */
  public void await() throws Exception {
    try {
      if (hasSent) {
        outcome().get();
      }
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof Exception cause ? cause : failed;
    }
  }

  /**
   * Waits for the sends of the thread's call. An inbox does so before its commit, after which it
   * would skip the retry.
   */
  public static void awaitCurrent() throws Exception {
    HandlerSends call = CURRENT.get();
    if (call != null) {
      call.await();
    }
  }
}
