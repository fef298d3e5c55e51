// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.HandleContext;
import io.bowline.consumer.HandleContext.Receiver;
import io.bowline.consumer.HandleContext.Step;
import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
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

  /**
   * Adds an observation for each message of a call, until the call or its stage ends. The call runs
   * in the scope of the first, since it can have only one parent. A shared transaction observes its
   * own messages.
   */
  public HandlerAdapter observeCalls(HandlerAdapter handler) {
    return registry == null || handler.isSharingTransactions()
        ? handler
        : handler.wrappedBy(invoker -> call -> observeCall(invoker, call));
  }

  private @Nullable CompletionStage<?> observeCall(
      HandlerAdapter.Invoker invoker, HandlerInvocation call) throws Exception {
    List<@Nullable Watched> watched = new ArrayList<>(call.size());
    for (InFlightMessage message : call.messages()) {
      watched.add(startProcessingObservation(message.messageForNextAttempt()));
    }
    Watched first = watched.getFirst();
    CompletionStage<?> stage = null;
    Throwable thrown = null;
    Watched.Scope scope = first == null ? () -> {} : first.openScope();
    try {
      stage = invoker.invokeHandler(call);
    } catch (Throwable failure) {
      thrown = failure;
      throw failure;
    } finally {
      scope.close();
      if (stage == null) {
        stopObservations(call, watched, thrown);
      }
    }
    return stage == null
        ? null
        : stage.whenComplete((_, failure) -> stopObservations(call, watched, failure));
  }

  /**
   * Stops the observations of a call's messages, which are in the same order. A message that may be
   * logged as failed keeps its observation.
   */
  static void stopObservations(
      HandlerInvocation call, List<@Nullable Watched> watched, @Nullable Throwable failure) {
    for (int i = 0; i < watched.size(); i++) {
      Watched one = watched.get(i);
      if (one != null) {
        one.stop(failure);
      }
      if (failure instanceof FailedInBatch || (failure != null && i == 0)) {
        call.messages().get(i).failureObservation = one;
      }
    }
  }

  /** Starts the observation of an attempt, which the caller must stop; null if there is none. */
  @Nullable Watched startProcessingObservation(Received message) {
    return registry == null ? null : startObservation(registry, message, Step.PROCESS);
  }

  /** Observes the sending of a dead letter, so that its trace leads back to the message. */
  public CompletableFuture<Receipt> observeDeadLetterSend(
      InFlightMessage inFlight, Supplier<CompletableFuture<Receipt>> sending) {
    Watched watched =
        registry == null
            ? null
            : startObservation(registry, inFlight.messageAtLastAttempt(), Step.DEAD_LETTER);
    if (watched == null) {
      return sending.get();
    }
    inFlight.failureObservation = watched;
    CompletableFuture<Receipt> sent;
    Watched.Scope scope = watched.openScope();
    try {
      sent = sending.get();
    } catch (RuntimeException | Error broken) {
      sent = CompletableFuture.failedFuture(broken);
    } finally {
      scope.close();
    }
    return sent.whenComplete((_, failure) -> watched.stop(failure));
  }

  private @Nullable Watched startObservation(
      ObservationRegistry targetRegistry, Received message, Step step) {
    return Watched.start(() ->
        Observation.createNotStarted(
            null,
            step == Step.PROCESS ? PROCESS_CONVENTION : DEAD_LETTER_CONVENTION,
            () -> new HandleContext(receiver, message, step),
            targetRegistry));
  }
}
