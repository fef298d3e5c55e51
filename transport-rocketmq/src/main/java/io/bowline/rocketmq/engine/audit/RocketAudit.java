// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.broker.BrokerDescriptions;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.rocketmq.engine.broker.QueueLayoutRecord;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Supplier;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Reads the settings of a topic's masters and of the controllers. An instance serves one audit, on
 * one thread.
 */
public final class RocketAudit {
  private final DefaultMQAdminExt admin;
  private final BrokerDescriptions descriptions;

  public RocketAudit(DefaultMQAdminExt admin, BrokerDescriptions descriptions) {
    this.admin = admin;
    this.descriptions = descriptions;
  }

  /** Findings about the brokers; UNVERIFIABLE if one refuses to report its settings. */
  public static TopicAudit auditTopic(String topic, Supplier<RocketTopicBrokers> brokerLookup) {
    Fact<RocketTopicBrokers> brokers = fetchUnlessRefused(brokerLookup);
    return new TopicAudit(
        topic,
        brokers
            .value()
            .map(all -> RocketBrokerChecks.durability(all.present()))
            .orElse(Durability.UNVERIFIED),
        brokers.then(all -> RocketBrokerChecks.retentionOf(all.present())),
        new RocketBrokerChecks(topic, brokers).checkAll());
  }

  private static Fact<RocketTopicBrokers> fetchUnlessRefused(
      Supplier<RocketTopicBrokers> brokerLookup) {
    try {
      return Fact.of(brokerLookup.get());
    } catch (TransportException e) {
      if (e.getCause() instanceof MQBrokerException refused) {
        return Fact.unknown(
            "a broker refuses to report its settings, code " + refused.getResponseCode(),
            "grant this user the right to read them");
      }
      throw e;
    }
  }

  public RocketTopicBrokers readBrokerFacts(String topic, Collection<BrokerData> brokers)
      throws Exception {
    List<RocketBrokerInfo> facts = new ArrayList<>();
    ControllerSettingsReader controllers = new ControllerSettingsReader(admin);
    for (BrokerData broker : brokers) {
      String master = RocketBrokerLookup.requireMaster(broker);
      Properties settings = descriptions.readSettings(master);
      TopicConfig topicConfig = descriptions.readTopicConfig(master, topic);
      facts.add(
          new RocketBrokerInfo(
              broker.getBrokerName(),
              broker.getBrokerAddrs().size(),
              settings,
              fetchStatistics(master),
              controllers.fetchUncleanElection(settings),
              FifoTopicConfig.messageTypeOf(topicConfig),
              topicConfig.getAttributes().getOrDefault("cleanup.policy", "DELETE")));
    }
    // The name server forgets a master as soon as it stops, unless it has a replica.
    List<String> present = facts.stream().map(RocketBrokerInfo::name).toList();
    return new RocketTopicBrokers(
        facts, QueueLayoutRecord.read(admin, topic).mastersMissingFrom(present));
  }

  /** Empty if the master does not report them, since no critical check needs them. */
  private Map<String, String> fetchStatistics(String master) throws Exception {
    try {
      return descriptions.readStatistics(master);
    } catch (MQBrokerException | RemotingException _) {
      return Map.of();
    }
  }
}
