// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Brokers that do not report every setting, as Redpanda and some managed clusters. */
final class KafkaTopicChecksTest {
  private static final List<Node> NODES =
      List.of(new Node(1, "a", 1), new Node(2, "b", 1), new Node(3, "c", 1));
  private static final TopicDescription TOPIC =
      new TopicDescription(
          "orders", false, List.of(new TopicPartitionInfo(0, NODES.getFirst(), NODES, NODES)));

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

  private static List<Finding> findings(TopicOrBrokerConfig settings) {
    List<Finding> all =
        new ArrayList<>(
            new KafkaTopicChecks("orders", Fact.of(TOPIC), Fact.of(settings)).checkAll(1));
    all.addAll(
        new KafkaClusterChecks(Fact.of(settings), Fact.of(Map.of())).checkAll(Fact.of(TOPIC)));
    return all;
  }

  private static Finding finding(TopicOrBrokerConfig settings, String check) {
    return new TopicAudit("orders", Durability.UNVERIFIED, findings(settings)).finding(check);
  }

  @ParameterizedTest
  @CsvSource({
    "unclean-leader-election, unclean.leader.election.enable, balanced",
    "cleanup-policy, cleanup.policy, 'delete,archive'",
    "min-insync-replicas, min.insync.replicas, majority",
    "retention, retention.ms, 7d",
    "retention-bytes, retention.bytes, none",
    "max-message-bytes, max.message.bytes, 1MB",
    "auto-create-topics, auto.create.topics.enable, some"
  })
  void anUnknownValueIsUnverifiableAndStopsNoService(String check, String setting, String value) {
    TopicOrBrokerConfig settings = reported(Map.of(setting, value));
    assertUnverifiable(findings(settings), check);
    assertEquals(
        "the audit does not know " + setting + " " + value, finding(settings, check).read());
  }

  @ParameterizedTest
  @CsvSource({
    "'', PASS, true",
    "delete, PASS, false",
    "compact, FAIL, true",
    "archive, UNVERIFIABLE, false"
  })
  void onlyAKnownPolicyWithoutDeleteKeepsMessagesForEver(
      String policy, Status status, boolean forEver) {
    TopicOrBrokerConfig settings = reported(Map.of("cleanup.policy", policy, "retention.ms", "1"));
    assertEquals(status, finding(settings, "cleanup-policy").status());
    assertEquals(
        Fact.of(forEver ? TopicAudit.FOR_EVER : Duration.ofMillis(1)),
        KafkaTopicChecks.retentionOf(settings));
  }

  @ParameterizedTest
  @CsvSource({
    "DYNAMIC_TOPIC_CONFIG, ''",
    "DYNAMIC_DEFAULT_BROKER_CONFIG, ''",
    "STATIC_BROKER_CONFIG, ', the default of the broker that answered'",
    "DEFAULT_CONFIG, ', the default of the broker that answered'"
  })
  void aPassSaysThatOnlyOneBrokersDefaultWasRead(ConfigEntry.ConfigSource source, String remark) {
    String name = KafkaTopicChecks.UNCLEAN_ELECTION_SETTING;
    ConfigEntry entry =
        new ConfigEntry(
            name, "false", source, false, false, List.of(), ConfigEntry.ConfigType.BOOLEAN, "");
    Finding finding =
        finding(new TopicOrBrokerConfig(new Config(List.of(entry))), "unclean-leader-election");
    assertEquals(Status.PASS, finding.status());
    assertEquals(name + " false" + remark, finding.read());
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

  @Test
  void aHiddenSettingHidesNothingThatKnownValuesProve() {
    assertEquals(
        Durability.LOCAL,
        KafkaTopicChecks.durability(TOPIC, reported(Map.of("min.insync.replicas", "1"))));
    List<Node> one = NODES.subList(0, 1);
    TopicDescription single =
        new TopicDescription(
            "orders", false, List.of(new TopicPartitionInfo(0, one.getFirst(), one, one)));
    List<Finding> findings =
        new KafkaTopicChecks("orders", Fact.of(single), Fact.of(reported(Map.of()))).checkAll(1);
    assertEquals(
        Status.FAIL,
        new TopicAudit("orders", Durability.LOCAL, findings)
            .finding("min-insync-replicas")
            .status());
  }
}
