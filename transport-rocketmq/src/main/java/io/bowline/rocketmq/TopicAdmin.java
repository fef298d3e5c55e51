// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.RocketMessages.SubscribedTopic;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/** Requests that proxies do not support. Uses RocketMQ's own names. Thread-safe. */
interface TopicAdmin extends BrokerAdmin, AutoCloseable {

  /** The stored number of lanes of a topic; empty if there is none. */
  OptionalInt lanes(String topic);

  /** Ensures that a group exists, is ordered, and starts with the oldest message. */
  void prepare(String topic, String group);

  /** Implements {@link io.bowline.transport.Transport#startGroup}. */
  boolean start(String topic, String group, Optional<Instant> time);

  /** Starts to look for a member's retries and losses at the brokers, until its news are closed. */
  void watch(RocketMember member, RocketMessages messages, GroupNews news);

  /** Implements {@link #browse(String, String)}; empty by default. */
  default Optional<BacklogCursor> cursor(
      SubscribedTopic topic, String group, RocketMessages messages) {
    return Optional.empty();
  }

  @Override
  void close();

  /**
   * The admin for these options. {@link RocketAdmin} is loaded only if a name server is configured:
   * without one its dependencies may be excluded.
   */
  static TopicAdmin of(RocketSettings settings, RocketClient client) {
    if (settings.namesrv().isEmpty()) {
      return new NoAdmin(settings);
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
