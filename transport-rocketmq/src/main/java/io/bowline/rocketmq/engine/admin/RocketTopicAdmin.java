// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.group.RetryAndLossMailbox;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.rocketmq.engine.message.RocketMessageConverter.SubscribedTopic;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * The admin requests that RocketMQ's proxies do not support. Topics and groups have the names that
 * RocketMQ stores. Thread-safe.
 */
public interface RocketTopicAdmin extends BrokerAdmin, AutoCloseable {

  /** The stored number of lanes of a topic; empty if there is none. */
  OptionalInt storedLaneCount(String topic);

  /**
   * Checks that a topic which a proxy does not find is missing. Name servers forget the topics of a
   * broker that stops, and a proxy remembers for a while that it found none.
   *
   * @throws TransportException UNKNOWN if the topic may only be away with its brokers
   */
  default void requireTopicIsMissing(String topic) {}

  /** The queues over which a topic's lanes were last spread; none if that is not recorded. */
  default QueueLayout storedLayout(String topic) {
    return QueueLayout.NONE;
  }

  /** Records the queues over which a topic's lanes are spread, if there is a name server. */
  default void storeLayout(String topic, QueueLayout layout) {}

  /** The writable queues that a name server knows at present; empty if it knows no such topic. */
  default Optional<QueueLayout> registeredLayout(String topic) {
    return Optional.empty();
  }

  /**
   * Ensures that a group exists, is ordered, and starts with the oldest message.
   *
   * @return whether a master may be read now: not one that the name server lacks, although a proxy
   *     still reports it. True for all if this admin cannot prepare groups
   */
  Predicate<String> prepareGroup(String topic, String group);

  /**
   * Stores where a new group starts to read a topic, for {@link
   * io.bowline.transport.GroupStarting#start}.
   */
  boolean storeGroupStart(String topic, String group, Optional<Instant> startTime);

  /**
   * Starts checking the brokers for a member's waiting retries and lost messages, and passes them
   * to {@code news} until that is closed.
   */
  void startRetryAndLossMonitor(
      RocketGroupMember member, RocketMessageConverter messages, RetryAndLossMailbox news);

  /**
   * Opens a cursor over a group's unread messages, for {@link #browse(String, String)}; empty by
   * default.
   */
  default Optional<BacklogCursor> openCursor(
      SubscribedTopic topic, String group, RocketMessageConverter messages) {
    return Optional.empty();
  }

  /** Deletes a topic and its groups, for {@link io.bowline.transport.TopicDeleting}. */
  default void delete(TopicSpec spec) {
    throw new TransportException(
        Verdict.REFUSED,
        "Deleting topic " + spec.topic() + " needs the option namesrv in the address");
  }

  @Override
  void close();

  /**
   * The admin for these options. {@link RocketAdmin} is loaded only if a name server is configured:
   * without one its dependencies may be excluded.
   */
  static RocketTopicAdmin of(RocketSettings settings, RocketClient client) {
    if (settings.nameServers().isEmpty()) {
      return new ProxyOnlyAdmin(settings);
    }
    try {
      return new RocketAdmin(settings, client);
    } catch (NoClassDefFoundError e) {
      throw new TransportException(
          Verdict.REFUSED,
          "The option namesrv needs org.apache.rocketmq:rocketmq-tools and its dependencies as"
              + " bowline-transport-rocketmq declares them, but this class is missing: "
              + e.getMessage(),
          e);
    }
  }
}
