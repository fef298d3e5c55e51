// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.Collection;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * Reads descriptions and settings of topics and brokers, each only once. What is missing or has
 * failed is asked for again. An instance serves one call, or the batches of one. Thread-safe.
 */
public final class BrokerDescriptions {
  private record TopicAtMaster(String topic, String master) {}

  /** An answer, whose lock is held while it is asked for. */
  private static final class Answer<V> {
    @Nullable V value;
  }

  private final DefaultMQAdminExt admin;
  private final Map<String, Answer<Collection<BrokerData>>> brokersByTopic =
      new ConcurrentHashMap<>();
  private final Map<String, Answer<OptionalInt>> laneCountsByTopic = new ConcurrentHashMap<>();
  private final Map<TopicAtMaster, Answer<TopicConfig>> topicConfigs = new ConcurrentHashMap<>();
  private final Map<String, Answer<Properties>> settingsByMaster = new ConcurrentHashMap<>();
  private final Map<String, Answer<Map<String, String>>> statisticsByMaster =
      new ConcurrentHashMap<>();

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
        _ -> true);
  }

  public Properties readSettings(String master) throws Exception {
    return readOnce(settingsByMaster, master, () -> admin.getBrokerConfig(master), _ -> true);
  }

  public Map<String, String> readStatistics(String master) throws Exception {
    return readOnce(
        statisticsByMaster,
        master,
        () -> admin.fetchBrokerRuntimeStats(master).getTable(),
        _ -> true);
  }

  private static <K, V> V readOnce(
      Map<K, Answer<V>> known, K key, Callable<V> request, Predicate<V> exists) throws Exception {
    Answer<V> answer = known.computeIfAbsent(key, _ -> new Answer<>());
    synchronized (answer) {
      V value = answer.value;
      if (value == null) {
        value = request.call();
        answer.value = exists.test(value) ? value : null;
      }
      return value;
    }
  }
}
