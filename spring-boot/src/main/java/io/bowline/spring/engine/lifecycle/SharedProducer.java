// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.message.Message;
import io.bowline.message.MessageInterceptor;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.caller.HandlerSends;
import io.bowline.producer.engine.caller.StagedSends;
import io.bowline.producer.engine.warnings.FailedSendLog;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.engine.transaction.append.SendsThroughOutbox;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The one producer of the {@link BowlineSender}. It is opened by the first send, and closed after
 * listeners, web server and task executors have stopped. A send after that, as from a destroy
 * method or in a restarted context, opens another one. Thread-safe.
 */
public final class SharedProducer extends PhasedLifecycle implements AutoCloseable {
  private final ApplicationBrokerRegistry brokers;
  private final Consumer<ProducerBuilder> applySettings;
  private final ObjectProvider<MessageInterceptor> interceptors;
  private final Supplier<String> source;
  private final BooleanSupplier senderIsInjected;

  private final Supplier<Optional<SendsThroughOutbox>> outbox;
  private final Duration maxBlock;

  /** Null until a message was appended. */
  private volatile @Nullable SendsThroughOutbox usedOutbox;

  /** For the sends that reach no producer, which logs the others. */
  private final FailedSendLog failureLog = new FailedSendLog();

  /** The producer, or the attempt to open it: concurrent sends wait for one attempt together. */
  private volatile @Nullable CompletableFuture<ReliableProducer> currentProducer;

  private boolean closed;

  /**
   * A producer that is not open yet.
   *
   * @param source throws if the application has no name
   * @param senderIsInjected whether a bean has the sender, so that missing settings end the start
   * @param outbox takes the sends in transactions of its database
   */
  public SharedProducer(
      ApplicationBrokerRegistry brokers,
      Consumer<ProducerBuilder> applySettings,
      ObjectProvider<MessageInterceptor> interceptors,
      Supplier<String> source,
      BooleanSupplier senderIsInjected,
      Supplier<Optional<SendsThroughOutbox>> outbox,
      Duration maxBlock) {
    super(LifecyclePhases.PRODUCER);
    this.brokers = brokers;
    this.applySettings = applySettings;
    this.interceptors = interceptors;
    this.source = source;
    this.senderIsInjected = senderIsInjected;
    this.outbox = outbox;
    this.maxBlock = maxBlock;
  }

  public CompletableFuture<Receipt> send(Message message) {
    return StagedSends.runOrForbidCommit(() -> {
      SendsThroughOutbox joined = findOutboxOfTransaction().orElse(null);
      if (joined == null) {
        return sendAfterAppendedMessages(message);
      }
      usedOutbox = joined;
      return CompletableFuture.completedFuture(joined.append(message));
    });
  }

  /** Whether a send of this thread would be an append. */
  public boolean wouldAppend() {
    return findOutboxOfTransaction().isPresent();
  }

  private Optional<SendsThroughOutbox> findOutboxOfTransaction() {
    return StagedSends.findTransaction().flatMap(_ -> outbox.get()).filter(one -> one.canAppend());
  }

  private CompletableFuture<Receipt> sendAfterAppendedMessages(Message message) {
    SendsThroughOutbox earlier = usedOutbox;
    if (earlier != null && earlier.mustAppendAfterEnd(message)) {
      return CompletableFuture.completedFuture(earlier.append(message));
    }
    String overtakes = "it could overtake a message of its key that was sent in a transaction";
    try {
      if (earlier != null) {
        earlier.awaitEarlierMessages(message, maxBlock);
      }
    } catch (TimeoutException _) {
      String advice = ", and is still in the outbox after %s. Check the health of its relay";
      return rejectSend(message, overtakes + advice.formatted(maxBlock), null);
    } catch (ExecutionException failed) {
      return rejectSend(message, overtakes + ", and the outbox cannot be read", failed.getCause());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return rejectSend(message, "its thread was interrupted", null);
    }
    return openProducerAndSend(message);
  }

  private CompletableFuture<Receipt> openProducerAndSend(Message message) {
    CompletableFuture<ReliableProducer> known = currentProducer;
    CompletableFuture<ReliableProducer> producer = known == null ? openProducer() : known;
    if (producer == null) {
      return rejectSend(message, "the application has ended", null);
    }
    try {
      return producer.join().send(message);
    } catch (CompletionException notOpened) {
      if (notOpened.getCause() instanceof TransportException away) {
        return rejectSend(
            message, "there is no connection to the broker: " + away.getMessage(), away);
      }
      throw notOpened.getCause() instanceof RuntimeException mistake ? mistake : notOpened;
    }
  }

  /**
   * Opens the producer, or joins an attempt that is running; null after the end of the application.
   */
  private @Nullable CompletableFuture<ReliableProducer> openProducer() {
    CompletableFuture<ReliableProducer> attempt = new CompletableFuture<>();
    synchronized (this) {
      if (closed || currentProducer != null) {
        return currentProducer;
      }
      currentProducer = attempt;
    }
    try {
      String name = source.get();
      ProducerBuilder builder = brokers.connectAndCreateTopics("").producer(name);
      applySettings.accept(builder);
      interceptors.orderedStream().forEach(builder::intercept);
      attempt.complete(builder.open());
    } catch (RuntimeException | Error failure) {
      forgetFailedOpenAttempt(attempt);
      attempt.completeExceptionally(failure);
    }
    return attempt;
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private synchronized void forgetFailedOpenAttempt(CompletableFuture<ReliableProducer> attempt) {
    if (attempt == currentProducer) {
      currentProducer = null;
    }
  }

  private CompletableFuture<Receipt> rejectSend(
      Message message, String why, @Nullable Throwable cause) {
    String reason = "A message was not sent to topic " + message.topic() + ", since " + why;
    SendException failure =
        new SendException(Outcome.REJECTED, message.id().orElse(""), 0, reason, cause);
    failureLog.logFailure(message.topic(), failure);
    StagedSends.findTransaction().ifPresent(unit -> unit.forbidCommit(failure));
    return HandlerSends.track(CompletableFuture.failedFuture(failure));
  }

  @Override
  void onStart() {
    if (senderIsInjected.getAsBoolean()) {
      String name = source.get();
      if (!brokers.hasBroker()) {
        throw new IllegalStateException(
            "A bean of %s has a BowlineSender, and there is no broker. %s"
                .formatted(name, BrokerConnection.SET_ADDRESS_ADVICE));
      }
      brokers.configuredBroker().ifPresent(broker -> applySettings.accept(broker.producer(name)));
    }
  }

  @Override
  void onStop() {
    CompletableFuture<ReliableProducer> ending;
    synchronized (this) {
      ending = currentProducer;
      currentProducer = null;
    }
    if (ending != null) {
      brokers
          .shutdownTime()
          .closeWithinRemainingTime("sender", allowed -> closeProducer(ending, allowed));
    }
  }

  private static void closeProducer(CompletableFuture<ReliableProducer> opening, Duration timeout) {
    ReliableProducer producer = opening.exceptionally(_ -> null).join();
    if (producer != null) {
      producer.close(timeout);
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    stop();
  }
}
