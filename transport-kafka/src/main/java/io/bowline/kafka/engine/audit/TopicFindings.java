// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.KafkaSettings;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;

/** Findings about a topic's replicas and settings. Pure. */
public final class TopicFindings {
  public static final int REPLICAS = 3;
  public static final String MIN_IN_SYNC = "min.insync.replicas";
  public static final String UNCLEAN = "unclean.leader.election.enable";
  private static final String CLEANUP = "cleanup.policy";
  private static final String RETENTION = "retention.ms";
  private static final Duration SHORT_RETENTION = Duration.ofDays(1);

  private final String topic;
  private final String where;
  private final Fact<TopicDescription> described;
  private final Fact<KafkaSettings> settings;

  TopicFindings(String topic, Fact<TopicDescription> described, Fact<KafkaSettings> settings) {
    this.topic = topic;
    this.where = "topic " + topic;
    this.described = described;
    this.settings = settings;
  }

  /** Which failures a confirmed message survives: acks=all waits for all replicas in sync. */
  static Durability durability(TopicDescription described, KafkaSettings settings) {
    boolean onDisk = settings.number("flush.messages").orElse(Long.MAX_VALUE) <= 1;
    Durability local = onDisk ? Durability.LOCAL_SYNC : Durability.LOCAL;
    if (replicas(described) < 2) {
      return local;
    }
    Optional<Boolean> replicated =
        settings
            .number(MIN_IN_SYNC)
            .flatMap(least -> settings.text(UNCLEAN).map(on -> least > 1 && !on.equals("true")));
    if (replicated.isEmpty()) {
      return Durability.UNVERIFIED;
    }
    Durability remote = onDisk ? Durability.REPLICATED_SYNC : Durability.REPLICATED;
    return replicated.get() ? remote : local;
  }

  /** How long messages are kept; unknown if the broker does not report it. */
  static Fact<Duration> kept(KafkaSettings settings) {
    if (!settings.text(CLEANUP).orElse("delete").contains("delete")) {
      return Fact.of(TopicAudit.FOR_EVER);
    }
    return settings
        .number(RETENTION)
        .map(millis -> Fact.of(millis < 0 ? TopicAudit.FOR_EVER : Duration.ofMillis(millis)))
        .orElseGet(
            () ->
                Fact.unknown(
                    "this broker does not report " + RETENTION, "ask the operator of the broker"));
  }

  /** All findings except those that need the list of brokers. */
  List<Finding> all(int largestRequest) {
    return List.of(
        replicationFactor(),
        minInSync(),
        minInSyncLeavesRoom(),
        unclean(),
        leaders(),
        inSync(),
        cleanup(),
        retention(),
        retentionBytes(),
        largest(largestRequest));
  }

  private Finding judge(Check check, String setting, Function<String, Finding> judgement) {
    return settings.judge(check, all -> all.judge(check, setting, judgement));
  }

  public static int replicas(TopicDescription described) {
    return described.partitions().stream()
        .mapToInt(partition -> partition.replicas().size())
        .min()
        .orElse(0);
  }

  private String set(String setting, Object value) {
    return "kafka-configs.sh --bootstrap-server … --alter --topic %s --add-config %s=%s"
        .formatted(topic, setting, value);
  }

  private Finding replicationFactor() {
    Check check = Check.critical("replication-factor", where);
    return described.judge(
        check,
        one -> {
          int replicas = replicas(one);
          String read = "replication factor " + replicas;
          return replicas >= REPLICAS
              ? check.pass(read, "A broker can fail while another one is restarted.")
              : check.fail(
                  read,
                  replicas == 1
                      ? "There is one copy of each message: it is lost with the broker's disk."
                      : "If one of the two brokers is down, sends wait, or messages have one copy.",
                  "kafka-reassign-partitions.sh with " + REPLICAS + " brokers for each partition");
        });
  }

  private Finding minInSync() {
    Check check = Check.critical("min-insync-replicas", where);
    return inSyncOfReplicas(check, (least, replicas) -> minInSync(check, least, replicas));
  }

  private Finding inSyncOfReplicas(Check check, BiFunction<Integer, Integer, Finding> judgement) {
    return judge(
        check,
        MIN_IN_SYNC,
        least ->
            described.judge(check, one -> judgement.apply(Integer.parseInt(least), replicas(one))));
  }

  private Finding minInSync(Check check, int least, int replicas) {
    String read = inSyncOf(least, replicas);
    if (least < 2) {
      return check.fail(
          read,
          "While the followers lag, a message is confirmed that only the leader has.",
          set(MIN_IN_SYNC, 2));
    }
    return replicas < 2
        ? check.fail(read, "There is one copy, whatever the setting says.", "add replicas")
        : check.pass(read, "At least two brokers have a confirmed message.");
  }

  private static String inSyncOf(int least, int replicas) {
    return MIN_IN_SYNC + " %d of %d replicas".formatted(least, replicas);
  }

  private Finding minInSyncLeavesRoom() {
    Check check = Check.warning("min-insync-below-replicas", where);
    return inSyncOfReplicas(check, (least, replicas) -> leavesRoom(check, least, replicas));
  }

  private Finding leavesRoom(Check check, int least, int replicas) {
    String read = inSyncOf(least, replicas);
    return least < replicas
        ? check.pass(read, "Sends continue while one broker is down.")
        : check.fail(
            read,
            "As soon as one broker is down, no send is confirmed.",
            replicas < REPLICAS ? "add replicas" : set(MIN_IN_SYNC, replicas - 1));
  }

