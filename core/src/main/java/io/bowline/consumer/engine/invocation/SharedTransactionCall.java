// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import io.bowline.message.engine.MessageObservationScope;
import io.bowline.telemetry.engine.Watched;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One call of a batch handler that passes its messages to the user's code one at a time. The
 * observation of each message lasts until the commit, but it is current only during the work on
 * that message, as are the interceptors. For the thread of the call.
 */
public final class SharedTransactionCall extends MessageObservationScope {
  private final InterceptorChain chain;
  private final IdentityHashMap<Received, Watched> observationsByMessage = new IdentityHashMap<>();
  private final Set<Received> handledMessages = Collections.newSetFromMap(new IdentityHashMap<>());

  private SharedTransactionCall(InterceptorChain chain) {
    this.chain = chain;
  }

  /**
   * The calls of a handler that runs each message in the current {@link MessageObservationScope}.
   *
   * @param messageFilter null for all messages
   */
  public static HandlerAdapter of(
      int maxBatchSize,
      InterceptorChain chain,
      @Nullable Predicate<Received> messageFilter,
      BatchHandler handler) {
    return HandlerAdapter.sharingTransactions(
        maxBatchSize,
        call -> {
          new SharedTransactionCall(chain).handleBatch(call, messageFilter, handler);
          return null;
        });
  }

  private void handleBatch(
      HandlerInvocation call, @Nullable Predicate<Received> messageFilter, BatchHandler handler)
      throws Exception {
    List<Received> messages = call.messagesForHandler();
    Throwable thrown = null;
    try {
      messages.forEach(this::startObservation);
      MessageObservationScope.set(this);
      List<Received> passed =
          messageFilter == null ? messages : filterMessages(messages, messageFilter);
      if (passed.isEmpty()) {
        HandlerCallContext.recordHandlerSkipped();
      } else {
        handler.handle(passed);
      }
      call.skippedMessageCount = messages.size() - handledMessages.size();
    } catch (Throwable failure) {
      thrown = failure;
      throw failure;
    } finally {
      MessageObservationScope.set(null);
      if (!observationsByMessage.isEmpty()) {
        List<@Nullable Watched> watched = new ArrayList<>(messages.size());
        messages.forEach(message -> watched.add(observationsByMessage.get(message)));
        HandlerObservations.stopObservations(call, watched, thrown);
      }
    }
  }

  private void startObservation(Received message) {
    Watched watched = chain.observations().startProcessingObservation(message);
    if (watched != null) {
      observationsByMessage.put(message, watched);
    }
  }

  private List<Received> filterMessages(List<Received> messages, Predicate<Received> messageFilter)
      throws Exception {
    List<Received> passed = new ArrayList<>();
    for (Received message : messages) {
      runInScope(
          message,
          () -> {
            if (messageFilter.test(message)) {
              passed.add(message);
            }
          });
    }
    return passed;
  }

  @Override
  public void run(Received message, Work work) throws Exception {
    handledMessages.add(message);
    runInScope(message, work);
  }

  private void runInScope(Received message, Work work) throws Exception {
    Watched watched = observationsByMessage.get(message);
    Watched.Scope scope = watched == null ? () -> {} : watched.openScope();
    try {
      chain.runInterceptorsFrom(0, List.of(message), _ -> work.run());
    } finally {
      scope.close();
    }
  }
}
