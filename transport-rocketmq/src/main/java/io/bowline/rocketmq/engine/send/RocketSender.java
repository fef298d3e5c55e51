// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.engine.Threads;
import io.bowline.rocketmq.engine.broker.NormalTopicTracker;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.rocketmq.engine.send.RocketSendPacer.SendTicket;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends each message once and determines its outcome.
 *
 * <p>A separate thread encodes and signs the requests, and opens connections, so no caller waits
 * for that. Thread-safe.
 */
public final class RocketSender {
  /**
   * The longest interval between two checks for overdue sends, and so the most by which a timeout
   * is reported late.
   */
  private static final Duration MAX_DEADLINE_CHECK_INTERVAL = Duration.ofMillis(100);

  private final RocketSettings settings;
  private final RocketMessageConverter messageConverter;
  private final ProxyProducer producer;
  private final NormalTopicTracker normalTopics;
  private final PerKeySendSequencer sendsByKey = new PerKeySendSequencer();

  /** Topics that have existed, for which "not found" means that their brokers are unavailable. */
  private final Set<String> existingTopics = ConcurrentHashMap.newKeySet();

  /** Paces all sends that have not ended. Their number is bounded by the producer's window. */
  private final RocketSendPacer<RocketSend> pacer;

  private final ExecutorService sendExecutor =
      Threads.newPool("bowline-rocketmq-sending", 1, Duration.ofMinutes(1));
  private final ScheduledExecutorService deadlineTimer =
      Threads.newTimer("bowline-rocketmq-deadlines", 1, Duration.ofMinutes(1));

  private final AtomicBoolean checksDeadlines = new AtomicBoolean();
  private volatile boolean closed;

  public RocketSender(
      RocketSettings settings, RocketMessageConverter messageConverter, ProxyProducer producer) {
    this.settings = settings;
    this.messageConverter = messageConverter;
    this.producer = producer;
    normalTopics = new NormalTopicTracker(messageConverter.serviceProvider());
    pacer = new RocketSendPacer<>(settings.confirmTimeout(), System.nanoTime());
  }

  /** Waits for the first send, so that a service that only consumes is not woken for nothing. */
  private void startDeadlineChecksOnce() {
    if (checksDeadlines.get() || checksDeadlines.getAndSet(true)) {
      return;
    }
    long every =
        Math.max(
            1,
            Math.min(
                MAX_DEADLINE_CHECK_INTERVAL.toMillis(), settings.confirmTimeout().toMillis() / 10));
    var _ = Threads.repeat(deadlineTimer, Duration.ofMillis(every), this::failOverdue);
  }

  /** Records that a topic exists. */
  public void markTopicExists(String topic) {
    if (!existingTopics.contains(topic)) {
      existingTopics.add(topic);
    }
  }

  public void handOver(Outgoing message, SendCallback callback) {
    if (closed) {
      callback.failed(closedFailure(message));
      return;
    }
    RocketSend send;
    try {
      send = new RocketSend(message, messageConverter.toRocketMessage(message), callback);
    } catch (RuntimeException e) {
      callback.failed(toSendFailure(message, e));
      return;
    }
    startDeadlineChecksOnce();
    SendTicket<RocketSend> ticket =
        pacer.add(send, message.topic(), message.lane(), message.body().length, System.nanoTime());
    sendsByKey.startOrEnqueue(message, ended -> onEarlierKeySendsEnded(ticket, ended));
  }

  private static TransportException closedFailure(Outgoing message) {
    return new TransportException(
        Verdict.REFUSED, message + " was not sent: this transport is closed");
  }

  /** Starts a send, as far as the pacing allows, after the earlier sends of its key have ended. */
  private void onEarlierKeySendsEnded(SendTicket<RocketSend> ticket, Runnable onEnded) {
    if (!ticket.send.tryQueue(onEnded)) {
      onEnded.run();
    } else if (pacer.tryStart(ticket, System.nanoTime())) {
      scheduleRequest(ticket);
    }
  }

