// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.TopicDescription;

/** Findings about settings of a cluster that affect all its topics. Pure. */
final class KafkaClusterChecks {
  private static final String FINDING_LOCATION = "the cluster";
  private static final String AUTO_CREATE_SETTING = "auto.create.topics.enable";
  private static final String ELIGIBLE_LEADERS_FEATURE = "eligible.leader.replicas.version";
  private static final String TRANSACTION_FEATURE = "transaction.version";
  private static final int SAFE_TRANSACTION_VERSION = 2;

  private final Fact<TopicOrBrokerConfig> settings;
  private final Fact<Map<String, Short>> featureLevels;

  KafkaClusterChecks(Fact<TopicOrBrokerConfig> settings, Fact<Map<String, Short>> featureLevels) {
    this.settings = settings;
    this.featureLevels = featureLevels;
  }

  /** All findings, including those about the topic of committed offsets. */
  List<Finding> checkAll(Fact<TopicDescription> offsetsTopic) {
    return List.of(
        checkAutoCreate(),
        checkCommitsReplicated(offsetsTopic),
        checkEligibleLeaders(),
        checkTransactionVersion());
  }

  private Finding checkAutoCreate() {
    Check check = Check.warning("auto-create-topics", FINDING_LOCATION);
    return settings.judge(
        check, all -> all.judgeFlag(check, AUTO_CREATE_SETTING, on -> judgeAutoCreate(check, on)));
  }

  private static Finding judgeAutoCreate(Check check, boolean on) {
    String read = AUTO_CREATE_SETTING + " " + on;
    return on
        ? check.fail(
            read,
            "A mistyped name creates a topic without consumers, with default settings.",
            "auto.create.topics.enable=false in each broker's server.properties")
        : check.pass(read, "The broker that answered creates no unknown topics.");
  }

  private static Finding checkCommitsReplicated(Fact<TopicDescription> offsetsTopic) {
    Check check = Check.warning("commits-replicated", FINDING_LOCATION);
    return offsetsTopic.judge(
        check,
        one -> {
          int replicas = KafkaTopicChecks.replicationFactorOf(one);
          String read = "%s has replication factor %d".formatted(one.name(), replicas);
          return replicas >= KafkaTopicChecks.RECOMMENDED_REPLICAS
              ? check.pass(read, "Committed offsets are copied to other brokers.")
              : check.fail(
                  read,
                  "Committed offsets can be lost with a broker; then messages are delivered again.",
                  "kafka-reassign-partitions.sh for this topic, and"
                      + " offsets.topic.replication.factor=3");
        });
  }

  /**
   * Checks that the controller knows which replicas outside the in-sync set may become leader
   * (KIP-966).
   */
  private Finding checkEligibleLeaders() {
    return checkFeatureLevel(
        Check.notice("eligible-leader-replicas", FINDING_LOCATION),
        ELIGIBLE_LEADERS_FEATURE,
        1,
        "The controller knows which replicas out of sync have all messages.",
        "If the last replica in sync fails, the next leader may lack messages.");
  }

  private Finding checkTransactionVersion() {
    return checkFeatureLevel(
        Check.notice("transaction-version", FINDING_LOCATION),
        TRANSACTION_FEATURE,
        SAFE_TRANSACTION_VERSION,
        "A delayed write cannot end up in a later transaction.",
        "A delayed write can leave a transaction open. Bowline uses none, others may.");
  }

  /** Passes if a feature of the cluster has at least the wanted level. */
  private Finding checkFeatureLevel(
      Check check, String name, int minLevel, String passText, String failText) {
    String upgrade = "kafka-features.sh --bootstrap-server … upgrade --feature " + name + "=";
    return featureLevels.judge(
        check,
        levels -> {
          int level = levels.getOrDefault(name, (short) 0);
          String read = name + " " + level;
          return level >= minLevel
              ? check.pass(read, passText)
              : check.fail(read, failText, upgrade + minLevel);
        });
  }
}
