// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import io.bowline.message.RawMessage;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Delivery;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a message.
 *
 * @param topic as the subscription named it
 * @param lane from the message group
 * @param headers as the producer set them; unmodifiable
 * @param properties what else the message has: see {@link RocketMessageConverter}
 * @param size of body, key and headers, in bytes
 * @param orderKey the key, or the queue for {@link #withQueueAsOrderKey}
 */
public record RocketDelivery(
    String topic,
    int lane,
    @Nullable String key,
    Map<String, String> headers,
    byte[] body,
    Map<String, String> properties,
    MessagePosition messagePosition,
    int attempt,
    int size,
    @Nullable String orderKey)
    implements Delivery {

  /** A copy that is handled in order with the others of its queue. */
  public RocketDelivery withQueueAsOrderKey() {
    String queue = "queue " + messagePosition.queue();
    return new RocketDelivery(
        topic, lane, key, headers, body, properties, messagePosition, attempt, size, queue);
  }

  /** A delivery of the same message with this attempt number. */
  public RocketDelivery withAttempt(int number) {
    return number == attempt
        ? this
        : new RocketDelivery(
            topic, lane, key, headers, body, properties, messagePosition, number, size, orderKey);
  }

  @Override
  public RawMessage raw() {
    RawMessage text = Delivery.super.raw();
    Map<String, String> all = new HashMap<>(properties);
    findOtherSpellingOfSender().ifPresent(sentTo -> all.put(RawMessage.SENT_TO, sentTo));
    return new RawMessage(text.key(), text.headers(), true, all);
  }

  /** The sender's name for the topic, if it differs. Only the digest in the stamp reveals it. */
  private Optional<String> findOtherSpellingOfSender() {
    String stamp = headers.get(StampCodec.HEADER);
    if (stamp == null || !RocketNames.hasOtherSpellings(topic)) {
      return Optional.empty();
    }
    return StampCodec.read(stamp)
        .filter(read -> read.digest() != Stamp.NO_DIGEST)
        .map(read -> Digest.extractTopicCrc(read.digest(), body))
        .filter(crc -> !Digest.matchesTopic(topic, crc))
        .flatMap(crc ->
            RocketNames.spellings(topic).stream()
                .filter(name -> Digest.matchesTopic(name, crc))
                .findFirst());
  }

  @Override
  public String position() {
    return messagePosition.toString();
  }

  @Override
  public String nativeId() {
    return messagePosition.messageId();
  }

  /**
   * Returns the timestamp 0, so that an id which Bowline derives for this message includes its
   * content. RocketMQ's own id is not enough, since a producer keeps it when a message is changed
   * and sent again. The real time is not used, since it differs for a repeated send.
   */
  @Override
  public OptionalLong logTimestamp() {
    return OptionalLong.of(0);
  }

  @Override
  public String toString() {
    return "RocketDelivery[" + topic + " " + messagePosition + ", attempt=" + attempt + "]";
  }
}
