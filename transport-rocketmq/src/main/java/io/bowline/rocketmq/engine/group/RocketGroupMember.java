// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.engine.ThrottledLog;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.RocketMessageConverter.SubscribedTopic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One member of a group, with the data of its subscription.
 *
 * @param consumer its requests
 * @param topic the topic that it reads
 * @param group the group's name, for messages
 * @param filteredByBroker whether the broker leaves out unwanted tags
 * @param settings the options
 * @param throttledLog limits the warnings of all members of the transport
 * @param prepareGroup creates or corrects the group at all masters, in the background, and says
 *     which of them may be read
 */
public record RocketGroupMember(
    ProxyConsumer consumer,
    SubscribedTopic topic,
    String group,
    boolean filteredByBroker,
    RocketSettings settings,
    ThrottledLog throttledLog,
    Supplier<CompletableFuture<Predicate<String>>> prepareGroup) {

  /** Names topic and group, for logs and error messages. */
  public String topicAndGroup() {
    return "topic " + topic.name() + " in group " + group;
  }

  /** Logs a warning, unless this cause was logged within the last minute. */
  public void warnOncePerMinute(String cause, String format, Object... arguments) {
    throttledLog.warnFor(cause, format, arguments);
  }

  public Duration invisibleTime() {
    return settings.invisibleTime();
  }

  public Duration closeTimeout() {
    return settings.connectTimeout();
  }

  /**
   * Prepares the group again in the background, after it was deleted or a new broker has created it
   * without order.
   */
  public void repairGroupInBackground() {
    var _ = prepareGroup.get();
  }
}
