// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.Publishing;
import apache.rocketmq.v2.SendMessageResponse;
import apache.rocketmq.v2.Settings;
import io.bowline.rocketmq.engine.connect.GrpcMessageConverter;
import io.bowline.rocketmq.engine.connect.ProxyAddress;
import io.bowline.rocketmq.engine.connect.ProxyRpcClient;
import io.bowline.rocketmq.engine.connect.ProxyRpcMethod;
import io.bowline.rocketmq.engine.connect.ProxySessions;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.rocketmq.engine.route.LaneQueuePlacement;
import io.bowline.rocketmq.engine.route.TopicRouteCache;
import io.bowline.rocketmq.engine.route.TopicRouteTracker;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.jspecify.annotations.Nullable;

/** Sends each message by one request, to the proxy of its lane. Thread-safe. */
public final class ProxyProducer {
  private final RocketSettings settings;
  private final TopicRouteCache routes;
  private final ProxyRpcClient rpcClient;
  private final ProxySessions sessions;
  private final RocketConnectionTracker connection;
  private volatile long lastAnswerNanos = System.nanoTime();

  public ProxyProducer(RocketClient client, TopicRouteCache routes) {
    this.routes = routes;
    settings = client.settings();
    rpcClient = client.rpcClient();
    connection = new RocketConnectionTracker(settings.events());
    // The producer announces no topics: a proxy refuses the whole session if one of them is not
    // permitted, and only transactional messages need them.
    Settings announced =
        client
            .newClientSettings(ClientType.PRODUCER)
            .setPublishing(Publishing.newBuilder().setValidateMessageType(true))
            .build();
    sessions = new ProxySessions(rpcClient, client.workers(), announced, settings.lookupTimeout());
  }

  /** Prepares the request for a message of a lane. */
  SendRequest newRequest(Message message, int lane) {
    return new SendRequest(message, lane);
  }

  /** One request; it is never repeated. */
  final class SendRequest {
    private final Message message;
    private final int lane;
    private final long sentAtNanos = System.nanoTime();
    private @Nullable CompletableFuture<?> call;
    private boolean abandoned;

    private SendRequest(Message message, int lane) {
      this.message = message;
      this.lane = lane;
    }

    /**
     * Sends the message, unless its lane has to wait.
     *
     * @param onConfirmed receives the broker's id of the message, on any thread
     * @param onFailed receives the failure instead
     */
    void send(Consumer<String> onConfirmed, Consumer<Throwable> onFailed) {
      TopicRouteTracker route = routes.routeOf(message.getTopic());
      var _ =
          route
              .placementForSending()
              .thenCompose(placement -> sendTo(requireProxy(placement), route))
              .whenComplete((answers, failure) -> {
                if (failure == null || RocketErrorClassifier.isAnswerFromProxy(failure)) {
                  lastAnswerNanos = System.nanoTime();
                }
                connection.onSendEnded(failure);
                if (failure == null) {
                  onConfirmed.accept(answers.getFirst().getEntries(0).getMessageId());
                  return;
                }
                if (!(RocketErrorClassifier.unwrap(failure) instanceof TransportException)) {
                  route.markPossiblyStale();
                }
                onFailed.accept(failure);
              });
    }

    private ProxyAddress requireProxy(LaneQueuePlacement placement) {
      return placement
          .proxyFor(RocketMessageConverter.messageGroupOf(lane))
          .orElseThrow(() -> laneNotWritableFailure(placement));
    }

    private TransportException laneNotWritableFailure(LaneQueuePlacement placement) {
      String why =
          placement.awaitedMasters().isEmpty()
              ? "its queue is not writable at present"
              : "to keep its order, it waits for the masters %s %s"
                  .formatted(placement.awaitedMasters(), settings.describeMasterWait());
      return new TransportException(
          Verdict.NOT_STORED,
          "Nothing was sent to lane %d of topic %s: %s".formatted(lane, message.getTopic(), why));
    }

    /**
     * Sends the message even if the proxy refused the session, since the answer to a send explains
     * more.
     */
    private CompletableFuture<List<SendMessageResponse>> sendTo(
        ProxyAddress proxy, TopicRouteTracker route) {
      CompletableFuture<Integer> limit =
          sessions
              .ensureRegistered(proxy)
              .exceptionallyCompose(ProxySessions::ignoreRefusal)
              .thenApply(given -> given.getPublishing().getMaxBodySize());
      if (limit.isDone()) {
        return limit.thenCompose(bytes -> startCall(proxy, bytes));
      }
      // The route is checked again after the producer has registered, since a master may have
      // left meanwhile.
      return limit.thenCompose(bytes ->
          route.placementForSending().thenCompose(later -> startCall(requireProxy(later), bytes)));
    }

    /**
     * Starts the gRPC call, unless the body is too large or the send was abandoned. An abandoned
     * send must not start, since the next message of its key has started by then.
     */
    private synchronized CompletableFuture<List<SendMessageResponse>> startCall(
        ProxyAddress proxy, int maxBodyBytes) {
      if (abandoned) {
        throw new CancellationException();
      }
      int bytes = message.getBody().remaining();
      if (maxBodyBytes > 0 && bytes > maxBodyBytes) {
        throw TransportException.ofMessage(
            "A message to topic %s was not sent: its body size of %d bytes exceeds the proxy's maxMessageSize of %d"
                .formatted(message.getTopic(), bytes, maxBodyBytes),
            null);
      }
      var started =
          rpcClient.call(
              proxy,
              ProxyRpcMethod.SEND,
              GrpcMessageConverter.toSendRequest(message, settings),
              settings.sendRequestTimeout());
      call = started;
      return started;
    }

    /** Cancels the request, whose answer is no longer awaited. */
    void abandon() {
      CompletableFuture<?> started;
      synchronized (this) {
        abandoned = true;
        started = call;
      }
      if (started != null) {
        started.cancel(false);
      }
      long now = System.nanoTime();
      long timeout = settings.confirmTimeout().toNanos();
      // The connection counts as lost only if this request was in flight for at least half of
      // the timeout, rather than queued.
      if (now - lastAnswerNanos >= timeout && now - sentAtNanos >= timeout / 2) {
        connection.reportLostOnce("no answer for " + settings.confirmTimeout());
      }
    }
  }

  /**
   * Unregisters the producer from its proxies. Sends that are abandoned afterwards no longer report
   * a lost connection.
   */
  void close() {
    connection.close();
    sessions.close().join();
  }
}
