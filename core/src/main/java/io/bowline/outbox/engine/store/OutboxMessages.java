// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.id.MessageIds;
import io.bowline.id.UuidV7Ids;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.engine.MessageInterceptorChain;
import io.bowline.message.engine.TextCodec;
import java.time.Duration;

/** How a message enters an outbox: its id, its lane, and the key by which it is ordered. */
public final class OutboxMessages {
  /**
   * The number of lanes of each outbox. It never changes, so all programs agree on the lane of a
   * key.
   */
  public static final int LANE_COUNT = 32;

  private static final Duration ID_GENERATION_TIMEOUT = Duration.ofSeconds(5);
  private static final MessageIds ID_GENERATOR = UuidV7Ids.system();

  private OutboxMessages() {}

  /**
   * A message as it is stored: after the interceptors, and with an id.
   *
   * @throws IllegalArgumentException if the consumer whose handler appends it would skip it, or if
   *     its id or key cannot be stored unchanged
   */
  public static Message prepareForStorage(
      String outboxName, MessageInterceptorChain interceptors, Message given) {
    Message message = interceptors.apply(given);
    String id = message.id().orElseGet(OutboxMessages::generateId);
    requireStorable(outboxName, message);
    if (HandlerCallContext.wouldSkipAsDuplicate(
        message.topic(), id, message.headers(), message.tag().orElse(null))) {
      throw new IllegalArgumentException(
          "Message %s is not added to outbox %s: it has the id of the message of %s that is being handled, so this consumer would skip it as a duplicate. Give it a new id, as in Message.copyOf(message, topic).id(UUID.randomUUID().toString()). If the consumer has an idHeader, change that header"
              .formatted(
                  LogSafeText.truncateAndEscape(id, 200),
                  outboxName,
                  LogSafeText.formatName(message.topic())));
    }
    return message.id().isPresent() ? message : message.id(id);
  }

  public static String generateId() {
    return ID_GENERATOR.next(ID_GENERATION_TIMEOUT);
  }

  /** Throws an {@link IllegalArgumentException} if the id or key cannot be stored unchanged. */
  public static void requireStorable(String outboxName, Message message) {
    message.id().ifPresent(id -> requireNoUnpairedSurrogate(outboxName, "id", id));
    message.key().ifPresent(key -> requireNoUnpairedSurrogate(outboxName, "key", key));
  }

  private static void requireNoUnpairedSurrogate(String outbox, String fieldName, String text) {
    int half = TextCodec.indexOfUnpairedSurrogate(text);
    if (half >= 0) {
      throw new IllegalArgumentException(
          "A message is not added to outbox %s: its %s has half a surrogate pair at index %d, which cannot be stored. Shorten a text by code points, as with offsetByCodePoints, so that no emoji is cut"
              .formatted(outbox, fieldName, half));
    }
  }

  /** The lane of a message that has an id. */
  public static int lane(Message message) {
    return Lanes.of(message.key().or(message::id).orElseThrow(), LANE_COUNT);
  }

  /** Identifies the key of a message in its topic, or the message itself if it has no key. */
  public static byte[] keyDigest(Message message) {
    String topic = message.topic();
    return message
        .key()
        .map(key -> keyDigest(topic, key))
        .orElseGet(() -> RowKeyDigest.of("id", topic, message.id().orElseThrow()));
  }

  /** Identifies a key in its topic. */
  public static byte[] keyDigest(String topic, String key) {
    return RowKeyDigest.of("key", topic, key);
  }
}
