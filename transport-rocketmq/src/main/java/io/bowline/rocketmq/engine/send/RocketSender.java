// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.engine.Threads;
import io.bowline.rocketmq.engine.broker.NormalTopics;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.rocketmq.engine.message.RocketMessages;
import io.bowline.rocketmq.engine.send.SendPacing.Ticket;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Sends each message once and determines its outcome.
 *
 * <p>A separate thread encodes and signs the requests, and opens connections, so no caller waits
 * for that. Thread-safe.
 */
public final class RocketSender {
  /** How long after its deadline a send may end. */
  private static final Duration MOST_LATE = Duration.ofMillis(100);

  private final RocketSettings settings;
  private final RocketMessages messages;
  private final ProxyProducer producer;
  private final NormalTopics normalTopics;
  private final KeySends sends = new KeySends();

  /** Topics that have existed, for which "not found" means that their brokers are unavailable. */
  private final Set<String> seen = ConcurrentHashMap.newKeySet();

  /** Paces all sends that have not ended. Their number is bounded by the producer's window. */
  private final SendPacing<RocketSend> pacing;

  private final ExecutorService thread =
      Threads.pool("bowline-rocketmq-sending", 1, Duration.ofMinutes(1));
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-rocketmq-deadlines"));

  private volatile boolean closed;

  public RocketSender(RocketSettings settings, RocketMessages messages, ProxyProducer producer) {
    this.settings = settings;
    this.messages = messages;
    this.producer = producer;
    normalTopics = new NormalTopics(messages.client());
    pacing = new SendPacing<>(settings.confirmTimeout(), System.nanoTime());
    long every =
        Math.max(1, Math.min(MOST_LATE.toMillis(), settings.confirmTimeout().toMillis() / 10));
    var unused = Threads.repeat(clock, Duration.ofMillis(every), this::failOverdue);
  }

  /** Records that a topic exists. */
  public void saw(String topic) {
    if (!seen.contains(topic)) {
      seen.add(topic);
    }
  }

  public void handOver(Outgoing message, SendCallback callback) {
    if (closed) {
      callback.failed(closedBefore(message));
      return;
    }
    RocketSend send;
    try {
      send = new RocketSend(message, messages.written(message), callback);
    } catch (RuntimeException e) {
      callback.failed(failure(message, e));
      return;
    }
    Ticket<RocketSend> ticket =
        pacing.add(send, message.topic(), message.lane(), message.body().length, System.nanoTime());
    sends.add(message, ended -> ready(ticket, ended));
  }

  private static TransportException closedBefore(Outgoing message) {
    return new TransportException(
        Verdict.REFUSED, message + " was not sent: this transport is closed");
  }

  /** Starts a send, as far as the pacing allows, after the earlier sends of its key have ended. */
  private void ready(Ticket<RocketSend> ticket, Runnable ended) {
    if (!ticket.send.queue(ended)) {
      ended.run();
    } else if (pacing.ready(ticket, System.nanoTime())) {
      start(ticket);
    }
  }

  private void start(Ticket<RocketSend> ticket) {
    try {
      thread.execute(() -> call(ticket));
    } catch (RejectedExecutionException e) {
      end(ticket, false, (callback, sent) -> callback.failed(closedBefore(ticket.send.message)));
    }
  }

  /** Calls the client, unless the time limit passed while the message waited. */
  private void call(Ticket<RocketSend> ticket) {
    Outgoing message = ticket.send.message;
    ProxyProducer.Request request =
        producer.request(normalTopics.fitted(ticket.send.written), message.lane());
    if (ticket.send.begin(request)) {
      request.send(
          id -> {
            saw(message.topic());
            end(ticket, true, (callback, sent) -> callback.confirmed(receipt(message, id)));
          },
          failure -> failed(ticket, failure));
    }
  }

  private void failed(Ticket<RocketSend> ticket, Throwable failure) {
    RocketSend send = ticket.send;
    if (normalTopics.learn(send.written.getTopic(), failure) && send.queueAgain()) {
      start(ticket);
    } else {
      end(
          ticket,
          RocketVerdicts.isAnswer(failure),
          (callback, sent) -> callback.failed(failure(send.message, failure)));
    }
  }

  private void end(Ticket<RocketSend> ticket, boolean answered, RocketSend.End with) {
    ticket.send.end(
        with, () -> pacing.ended(ticket, answered, System.nanoTime()).forEach(this::start));
  }

  private void failOverdue() {
    for (Ticket<RocketSend> ticket : pacing.overdue(System.nanoTime())) {
      giveUp(ticket, "within " + settings.confirmTimeout());
    }
  }

  /** Ends withdrawn sends, and cancels their requests, which may be waiting for a connection. */
  public void dropWithdrawnSends() {
    pacing.all().stream()
        .filter(ticket -> ticket.send.isWithdrawn())
        .forEach(ticket -> giveUp(ticket, "before its relay withdrew it"));
  }

  private void giveUp(Ticket<RocketSend> ticket, String when) {
    end(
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
                          when,
                          sent != null ? "" : ": it was still waiting for earlier sends")));
        });
  }

  private static Receipt receipt(Outgoing message, String id) {
    return new Receipt(message.messageId(), message.topic(), message.lane(), id);
  }

  private TransportException failure(Outgoing message, Throwable failure) {
    if (RocketVerdicts.unwrapped(failure) instanceof TransportException ours) {
      return ours;
    }
    String text =
        "%s was not confirmed by RocketMQ at %s: %s"
            .formatted(message, settings.endpoints(), RocketVerdicts.described(failure));
    return RocketVerdicts.isOfMessage(failure)
        ? TransportException.ofMessage(text, failure)
        : new TransportException(
            RocketVerdicts.of(failure, seen.contains(message.topic())), text, failure);
  }

  /** Refuses new sends, waits for those in flight, at most the confirm timeout, and ends. */
  public void close() {
    closed = true;
    try {
      pacing.awaitNone();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    clock.shutdown();
    thread.shutdownNow();
    producer.close();
    pacing.all().forEach(ticket -> giveUp(ticket, "before the transport was closed"));
  }
}
