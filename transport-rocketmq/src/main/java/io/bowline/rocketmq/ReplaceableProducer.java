// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.engine.Threads;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.apache.rocketmq.client.java.impl.ClientImpl;
import org.apache.rocketmq.shaded.io.grpc.Context;
import org.apache.rocketmq.shaded.io.grpc.Context.CancellableContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's producer, which is replaced when it gets no more answers. On a dead connection every
 * send times out, and the client (5.2.0) checks connections only every 5 min. So a producer that
 * got no answer at all for the confirm timeout is replaced. Thread-safe.
 *
 * <p>The client cannot cancel a send, but gRPC cancels the requests of a context. The first sends
 * to a topic share their requests for the route and the session, so their context is cancelled only
 * when the producer is closed.
 */
final class ReplaceableProducer {
  private static final Logger log = LoggerFactory.getLogger(ReplaceableProducer.class);

  private final RocketSettings settings;
  private final RocketClient client;
  private final ConnectionState connection;
  private final AtomicBoolean renewing = new AtomicBoolean();

  /** Replaced producers, each for the confirm timeout: its last sends may still be answered. */
  private final Set<Opened> replaced = ConcurrentHashMap.newKeySet();

  private volatile Opened current;
  private volatile long answeredAt = System.nanoTime();
  private volatile boolean closed;

  /** One producer of the client. */
  private static final class Opened {
    private final Producer producer;
    private final Set<String> routed = ConcurrentHashMap.newKeySet();
    private final CancellableContext shared = Context.ROOT.withCancellation();
    private volatile boolean sharedAbandoned;

    private Opened(Producer producer) {
      this.producer = producer;
    }

    /** The client waits for open requests when it closes. */
    private void close(Duration within) {
      if (sharedAbandoned && producer instanceof ClientImpl running) {
        running.stopAsync(); // or it would open its cancelled session again
        shared.cancel(null);
      }
      RocketClient.closed("producer", producer, within);
    }
  }

  ReplaceableProducer(RocketSettings settings, RocketClient client) {
    this.settings = settings;
    this.client = client;
    connection = new ConnectionState(settings.events());
    current = new Opened(client.producer());
  }

  /** Prepares the request for a message. */
  Request request(Message message) {
    return new Request(current, message);
  }

  /** One request; it is never repeated. */
  final class Request {
    private final Opened by;
    private final Message message;
    private final @Nullable CancellableContext own;
    private final long sentAt = System.nanoTime();

    private Request(Opened by, Message message) {
      this.by = by;
      this.message = message;
      own = by.routed.contains(message.getTopic()) ? Context.ROOT.withCancellation() : null;
    }

    /**
     * Sends it, unless the client refuses the message.
     *
     * @param confirmed receives the receipt, on any thread
     * @param failed receives the failure instead
     */
    void send(Consumer<SendReceipt> confirmed, Consumer<Throwable> failed) {
      var unused =
          sent()
              .whenComplete(
                  (receipt, failure) -> {
                    if (failure == null || RocketVerdicts.isAnswer(failure)) {
                      answeredAt = System.nanoTime();
                    }
                    connection.ended(failure);
                    if (failure != null) {
                      failed.accept(failure);
                      return;
                    }
                    if (own == null) {
                      by.routed.add(message.getTopic());
                    }
                    confirmed.accept(receipt);
                  });
    }

    private CompletableFuture<SendReceipt> sent() {
      Context context = own == null ? by.shared : own;
      Context before = context.attach();
      try {
        return by.producer.sendAsync(message);
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      } finally {
        context.detach(before);
      }
    }

    /** Its answer is no longer awaited. Replaces the producer if no other send got one either. */
    void abandon() {
      if (own == null) {
        by.sharedAbandoned = true;
      } else {
        own.cancel(null);
      }
      long now = System.nanoTime();
      long timeout = settings.confirmTimeout().toNanos();
      // A send that waited for most of its time shows nothing about its connection.
      if (!closed && now - answeredAt >= timeout && now - sentAt >= timeout / 2) {
        connection.lost("no answer for " + settings.confirmTimeout());
        renew(by);
      }
    }
  }

  private void renew(Opened silent) {
    if (silent != current || !renewing.compareAndSet(false, true)) {
      return;
    }
    Threads.start(
        "bowline-rocketmq-renewing",
        () -> {
          try {
            replace(silent);
          } finally {
            renewing.set(false);
          }
        });
  }

  private void replace(Opened silent) {
    try {
      Opened next = new Opened(client.producer());
      replaced.add(silent);
      current = next;
      log.info(
          "No answer from {} for {}: continuing with new connections",
          settings.address(),
          settings.confirmTimeout());
      long millis = settings.confirmTimeout().toMillis() + 1_000;
      CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS).execute(() -> end(silent));
      if (closed) {
        next.close(settings.connectTimeout());
      }
    } catch (TransportException e) {
      log.warn("A new producer for {} could not be opened: {}", settings.address(), e.toString());
    }
  }

  private void end(Opened silent) {
    if (replaced.remove(silent)) {
      silent.sharedAbandoned = true;
      silent.close(Duration.ZERO);
    }
  }

  /** Sends that are abandoned from now on do not replace the producer. */
  void stopReplacing() {
    closed = true;
  }

  /** Closes all producers, after {@link #stopReplacing}. */
  void close() {
    replaced.forEach(this::end);
    current.close(settings.connectTimeout());
    connection.close();
  }
}
