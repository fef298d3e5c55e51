// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.engine.UnknownValues;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Findings about a cluster's nodes, version and settings. Pure. */
final class RabbitClusterChecks {
  /**
   * The audit warns of a queue whose consumer timeout is shorter than this, which is the default
   * time after which Bowline reports a consumer as stuck.
   */
  private static final Duration MIN_CONSUMER_TIMEOUT = Duration.ofMinutes(5);

  /**
   * From this version on clusters use Raft for their metadata, and have no other partition
   * handling.
   */
  private static final RabbitVersion FIRST_RAFT_ONLY_VERSION = new RabbitVersion(4, 3, 0);

  /** Earlier versions accept a queue's own consumer timeout, and ignore it. */
  private static final RabbitVersion FIRST_QUEUE_TIMEOUT_VERSION = new RabbitVersion(3, 12, 0);

  private static final String CLUSTER_LOCATION = "the cluster";
  private static final String CONSUMER_TIMEOUT_SETTING = "consumer-timeout";

  private final String topicLocation;
  private final Fact<List<RabbitQueueInfo>> queues;
  private final Fact<List<RabbitNodeStatus>> nodes;
  private final Fact<String> version;

  RabbitClusterChecks(
      String topic,
      Fact<List<RabbitQueueInfo>> queues,
      Fact<List<RabbitNodeStatus>> nodes,
      Fact<String> version) {
    this.topicLocation = "topic " + topic;
    this.queues = queues;
    this.nodes = nodes;
    this.version = version;
  }

  List<Finding> checkAll(Fact<Optional<String>> alternateExchange) {
    return List.of(
        checkQueueReplicasOnline(),
        checkConsumerTimeout(),
        checkAlternateExchange(alternateExchange),
        checkAlarms(),
        checkKnownBugs(),
        checkPartitionHandling());
  }

  private Finding checkQueueReplicasOnline() {
    Check check = Check.warning("members-online", topicLocation);
    return nodes.judge(
        check, all -> queues.judge(check, some -> judgeQueueReplicasOnline(check, all, some)));
  }

  private static Finding judgeQueueReplicasOnline(
      Check check, List<RabbitNodeStatus> nodes, List<RabbitQueueInfo> queues) {
    Set<String> there =
        nodes.stream()
            .filter(RabbitNodeStatus::running)
            .map(RabbitNodeStatus::name)
            .collect(Collectors.toSet());
    List<RabbitQueueInfo> lacking =
        queues.stream().filter(queue -> !there.containsAll(queue.replicaNodes())).toList();
    if (lacking.isEmpty()) {
      return check.pass("all members are online", "Each queue has all its copies.");
    }
    Set<String> away =
        lacking.stream()
            .flatMap(queue -> queue.replicaNodes().stream())
            .filter(node -> !there.contains(node))
            .collect(Collectors.toSet());
    boolean stopped = lacking.stream().anyMatch(queue -> !hasMajority(queue, there));
    return check.fail(
        "members offline on %s, of %s"
            .formatted(
                away.stream().sorted().collect(Collectors.joining(", ")),
                RabbitQueueChecks.formatNames(lacking)),
        stopped
            ? "A queue without a majority of its members confirms and delivers nothing."
            : "If another node fails, a queue may lose its majority and stop.",
        "start that node, with its disk; rabbitmq-queues quorum_status <queue> shows each member");
  }

  private static boolean hasMajority(RabbitQueueInfo queue, Set<String> runningNodes) {
    long online = queue.replicaNodes().stream().filter(runningNodes::contains).count();
    return 2 * online > queue.replicaNodes().size();
  }

