// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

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
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.apis.producer.SendReceipt;

/**
 * Sends each message once and determines its outcome.
 *
 * <p>Only a separate thread calls the client. Its {@code sendAsync} may wait for a lock that the
 * client holds while it closes an idle connection, possibly for ever. Sends then still end at their
 * deadline, and no caller waits. Thread-safe.
 */
final class RocketSender {
  /** How long after its deadline a send may end. */
  private static final Duration MOST_LATE = Duration.ofMillis(100);

  private final RocketSettings settings;
  private final RocketMessages messages;
  private final ReplaceableProducer producer;
  private final long patience;
  private final KeySends sends = new KeySends();

  /** Topics that have existed, for which "not found" means that their brokers are unavailable. */
  private final Set<String> seen = ConcurrentHashMap.newKeySet();

  /** Limited by the producer: each send waits at most the confirm timeout. */
  private final Set<RocketSend> inFlight = ConcurrentHashMap.newKeySet();

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          task -> RocketClient.thread("bowline-rocketmq-sending", task));
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(
          task -> RocketClient.thread("bowline-rocketmq-deadlines", task));

  private volatile boolean closed;

  RocketSender(RocketSettings settings, RocketMessages messages, ReplaceableProducer producer) {
    this.settings = settings;
    this.messages = messages;
    this.producer = producer;
    patience = settings.confirmTimeout().toNanos();
    long every =
        Math.max(1, Math.min(MOST_LATE.toMillis(), settings.confirmTimeout().toMillis() / 10));
    var unused =
        clock.scheduleWithFixedDelay(this::failOverdue, every, every, TimeUnit.MILLISECONDS);
  }

  /** This topic was there. */
  void saw(String topic) {
    if (!seen.contains(topic)) {
      seen.add(topic);
    }
  }

  void handOver(Outgoing message, SendCallback callback) {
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
    inFlight.add(send);
    sends.add(message, ended -> start(send, ended));
  }

  private static TransportException closedBefore(Outgoing message) {
    return new TransportException(
        Verdict.REFUSED, message + " was not sent: this transport is closed");
  }

  private void start(RocketSend send, Runnable ended) {
    if (!send.queue(ended)) {
      ended.run();
      return;
    }
    try {
      thread.execute(() -> call(send));
    } catch (RejectedExecutionException e) {
      end(send, (callback, sent) -> callback.failed(closedBefore(send.message)));
    }
  }

  /** Calls the client, unless the time limit passed while the message waited. */
  private void call(RocketSend send) {
    if (send.begin()) {
      producer.send(
          send.written,
          receipt -> {
            saw(send.message.topic());
            end(send, (callback, sent) -> callback.confirmed(receipt(send.message, receipt)));
          },
          failure ->
              end(send, (callback, sent) -> callback.failed(failure(send.message, failure))));
    }
  }

  private void end(RocketSend send, RocketSend.End with) {
    if (send.end(with)) {
      inFlight.remove(send);
      if (closed) {
        synchronized (inFlight) {
          inFlight.notifyAll();
        }
      }
    }
  }

  /** Ends overdue sends. */
  private void failOverdue() {
    long now = System.nanoTime();
    for (RocketSend send : inFlight) {
      if (now - send.since >= patience) {
        giveUp(send, "within " + settings.confirmTimeout());
      }
    }
  }

  private void giveUp(RocketSend send, String when) {
    end(
        send,
        (callback, sent) ->
            callback.failed(
                new TransportException(
                    sent ? Verdict.UNKNOWN : Verdict.NOT_STORED,
                    "%s had no answer from RocketMQ at %s %s%s"
                        .formatted(
                            send.message,
                            settings.endpoints(),
                            when,
                            sent ? "" : ": it was still waiting for earlier sends"))));
  }

  private static Receipt receipt(Outgoing message, SendReceipt receipt) {
    return new Receipt(
        message.messageId(), message.topic(), message.lane(), receipt.getMessageId().toString());
  }

  private TransportException failure(Outgoing message, Throwable failure) {
    if (RocketVerdicts.unwrapped(failure) instanceof TransportException ours) {
      return ours;
    }
    return new TransportException(
        RocketVerdicts.of(failure, seen.contains(message.topic())),
        "%s was not confirmed by RocketMQ at %s: %s"
            .formatted(message, settings.endpoints(), RocketVerdicts.described(failure)),
        failure);
  }

  /** Refuses new sends, waits for those in flight, at most the confirm timeout, and ends. */
  void close() {
    closed = true;
    try {
      awaitNone(System.nanoTime() + patience);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    clock.shutdown();
    thread.shutdownNow();
    inFlight.forEach(send -> giveUp(send, "before the transport was closed"));
    producer.close();
  }

  private void awaitNone(long end) throws InterruptedException {
    synchronized (inFlight) {
      for (long left = patience; !inFlight.isEmpty() && left > 0; left = end - System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(inFlight, left);
      }
    }
  }
}
