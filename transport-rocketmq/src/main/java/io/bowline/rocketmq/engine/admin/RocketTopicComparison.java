// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.engine.Plural;
import io.bowline.rocketmq.engine.broker.BrokerDescriptions;
import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Compares a topic and its groups on the masters of its brokers with the wanted settings. Uses
 * RocketMQ's own names. Confined to one thread.
 */
final class RocketTopicComparison {
  private static final String ORDERED_GROUP_FORMAT =
      "consumeMessageOrderly true, retryMaxTimes at least %d";

  private final DefaultMQAdminExt admin;
  private final BrokerDescriptions descriptions;
  private final String topic;
  private final TopicSpec spec;
  private final Mode mode;
  private final List<Part> reportParts = new ArrayList<>();

  RocketTopicComparison(
      DefaultMQAdminExt admin, BrokerDescriptions descriptions, TopicSpec spec, Mode mode) {
    this.admin = admin;
    this.descriptions = descriptions;
    this.topic = RocketNames.toBrokerTopic(spec.topic());
    this.spec = spec;
    this.mode = mode;
  }

  /**
   * Builds the provisioning report for a topic that does not exist yet, which lists the topic and
   * each of its groups.
   */
  Provisioning describeNewTopic(Set<String> masters, int queuesPerMaster) {
    reportParts.add(
        Part.absent(
            mode,
            "topic " + topic,
            "%d lanes, %s".formatted(spec.lanes(), FifoTopicConfig.TYPE_DESCRIPTION)
                + describeQueueShortage(spec.lanes(), masters.size() * queuesPerMaster)
                    .orElse("")));
    for (String group : spec.groups()) {
      for (String master : masters) {
        reportParts.add(missingGroupPart(RocketNames.toBrokerGroup(group), master));
      }
    }
    return toProvisioning(spec.lanes());
  }

  /** A clause for a new topic whose lanes suggest more members than its queues can serve. */
  static Optional<String> describeQueueShortage(int lanes, int queues) {
    return lanes <= queues
        ? Optional.empty()
        : Optional.of(
            ", on %s, each of which serves one member at a time. For a larger group, set queues in the address that creates the topic"
                .formatted(Plural.of(queues, "queue")));
  }

  /**
   * Compares an existing topic and its groups with the wanted ones.
   *
   * @param masters of its brokers
   * @param brokersWithoutMaster its brokers without a master at present, which cannot be reached
   */
  Provisioning describeExistingTopic(
      int lanes, Set<String> masters, List<String> brokersWithoutMaster) throws Exception {
    reportParts.add(
        Part.compared("topic " + topic, Plural.of(spec.lanes(), "lane"), Plural.of(lanes, "lane")));
    for (String master : masters) {
      TopicConfig config = descriptions.readTopicConfig(master, topic);
      String where = "message.type of topic %s at %s".formatted(topic, master);
      reportParts.add(
          Part.compared(where, FifoTopicConfig.TYPE, FifoTopicConfig.messageTypeOf(config)));
    }
    for (String broker : brokersWithoutMaster) {
      reportParts.add(
          new Part(
              "topic %s at %s".formatted(topic, broker),
              State.UNREAD,
              FifoTopicConfig.TYPE_DESCRIPTION,
              "this broker has no master now"));
    }
    if (lanes == spec.lanes()) {
      for (String group : spec.groups()) {
        for (String master : masters) {
          reportParts.add(compareGroup(RocketNames.toBrokerGroup(group), master));
        }
      }
    }
    return toProvisioning(lanes);
  }

  private Provisioning toProvisioning(int lanes) {
    return new Provisioning(spec.topic(), lanes, reportParts);
  }

  private Part missingGroupPart(String group, String master) {
    return Part.absent(mode, describeGroupAt(group, master), wantedGroupSettings());
  }

  private Part compareGroup(String group, String master) throws Exception {
    SubscriptionGroupConfig config = new BrokerGroupClient(admin, master).fetchGroupConfig(group);
    if (config == null) {
      return missingGroupPart(group, master);
    }
    String found =
        "consumeMessageOrderly %s, retryMaxTimes %d"
            .formatted(config.isConsumeMessageOrderly(), config.getRetryMaxTimes());
    return new Part(
        describeGroupAt(group, master),
        OrderedGroupSetup.isOrderedWithoutRetryLimit(config) ? State.PRESENT : State.DIFFERENT,
        wantedGroupSettings(),
        found);
  }

  private static String describeGroupAt(String group, String master) {
    return "group %s at %s".formatted(group, master);
  }

  private static String wantedGroupSettings() {
    return ORDERED_GROUP_FORMAT.formatted(OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
  }
}