  /**
   * Checks that no queue has a consumer timeout below five minutes. The management API reports a
   * queue's own timeout, but not the node's default.
   */
  private Finding checkConsumerTimeout() {
    Check check = Check.warning(CONSUMER_TIMEOUT_SETTING, topicLocation);
    return queues.judge(
        check,
        all -> {
          List<RabbitQueueInfo> hasty =
              all.stream()
                  .filter(queue -> consumerTimeoutMillis(queue) < MIN_CONSUMER_TIMEOUT.toMillis())
                  .toList();
          if (!hasty.isEmpty()) {
            return check.fail(
                CONSUMER_TIMEOUT_SETTING + " below 5 min: " + RabbitQueueChecks.formatNames(hasty),
                "A message that is processed or waits for a retry for longer is delivered again.",
                CONSUMER_TIMEOUT_SETTING
                    + "=1800000 (ms) in the policy; if it is an argument, declare a new queue");
          }
          if (all.stream()
              .flatMap(queue -> queue.effectiveSetting(CONSUMER_TIMEOUT_SETTING).stream())
              .anyMatch(timeout -> !(timeout instanceof Number))) {
            return UnknownValues.unverifiable(check, "a consumer-timeout that is no number");
          }
          return !isAtLeast(version.value().orElse(""), FIRST_QUEUE_TIMEOUT_VERSION)
                  || all.stream()
                      .anyMatch(queue -> queue.effectiveSetting(CONSUMER_TIMEOUT_SETTING).isEmpty())
              ? Check.notice(CONSUMER_TIMEOUT_SETTING, topicLocation)
                  .unverifiable(
                      "no API reports the node's consumer_timeout",
                      "check that it is at least 30 min: rabbitmqctl environment; or, from 3.12"
                          + " on, set it for these queues by the policy "
                          + CONSUMER_TIMEOUT_SETTING)
              : check.pass("5 min or more", "A message can be processed for at least 5 min.");
        });
  }

  private static boolean isAtLeast(String version, RabbitVersion first) {
    return RabbitVersion.parse(version).filter(one -> one.compareTo(first) >= 0).isPresent();
  }

  private static long consumerTimeoutMillis(RabbitQueueInfo queue) {
    return queue.effectiveSetting(CONSUMER_TIMEOUT_SETTING).orElse("") instanceof Number millis
        ? millis.longValue()
        : Long.MAX_VALUE;
  }

  private Finding checkAlternateExchange(Fact<Optional<String>> alternateExchange) {
    Check check = Check.warning("alternate-exchange", topicLocation);
    return alternateExchange.judge(
        check,
        one ->
            one.map(name ->
                    check.fail(
                        "alternate exchange " + name,
                        "Messages for which no group has a queue go there: they are confirmed,"
                            + " but no group receives them.",
                        "remove it from the policy; if it is an argument, declare a new"
                            + " exchange"))
                .orElseGet(() ->
                    check.pass(
                        "no alternate exchange",
                        "A message without a queue is returned to the sender.")));
  }

  private Finding checkAlarms() {
    Check check = Check.warning("alarms", CLUSTER_LOCATION);
    return nodes.judge(
        check,
        all -> {
          List<String> alarmed =
              all.stream().filter(RabbitNodeStatus::hasAlarm).map(RabbitNodeStatus::name).toList();
          return alarmed.isEmpty()
              ? check.pass("no memory or disk alarm", "Publishers are not blocked.")
              : check.fail(
                  "memory or disk alarm on " + String.join(", ", alarmed),
                  "Publishers are blocked in the whole cluster until it clears.",
                  "free memory or disk space there, or drain the queues");
        });
  }

  private Finding checkKnownBugs() {
    Check check = Check.warning("version", CLUSTER_LOCATION);
    return version.judge(
        check,
        text ->
            RabbitVersion.parse(text)
                .map(number -> judgeKnownBugs(check, number))
                .orElseGet(() -> UnknownValues.unverifiable(check, "version " + text)));
  }

  private static Finding judgeKnownBugs(Check check, RabbitVersion version) {
    String read = "RabbitMQ " + version;
    List<KnownBrokerBug> bugs = KnownBrokerBug.affecting(version);
    return bugs.stream()
        .map(KnownBrokerBug::fixedIn)
        .max(Comparator.naturalOrder())
        .map(fixed ->
            check.fail(
                read,
                bugs.stream().map(KnownBrokerBug::description).collect(Collectors.joining(" ")),
                "RabbitMQ " + fixed + " or later"))
        .orElseGet(() -> check.pass(read, "No bug is known that loses confirmed messages."));
  }

  /**
   * Judges how the cluster handles network partitions from its number of nodes and its version,
   * since no API reports {@code cluster_partition_handling}.
   */
  private Finding checkPartitionHandling() {
    Check check = Check.notice("partition-handling", CLUSTER_LOCATION);
    return nodes.judge(
        check, all -> version.judge(check, text -> judgePartitionHandling(check, all, text)));
  }

  private static Finding judgePartitionHandling(
      Check check, List<RabbitNodeStatus> nodes, String version) {
    if (nodes.size() == 1) {
      return check.pass("one node", "There can be no network partition.");
    }
    return isAtLeast(version, FIRST_RAFT_ONLY_VERSION)
        ? check.pass("RabbitMQ " + version, "A minority of nodes cannot change queues.")
        : check.unverifiable(
            "no API reports cluster_partition_handling",
            "check that it is pause_minority: rabbitmqctl environment");
  }
}
