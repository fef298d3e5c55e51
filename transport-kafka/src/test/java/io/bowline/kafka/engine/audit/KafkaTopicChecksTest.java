// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

/** Brokers that do not report every setting, as Redpanda and some managed clusters. */
final class KafkaTopicChecksTest {
  private static final List<Node> NODES =
      List.of(new Node(1, "a", 1), new Node(2, "b", 1), new Node(3, "c", 1));
  private static final TopicDescription TOPIC =
      new TopicDescription(
          "orders", false, List.of(new TopicPartitionInfo(0, NODES.get(0), NODES, NODES)));

  private static TopicOrBrokerConfig reported(Map<String, String> settings) {
    return new TopicOrBrokerConfig(
        new Config(
            settings.entrySet().stream()
                .map(each -> new ConfigEntry(each.getKey(), each.getValue()))
                .toList()));
  }

  @Test
  void aSettingThatIsNotReportedIsUnverifiableAndStopsNoService() {
    TopicOrBrokerConfig none = reported(Map.of());
    List<Finding> ofTopic =
        new KafkaTopicChecks("orders", Fact.of(TOPIC), Fact.of(none)).checkAll(1 << 20);
    List<Finding> ofCluster =
        new KafkaClusterChecks(Fact.of(none), Fact.of(Map.of())).checkAll(Fact.of(TOPIC));
    for (String check :
        List.of(
            "min-insync-replicas",
            "min-insync-below-replicas",
            "unclean-leader-election",
            "cleanup-policy",
            "retention",
            "retention-bytes",
            "max-message-bytes")) {
      assertUnverifiable(ofTopic, check);
    }
    assertUnverifiable(ofCluster, "auto-create-topics");
  }

  private static void assertUnverifiable(List<Finding> findings, String check) {
    Finding finding =
        findings.stream()
            .filter(each -> each.check().name().equals(check))
            .findFirst()
            .orElseThrow();
    assertEquals(Status.UNVERIFIABLE, finding.status(), finding::toString);
    assertNotEquals(Severity.CRITICAL, finding.check().severity(), finding::toString);
  }

  @Test
  void durabilityIsUnverifiedWhereASettingThatDecidesItIsNotReported() {
    assertEquals(Durability.UNVERIFIED, KafkaTopicChecks.durability(TOPIC, reported(Map.of())));
    assertEquals(
        Durability.UNVERIFIED,
        KafkaTopicChecks.durability(
            TOPIC, reported(Map.of(KafkaTopicChecks.MIN_IN_SYNC_SETTING, "2"))));
    assertEquals(
        Durability.REPLICATED,
        KafkaTopicChecks.durability(
            TOPIC,
            reported(
                Map.of(
                    KafkaTopicChecks.MIN_IN_SYNC_SETTING,
                    "2",
                    KafkaTopicChecks.UNCLEAN_ELECTION_SETTING,
                    "false"))));
  }
}
