// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;

/** Findings about a topic's replicas and settings. Pure. */
public final class KafkaTopicChecks {
  public static final int RECOMMENDED_REPLICAS = 3;
  public static final String MIN_IN_SYNC_SETTING = "min.insync.replicas";
  public static final String UNCLEAN_ELECTION_SETTING = "unclean.leader.election.enable";
  private static final String CLEANUP_POLICY_SETTING = "cleanup.policy";
  private static final String RETENTION_SETTING = "retention.ms";
  private static final String ONE_COPY_MEANING = "There is one copy, whatever the setting says.";
  private static final Duration MIN_SAFE_RETENTION = Duration.ofDays(1);

  private final String topic;
  private final String findingLocation;
  private final Fact<TopicDescription> description;
  private final Fact<TopicOrBrokerConfig> settings;

  KafkaTopicChecks(
      String topic, Fact<TopicDescription> description, Fact<TopicOrBrokerConfig> settings) {
    this.topic = topic;
    this.findingLocation = "topic " + topic;
    this.description = description;
    this.settings = settings;
  }

  /** Which failures a confirmed message survives: acks=all waits for all replicas in sync. */
  static Durability durability(TopicDescription described, TopicOrBrokerConfig settings) {
    boolean onDisk = settings.number("flush.messages").orElse(Long.MAX_VALUE) <= 1;
    Durability local = onDisk ? Durability.LOCAL_SYNC : Durability.LOCAL;
    Optional<Boolean> confirmsAlone = settings.number(MIN_IN_SYNC_SETTING).map(least -> least < 2);
    Optional<Boolean> unclean = settings.flag(UNCLEAN_ELECTION_SETTING);
    if (replicationFactorOf(described) < 2
        || confirmsAlone.orElse(false)
        || unclean.orElse(false)) {
      return local;
    }
    if (confirmsAlone.isEmpty() || unclean.isEmpty()) {
      return Durability.UNVERIFIED;
    }
    return onDisk ? Durability.REPLICATED_SYNC : Durability.REPLICATED;
  }

  /** How long messages are kept; unknown if the broker does not report it. */
  static Fact<Duration> retentionOf(TopicOrBrokerConfig settings) {
    if (settings.text(CLEANUP_POLICY_SETTING).orElse("delete").matches("(compact|[, ])*")) {
      return Fact.of(TopicAudit.FOR_EVER);
    }
    return settings
        .number(RETENTION_SETTING)
        .map(millis -> Fact.of(millis < 0 ? TopicAudit.FOR_EVER : Duration.ofMillis(millis)))
        .orElseGet(() ->
            Fact.unknown(
                "this broker does not report " + RETENTION_SETTING,
                "ask the operator of the broker"));
  }

  /** All findings except those that need the list of brokers. */
  List<Finding> checkAll(int maxRequestBytes) {
    return List.of(
        checkReplicationFactor(),
        checkMinInSync(),
        checkMinInSyncBelowReplicas(),
        checkUncleanElection(),
        checkLeaders(),
        checkReplicasInSync(),
        checkCleanupPolicy(),
        checkRetention(),
        checkRetentionBytes(),
        checkMaxMessageBytes(maxRequestBytes));
  }

  private Finding judgeNumber(Check check, String setting, LongFunction<Finding> judgement) {
    return settings.judge(check, all -> all.judgeNumber(check, setting, judgement));
  }

  /**
   * Passes a setting that decides on another node: the leader enforces the minimum of replicas, and
   * the controller elects leaders. Each uses its own default, which the audit has not read.
   */
  private Finding passUnlessDefaultsDiffer(
      Check check, String setting, String read, String meaning) {
    return settings.value().filter(all -> all.isNodeDefault(setting)).isPresent()
        ? check.pass(
            read + ", the default of the broker that answered",
            meaning + ", if all brokers and controllers have that default.")
        : check.pass(read, meaning + ".");
  }

  public static int replicationFactorOf(TopicDescription described) {
    return described.partitions().stream()
        .mapToInt(partition -> partition.replicas().size())
        .min()
        .orElse(0);
  }

  private String formatAlterCommand(String setting, Object value) {
    return "kafka-configs.sh --bootstrap-server … --alter --topic %s --add-config %s=%s"
        .formatted(topic, setting, value);
  }

  private Finding checkReplicationFactor() {
    Check check = Check.critical("replication-factor", findingLocation);
    return description.judge(
        check,
        one -> {
          int replicas = replicationFactorOf(one);
          String read = "replication factor " + replicas;
          return replicas >= RECOMMENDED_REPLICAS
              ? check.pass(read, "A broker can fail while another one is restarted.")
              : check.fail(
                  read,
                  replicas == 1
                      ? "There is one copy of each message: it is lost with the broker's disk."
                      : "If one of the two brokers is down, sends wait, or messages have one copy.",
                  "kafka-reassign-partitions.sh with "
                      + RECOMMENDED_REPLICAS
                      + " brokers for each partition");
        });
  }

