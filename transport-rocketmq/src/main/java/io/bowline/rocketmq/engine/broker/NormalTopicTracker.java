// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topics of type NORMAL, which refuse messages with a message group. The type is learned from
 * such a refusal, so it needs no name server, and follows a topic whose type is changed.
 * Thread-safe.
 */
public final class NormalTopicTracker {
  private static final Logger log = LoggerFactory.getLogger(NormalTopicTracker.class);

  public static final String TYPE = "NORMAL";

  /** What the type NORMAL means for messages of Bowline. */
  public static final String NO_ORDER_EXPLANATION =
      "the broker spreads the messages that Bowline sends to it over all queues, so they have no"
          + " order per key and no gap detection by numbers";

  private final ClientServiceProvider serviceProvider;

  /** The topics known to have the type NORMAL. Bounded by the topics of the broker. */
  private final Set<String> topics = ConcurrentHashMap.newKeySet();

  public NormalTopicTracker(ClientServiceProvider serviceProvider) {
    this.serviceProvider = serviceProvider;
  }

  /**
   * Returns the message without its message group if its topic is known to have the type NORMAL,
   * and otherwise unchanged.
   */
  public Message adaptToTopicType(Message message) {
    if (!topics.contains(message.getTopic())) {
      return message;
    }
    MessageBuilder builder =
        serviceProvider
            .newMessageBuilder()
            .setTopic(message.getTopic())
            .setKeys(message.getKeys().toArray(String[]::new))
            .setBody(RocketMessageConverter.toByteArray(message.getBody()));
    message.getTag().ifPresent(builder::setTag);
    message.getProperties().forEach(builder::addProperty);
    return builder.build();
  }

  /**
   * Learns a topic's type from a proxy's refusal that names it. Returns false for any other
   * failure.
   */
  public boolean recordTypeFromRefusal(String topic, Throwable failure) {
    Matcher wanted = RocketErrorClassifier.matchExpectedTopicType(failure);
    if (!wanted.find()) {
      return false;
    }
    if (!wanted.group(1).equals(TYPE)) {
      if (topics.remove(topic)) {
        log.info(
            "Topic {} has message.type {} now, and keeps the order of keys",
            topic,
            FifoTopicConfig.TYPE);
      }
    } else if (topics.add(topic)) {
      log.warn(
          "Topic {} has message.type {}, and is used as it is: {}. For both, {}",
          topic,
          TYPE,
          NO_ORDER_EXPLANATION,
          FifoTopicConfig.CONVERSION_ADVICE);
    }
    return true;
  }
}
