// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.HandleContext;
import io.bowline.consumer.HandleContext.Receiver;
import io.bowline.consumer.HandleContext.Step;
import io.bowline.consumer.Handler;
import io.bowline.message.Received;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.Watched;
import io.bowline.transport.Receipt;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes each attempt, if the user has set a registry: as a child of the sender's observation,
 * whose headers the message carries. Thread-safe.
 */
public final class HandlerObservations {
  private static final HandlerObservationConvention PROCESS_CONVENTION =
      new HandlerObservationConvention(Step.PROCESS);
  private static final HandlerObservationConvention DEAD_LETTER_CONVENTION =
      new HandlerObservationConvention(Step.DEAD_LETTER);

  private final @Nullable ObservationRegistry registry;
  private final Receiver receiver;

  public HandlerObservations(Telemetry telemetry, Receiver receiver) {
    this.registry = telemetry.observations().orElse(Watched.AGENT_FALLBACK_REGISTRY);
    this.receiver = receiver;
  }

  /** The handler with an observation for each call; unchanged without a registry. */
  public Handler wrapHandler(Handler handler) {
    BatchHandler ofOne = messages -> handler.handle(messages.get(0));
    return registry == null
        ? handler
        : message -> observeBlockingCall(registry, ofOne, List.of(message));
  }

  /** The handler with an observation for each call, until its stage ends. */
  public AsyncHandler wrapAsyncHandler(AsyncHandler handler) {
    return registry == null ? handler : message -> observeAsyncCall(registry, handler, message);
  }

  private CompletionStage<?> observeAsyncCall(
      ObservationRegistry targetRegistry, AsyncHandler handler, Received message) throws Exception {
    Watched watched = startObservation(targetRegistry, message, Step.PROCESS);
    if (watched == null) {
      return handler.handle(message);
    }
    CompletionStage<?> stage;
    Watched.Scope scope = watched.openScope();
    try {
      stage = HandlerAdapter.requireStage(handler.handle(message), message);
    } catch (Throwable failure) {
      watched.stop(failure);
      throw failure;
    } finally {
      scope.close();
    }
    return stage.whenComplete((value, failure) -> watched.stop(failure));
  }

  /**
   * The handler with an observation for each message of a batch, all of them as long as the call.
   * The call runs in the scope of the first, since it can have only one parent.
   */
  public BatchHandler wrapBatchHandler(BatchHandler handler) {
    return registry == null
        ? handler
        : messages -> observeBlockingCall(registry, handler, messages);
  }

  private void observeBlockingCall(
      ObservationRegistry targetRegistry, BatchHandler handler, List<Received> messages)
      throws Exception {
    List<Watched> watched = new ArrayList<>(messages.size());
    for (Received message : messages) {
      Watched one = startObservation(targetRegistry, message, Step.PROCESS);
      if (one != null) {
        watched.add(one);
      }
    }
    Throwable thrown = null;
    Watched.Scope scope = watched.isEmpty() ? () -> {} : watched.get(0).openScope();
    try {
      handler.handle(messages);
    } catch (Throwable failure) {
      thrown = failure;
      throw failure;
    } finally {
      scope.close();
      for (Watched one : watched) {
        one.stop(thrown);
      }
    }
  }

  /** Starts the observation of an attempt, which the caller must stop; null if there is none. */
  @Nullable Watched startProcessingObservation(Received message) {
    return registry == null ? null : startObservation(registry, message, Step.PROCESS);
  }

  /** Observes the sending of a dead letter, so that its trace leads back to the message. */
  public CompletableFuture<Receipt> observeDeadLetterSend(
      Received message, Supplier<CompletableFuture<Receipt>> sending) {
    Watched watched =
        registry == null ? null : startObservation(registry, message, Step.DEAD_LETTER);
    if (watched == null) {
      return sending.get();
    }
    CompletableFuture<Receipt> sent;
    Watched.Scope scope = watched.openScope();
    try {
      sent = sending.get();
    } catch (RuntimeException | Error broken) {
      sent = CompletableFuture.failedFuture(broken);
    } finally {
      scope.close();
    }
    return sent.whenComplete((receipt, failure) -> watched.stop(failure));
  }

  private @Nullable Watched startObservation(
      ObservationRegistry targetRegistry, Received message, Step step) {
    return Watched.start(
        () ->
            Observation.createNotStarted(
                null,
                step == Step.PROCESS ? PROCESS_CONVENTION : DEAD_LETTER_CONVENTION,
                () -> new HandleContext(receiver, message, step),
                targetRegistry));
  }
}
