// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.caller.StagedSends;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.lifecycle.SharedProducer;
import io.bowline.transport.Receipt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The bean that sends values and messages, with the current trace context.
 *
 * <pre>{@code
 * sender.send(new OrderPlaced(order.id(), order.customer())).join();   // with @BowlineEvent
 * sender.send("audit", order.customer(), "placed " + order.id()).join();
 * }</pre>
 *
 * <p>Order, retries and limits are those of {@link ReliableProducer#send}. Each future completes
 * when the broker has stored the message, or else fails with a {@link SendException}, which is also
 * logged. Its dependent stages must not block. Thread-safe.
 *
 * <p>In a writable transaction, a send joins it: a rollback drops the message, and the future
 * completes at once with a receipt that {@linkplain Receipt#awaitsCommit awaits the commit}. If the
 * starter's one SQL outbox is in the transaction's database, the message is appended to it.
 * Otherwise it leaves just before the commit, as {@link ReliableProducer#send} describes. {@link
 * io.bowline.producer.OutsideTransaction} sends at once.
 *
 * <p>Not final only so that it can be injected with {@code @Lazy}.
 */
public class BowlineSender {
  private final SharedProducer producer;
  private final ValueMessageConverter messageConverter;

  BowlineSender(SharedProducer producer, ValueMessageConverter messageConverter) {
    this.producer = producer;
    this.messageConverter = messageConverter;
  }

  /**
   * Sends an event with the topic, the key and the type that its class declares by {@link
   * io.bowline.message.BowlineEvent}.
   *
   * @throws IllegalArgumentException if its class has no such declaration, its key is null, or it
   *     cannot be written
   */
  public CompletableFuture<Receipt> send(Object event) {
    return send(message(event));
  }

  /**
   * The message that {@link #send(Object)} would send, to which an id or headers can be added.
   *
   * @throws IllegalArgumentException as that method does
   */
  public Message message(Object event) {
    return StagedSends.runOrForbidCommit(() ->
        producer.wouldAppend()
            ? messageConverter.toEventMessage(event)
            : messageConverter.toEventMessageAwaitingTopic(event));
  }

  /**
   * Sends a value; see {@link #send(Message, Object)}.
   *
   * @param key messages of one key stay in order; null for none
   */
  public CompletableFuture<Receipt> send(String topic, @Nullable String key, Object value) {
    return send(message(topic, key), value);
  }

  /** Sends a value with a {@linkplain #message key of any type}. */
  public CompletableFuture<Receipt> send(String topic, @Nullable Object key, Object value) {
    return send(message(topic, key), value);
  }

  /**
   * Starts a message with a key of any type, which {@code bowline.keys.serializer} writes. Without
   * a serializer, a key is a String, a UUID or a byte[].
   *
   * @param key null for none
   * @throws IllegalArgumentException if the key cannot be written
   */
  public Message message(String topic, @Nullable Object key) {
    return StagedSends.runOrForbidCommit(() -> messageConverter.newKeyedMessage(topic, key));
  }

  /**
   * Sends a message with a value as its body. A {@code String} or {@code byte[]} is sent as it is.
   * Any other value is written by the application's mapper, and its declared type name or else the
   * simple name of its class is the {@linkplain Message#type type} of a message that has none.
   *
   * @throws IllegalArgumentException if the value cannot be written, or is itself a message
   */
  public CompletableFuture<Receipt> send(Message message, Object value) {
    return send(
        StagedSends.runOrForbidCommit(() -> messageConverter.withSerializedBody(message, value)));
  }

  /**
   * Sends a message as it is.
   *
   * @throws IllegalStateException if the application has no broker or no name as a sender
   */
  public CompletableFuture<Receipt> send(Message message) {
    return producer.send(message);
  }
}
