// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.message.Message;
import java.time.Instant;
import java.util.List;

/**
 * Writes to an outbox in the current transaction of Spring, which is active and not read-only.
 * After a failure, that transaction cannot be committed. In a callback after its end, a write is
 * committed at once. Thread-safe.
 */
public interface OutboxWriter {
  /** Marks the callback that a transaction of MongoDB gets when it appends. */
  interface AppendCallbackMarker {}

  /** The name of the outbox. */
  String name();

  List<String> append(List<Message> messages);

  /** Appends the message of an event that was published through Spring. */
  default String appendPublishedEvent(Message event) {
    return append(List.of(event)).getFirst();
  }

  List<String> schedule(List<Message> messages, Instant due);

  boolean reschedule(String id, Instant due);

  boolean cancel(String id);

  /** Has the commit fail, because a message could not be written. */
  void preventCommit(RuntimeException cause);
}