  private Finding checkMinInSync() {
    Check check = Check.critical("min-insync-replicas", findingLocation);
    return judgeMinInSyncAndReplicas(
        check, (least, replicas) -> judgeMinInSync(check, least, replicas));
  }

  private Finding judgeMinInSyncAndReplicas(
      Check check, BiFunction<Long, Integer, Finding> judgement) {
    if (description.value().filter(one -> replicationFactorOf(one) == 1).isPresent()
        && settings.value().filter(all -> all.number(MIN_IN_SYNC_SETTING).isEmpty()).isPresent()) {
      return check.fail("1 replica", ONE_COPY_MEANING, "add replicas");
    }
    return judgeNumber(
        check,
        MIN_IN_SYNC_SETTING,
        least -> description.judge(check, one -> judgement.apply(least, replicationFactorOf(one))));
  }

  private Finding judgeMinInSync(Check check, long minInSync, int replicas) {
    String read = describeMinInSync(minInSync, replicas);
    if (minInSync < 2) {
      return check.fail(
          read,
          "While the followers lag, a message is confirmed that only the leader has.",
          formatAlterCommand(MIN_IN_SYNC_SETTING, 2));
    }
    return replicas < 2
        ? check.fail(read, ONE_COPY_MEANING, "add replicas")
        : passUnlessDefaultsDiffer(
            check, MIN_IN_SYNC_SETTING, read, "At least two brokers have a confirmed message");
  }

  private static String describeMinInSync(long minInSync, int replicas) {
    return MIN_IN_SYNC_SETTING + " %d of %d replicas".formatted(minInSync, replicas);
  }

  private Finding checkMinInSyncBelowReplicas() {
    Check check = Check.warning("min-insync-below-replicas", findingLocation);
    return judgeMinInSyncAndReplicas(
        check, (least, replicas) -> judgeMinInSyncBelowReplicas(check, least, replicas));
  }

  private Finding judgeMinInSyncBelowReplicas(Check check, long minInSync, int replicas) {
    String read = describeMinInSync(minInSync, replicas);
    return minInSync < replicas
        ? check.pass(read, "Sends continue while one broker is down.")
        : check.fail(
            read,
            "As soon as one broker is down, no send is confirmed.",
            replicas < RECOMMENDED_REPLICAS
                ? "add replicas"
                : formatAlterCommand(MIN_IN_SYNC_SETTING, replicas - 1));
  }

  private Finding checkUncleanElection() {
    Check check = Check.critical("unclean-leader-election", findingLocation);
    return settings.judge(
        check,
        all ->
            all.judgeFlag(check, UNCLEAN_ELECTION_SETTING, on -> judgeUncleanElection(check, on)));
  }

  private Finding judgeUncleanElection(Check check, boolean on) {
    String read = UNCLEAN_ELECTION_SETTING + " " + on;
    return on
        ? check.fail(
            read,
            "A lagging replica can become leader: messages that it does not have are lost.",
            formatAlterCommand(UNCLEAN_ELECTION_SETTING, false))
        : passUnlessDefaultsDiffer(
            check,
            UNCLEAN_ELECTION_SETTING,
            read,
            "Kafka elects no replica that it knows to lack messages");
  }

  private static String formatMatchingPartitions(
      TopicDescription topicDescription, Predicate<TopicPartitionInfo> condition) {
    return topicDescription.partitions().stream()
        .filter(condition)
        .map(partition -> Integer.toString(partition.partition()))
        .collect(Collectors.joining(", "));
  }

  private Finding checkLeaders() {
    Check check = Check.warning("leaders", findingLocation);
    return description.judge(
        check,
        one -> {
          String without = formatMatchingPartitions(one, part -> part.leader() == null);
          return without.isEmpty()
              ? check.pass("each partition has a leader", "All partitions can be written and read.")
              : check.fail(
                  "no leader for partitions " + without,
                  "They can be neither written nor read.",
                  "start their brokers; an unclean leader election would lose messages");
        });
  }

  private Finding checkReplicasInSync() {
    Check check = Check.warning("in-sync-replicas", findingLocation);
    return description.judge(
        check,
        one -> {
          String behind =
              formatMatchingPartitions(one, part -> part.isr().size() < part.replicas().size());
          return behind.isEmpty()
              ? check.pass("all replicas are in sync", "All replicas have all messages.")
              : check.fail(
                  "replicas lag or are offline for partitions " + behind,
                  "Sends may stop if another broker fails.",
                  "start the broker that is down, or find out why it lags:"
                      + " kafka-topics.sh --describe --under-replicated-partitions");
        });
  }

