// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.engine.OncePerMinute;
import io.bowline.rocketmq.RocketMessages.SubscribedTopic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.java.message.MessageViewImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One consumer of the client, with the data of its subscription.
 *
 * @param consumer the client's consumer
 * @param topic the topic that it reads
 * @param group the group's name, for messages
 * @param filtered whether the broker leaves out unwanted tags
 * @param settings the options
 * @param warnings limits the warnings of all members of the transport
 * @param correctGroup called each time the broker does not know the group, and once if a message
 *     comes from a group without order
 */
record RocketMember(
    SimpleConsumer consumer,
    SubscribedTopic topic,
    String group,
    boolean filtered,
    RocketSettings settings,
    OncePerMinute warnings,
    Runnable correctGroup) {
  private static final Logger log = LoggerFactory.getLogger(RocketTransport.class);

  /** Topic and group, for messages. */
  String who() {
    return "topic " + topic.name() + " in group " + group;
  }

  /** Logs a warning, unless this cause was logged within the last minute. */
  void warn(String cause, String format, Object... arguments) {
    if (warnings.allows(cause)) {
      log.warn(format, arguments);
    }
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

  private static CompletableFuture<Void> safely(Supplier<CompletableFuture<Void>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Leaves the group; waits for that at most the connect timeout. */
  void close() {
    RocketClient.closed("consumer of " + who(), consumer, closeWithin());
  }
}
