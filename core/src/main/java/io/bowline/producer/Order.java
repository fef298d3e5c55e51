// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

/** How the messages of one key keep their order. Messages without key have none. */
public enum Order {
  /**
   * Messages of a key are never reordered, whatever fails. On Kafka several of them may be in
   * flight; on other brokers the next one is sent after the outcome of the last. Keys do not wait
   * for each other. On Kafka, messages in flight while their topic is deleted and created again can
   * be reordered, which is logged at WARN and counted.
   */
  STRICT,

  /**
   * Several messages of a key are in flight at the same time, which suits few keys with many
   * messages. After a failure the key waits until all of them are answered; then the unresolved
   * ones are resent in order, before anything new.
   *
   * <p>The order survives lost connections and leader changes if the transport supports it (Kafka,
   * RabbitMQ); with other transports this is the same as {@link #STRICT}. It is lost if a broker
   * rejects or loses one message and stores later ones, for example because a queue is full or a
   * deadline has passed. Then the message is stored after later ones, which is logged at WARN and
   * counted by the metric {@code bowline.producer.reordered}.
   */
  PIPELINED
}
