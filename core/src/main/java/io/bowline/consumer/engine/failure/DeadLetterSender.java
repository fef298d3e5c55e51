// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.engine.handling.HandleObservations;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.OncePerMinute;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends copies of messages to a dead-letter or parking topic. The original is acknowledged after
 * the copy is confirmed. A copy that the broker refuses, for example because of its size, is sent
 * once more with shorter headers. Thread-safe.
 */
public final class DeadLetterSender {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterSender.class);

  private final String topic;
  private final ReliableProducer producer;
  private final Copying copying;
  private final DeadLetterCopy copies;
  private final OncePerMinute warnings = new OncePerMinute();

  /**
   * Settings that all copies share.
   *
   * @param kind the purpose of the topic, for error messages
   * @param threads run a second send, which may wait for room
   */
  public record Copying(
      String kind, String group, Clock clock, HandleObservations observations, Executor threads) {}

  public DeadLetterSender(String topic, ReliableProducer producer, Copying copying) {
    this.topic = topic;
    this.producer = producer;
    this.copying = copying;
    this.copies = new DeadLetterCopy(topic, copying.group);
  }

  /** Sends the copy. It never throws, since the queue of the message must continue in any case. */
  public CompletableFuture<Receipt> send(InFlightMessage inFlight, Throwable failure) {
    try {
      return send(inFlight.lastAttempt(), failure);
    } catch (RuntimeException | Error broken) {
      return CompletableFuture.failedFuture(broken);
    }
  }

  private CompletableFuture<Receipt> send(Received received, Throwable failure) {
    Instant now = copying.clock.instant();
    return send(received, copies.full(received, failure, now))
        .exceptionallyComposeAsync(
            unconfirmed ->
                isRefused(unconfirmed)
                    ? sendSmall(received, copies.small(received, failure, now), unconfirmed)
                    : CompletableFuture.failedFuture(unconfirmed),
            copying.threads);
  }

  private CompletableFuture<Receipt> send(Received received, Message copy) {
    return copying.observations.deadLetter(received, () -> producer.send(copy));
  }

  private CompletableFuture<Receipt> sendSmall(Received received, Message copy, Throwable refusal) {
    return send(received, copy)
        .exceptionallyCompose(again -> CompletableFuture.failedFuture(advised(again, copy)))
        .thenApply(
            receipt -> {
              if (warnings.allows("small")) {
                log.warn(
                    "{} refused a dead letter, and accepted it without the stack summary and with a"
                        + " shorter reason. Allow larger messages or headers there, or send smaller"
                        + " headers. Logged at most once a minute",
                    topic,
                    refusal);
              }
              return receipt;
            });
  }

  /**
   * Replaces the advice of a refusal by one for a consumer. The transport's advice is for a sender,
   * which could change its message.
   */
  private Throwable advised(Throwable failure, Message copy) {
    if (unwrapped(failure) instanceof SendException send
        && send.isRefused()
        && send.getCause() instanceof TransportException broker
        && broker.isOfMessage()) {
      String advice =
          ("The %s topic %s cannot store this message with a body of %d bytes, also with shorter"
                  + " headers. The broker's refusal: %s. Change that topic so that it accepts the"
                  + " message, or let the handler return normally for it")
              .formatted(copying.kind, topic, copy.body().length, broker.getMessage());
      return new SendException(send.outcome(), send.messageId(), send.attempts(), advice, broker);
    }
    return failure;
  }

  private static boolean isRefused(Throwable failure) {
    return unwrapped(failure) instanceof SendException send && send.isRefused();
  }

  private static @Nullable Throwable unwrapped(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  public String topic() {
    return topic;
  }

  /** The purpose of the topic, for error messages. */
  public String kind() {
    return copying.kind;
  }

  /** Gives up copies in flight: their originals were not acknowledged, and are redelivered. */
  public void close() {
    producer.close(Duration.ZERO);
  }
}
