// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.rocketmq.common.KeyBuilder;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** Deletes a topic, its records, its groups and the topics that brokers have added for those. */
public final class RocketTopicDeleter {
  private RocketTopicDeleter() {}

  /** Deletes on the masters only, since replicas follow them. */
  public static void deleteWithGroups(
      DefaultMQAdminExt admin, Set<String> masters, String topic, List<String> groups)
      throws Exception {
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    Set<String> withGroups = new HashSet<>(masters);
    if (!brokers.isEmpty()) { // an absent master would bring the topic back
      withGroups.addAll(
          RocketBrokerLookup.requireMasters(
              QueueLayoutRecord.requireAllRecordedBrokers(admin, topic, brokers)));
    }
    for (String group : groups) {
      for (String added :
          List.of(
              MixAll.getRetryTopic(group),
              MixAll.getDLQTopic(group),
              KeyBuilder.buildPopRetryTopicV1(topic, group),
              KeyBuilder.buildPopRetryTopicV2(topic, group))) {
        deleteTopic(admin, added);
      }
      for (String master : withGroups) {
        admin.deleteSubscriptionGroup(master, group, true);
      }
    }
    deleteTopic(admin, topic);
    for (String namespace :
        List.of(
            LaneCountRecord.NAME_SERVER_KV_NAMESPACE, QueueLayoutRecord.NAME_SERVER_KV_NAMESPACE)) {
      admin.deleteKvConfig(namespace, topic);
    }
  }

  private static void deleteTopic(DefaultMQAdminExt admin, String topic) throws Exception {
    Collection<BrokerData> brokers = RocketBrokerLookup.brokersOfTopic(admin, topic);
    if (!brokers.isEmpty()) {
      admin.deleteTopicInBroker(RocketBrokerLookup.requireMasters(brokers), topic);
      admin.deleteTopicInNameServer(Set.copyOf(admin.getNameServerAddressList()), topic);
    }
  }
}
