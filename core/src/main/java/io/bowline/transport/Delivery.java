// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a message. It is settled once, by {@link Subscription#accept accept} of the
 * {@link Subscription} that polled it.
 *
 * <p>Its values never change and may be read by any thread.
 */
public interface Delivery {

  /** The topic. */
  String topic();

  /** The lane of the message: deliveries of one lane are polled in the order of the broker. */
  int lane();

  /** The key as the producer gave it, or null. */
  @Nullable String key();

  /**
   * Deliveries with the same order key are handled one at a time and in order; null for no order.
   * By default the {@link #key}. A transport overrides it for messages without a key that another
   * client has ordered in some other way. Handlers do not see it, and it is no part of the id.
   */
  default @Nullable String orderKey() {
    return key();
  }

  /**
   * All headers, including Bowline's own, as the producer set them; unmodifiable. Headers of other
   * clients are converted to text; of a repeated name the last value is returned.
   */
  Map<String, String> headers();

  /** The body; empty, never null, if the broker has none. */
  byte[] body();

  /**
   * About how many bytes the message's body, key and headers take in memory, for the consumer's
   * limit. It is asked once for each delivery, so a transport that decodes headers on demand should
   * override it.
   */
  default int size() {
    String key = key();
    long size = body().length + (key == null ? 0L : key.length());
    for (Map.Entry<String, String> header : headers().entrySet()) {
      size += header.getKey().length() + header.getValue().length();
    }
    return (int) Math.min(Integer.MAX_VALUE, size);
  }

  /**
   * The number of this delivery, from 1, as far as the broker or this subscription counts. It never
   * decreases during a subscription. With brokers that do not count, each member starts at 1.
   */
  int attempt();

  /**
   * Whether the broker is known to drop the message if it is returned once more. The default
   * retries then make it a dead letter instead of waiting. False by default. It may wait for the
   * broker, and never throws.
   */
  default boolean isLastDelivery() {
    return false;
  }

  /**
   * Whether the message's queue is known to have a dead-letter route of the broker's own. False by
   * default. It may wait for the broker, and never throws.
   */
  default boolean hasDeadLetterRoute() {
    return false;
  }

  /**
   * Sends a copy along its {@linkplain #hasDeadLetterRoute dead-letter route}, and leaves this
   * delivery unsettled. Any thread may call it; it never waits or throws.
   *
   * @return completes when the copy is stored, and fails if that is not certain. Where the route
   *     takes no copies, it completes when the broker has taken over the message itself
   */
  default CompletableFuture<Void> copyToDeadLetterRoute() {
    return CompletableFuture.failedFuture(
        new TransportException(Verdict.REFUSED, "Topic " + topic() + " has no dead-letter route"));
  }

  /** The broker's name for the position: an offset, a delivery tag, a message id. For people. */
  String position();

  /**
   * The id of a message that Bowline did not send: the broker's own id if there is one, otherwise
   * topic/lane/position. It must be unique across the lanes of the topic.
   */
  String nativeId();

  /**
   * If the {@link #nativeId} is a position in a log: the timestamp that is stored with the message,
   * in milliseconds since 1970, or 0 if it has none. Both are the same at each delivery. A
   * recreated or truncated log uses its positions again, so the id of such a message is derived
   * from the timestamp and the content too. Return 0 also if senders may use a native id again for
   * other content. Empty by default.
   */
  default OptionalLong logTimestamp() {
    return OptionalLong.empty();
  }

  /**
   * The message as the broker stores it. Copies such as dead letters and replays pass it back to
   * {@link Transport#send}: see {@link Outgoing#raw}.
   */
  default RawMessage raw() {
    return RawMessage.ofText(key(), headers());
  }

  /** The message for a handler, at the first attempt. */
  default Received asReceived() {
    Received.Source source =
        new Received.Source() {
          @Override
          public Origin origin() {
            return new Origin(topic(), lane(), position(), nativeId());
          }

          @Override
          public RawMessage raw() {
            return Delivery.this.raw();
          }

          @Override
          public String topic() {
            return Delivery.this.topic();
          }

          @Override
          public OptionalLong logTimestamp() {
            return Delivery.this.logTimestamp();
          }
        };
    return Received.of(source, key(), headers(), body());
  }
}
