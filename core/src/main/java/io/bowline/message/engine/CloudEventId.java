// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The identity of a CloudEvent in binary mode. Stores keep the ids that are derived here, so the
 * results for the same message must never change. Pure.
 *
 * @param headerPrefix what its binding puts before the names of attributes
 */
public record CloudEventId(Received message, String headerPrefix) {
  /**
   * The header prefixes of the CloudEvents bindings for Kafka, HTTP (which Spring also uses on
   * brokers) and AMQP.
   */
  private static final List<String> HEADER_PREFIXES =
      List.of("ce_", "ce-", "cloudEvents_", "cloudEvents:");

  private static final List<String> REQUIRED_ATTRIBUTES = List.of("specversion", "id", "source");

  /**
   * The identity of the CloudEvent in a message. Empty unless the message is another client's
   * event, is the replayed dead letter of one, or has the event's id as its own.
   */
  public static Optional<CloudEventId> of(Received message) {
    if (message.headers().size() < REQUIRED_ATTRIBUTES.size()) {
      return Optional.empty();
    }
    return HEADER_PREFIXES.stream()
        .map(prefix -> new CloudEventId(message, prefix))
        .filter(event ->
            REQUIRED_ATTRIBUTES.stream().noneMatch(name -> event.readAttribute(name).isBlank()))
        .findFirst()
        .filter(event -> isFromOtherClient(message) || event.matchesMessageId());
  }

  /**
   * Whether the message id is the event's id, or its source and id. A sender that uses Bowline
   * states in this way that the message is the event. A source is a URI, so it has no space.
   */
  private boolean matchesMessageId() {
    String id = readAttribute("id");
    return message.id().equals(id) || message.id().equals(readAttribute("source") + " " + id);
  }

  /**
   * Whether a plain client first sent the message. Senders that use Bowline identify duplicates by
   * the message id, and not by the CloudEvent's attributes. A message with a former id counts too,
   * since earlier versions have recorded its event.
   */
  private static boolean isFromOtherClient(Received message) {
    if (message.stamp().isEmpty() || message.stampMismatched() || message.formerId().isPresent()) {
      return true;
    }
    Map<String, String> headers = message.headers();
    return headers.containsKey(DeadLetterHeaders.REPLAYS)
        && Optional.ofNullable(headers.get(DeadLetterHeaders.REPLAYED_STAMP))
            .flatMap(StampCodec::read)
            .map(first -> ReplayGroups.isReplayGroup(first.source()))
            .orElse(true);
  }

  private String readAttribute(String name) {
    return message.headers().getOrDefault(headerPrefix + name, "");
  }

  /**
   * The id that all publications of the event share. Stream processors copy id and source to the
   * records that they derive, so type, subject, key and body count too; time and trace context,
   * which senders renew, do not.
   */
  public String deriveEventId() {
    return DerivedMessageId.of(
        readAttribute("id"),
        0,
        readAttribute("source"),
        message.key().orElse(null),
        Map.of("type", readAttribute("type"), "subject", readAttribute("subject")),
        message.body());
  }
}