  private Finding unclean() {
    Check check = Check.critical("unclean-leader-election", where);
    return judge(
        check,
        UNCLEAN,
        on -> {
          String read = UNCLEAN + " " + on;
          return Boolean.parseBoolean(on)
              ? check.fail(
                  read,
                  "A lagging replica can become leader: messages that it does not have are lost.",
                  set(UNCLEAN, false))
              : check.pass(read, "Only a replica with all messages can become leader.");
        });
  }

  private static String partitions(TopicDescription one, Predicate<TopicPartitionInfo> which) {
    return one.partitions().stream()
        .filter(which)
        .map(partition -> Integer.toString(partition.partition()))
        .collect(Collectors.joining(", "));
  }

  private Finding leaders() {
    Check check = Check.warning("leaders", where);
    return described.judge(
        check,
        one -> {
          String without = partitions(one, part -> part.leader() == null);
          return without.isEmpty()
              ? check.pass("each partition has a leader", "All partitions can be written and read.")
              : check.fail(
                  "no leader for partitions " + without,
                  "They can be neither written nor read.",
                  "start their brokers; an unclean leader election would lose messages");
        });
  }

  private Finding inSync() {
    Check check = Check.warning("in-sync-replicas", where);
    return described.judge(
        check,
        one -> {
          String behind = partitions(one, part -> part.isr().size() < part.replicas().size());
          return behind.isEmpty()
              ? check.pass("all replicas are in sync", "All replicas have all messages.")
              : check.fail(
                  "replicas lag or are offline for partitions " + behind,
                  "Sends may stop if another broker fails.",
                  "start the broker that is down, or find out why it lags:"
                      + " kafka-topics.sh --describe --under-replicated-partitions");
        });
  }

  private Finding cleanup() {
    Check check = Check.critical("cleanup-policy", where);
    return judge(
        check,
        CLEANUP,
        policy -> {
          String read = CLEANUP + " " + policy;
          return policy.contains("compact")
              ? check.fail(
                  read,
                  "Only the newest message of a key is kept, even if the others are unread.",
                  set(CLEANUP, "delete"))
              : check.pass(read, "Newer messages do not delete older ones of the same key.");
        });
  }

  private Finding retention() {
    Check check = Check.warning("retention", where);
    return judge(
        check,
        RETENTION,
        value -> {
          long millis = Long.parseLong(value);
          String read = RETENTION + " " + millis;
          boolean isLong = millis < 0 || millis >= SHORT_RETENTION.toMillis();
          return isLong
              ? check.pass(read, "A group can stop for a day without losing messages.")
              : check.fail(
                  read,
                  "Messages that a group has not read after "
                      + Duration.ofMillis(millis)
                      + " are deleted.",
                  set(RETENTION, Duration.ofDays(7).toMillis()));
        });
  }

  private Finding retentionBytes() {
    Check check = Check.warning("retention-bytes", where);
    return judge(
        check,
        "retention.bytes",
        bytes -> {
          String read = "retention.bytes " + bytes;
          return Long.parseLong(bytes) < 0
              ? check.pass(read, "Messages are not deleted because many arrive.")
              : check.fail(
                  read,
                  "When a partition grows beyond it, the oldest messages are deleted, read or not.",
                  set("retention.bytes", -1) + ", and monitor the disks");
        });
  }

  private Finding largest(int ours) {
    Check check = Check.warning("max-message-bytes", where);
    return judge(
        check,
        "max.message.bytes",
        theirs -> {
          String read =
              "max.message.bytes %s, the producer's max.request.size %d".formatted(theirs, ours);
          return Long.parseLong(theirs) >= ours
              ? check.pass(read, "The broker accepts every size that the producer accepts.")
              : check.fail(
                  read,
                  "The broker rejects large messages that the producer accepts.",
                  set("max.message.bytes", ours) + ", or reduce max.request.size");
        });
  }

  /** Whether each partition survives the loss of a rack. */
  Finding racks(Fact<Collection<Node>> nodes) {
    Check check = Check.notice("racks", where);
    return nodes.judge(check, known -> described.judge(check, one -> racks(check, known, one)));
  }

  private static Finding racks(Check check, Collection<Node> nodes, TopicDescription one) {
    Map<Integer, String> rackOf = new HashMap<>();
    nodes.stream().filter(Node::hasRack).forEach(node -> rackOf.put(node.id(), node.rack()));
    if (rackOf.isEmpty()) {
      return check.unverifiable("no broker has a rack", "set broker.rack on each broker");
    }
    String inOne = partitions(one, part -> racks(part, rackOf).size() < 2);
    return inOne.isEmpty()
        ? check.pass("replicas are in two racks or more", "Messages survive the loss of a rack.")
        : check.fail(
            "all replicas in one rack for partitions " + inOne,
            "All copies are lost with that rack.",
            "kafka-reassign-partitions.sh with brokers of different racks");
  }

  private static Set<String> racks(TopicPartitionInfo partition, Map<Integer, String> rackOf) {
    return partition.replicas().stream()
        .filter(node -> rackOf.containsKey(node.id()))
        .map(node -> rackOf.getOrDefault(node.id(), ""))
        .collect(Collectors.toSet());
  }
}
