// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;

/** The shared RabbitMQ, with what an operator does to it. */
class RabbitFixture extends ServerFixture {
  RabbitFixture() {
    super(Servers.rabbitmq());
  }

  private RabbitManagement management() {
    return new RabbitManagement(config().properties().getOrDefault("management", ""));
  }

  /** With the queues of its groups. */
  @Override
  public boolean deleteTopic(String topic) {
    management().delete(name -> name.equals(topic) || name.startsWith(topic + "."));
    return true;
  }

  @Override
  public boolean deleteGroup(String topic, String group) {
    String members = RabbitNames.membersQueue(topic, group);
    String queues = members.substring(0, members.lastIndexOf('.') + 1);
    management().delete(name -> name.startsWith(queues));
    return true;
  }
}
