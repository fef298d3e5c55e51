// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.RocketMessages.SubscribedTopic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.java.message.MessageViewImpl;

/**
 * One consumer of the client, with the data of its subscription.
 *
 * @param consumer the client's consumer
 * @param topic the topic that it reads
 * @param group the group's name, for messages
 * @param settings the options
 * @param warnings logs warnings
 * @param whenOutOfOrder called once if a message comes from a group without order
 */
record RocketMember(
    SimpleConsumer consumer,
    SubscribedTopic topic,
    String group,
    RocketSettings settings,
    ThrottledWarnings warnings,
    Runnable whenOutOfOrder) {

  /** Topic and group, for messages. */
  String who() {
    return "topic " + topic.name() + " in group " + group;
  }

  Duration invisible() {
    return settings.invisible();
  }

  Duration closeWithin() {
    return settings.connectTimeout();
  }

  CompletableFuture<Void> acknowledge(MessageView view) {
    return safely(() -> consumer.ackAsync(view));
  }

  CompletableFuture<Void> changeInvisible(MessageView view, Duration span) {
    return safely(() -> consumer.changeInvisibleDurationAsync(view, span))
        .thenRun(() -> correctHandle(view));
  }

  private static void correctHandle(MessageView view) {
    if (view instanceof MessageViewImpl known) {
      known.setReceiptHandle(MessagePosition.afterRenewal(known.getReceiptHandle()));
    }
  }

  private static CompletableFuture<Void> safely(AsyncCall call) {
    try {
      return call.start();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private interface AsyncCall {
    CompletableFuture<Void> start();
  }

  /** Leaves the group; waits for that at most the connect timeout. */
  void close() {
    RocketClient.closed("consumer of " + who(), consumer, closeWithin());
  }
}
