// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.HashMap;
import java.util.Map;
import org.apache.rocketmq.common.TopicConfig;

/**
 * Builds and checks the configuration of a FIFO topic, whose ordered message groups carry Bowline's
 * lanes.
 */
public final class FifoTopicConfig {
  public static final String TYPE = "FIFO";

  /** Describes the wanted type of topic, for reports. */
  public static final String TYPE_DESCRIPTION = "message.type " + TYPE;

  /** How to convert an existing topic to the type FIFO. */
  public static final String CONVERSION_ADVICE =
      "stop its users and run mqadmin updateTopic -r QUEUES -w QUEUES -a +message.type=FIFO, with"
          + " the topic's present number of queues: without -r and -w it gets 8";

  private FifoTopicConfig() {}

  /** The configuration of a new topic. */
  public static TopicConfig newConfig(String topic, int queues, int lanes) {
    TopicConfig config = new TopicConfig(topic);
    config.setReadQueueNums(queues);
    config.setWriteQueueNums(queues);
    config.setOrder(true);
    config.setTopicSysFlag(LaneCountRecord.encodeInFlags(0, lanes));
    config.setAttributes(new HashMap<>(Map.of("+message.type", TYPE)));
    return config;
  }

  /**
   * The configuration of an existing topic, with its number of lanes; everything else is unchanged.
   */
  public static TopicConfig withLanes(TopicConfig existingConfig, int lanes) {
    TopicConfig config = new TopicConfig(existingConfig);
    config.setTopicSysFlag(LaneCountRecord.encodeInFlags(existingConfig.getTopicSysFlag(), lanes));
    // The attributes are left empty, since the broker takes them as changes to the existing
    // ones.
    config.setAttributes(new HashMap<>());
    return config;
  }

  /**
   * Checks an existing topic.
   *
   * @throws TransportException REFUSED if it has another type
   */
  public static void requireFifo(TopicConfig config) {
    String type = messageTypeOf(config);
    if (!type.equals(TYPE)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic %s exists with message.type %s, but lanes need FIFO: use it without ensure and without order, or %s"
              .formatted(config.getTopicName(), type, CONVERSION_ADVICE));
    }
  }

  public static String messageTypeOf(TopicConfig config) {
    return config.getTopicMessageType().name();
  }
}