  private void scheduleRequest(SendTicket<RocketSend> ticket) {
    try {
      sendExecutor.execute(() -> sendRequest(ticket));
    } catch (RejectedExecutionException _) {
      endSend(ticket, false, (callback, _) -> callback.failed(closedFailure(ticket.send.message)));
    }
  }

  /** Calls the client, unless the time limit passed while the message waited. */
  private void sendRequest(SendTicket<RocketSend> ticket) {
    Outgoing message = ticket.send.message;
    ProxyProducer.SendRequest request =
        producer.newRequest(
            normalTopics.adaptToTopicType(ticket.send.rocketMessage), message.lane());
    if (ticket.send.tryMarkSent(request)) {
      request.send(
          id -> {
            markTopicExists(message.topic());
            endSend(ticket, true, (callback, _) -> callback.confirmed(toReceipt(message, id)));
          },
          failure -> onRequestFailed(ticket, failure));
    }
  }

  private void onRequestFailed(SendTicket<RocketSend> ticket, Throwable failure) {
    RocketSend send = ticket.send;
    if (normalTopics.recordTypeFromRefusal(send.rocketMessage.getTopic(), failure)
        && send.tryRequeue()) {
      scheduleRequest(ticket);
    } else {
      endSend(
          ticket,
          RocketErrorClassifier.isAnswerFromProxy(failure),
          (callback, _) -> callback.failed(toSendFailure(send.message, failure)));
    }
  }

  private void endSend(
      SendTicket<RocketSend> ticket, boolean answered, RocketSend.OutcomeReporter outcome) {
    ticket.send.endOnce(
        outcome,
        () ->
            pacer
                .endAndStartNext(ticket, answered, System.nanoTime())
                .forEach(this::scheduleRequest));
  }

  private void failOverdue() {
    for (SendTicket<RocketSend> ticket : pacer.findOverdue(System.nanoTime())) {
      failUnanswered(ticket, "within " + settings.confirmTimeout());
    }
  }

  /**
   * Fails the sends that an outbox relay has cancelled, and cancels their requests, which may be
   * waiting for a connection.
   */
  public void dropWithdrawnSends() {
    pacer.unfinishedTickets().stream()
        .filter(ticket -> ticket.send.isWithdrawn())
        .forEach(ticket -> failUnanswered(ticket, "before its relay withdrew it"));
  }

  private void failUnanswered(SendTicket<RocketSend> ticket, String timePhrase) {
    endSend(
        ticket,
        false,
        (callback, sent) -> {
          if (sent != null) {
            sent.abandon();
          }
          callback.failed(
              new TransportException(
                  sent != null ? Verdict.UNKNOWN : Verdict.NOT_STORED,
                  "%s had no answer from RocketMQ at %s %s%s"
                      .formatted(
                          ticket.send.message,
                          settings.endpoints(),
                          timePhrase,
                          sent != null ? "" : ": it was still waiting for earlier sends")));
        });
  }

  private static Receipt toReceipt(Outgoing message, String id) {
    return new Receipt(message.messageId(), message.topic(), message.lane(), id);
  }

  private TransportException toSendFailure(Outgoing message, Throwable failure) {
    if (RocketErrorClassifier.unwrap(failure) instanceof TransportException ours) {
      return ours;
    }
    String text =
        "%s was not confirmed by RocketMQ at %s: %s"
            .formatted(message, settings.endpoints(), RocketErrorClassifier.describe(failure));
    return RocketErrorClassifier.isMessageFault(failure)
        ? TransportException.ofMessage(text, failure)
        : new TransportException(
            RocketErrorClassifier.verdictOf(failure, existingTopics.contains(message.topic())),
            text,
            failure);
  }

  /** Refuses new sends, waits for those in flight, at most the confirm timeout, and ends. */
  public void close() {
    closed = true;
    try {
      pacer.awaitAllEnded();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    deadlineTimer.shutdown();
    sendExecutor.shutdownNow();
    producer.close();
    pacer
        .unfinishedTickets()
        .forEach(ticket -> failUnanswered(ticket, "before the transport was closed"));
  }
}
