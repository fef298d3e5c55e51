// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.HandlerCallContext;
import io.bowline.message.Received;
import java.util.Optional;

/**
 * The ids under which every inbox records a message, within its topic and group. The message is
 * skipped if its own id is recorded. Otherwise that is recorded, and the message is still skipped
 * if the id of its event is.
 *
 * @param ownId its id, or the value of the consumer's id header
 * @param eventId the id that all publications of a CloudEvent share
 */
public record InboxDedupeIds(String ownId, Optional<String> eventId) {
  /**
   * The ids of a message. Must be called on the handler's thread, which knows the settings of its
   * consumer.
   */
  public static InboxDedupeIds of(Received message) {
    return new InboxDedupeIds(
        new DedupeIdResolver(HandlerCallContext.dedupeIdHeader()).dedupeIdOf(message),
        CloudEventId.of(message).map(CloudEventId::deriveEventId));
  }
}
