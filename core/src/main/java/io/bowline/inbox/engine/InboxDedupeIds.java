// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.Received;
import io.bowline.message.engine.CloudEventId;
import io.bowline.message.engine.DedupeIdResolver;
import java.util.Optional;

/**
 * The ids by which every inbox knows a message, within its topic and group. The message is skipped
 * if its own id is recorded. Otherwise that is recorded, and the message is still skipped if its
 * former id is, or after that the id of its event.
 *
 * @param ownId its id, or the value of the consumer's id header
 * @param formerId its {@linkplain Received#formerId former id}, which is only looked up
 * @param eventId the id that all publications of a CloudEvent share
 * @param letter its {@linkplain FurtherIds#ofLetter ids as a dead letter}
 * @param contentId its {@linkplain FurtherIds#ofContent hash}, if nothing else identifies it
 */
public record InboxDedupeIds(
    String ownId,
    Optional<String> formerId,
    Optional<String> eventId,
    Optional<FurtherIds.Letter> letter,
    Optional<String> contentId) {
  /** A single id, without a former id or that of an event. */
  public static InboxDedupeIds only(String id) {
    return new InboxDedupeIds(
        id, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * The ids of a message. Must be called on the handler's thread, which knows the settings of its
   * consumer.
   */
  public static InboxDedupeIds of(Received message) {
    DedupeIdResolver resolver = new DedupeIdResolver(HandlerCallContext.dedupeIdHeader());
    String ownId = resolver.dedupeIdOf(message);
    Optional<String> eventId = CloudEventId.of(message).map(CloudEventId::deriveEventId);
    return new InboxDedupeIds(
        ownId,
        resolver.formerDedupeIdOf(message),
        eventId,
        FurtherIds.ofLetter(message, ownId),
        eventId.isPresent() ? Optional.empty() : FurtherIds.ofContent(message, ownId));
  }
}
