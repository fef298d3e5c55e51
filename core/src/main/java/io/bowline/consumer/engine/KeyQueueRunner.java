// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.admission.Bulkheads;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.batch.HandlerCallBatcher;
import io.bowline.consumer.engine.disposition.FailureHandler;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.failure.HandlerFailureUnwrapper;
import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.consumer.engine.invocation.HandlerAdapter;
import io.bowline.consumer.engine.invocation.HandlerCallHooks;
import io.bowline.consumer.engine.scheduling.BacklogForecast;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.KeyScheduler;
import io.bowline.consumer.engine.scheduling.ReadyKeyDispatcher;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the queues of keys on the handler threads: the front of a queue passes the {@link
 * DiversionChain} and the {@link CallAdmissionGate}, {@link HandlerCallBatcher} fills its call, the
 * handler runs between the {@link HandlerCallHooks}, and a failure goes to the {@link
 * FailureHandler}. It outlives subscriptions, so that a key has only one running handler also while
 * the consumer joins its group again. Whatever user code throws, and whatever fails here, the queue
 * continues. Thread-safe.
 */
final class KeyQueueRunner {
  private final KeyScheduler scheduler;
  private final HandlerThreadPool threads;
  private final HandlerAdapter handler;
  private final IntSupplier concurrency;
  private final HandlerCallHooks hooks;
  private final ReadyKeyDispatcher readyKeys;
  private final KeyQueueOperations queueOperations;
  private final BacklogForecast forecast;
  private final FailureHandler failureHandler;
  private final DiversionChain diversions;
  private final Consumer<KeyQueue> scheduleQueue;
  private final @Nullable HandlerCallBatcher batcher;
  private final @Nullable Bulkheads bulkheads;
  private volatile int bufferedMessageCount;

  /**
   * The steps that a message passes on a handler thread. A feature that is off is not among them.
   *
   * @param batcher null if each call has one message
   */
  record ProcessingStages(
      @Nullable Bulkheads bulkheads,
      DiversionChain diversions,
      @Nullable HandlerCallBatcher batcher,
      HandlerCallHooks hooks,
      FailureHandler failureHandler) {}

  /**
   * Creates the runner of one consumer.
   *
   * @param concurrency the most running calls
   */
  KeyQueueRunner(
      KeyQueueOperations queueOperations,
      HandlerAdapter handler,
      IntSupplier concurrency,
      ProcessingStages stages) {
    this.queueOperations = queueOperations;
    this.threads = queueOperations.threads();
    this.scheduler = queueOperations.scheduler();
    this.readyKeys = queueOperations.readyKeys();
    this.forecast = new BacklogForecast(scheduler, readyKeys);
    this.scheduleQueue = queueOperations::schedule;
    this.handler = handler;
    this.concurrency = concurrency;
    this.bulkheads = stages.bulkheads;
    this.diversions = stages.diversions;
    this.batcher = stages.batcher;
    this.hooks = stages.hooks;
    this.failureHandler = stages.failureHandler;
    Runnable runAfterWake = () -> runReadyQueues(true);
    readyKeys.setWakeAction(() -> threads.executeYielding(runAfterWake));
  }

  /** Creates the operations on an empty key scheduler that suits this handler. */
  static KeyQueueOperations createQueueOperations(
      HandlerAdapter handler, IntSupplier concurrency, HandlerThreadPool threads) {
    return new KeyQueueOperations(
        new KeyScheduler(handler.isAcrossKeys() ? 1 : handler.maxBatchSize()),
        new ReadyKeyDispatcher(
            concurrency, handler.completionMode() == HandlerAdapter.CompletionMode.ASYNC),
        threads);
  }

  /** The most messages of one call of the handler. */
  int maxBatchSize() {
    return handler.maxBatchSize();
  }

  boolean isSharingTransactions() {
    return handler.isSharingTransactions();
  }

  /**
   * Adds messages that arrived together; called in the order of arrival.
   *
   * @param messagesInMemory how many messages are in memory, with these
   */
  void addArrivedMessages(List<InFlightMessage> arrived, int messagesInMemory) {
    bufferedMessageCount = messagesInMemory;
    List<KeyQueue> newlyReadyQueues = scheduler.add(arrived);
    if (!newlyReadyQueues.isEmpty()) {
      readyKeys.add(newlyReadyQueues);
    }
  }

  /** Adapts the threads to a new concurrency, and starts the calls that it allows. */
  void onConcurrencyChanged() {
    threads.resize(handler.threadCount(concurrency.getAsInt()));
    if (bulkheads != null) {
      bulkheads.grantFreePermits().forEach(scheduleQueue);
    }
    readyKeys.handOverToOtherThread();
  }

