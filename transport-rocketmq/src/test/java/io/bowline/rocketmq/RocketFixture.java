// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import java.util.Set;

/** The shared RocketMQ, with what an operator does to it. */
class RocketFixture extends ServerFixture {
  RocketFixture() {
    super(Servers.rocketmq());
  }

  @Override
  public boolean deleteTopic(String topic) {
    return byOperator(operator -> {
      String name = RocketNames.toBrokerTopic(topic);
      Set<String> nameServers = Set.copyOf(operator.tools.getNameServerAddressList());
      operator.tools.deleteTopicInBroker(Set.of(operator.master), name);
      operator.tools.deleteTopicInNameServer(nameServers, name);
    });
  }

  @Override
  public boolean deleteGroup(String topic, String group) {
    return byOperator(operator ->
        operator.tools.deleteSubscriptionGroup(
            operator.master, RocketNames.toBrokerGroup(group), true));
  }

  interface Act {
    void by(Operator operator) throws Exception;
  }

  static boolean byOperator(Act act) {
    try (Operator operator = new Operator(Servers.rocketmq().address())) {
      act.by(operator);
      return true;
    } catch (Exception e) {
      throw new AssertionError("An operator's command failed", e);
    }
  }
}
