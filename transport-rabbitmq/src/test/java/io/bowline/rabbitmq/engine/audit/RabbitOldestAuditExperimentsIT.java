// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.servers.LocalRabbit;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The experiments on one node of the oldest RabbitMQ. */
@Tag("long")
final class RabbitOldestAuditExperimentsIT extends AuditExperiments {
  private final LocalRabbit server = LocalRabbit.startOldest();

  @AfterAll
  void close() {
    server.close();
  }

  @Override
  String address() {
    return server.address();
  }

  @Override
  Set<String> checksOfTheServer() {
    return Set.of("version", "members");
  }

  @TestFactory
  Stream<DynamicTest> lossesOfVersion3AreFoundAndRemedied() {
    assumeTrue(server.origin().contains("RabbitMQ 3."));
    Harm restart =
        (topic, _) -> {
          topic.fill();
          server.kill();
          server.start();
        };
    return Stream.of(
        losing(
            "a negative delivery limit",
            topic -> topic.declareQueue(Map.of("x-delivery-limit", -1)).ensure(),
            CRASHES,
            "delivery-limit",
            NEW_QUEUE),
        losing(
            "a queue that is not durable",
            topic ->
                topic
                    .onChannel(
                        channel -> channel.queueDeclare(topic.queue, false, false, false, Map.of()))
                    .ensure(),
            restart,
            "durable",
            NEW_QUEUE));
  }
}