  /** Runs waiting queues on this thread, until there is none or another task needs the thread. */
  private void runReadyQueues(boolean wasJustWoken) {
    for (KeyQueue queue = readyKeys.takeNextQueue(wasJustWoken);
        queue != null;
        queue = readyKeys.takeNextQueue(false)) {
      boolean usesFailingKeySlot = queue.usesFailingKeySlot;
      if (runQueue(queue) != CallResult.ASYNC_PENDING) {
        readyKeys.onQueueRunEnded(usesFailingKeySlot);
      }
      if (mustYieldThread()) {
        readyKeys.handOverToOtherThread();
        return;
      }
    }
  }

  private boolean mustYieldThread() {
    return threads.hasWaitingTask() || threads.isStopped() || threads.hasSurplusThreads();
  }

  /** How the work on a queue, or one call for it, has ended. */
  private enum CallResult {
    /** The message is done, and the queue still belongs to this thread. */
    DONE,
    /** The queue is idle, or another thread will continue with it. */
    QUEUE_RELEASED,
    /** The call goes on asynchronously, and the queue continues at its end. */
    ASYNC_PENDING
  }

  private CallResult runQueue(KeyQueue queue) {
    while (true) {
      try {
        return bulkheads == null
            ? processMessages(queue)
            : processFrontWithinBulkhead(queue, bulkheads);
      } catch (Throwable engineFailure) {
        // Out of memory, for example. No other thread has this queue.
        if (!queueOperations.recoverFromEngineFailure(queue, engineFailure)) {
          return CallResult.QUEUE_RELEASED;
        }
      }
    }
  }

  /**
   * Processes the first message of a key queue within the limit on calls for the resource that it
   * needs. It stops after that message, since the next one may need another resource.
   */
  private CallResult processFrontWithinBulkhead(KeyQueue queue, Bulkheads bulkheads) {
    InFlightMessage front = scheduler.front(queue);
    if (front == null) {
      return CallResult.QUEUE_RELEASED;
    }
    Bulkheads.Resource resource = bulkheads.takeGrantedPermit(queue, front);
    if (resource == null && front.isDone()) {
      return processMessages(queue); // calls no handler
    }
    if (resource == null && !diversions.tryDivert(queue, front)) {
      resource = bulkheads.acquirePermit(queue, front);
    }
    if (resource == null) {
      return CallResult.QUEUE_RELEASED;
    }
    try {
      return processMessages(queue);
    } finally {
      KeyQueue next = bulkheads.releasePermit(resource);
      if (next != null) {
        queueOperations.schedule(next);
      }
    }
  }

  /**
   * Processes one message of the queue, and more while nothing else waits. Passing the queue on to
   * another thread is the last thing done.
   */
  private CallResult processMessages(KeyQueue queue) {
    InFlightMessage inFlight = scheduler.front(queue);
    while (inFlight != null) {
      boolean called = false;
      if (!inFlight.isDone()) {
        HandlerInvocation call = new HandlerInvocation(queue, inFlight);
        if (diversions.tryDivert(queue, inFlight) || !hooks.gate().tryAdmit(call, scheduleQueue)) {
          return CallResult.QUEUE_RELEASED;
        }
        called = inFlight.tryBeginWork();
        if (!called) {
          hooks.gate().cancelCall(call);
        }
        CallResult result = called ? fillBatchAndInvoke(call) : CallResult.DONE;
        if (result != CallResult.DONE) {
          return result;
        }
      }
      inFlight = scheduler.advanceToNextMessage(queue);
      if (inFlight != null
          && (bulkheads != null || (called && shouldYieldToOtherQueues(queue, inFlight)))) {
        queueOperations.schedule(queue);
        break;
      }
    }
    return CallResult.QUEUE_RELEASED;
  }

  private boolean shouldYieldToOtherQueues(KeyQueue queue, InFlightMessage next) {
    return mustYieldThread()
        || queue.usesFailingKeySlot
        || (readyKeys.hasWaitingQueue() && (!next.deliverySource.isBroker() || !isHotKey(queue)));
  }

  /**
   * Whether a key has so many queued messages that it keeps its handler thread although other keys
   * wait. Each pause of such a key would delay its lane. At most half of the handlers serve such
   * keys.
   */
  private boolean isHotKey(KeyQueue queue) {
    return (long) queue.lengthAtLastTake * concurrency.getAsInt() > 2L * bufferedMessageCount;
  }

  private CallResult fillBatchAndInvoke(HandlerInvocation call) {
    try {
      // A probe of an open circuit must not fail because of another message.
      if (batcher != null && !hooks.gate().isCircuitOpen()) {
        batcher.fillBatch(call);
      }
      return invokeHandler(call);
    } catch (Throwable engineFailure) {
      abandonCall(call);
      throw engineFailure;
    }
  }

