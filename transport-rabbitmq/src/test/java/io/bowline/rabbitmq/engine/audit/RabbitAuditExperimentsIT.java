// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.audit.Durability;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbitCluster;
import io.bowline.transport.TopicStorage;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The experiments on three nodes of the newest RabbitMQ. */
@Tag("long")
final class RabbitAuditExperimentsIT extends AuditExperiments {
  private static final int DOOMED_NODE = 3;
  private static final Duration FREEZE = Duration.ofSeconds(3);

  private final LocalRabbitCluster cluster = LocalRabbitCluster.startNewest();
  private boolean killed;

  @AfterAll
  void close() {
    cluster.close();
  }

  @Override
  String address() {
    return cluster.address().replaceAll(",[^?]*", "");
  }

  /** A queue that is created through a node has its leader there. */
  private String doomedAddress() {
    return cluster.address().replaceAll("@.*,", "@");
  }

  @Override
  Set<String> checksOfTheServer() {
    return Set.of("version");
  }

  @Override
  void restoreServer() {
    if (killed) {
      cluster.start(DOOMED_NODE);
      cluster.awaitReady(DOOMED_NODE);
      killed = false;
    }
  }

  @TestFactory
  Stream<DynamicTest> settingsOfVersion4AreJudgedAsTheyAct() {
    assumeFalse(cluster.version().startsWith("3."));
    return Stream.of(
        safe(
            "a negative delivery limit",
            topic -> topic.declareQueue(Map.of("x-delivery-limit", -1)).ensure(),
            CRASHES,
            "group-settings"),
        losing(
            "the default delivery limit",
            topic -> topic.declareQueue(Map.of()).ensure(),
            CRASHES,
            "delivery-limit",
            HIGH_LIMIT),
        losing(
            "an operator's drop-head over a policy's reject-publish",
            topic ->
                topic
                    .policy("max-length=10 overflow=reject-publish")
                    .operatorPolicy("overflow=drop-head")
                    .ensure(),
            FILL,
            "overflow",
            new Remedy(
                "in an operator policy",
                topic -> topic.operatorPolicy("overflow=reject-publish"))));
  }

  @TestFactory
  Stream<DynamicTest> onlyAQuorumQueueWithThreeMembersSurvivesItsNode() {
    assumeFalse(cluster.version().startsWith("3."));
    Harm nodeLoss =
        (topic, expectsLoss) -> {
          topic.fill();
          killed = true;
          cluster.kill(DOOMED_NODE);
          if (!expectsLoss) {
            topic.awaitConfirm();
          }
        };
    return Stream.of(
        safe("three members", topic -> ensureOnDoomedNode(topic, 3), nodeLoss),
        losing(
            "one member",
            topic -> ensureOnDoomedNode(topic, 1),
            nodeLoss,
            "members",
            new Remedy("rabbitmq-queues grow", this::growToAllNodes)),
        losing(
            "a classic queue",
            topic ->
                topic
                    .onChannel(
                        doomedAddress(),
                        channel -> channel.queueDeclare(topic.queue, true, false, false, Map.of()))
                    .ensure(),
            nodeLoss,
            "queue-type",
            new Remedy(
                "x-queue-type=quorum",
                topic ->
                    ensureOnDoomedNode(
                        topic.onChannel(
                            doomedAddress(), channel -> channel.queueDelete(topic.queue)),
                        3))));
  }

  private void ensureOnDoomedNode(ExperimentTopic topic, int members) {
    topic.ensure(TopicStorage.defaults().replicas(members), doomedAddress(), "billing", "mail");
  }

  private void growToAllNodes(ExperimentTopic topic) {
    for (int node = 1; node < DOOMED_NODE; node++) {
      // A queue accepts a member only while it has a leader, which a confirm shows.
      topic.fill().management.growQueues(cluster.name(node), "^" + topic.name);
    }
  }

  @Test
  void aReplicatedQueueConfirmsNothingWhileItsReplicasAreFrozen() throws Exception {
    try (ExperimentTopic topic = new ExperimentTopic(address())) {
      assertEquals(Durability.REPLICATED_SYNC, topic.ensure().audit().durability());
      topic.onChannel(channel -> {
        channel.confirmSelect();
        cluster.pause(2);
        cluster.pause(3);
        try {
          channel.basicPublish("", topic.queue, null, new byte[1]);
          assertThrows(TimeoutException.class, () -> channel.waitForConfirms(FREEZE.toMillis()));
        } finally {
          cluster.resume(2);
          cluster.resume(3);
        }
        assertTrue(channel.waitForConfirms(Patience.limit().toMillis()));
      });
      topic.deleteQueues();
    }
  }
}
