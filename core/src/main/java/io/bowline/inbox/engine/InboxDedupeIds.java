// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.Received;
import io.bowline.message.engine.CloudEventId;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.message.engine.MissingIdWarning;
import java.util.List;
import java.util.Optional;

/**
 * The ids under which every inbox records a message, within its topic and group. The message is
 * skipped if its own id is recorded. Otherwise that is recorded, and the message is still skipped
 * if its sent id is, or after that the id of its event.
 *
 * @param ownId its {@linkplain Received#formerId former id} or else its id, or the value of the
 *     consumer's id header
 * @param sentId its id, if the own id is the former one
 * @param eventId the id that all publications of a CloudEvent share
 */
public record InboxDedupeIds(String ownId, Optional<String> sentId, Optional<String> eventId) {
  /** The ids of a message without a former id. */
  public InboxDedupeIds(String ownId, Optional<String> eventId) {
    this(ownId, Optional.empty(), eventId);
  }

  /**
   * The ids of a message. Must be called on the handler's thread, which knows the settings of its
   * consumer.
   */
  public static InboxDedupeIds of(Received message) {
    List<String> ids =
        new DedupeIdResolver(HandlerCallContext.dedupeIdHeader()).allDedupeIdsOf(message);
    Optional<String> eventId = CloudEventId.of(message).map(CloudEventId::deriveEventId);
    if (eventId.isEmpty()) {
      MissingIdWarning.checkId(message, ids.get(0));
    }
    return new InboxDedupeIds(
        ids.get(0), ids.size() > 1 ? Optional.of(ids.get(1)) : Optional.empty(), eventId);
  }
}
