// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Reads descriptions and settings of topics and brokers, each only once. What is missing or has
 * failed is asked for again. An instance serves one call or one batch, on one thread.
 */
public final class BrokerDescriptions {
  private record TopicAtMaster(String topic, String master) {}

  private final DefaultMQAdminExt admin;
  private final Map<String, Collection<BrokerData>> brokersByTopic = new HashMap<>();
  private final Map<String, OptionalInt> laneCountsByTopic = new HashMap<>();
  private final Map<TopicAtMaster, TopicConfig> topicConfigs = new HashMap<>();
  private final Map<String, Properties> settingsByMaster = new HashMap<>();
  private final Map<String, Map<String, String>> statisticsByMaster = new HashMap<>();

  public BrokerDescriptions(DefaultMQAdminExt admin) {
    this.admin = admin;
  }

  /** The brokers that hold a topic; none if there is no such topic. */
  public Collection<BrokerData> readBrokersOfTopic(String topic) throws Exception {
    return readOnce(
        brokersByTopic,
        topic,
        () -> RocketBrokerLookup.brokersOfTopic(admin, topic),
        found -> !found.isEmpty());
  }

  /** The stored number of lanes of a topic; empty if there is none. */
  public OptionalInt readLaneCount(String topic) throws Exception {
    return readOnce(
        laneCountsByTopic,
        topic,
        () -> LaneCountRecord.readLaneCount(admin, topic),
        OptionalInt::isPresent);
  }

  public TopicConfig readTopicConfig(String master, String topic) throws Exception {
    return readOnce(
        topicConfigs,
        new TopicAtMaster(topic, master),
        () -> admin.examineTopicConfig(master, topic),
        any -> true);
  }

  public Properties readSettings(String master) throws Exception {
    return readOnce(settingsByMaster, master, () -> admin.getBrokerConfig(master), any -> true);
  }

  public Map<String, String> readStatistics(String master) throws Exception {
    return readOnce(
        statisticsByMaster,
        master,
        () -> admin.fetchBrokerRuntimeStats(master).getTable(),
        any -> true);
  }

  private static <K, V> V readOnce(Map<K, V> known, K key, Callable<V> request, Predicate<V> exists)
      throws Exception {
    V answer = known.get(key);
    if (answer == null) {
      answer = request.call();
      if (exists.test(answer)) {
        known.put(key, answer);
      }
    }
    return answer;
  }
}