  private Finding checkCleanupPolicy() {
    Check check = Check.critical("cleanup-policy", findingLocation);
    return settings.judge(
        check,
        all ->
            all.text(CLEANUP_POLICY_SETTING)
                .flatMap(policy -> judgeKnownCleanupPolicy(check, policy.toLowerCase(Locale.ROOT)))
                .orElseGet(() -> all.unverifiable(check, CLEANUP_POLICY_SETTING)));
  }

  /** Empty for an unknown policy. With no policy at all, Kafka deletes nothing. */
  private Optional<Finding> judgeKnownCleanupPolicy(Check check, String policy) {
    String read = CLEANUP_POLICY_SETTING + " " + policy;
    if (policy.contains("compact")) {
      return Optional.of(
          check.fail(
              read,
              "Only the newest message of a key is kept, even if the others are unread.",
              formatAlterCommand(CLEANUP_POLICY_SETTING, "delete")));
    }
    return policy.matches("(delete|[, ])*")
        ? Optional.of(check.pass(read, "Newer messages do not delete older ones of the same key."))
        : Optional.empty();
  }

  private Finding checkRetention() {
    Check check = Check.warning("retention", findingLocation);
    return judgeNumber(
        check,
        RETENTION_SETTING,
        millis -> {
          String read = RETENTION_SETTING + " " + millis;
          boolean isLong = millis < 0 || millis >= MIN_SAFE_RETENTION.toMillis();
          return isLong
              ? check.pass(read, "No message is deleted for its age within a day of its timestamp.")
              : check.fail(
                  read,
                  "Messages that a group has not read after "
                      + Duration.ofMillis(millis)
                      + " are deleted.",
                  formatAlterCommand(RETENTION_SETTING, Duration.ofDays(7).toMillis()));
        });
  }

  private Finding checkRetentionBytes() {
    Check check = Check.warning("retention-bytes", findingLocation);
    return judgeNumber(
        check,
        "retention.bytes",
        bytes -> {
          String read = "retention.bytes " + bytes;
          return bytes < 0
              ? check.pass(read, "Messages are not deleted because many arrive.")
              : check.fail(
                  read,
                  "When a partition grows beyond it, the oldest messages are deleted, read or not.",
                  formatAlterCommand("retention.bytes", -1) + ", and monitor the disks");
        });
  }

  private Finding checkMaxMessageBytes(int maxRequestBytes) {
    Check check = Check.warning("max-message-bytes", findingLocation);
    return judgeNumber(
        check,
        "max.message.bytes",
        theirs -> {
          String read =
              "max.message.bytes %s, the producer's max.request.size %d"
                  .formatted(theirs, maxRequestBytes);
          return theirs >= maxRequestBytes
              ? check.pass(read, "The broker accepts every size that the producer accepts.")
              : check.fail(
                  read,
                  "The broker rejects large messages that the producer accepts.",
                  formatAlterCommand("max.message.bytes", maxRequestBytes)
                      + ", or reduce max.request.size");
        });
  }

  /** Whether each partition survives the loss of a rack. */
  Finding checkRacks(Fact<Collection<Node>> nodes) {
    Check check = Check.notice("racks", findingLocation);
    return nodes.judge(
        check, known -> description.judge(check, one -> judgeRacks(check, known, one)));
  }

  private static Finding judgeRacks(
      Check check, Collection<Node> nodes, TopicDescription topicDescription) {
    Map<Integer, String> rackOf = new HashMap<>();
    nodes.stream().filter(Node::hasRack).forEach(node -> rackOf.put(node.id(), node.rack()));
    if (rackOf.isEmpty()) {
      return check.unverifiable("no broker has a rack", "set broker.rack on each broker");
    }
    String inOne =
        formatMatchingPartitions(
            topicDescription, part -> racksOfReplicas(part, rackOf).size() < 2);
    return inOne.isEmpty()
        ? check.pass("replicas are in two racks or more", "Messages survive the loss of a rack.")
        : check.fail(
            "all replicas in one rack for partitions " + inOne,
            "All copies are lost with that rack.",
            "kafka-reassign-partitions.sh with brokers of different racks");
  }

  private static Set<String> racksOfReplicas(
      TopicPartitionInfo partition, Map<Integer, String> racksByBrokerId) {
    return partition.replicas().stream()
        .filter(node -> racksByBrokerId.containsKey(node.id()))
        .map(node -> racksByBrokerId.getOrDefault(node.id(), ""))
        .collect(Collectors.toSet());
  }
}
