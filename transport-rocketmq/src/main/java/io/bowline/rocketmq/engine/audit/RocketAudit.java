// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.broker.Brokers;
import io.bowline.rocketmq.engine.broker.OrderedTopic;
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
  public static TopicAudit of(String topic, Supplier<List<BrokerFacts>> asking) {
    Fact<List<BrokerFacts>> brokers = asked(asking);
    return new TopicAudit(
        topic,
        brokers.value().map(BrokerFindings::durability).orElse(Durability.UNVERIFIED),
        brokers.then(all -> Fact.of(BrokerFindings.kept(all))),
        new BrokerFindings(topic, brokers).all());
  }

  private static Fact<List<BrokerFacts>> asked(Supplier<List<BrokerFacts>> asking) {
    try {
      return Fact.of(asking.get());
    } catch (TransportException e) {
      if (e.getCause() instanceof MQBrokerException refused) {
        return Fact.unknown(
            "a broker refuses to report its settings, code " + refused.getResponseCode(),
            "grant this user the right to read them");
      }
      throw e;
    }
  }

  public static List<BrokerFacts> facts(
      DefaultMQAdminExt admin, String topic, Collection<BrokerData> brokers) throws Exception {
    List<BrokerFacts> facts = new ArrayList<>();
    Controllers controllers = new Controllers(admin);
    for (BrokerData broker : brokers) {
      String master = Brokers.master(broker);
      Properties settings = admin.getBrokerConfig(master);
      facts.add(
          new BrokerFacts(
              broker.getBrokerName(),
              broker.getBrokerAddrs().size(),
              settings,
              controllers.electUnclean(settings),
              OrderedTopic.type(admin.examineTopicConfig(master, topic))));
    }
    return facts;
  }
}
