// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.function.Supplier;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** Reads the settings of a topic's masters and of the controllers. */
public final class RocketAudit {
  private RocketAudit() {}

  /** Findings about the brokers; UNVERIFIABLE if one refuses to report its settings. */
  public static TopicAudit auditTopic(String topic, Supplier<List<RocketBrokerInfo>> brokerLookup) {
    Fact<List<RocketBrokerInfo>> brokers = fetchUnlessRefused(brokerLookup);
    return new TopicAudit(
        topic,
        brokers.value().map(RocketBrokerChecks::durability).orElse(Durability.UNVERIFIED),
        brokers.then(all -> Fact.of(RocketBrokerChecks.retentionOf(all))),
        new RocketBrokerChecks(topic, brokers).checkAll());
  }

  private static Fact<List<RocketBrokerInfo>> fetchUnlessRefused(
      Supplier<List<RocketBrokerInfo>> brokerLookup) {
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

  public static List<RocketBrokerInfo> readBrokerFacts(
      DefaultMQAdminExt admin, String topic, Collection<BrokerData> brokers) throws Exception {
    List<RocketBrokerInfo> facts = new ArrayList<>();
    ControllerSettingsReader controllers = new ControllerSettingsReader(admin);
    for (BrokerData broker : brokers) {
      String master = RocketBrokerLookup.requireMaster(broker);
      Properties settings = admin.getBrokerConfig(master);
      facts.add(
          new RocketBrokerInfo(
              broker.getBrokerName(),
              broker.getBrokerAddrs().size(),
              settings,
              controllers.allowsUncleanElection(settings),
              FifoTopicConfig.messageTypeOf(admin.examineTopicConfig(master, topic))));
    }
    return facts;
  }
}
