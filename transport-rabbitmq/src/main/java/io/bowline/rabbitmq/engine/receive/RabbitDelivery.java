// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.message.RawMessage;
import io.bowline.transport.Delivery;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A delivery, with the name of its channel, since its tag is only valid there. Whether it is
 * settled is known to the polling thread only.
 */
final class RabbitDelivery implements Delivery {
  private static final byte[] SPILLED_BODY_SENTINEL = new byte[0];
  private static final byte[] DROPPED_BODY_SENTINEL = new byte[0];

  private final String channelName;
  private final long deliveryTag;
  private final MessageContent content;
  private final ReturnCounts returns;
  private final int sizeBytes;
  private boolean settled;
  private boolean rejected;

  /** Sends one message to the dead-letter exchange of its queue. */
  interface DeadLetterAction {
    boolean hasRoute();

    /** How often the queue takes the message back before it gives it up; negative for no limit. */
    long deliveryLimit();

    CompletableFuture<Void> send(RabbitDelivery delivery);
  }

  /** The parts of a message that are the same in each delivery. */
  record MessageContent(
      String topic,
      int lane,
      @Nullable String key,
      Map<String, String> headers,
      byte[] body,
      @Nullable String messageId,
      @Nullable DeadLetterAction deadLetterAction,
      Supplier<RawMessage> raw) {

    /**
     * Estimates the message's size in memory. Key and headers count twice, since they are kept both
     * as text and as they arrived.
     */
    private int estimateBytes() {
      long text = key == null ? 0 : key.length();
      for (Map.Entry<String, String> header : headers.entrySet()) {
        text += header.getKey().length() + header.getValue().length();
      }
      return (int) Math.min(Integer.MAX_VALUE, body.length + 2 * text);
    }
  }

  /**
   * How often a message was returned to its queue, as far as the broker counts.
   *
   * @param failures those returns that count towards the delivery limit
   */
  record ReturnCounts(int all, int failures) {}

  RabbitDelivery(
      String channelName, long deliveryTag, MessageContent content, ReturnCounts returns) {
    this.returns = returns;
    this.channelName = channelName;
    this.deliveryTag = deliveryTag;
    this.content = content;
    this.sizeBytes = content.estimateBytes();
  }

  /** A delivery without content, which takes the place of this one while it is in a file. */
  RabbitDelivery toSpilledPlaceholder() {
    return toPlaceholder(SPILLED_BODY_SENTINEL);
  }

  /**
   * Returns a placeholder for this delivery, whose content is dropped for lack of memory. It keeps
   * the delivery's place in the order until the message is requeued.
   */
  RabbitDelivery toDroppedPlaceholder() {
    return toPlaceholder(DROPPED_BODY_SENTINEL);
  }

  private RabbitDelivery toPlaceholder(byte[] sentinelBody) {
    Supplier<RawMessage> none = () -> RawMessage.ofText(null, Map.of());
    return new RabbitDelivery(
        channelName,
        deliveryTag,
        new MessageContent(
            content.topic, content.lane, null, Map.of(), sentinelBody, null, null, none),
        returns);
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  boolean isSpilledToDisk() {
    return content.body == SPILLED_BODY_SENTINEL;
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  boolean isContentDropped() {
    return content.body == DROPPED_BODY_SENTINEL;
  }

  /** Marks the delivery as settled; returns false if it was settled before. */
  boolean tryMarkSettled() {
    boolean first = !settled;
    settled = true;
    return first;
  }

  /**
   * Records that the delivery was rejected at the broker, so that accepting it sends no
   * acknowledgement.
   */
  void markRejected() {
    rejected = true;
  }

  boolean isRejected() {
    return rejected;
  }

  boolean isSettled() {
    return settled;
  }

  boolean isFromChannel(String name) {
    return channelName.equals(name);
  }

  long deliveryTag() {
    return deliveryTag;
  }

  int requeueCount() {
    return returns.all;
  }

  int failureCount() {
    return returns.failures;
  }

  @Override
  public String topic() {
    return content.topic;
  }

  @Override
  public int lane() {
    return content.lane;
  }

  @Override
  public @Nullable String key() {
    return content.key;
  }

  @Override
  public Map<String, String> headers() {
    return content.headers;
  }

  @Override
  public byte[] body() {
    return content.body;
  }

  @Override
  public int size() {
    return sizeBytes;
  }

  @Override
  public RawMessage raw() {
    return content.raw.get();
  }

  @Override
  public boolean isLastDelivery() {
    // A message that was returned more often shows that the limit does not apply.
    return content.deadLetterAction != null
        && content.deadLetterAction.deliveryLimit() == returns.failures;
  }

  @Override
  public boolean hasDeadLetterRoute() {
    return content.deadLetterAction != null && content.deadLetterAction.hasRoute();
  }

  @Override
  public CompletableFuture<Void> copyToDeadLetterRoute() {
    return content.deadLetterAction == null
        ? Delivery.super.copyToDeadLetterRoute()
        : content.deadLetterAction.send(this);
  }

  @Override
  public int attempt() {
    return returns.all + 1;
  }

  /** The position includes the name of the channel, because tags start at 1 on each one. */
  @Override
  public String position() {
    return channelName + "-" + deliveryTag;
  }

  @Override
  public String nativeId() {
    return content.messageId == null
        ? content.topic + "/" + content.lane + "/" + position()
        : content.messageId;
  }

  @Override
  public String toString() {
    return "RabbitDelivery[%s, lane=%d, position=%s, attempt=%d]"
        .formatted(content.topic, content.lane, position(), attempt());
  }
}
