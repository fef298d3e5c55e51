// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.AckMessageResponse;
import apache.rocketmq.v2.AckMessageResultEntry;
import apache.rocketmq.v2.ChangeInvisibleDurationRequest;
import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.Code;
import apache.rocketmq.v2.FilterExpression;
import apache.rocketmq.v2.FilterType;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.Resource;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.SubscriptionEntry;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.connect.GrpcMessageConverter;
import io.bowline.rocketmq.engine.connect.ProxyAddress;
import io.bowline.rocketmq.engine.connect.ProxyConnections;
import io.bowline.rocketmq.engine.connect.ProxyRpcClient;
import io.bowline.rocketmq.engine.connect.ProxyRpcMethod;
import io.bowline.rocketmq.engine.connect.ProxySessions;
import io.bowline.rocketmq.engine.connect.ProxyTopicRoute;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketTags;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.apis.message.MessageView;

/**
 * The requests of one member of a group. Unlike the client's SimpleConsumer, it has no threads or
 * connections of its own, receives from a chosen master, and acknowledges in batches. Thread-safe.
 */
public final class ProxyConsumer {
  private static final Duration REQUEST_TIMEOUT = RocketSettings.CONSUMER_REQUEST_TIMEOUT;

  /**
   * How often joining is tried while the proxy reports the group as missing. A proxy asks a random
   * master for the group, and reports it as missing if that master is down.
   */
  private static final int MAX_JOIN_ATTEMPTS = 20;

  private final RocketClient client;
  private final Resource topic;
  private final Resource group;
  private final FilterExpression filter;
  private final ProxyConnections connections;
  private final ProxyRpcClient rpcClient;
  private final ProxySessions sessions;
  private volatile int deliveryLimit;

