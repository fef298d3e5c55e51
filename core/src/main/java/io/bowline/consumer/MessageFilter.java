// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps unwanted messages from a handler.
 *
 * @param predicate accepts the messages for the handler; null if all are accepted
 */
record MessageFilter(@Nullable Predicate<Received> predicate) {
  MessageFilter and(Predicate<Received> further) {
    return new MessageFilter(predicate == null ? further : predicate.and(further));
  }

  private static Predicate<Received> recordingRefusals(Predicate<Received> test) {
    return message -> {
      boolean passes = test.test(message);
      if (!passes) {
        HandlerCallContext.recordFiltered(message);
      }
      return passes;
    };
  }

  Handler wrapHandler(Handler handler) {
    Predicate<Received> test = predicate == null ? null : recordingRefusals(predicate);
    if (test == null) {
      return handler;
    }
    return message -> {
      if (test.test(message)) {
        handler.handle(message);
      } else {
        HandlerCallContext.recordHandlerSkipped();
      }
    };
  }

  AsyncHandler wrapAsyncHandler(AsyncHandler handler) {
    Predicate<Received> test = predicate == null ? null : recordingRefusals(predicate);
    if (test == null) {
      return handler;
    }
    return message -> {
      if (test.test(message)) {
        return handler.handle(message);
      }
      HandlerCallContext.recordHandlerSkipped();
      return CompletableFuture.completedFuture(null);
    };
  }

  BatchHandler wrapBatchHandler(BatchHandler handler) {
    Predicate<Received> test = predicate == null ? null : recordingRefusals(predicate);
    if (test == null) {
      return handler;
    }
    return messages -> {
      List<Received> passed = messages.stream().filter(test).toList();
      if (!passed.isEmpty()) {
        handler.handle(passed);
      } else {
        HandlerCallContext.recordHandlerSkipped();
      }
    };
  }
}
