// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class BowlineTesterIT {

  @Test
  void aChainOfListenersIsAwaitedOnKafka() {
    OrderChain.isAwaitedToItsEnd(
        new Shop(false).property("bowline.address", Servers.kafka().address()));
  }

  /** Its backlog leaves out the messages that members hold. */
  @Test
  @Tag("long")
  void aChainOfListenersIsAwaitedOnRabbitMq() {
    OrderChain.isAwaitedToItsEnd(
        new Shop(false).property("bowline.address", Servers.rabbitmq().address()));
  }
}
