// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.MessageShed;
import io.bowline.consumer.engine.invocation.HandlerObservations;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterRecordReference;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.LocalLetterRecords;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies of messages to a dead-letter or parking topic. The original is acknowledged after
 * the copy is confirmed. A copy that the broker refuses, for example because of its size, is sent
 * once more with shorter headers. Thread-safe.
 */
public final class DeadLetterSender {

  private final String topic;
  private final ReliableProducer producer;
  private final SenderSettings senderSettings;
  private final DeadLetterFactory deadLetterFactory;
  private final Runnable withdrawRecords;
  private final ThrottledLog throttledLog = new ThrottledLog(DeadLetterSender.class);

  /**
   * Settings that all copies share.
   *
   * @param topicPurpose the purpose of the topic, for error messages
   * @param resendExecutor run a second send, which may wait for room
   * @param recorder records each message before its copy is sent
   * @param localRecords offers those records to discards until the sender is closed
   */
  public record SenderSettings(
      String topicPurpose,
      String group,
      Clock clock,
      HandlerObservations observations,
      Executor resendExecutor,
      LetterRecorder recorder,
      LocalLetterRecords localRecords) {}

  public DeadLetterSender(String topic, ReliableProducer producer, SenderSettings senderSettings) {
    this.topic = topic;
    this.producer = producer;
    this.senderSettings = senderSettings;
    this.deadLetterFactory = new DeadLetterFactory(topic, senderSettings.group);
    this.withdrawRecords = senderSettings.localRecords.register(senderSettings.recorder);
  }

  /**
   * Records the message, which may wait for a database, and sends the copy. It never throws, since
   * the queue of the message must continue in any case.
   */
  public CompletableFuture<Receipt> send(InFlightMessage inFlight, Throwable failure) {
    try {
      return sendWithShortHeaderFallback(inFlight, failure);
    } catch (RuntimeException | Error broken) {
      return CompletableFuture.failedFuture(broken);
    }
  }

  private CompletableFuture<Receipt> sendWithShortHeaderFallback(
      InFlightMessage inFlight, Throwable failure) {
    Received received = inFlight.messageAtLastAttempt();
    Optional<LetterRecordReference> record =
        senderSettings.recorder.record(inFlight, received, topic, failure instanceof MessageShed);
    Instant now = senderSettings.clock.instant();
    UnaryOperator<Message> namingRecord =
        letter ->
            record
                .map(one -> letter.header(DeadLetterHeaders.RECORDED, one.toHeader(now)))
                .orElse(letter);
    return sendObserved(
            inFlight, namingRecord.apply(deadLetterFactory.withFullHeaders(received, failure, now)))
        .exceptionallyComposeAsync(
            unconfirmed ->
                isRefused(unconfirmed)
                    ? sendWithShortHeaders(
                        inFlight,
                        namingRecord.apply(
                            deadLetterFactory.withShortHeaders(received, failure, now)),
                        unconfirmed)
                    : CompletableFuture.failedFuture(unconfirmed),
            senderSettings.resendExecutor);
  }

  private CompletableFuture<Receipt> sendObserved(InFlightMessage inFlight, Message copy) {
    return senderSettings.observations.observeDeadLetterSend(inFlight, () -> producer.send(copy));
  }

  private CompletableFuture<Receipt> sendWithShortHeaders(
      InFlightMessage inFlight, Message copy, Throwable refusal) {
    return sendObserved(inFlight, copy)
        .exceptionallyCompose(
            again -> CompletableFuture.failedFuture(withConsumerAdvice(again, copy)))
        .thenApply(receipt -> {
          throttledLog.warn(
              "{} refused a dead letter, and accepted it without the stack summary and with a"
                  + " shorter reason. Allow larger messages or headers there, or send smaller"
                  + " headers",
              topic,
              refusal);
          return receipt;
        });
  }

  /**
   * Replaces the advice of a refusal by one for a consumer. The transport's advice is for a sender,
   * which could change its message.
   */
  private Throwable withConsumerAdvice(Throwable failure, Message copy) {
    if (unwrapCompletionException(failure) instanceof SendException send
        && send.isRefused()
        && send.getCause() instanceof TransportException broker
        && broker.isOfMessage()) {
      String advice =
          ("The %s topic %s cannot store this message with a body of %d bytes, also with shorter"
                  + " headers. The broker's refusal: %s. Change that topic so that it accepts the"
                  + " message, or let the handler return normally for it")
              .formatted(
                  senderSettings.topicPurpose, topic, copy.body().length, broker.getMessage());
      return new SendException(send.outcome(), send.messageId(), send.attempts(), advice, broker);
    }
    return failure;
  }

  private static boolean isRefused(Throwable failure) {
    return unwrapCompletionException(failure) instanceof SendException send && send.isRefused();
  }

  private static @Nullable Throwable unwrapCompletionException(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  public String topic() {
    return topic;
  }

  /** Whether the target is a dead-letter or a parking topic, as a word for error messages. */
  public String topicPurpose() {
    return senderSettings.topicPurpose;
  }

  /** Gives up copies in flight: their originals were not acknowledged, and are redelivered. */
  public void close() {
    withdrawRecords.run();
    producer.close(Duration.ZERO);
  }
}
