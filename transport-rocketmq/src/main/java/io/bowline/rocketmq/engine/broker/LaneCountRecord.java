// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.route.QueueData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * The stored number of lanes of a topic. Each of its brokers has it in the topic's system flags, in
 * bits that RocketMQ does not use. Version 1 reads it from the name servers only, which store it in
 * a file that can be lost; so it is written there too, and read if the topic has no number.
 */
public final class LaneCountRecord {

  static final String NAME_SERVER_KV_NAMESPACE = "BOWLINE_LANES";

  /** The bits of a topic's system flags that RocketMQ itself uses. */
  private static final int ROCKETMQ_FLAGS_MASK = 0xFF;

  private static final int LANE_COUNT_SHIFT = 8;
  private static final int LANE_COUNT_MASK = 0xFFFF;
  private static final int LANE_COUNT_PRESENT_BITS = 0x42 << 24;
  private static final int LANE_COUNT_PRESENT_MASK = 0xFF << 24;

  private LaneCountRecord() {}

  /** Adds the number of lanes to a topic's system flags. */
  static int encodeInFlags(int existingFlags, int lanes) {
    return (existingFlags & ROCKETMQ_FLAGS_MASK)
        | (lanes << LANE_COUNT_SHIFT)
        | LANE_COUNT_PRESENT_BITS;
  }

  /** The number of lanes in a topic's system flags; empty if there is none. */
  public static OptionalInt decodeFromFlags(int flags) {
    return (flags & LANE_COUNT_PRESENT_MASK) == LANE_COUNT_PRESENT_BITS
        ? OptionalInt.of((flags >> LANE_COUNT_SHIFT) & LANE_COUNT_MASK)
        : OptionalInt.empty();
  }

  /** The number of lanes of a topic; empty if there is no record, or no such topic. */
  public static OptionalInt readLaneCount(DefaultMQAdminExt admin, String topic) throws Exception {
    OptionalInt kept = readFromTopicFlags(admin, topic);
    return kept.isPresent() ? kept : readFromNameServer(admin, topic);
  }

  private static OptionalInt readFromTopicFlags(DefaultMQAdminExt admin, String topic)
      throws Exception {
    return RocketBrokerLookup.lookUpOptional(
            ResponseCode.TOPIC_NOT_EXIST, () -> admin.examineTopicRouteInfo(topic))
        .stream()
        .flatMap(route -> route.getQueueDatas().stream())
        .sorted(Comparator.comparing(QueueData::getBrokerName))
        .flatMapToInt(queues -> decodeFromFlags(queues.getTopicSysFlag()).stream())
        .findFirst();
  }

  private static OptionalInt readFromNameServer(DefaultMQAdminExt admin, String topic)
      throws Exception {
    String number = NameServerRecords.read(admin, NAME_SERVER_KV_NAMESPACE, topic);
    return number.matches("\\d{1,4}")
        ? OptionalInt.of(Integer.parseInt(number))
        : OptionalInt.empty();
  }

  /** The topics whose number of lanes is stored on these brokers or at a name server. */
  public static Set<String> recordedTopics(DefaultMQAdminExt admin, Collection<String> brokers)
      throws Exception {
    Set<String> topics = new HashSet<>(topicsAtNameServer(admin));
    for (String broker : brokers) {
      admin
          .getAllTopicConfig(broker, RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS)
          .getTopicConfigTable()
          .forEach((topic, config) -> {
            if (decodeFromFlags(config.getTopicSysFlag()).isPresent()) {
              topics.add(topic);
            }
          });
    }
    return topics;
  }

  private static Set<String> topicsAtNameServer(DefaultMQAdminExt admin) throws Exception {
    return RocketBrokerLookup.lookUpOptional(
            ResponseCode.QUERY_NOT_FOUND,
            () -> admin.getKVListByNamespace(NAME_SERVER_KV_NAMESPACE))
        .map(found -> found.getTable().keySet())
        .orElse(Set.of());
  }

  /** Writes the name servers' copy of a topic's number of lanes. */
  public static void writeToNameServers(DefaultMQAdminExt admin, String topic, int lanes)
      throws Exception {
    NameServerRecords.write(admin, NAME_SERVER_KV_NAMESPACE, topic, Integer.toString(lanes));
  }
}