  /** Creates a member, which must be closed. Topic and group are RocketMQ's own names. */
  public ProxyConsumer(RocketClient client, String topic, String group, TagFilter tags) {
    this.client = client;
    RocketSettings settings = client.settings();
    this.topic = RocketClient.toResource(settings, topic);
    this.group = RocketClient.toResource(settings, group);
    filter =
        FilterExpression.newBuilder()
            .setType(FilterType.TAG)
            .setExpression(RocketTags.toFilterExpression(tags))
            .build();
    Settings.Builder announced = client.newClientSettings(ClientType.SIMPLE_CONSUMER);
    announced
        .getSubscriptionBuilder()
        .setGroup(this.group)
        .setLongPollingTimeout(GrpcMessageConverter.toProtoDuration(settings.longPollTimeout()))
        .addSubscriptions(
            SubscriptionEntry.newBuilder().setTopic(this.topic).setExpression(filter));
    // The group's own settings replace the order and the limit of attempts that are set here.
    // But a proxy reads those from any one master, and if that is down, its defaults would
    // deliver without order and with a limit of attempts.
    announced.getSubscriptionBuilder().setFifo(true);
    announced.getBackoffPolicyBuilder().setMaxAttempts(OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    connections = client.consumingConnections().acquire();
    rpcClient = new ProxyRpcClient(settings, client.login(), connections);
    sessions = new ProxySessions(rpcClient, client.workers(), announced.build(), REQUEST_TIMEOUT);
  }

  /**
   * Registers at the proxies of a route; one must accept. Throws as {@link
   * RocketClient#awaitRequest}.
   */
  public void join(ProxyTopicRoute route) {
    TransportException last = null;
    for (ProxyAddress proxy : Set.copyOf(route.proxiesByMaster().values())) {
      try {
        joinAtProxy(proxy);
        return;
      } catch (TransportException e) {
        last = e;
      }
    }
    if (last != null) {
      throw last;
    }
  }

  private void joinAtProxy(ProxyAddress proxy) {
    for (int tried = 1; ; tried++) {
      try {
        Settings ofGroup =
            client.awaitRequest(
                "joining group " + group.getName() + " for topic " + topic.getName(),
                () -> sessions.ensureRegistered(proxy));
        deliveryLimit = ofGroup.getBackoffPolicy().getMaxAttempts();
        return;
      } catch (TransportException e) {
        if (tried == MAX_JOIN_ATTEMPTS || !RocketErrorClassifier.isGroupMissing(e)) {
          throw e;
        }
        RocketClient.pauseBeforeRetry();
      }
    }
  }

  /**
   * After how many deliveries the proxy moves a message to the broker's dead-letter topic, as it
   * reported when this member joined; 0 if it did not.
   */
  public int deliveryLimit() {
    return deliveryLimit;
  }

  /** Receives from all queues of this queue's master, and waits for a first message. */
  public CompletableFuture<List<MessageView>> receive(MessageQueue from, int maxMessages) {
    Duration await = client.settings().longPollTimeout();
    ReceiveMessageRequest request =
        ReceiveMessageRequest.newBuilder()
            .setGroup(group)
            .setMessageQueue(from)
            .setFilterExpression(filter)
            .setBatchSize(maxMessages)
            .setLongPollingTimeout(GrpcMessageConverter.toProtoDuration(await))
            .setInvisibleDuration(
                GrpcMessageConverter.toProtoDuration(client.settings().invisibleTime()))
            .build();
    return registerAndCall(
            ProxyAddress.of(from), ProxyRpcMethod.RECEIVE, request, await.plus(REQUEST_TIMEOUT))
        .thenApply(answers -> GrpcMessageConverter.decodeMessages(answers, from));
  }

  /**
   * Acknowledges messages of one queue by one request, and returns the result for each. One that
   * the answer does not confirm is acknowledged again alone, which gives it its own failure.
   */
  public List<CompletableFuture<Void>> acknowledge(List<MessageView> views) {
    AckMessageRequest.Builder request =
        AckMessageRequest.newBuilder().setGroup(group).setTopic(topic);
    views.forEach(view ->
        request
            .addEntriesBuilder()
            .setMessageId(view.getMessageId().toString())
            .setReceiptHandle(GrpcMessageConverter.receiptHandle(view)));
    var answered =
        registerAndCall(
            GrpcMessageConverter.deliveringProxy(views.getFirst()),
            ProxyRpcMethod.ACKNOWLEDGE,
            request.build(),
            REQUEST_TIMEOUT);
    if (views.size() == 1) {
      return List.of(answered.thenAccept(_ -> {}));
    }
    CompletableFuture<Set<String>> confirmed =
        answered
            .thenApply(answers -> acknowledgedReceiptHandles(answers.getFirst()))
            .exceptionallyCompose(failure ->
                RocketErrorClassifier.isAnswerFromProxy(failure)
                    ? CompletableFuture.completedFuture(Set.of())
                    : CompletableFuture.failedFuture(failure));
    return views.stream()
        .map(view -> confirmed.thenCompose(handles -> acknowledgeUnlessConfirmed(handles, view)))
        .toList();
  }

  private static Set<String> acknowledgedReceiptHandles(AckMessageResponse answer) {
    return answer.getEntriesList().stream()
        .filter(entry -> entry.getStatus().getCode() == Code.OK)
        .map(AckMessageResultEntry::getReceiptHandle)
        .collect(Collectors.toSet());
  }

  private CompletableFuture<Void> acknowledgeUnlessConfirmed(
      Set<String> acknowledgedHandles, MessageView view) {
    return acknowledgedHandles.contains(GrpcMessageConverter.receiptHandle(view))
        ? CompletableFuture.completedFuture(null)
        : acknowledge(List.of(view)).getFirst();
  }

  /** Lets the lease of a message end after this time, and gives it its new handle. */
  public CompletableFuture<Void> changeInvisibleTime(MessageView view, Duration invisibleTime) {
    ChangeInvisibleDurationRequest request =
        ChangeInvisibleDurationRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setMessageId(view.getMessageId().toString())
            .setReceiptHandle(GrpcMessageConverter.receiptHandle(view))
            .setInvisibleDuration(GrpcMessageConverter.toProtoDuration(invisibleTime))
            .build();
    return registerAndCall(
            GrpcMessageConverter.deliveringProxy(view),
            ProxyRpcMethod.CHANGE_INVISIBLE_DURATION,
            request,
            REQUEST_TIMEOUT)
        .thenAccept(answers ->
            GrpcMessageConverter.replaceReceiptHandle(
                view, MessagePosition.correctRenewedHandle(answers.getFirst().getReceiptHandle())));
  }

  /**
   * Registers this member at the proxy if needed, and then sends the request. A proxy serves only
   * members that it knows, and forgets them when it restarts.
   */
  private <Q, A> CompletableFuture<List<A>> registerAndCall(
      ProxyAddress proxy, ProxyRpcMethod<Q, A> rpc, Q request, Duration timeout) {
    return sessions
        .ensureRegistered(proxy)
        .exceptionallyCompose(ProxySessions::ignoreRefusal)
        .thenCompose(_ -> rpcClient.call(proxy, rpc, request, timeout))
        .whenComplete((_, failure) -> {
          if (failure != null && RocketErrorClassifier.isClientUnknownToProxy(failure)) {
            sessions.endSession(proxy);
          }
        });
  }

  /** Whether no later receive can succeed after this failure. */
  public boolean isFatal(Throwable cause) {
    return RocketErrorClassifier.isFatalForReceiving(cause)
        && !(RocketErrorClassifier.isLoginRefused(cause) && client.login().isRenewable());
  }

  /** Leaves the group. Called once. */
  public void close() {
    sessions.close().join();
    client.consumingConnections().release(connections);
  }
}