  /**
   * Releases the other messages, key queues and permits of a handler call after an internal
   * failure. The caller restores the key queue of the call's first message.
   */
  private void abandonCall(HandlerInvocation call) {
    for (int i = 1; i < call.size(); i++) {
      call.messages().get(i).resetAfterEngineFailure();
    }
    queueOperations.releaseOtherQueuesInBatch(call);
    hooks.gate().cancelCall(call);
  }

  private CallResult invokeHandler(HandlerInvocation call) {
    call.sharesTransaction = handler.isSharingTransactions();
    call.forecast = forecast;
    hooks.onCallStarted(call);
    failureHandler.onCallStarted(call);
    CompletionStage<?> stage = null;
    Throwable thrown = null;
    Throwable failureInBatch = call.firstMessage.attempts.takeFailureInBatch();
    try {
      if (hooks.claimAndCountAttempt(call)) {
        thrown = failureInBatch;
        stage = failureInBatch == null ? handler.invokeHandler(call) : null;
      }
    } catch (Throwable failure) { // an Error of user code must not cost the message, nor the queue
      thrown = failure;
    }
    // A handler's interrupt flag must not reach a store or the next call.
    Thread.interrupted();
    if (stage == null || hasCompletedNormally(stage)) {
      return completeCall(call, thrown) ? CallResult.DONE : CallResult.QUEUE_RELEASED;
    }
    AsyncCompletion end = new AsyncCompletion(call);
    try {
      stage.whenComplete(end);
    } catch (Throwable stageFailure) { // a CompletionStage of the user's own making
      end.accept(null, stageFailure);
    }
    return CallResult.ASYNC_PENDING;
  }

  private static boolean hasCompletedNormally(CompletionStage<?> stage) {
    return stage instanceof CompletableFuture<?> future
        && future.isDone()
        && !future.isCompletedExceptionally();
  }

  /** Receives the end of an asynchronous call, on any thread; a second end is ignored. */
  private final class AsyncCompletion implements BiConsumer<@Nullable Object, @Nullable Throwable> {
    private final HandlerInvocation call;
    private final AtomicBoolean completionReceived = new AtomicBoolean();

    AsyncCompletion(HandlerInvocation call) {
      this.call = call;
    }

    @Override
    public void accept(@Nullable Object value, @Nullable Throwable failure) {
      if (completionReceived.compareAndSet(false, true)) {
        threads.execute(() -> {
          boolean usesFailingKeySlot = call.queue.usesFailingKeySlot;
          queueOperations.runStep(call.queue, () -> resumeQueue(failure));
          readyKeys.onQueueRunEnded(usesFailingKeySlot);
          runReadyQueues(false);
        });
      }
    }

    private void resumeQueue(@Nullable Throwable failure) {
      try {
        if (completeCall(call, failure) && scheduler.advanceToNextMessage(call.queue) != null) {
          queueOperations.schedule(call.queue);
        }
      } catch (Throwable engineFailure) {
        abandonCall(call);
        throw engineFailure;
      }
    }
  }

  /**
   * Processes the result of a call, and returns whether the queue may continue with the next
   * message at once.
   */
  private boolean completeCall(HandlerInvocation call, @Nullable Throwable thrown) {
    FailedInBatch failedInBatch = thrown instanceof FailedInBatch inBatch ? inBatch : null;
    Throwable cause = failedInBatch == null ? thrown : failedInBatch.failure();
    Throwable failure =
        hooks.recordProcessed(call, cause == null ? null : HandlerFailureUnwrapper.unwrap(cause));
    boolean countsAsAttempt = hooks.onCallEnded(call, failure);
    call.queue.onCallEnded(failure == null);
    if (failure == null) {
      failureHandler.onCallSucceeded(call);
      call.finish();
      if (batcher != null && !call.handlerSkipped) {
        batcher.onCallSucceeded();
      }
    } else if (failedInBatch != null
        && call.size() > 1
        && call.finishMessagesBeforeFailedOne(failedInBatch, countsAsAttempt)) {
      call.firstMessage.endWork();
      queueOperations.releaseOtherQueuesInBatch(call);
      queueOperations.schedule(call.queue);
      return false;
    } else if (call.firstMessage.lane.isOpen()) {
      if (batcher == null || !batcher.tryHandleFailure(call, failure, countsAsAttempt)) {
        failureHandler.onCallFailed(call, failure, countsAsAttempt);
      }
      return false;
    } else {
      // The lane is closed, so the message is redelivered elsewhere. The failure does not
      // count: a closing may have caused it.
      call.firstMessage.endWork();
    }
    queueOperations.releaseOtherQueuesInBatch(call);
    return true;
  }
}
