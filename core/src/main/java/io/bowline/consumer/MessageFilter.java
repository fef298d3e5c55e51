// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.engine.CurrentCall;
import io.bowline.message.Received;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps unwanted messages from a handler.
 *
 * @param wanted accepts the messages for the handler; null if all are accepted
 */
record MessageFilter(@Nullable Predicate<Received> wanted) {
  MessageFilter and(Predicate<Received> further) {
    return new MessageFilter(wanted == null ? further : wanted.and(further));
  }

  Handler before(Handler handler) {
    Predicate<Received> test = wanted;
    if (test == null) {
      return handler;
    }
    return message -> {
      if (test.test(message)) {
        handler.handle(message);
      } else {
        CurrentCall.skipped();
      }
    };
  }

  AsyncHandler beforeAsync(AsyncHandler handler) {
    Predicate<Received> test = wanted;
    if (test == null) {
      return handler;
    }
    return message -> {
      if (test.test(message)) {
        return handler.handle(message);
      }
      CurrentCall.skipped();
      return CompletableFuture.completedFuture(null);
    };
  }

  BatchHandler beforeBatches(BatchHandler handler) {
    Predicate<Received> test = wanted;
    if (test == null) {
      return handler;
    }
    return messages -> {
      List<Received> passed = messages.stream().filter(test).toList();
      if (!passed.isEmpty()) {
        handler.handle(passed);
      } else {
        CurrentCall.skipped();
      }
    };
  }
}
