// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Fault;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Findings about the queues of a topic. Pure. */
final class RabbitQueueChecks {
  private static final int RECOMMENDED_REPLICAS = 3;
  private static final int MAX_LISTED_QUEUES = 3;
  private static final String NEW_QUEUE_ADVICE =
      "an argument cannot be changed, so declare a new queue with ";

  private static final String REJECT_PUBLISH_COST_TEXT =
      "while one group's queue is full, producers pause its lane for all groups, and each probe"
          + " reaches the other groups again";

  private final String findingLocation;
  private final int lanes;
  private final Fact<List<RabbitQueueInfo>> queues;

  RabbitQueueChecks(String topic, int lanes, Fact<List<RabbitQueueInfo>> queues) {
    this.findingLocation = "topic " + topic;
    this.lanes = lanes;
    this.queues = queues;
  }

  /**
   * The durability of a topic's weakest queue: a quorum queue confirms what a majority has on disk.
   */
  static Durability durability(List<RabbitQueueInfo> queues) {
    if (queues.isEmpty()) {
      return Durability.UNVERIFIED;
    }
    if (!queues.stream().allMatch(RabbitQueueInfo::isQuorum)) {
      return Durability.LOCAL;
    }
    boolean replicated = queues.stream().allMatch(queue -> queue.replicaNodes().size() > 1);
    return replicated ? Durability.REPLICATED_SYNC : Durability.LOCAL_SYNC;
  }

  /** How long an unread message is kept. */
  static Duration retentionOf(List<RabbitQueueInfo> queues) {
    return queues.stream()
        .flatMap(queue -> queue.effectiveSetting("message-ttl").stream())
        .filter(Number.class::isInstance)
        .map(millis -> Duration.ofMillis(((Number) millis).longValue()))
        .min(Comparator.naturalOrder())
        .orElse(TopicAudit.FOR_EVER);
  }

  List<Finding> checkAll() {
    return List.of(
        checkGroupsExist(),
        checkQueueType(),
        checkDurable(),
        checkReplicaCount(),
        checkOverflow(),
        checkNoExpiry("message-ttl", "Messages that are not read in that time are deleted."),
        checkNoExpiry(
            "expires", "A queue that is not used for that time is deleted with its messages."),
        checkDeliveryLimit(),
        checkDelayedRetry(),
        checkDeadLetterStrategy());
  }

  private Finding checkGroupsExist() {
    Check check = Check.warning("groups", findingLocation);
    return queues.judge(
        check,
        all -> {
          String read = all.size() + " queues for " + lanes + " lanes";
          return all.size() >= lanes
              ? check.pass(read, "Every message is stored for a group.")
              : check.fail(
                  read,
                  "Messages without a queue are stored for no group.",
                  "create the groups before sending: TopicSpec.groups and ensure");
        });
  }

  private Finding checkNoQueueHas(Check check, String passText, Fault<RabbitQueueInfo> fault) {
    return fault.judge(check, queues, RabbitQueueChecks::formatNames, passText);
  }

  static String formatNames(List<RabbitQueueInfo> queues) {
    String first =
        queues.stream()
            .limit(MAX_LISTED_QUEUES)
            .map(RabbitQueueInfo::name)
            .collect(Collectors.joining(", "));
    int more = queues.size() - MAX_LISTED_QUEUES;
    return more > 0 ? first + " and " + more + " more" : first;
  }

  private Finding checkQueueType() {
    return checkNoQueueHas(
        Check.critical("queue-type", findingLocation),
        "A quorum queue confirms what a majority of its members has on disk.",
        new Fault<>(
            queue -> !queue.isQuorum(),
            "not a quorum queue",
            "It has one copy, which is lost with its node or after a power failure.",
            NEW_QUEUE_ADVICE + "x-queue-type=quorum"));
  }

  private Finding checkDurable() {
    return checkNoQueueHas(
        Check.critical("durable", findingLocation),
        "The queue survives a restart.",
        new Fault<>(
            queue -> !queue.durable(),
            "not durable",
            "A restart of its node deletes it with its messages.",
            NEW_QUEUE_ADVICE + "durable"));
  }

  private Finding checkReplicaCount() {
    return checkNoQueueHas(
        Check.critical("members", findingLocation),
        "Messages survive the loss of one member.",
        new Fault<>(
            queue -> queue.replicaNodes().size() < RECOMMENDED_REPLICAS,
            "fewer than " + RECOMMENDED_REPLICAS + " members",
            "With one member there is one copy; with two, both must be up.",
            "rabbitmq-queues grow <node> all, in a cluster of three nodes"));
  }

  private static boolean dropsOldestWhenFull(RabbitQueueInfo queue) {
    boolean bounded =
        queue.effectiveSetting("max-length").isPresent()
            || queue.effectiveSetting("max-length-bytes").isPresent();
    Object overflow = queue.effectiveSetting("overflow").orElse("drop-head");
    return bounded && !overflow.toString().startsWith("reject-publish");
  }

  private Finding checkOverflow() {
    return checkNoQueueHas(
        Check.critical("overflow", findingLocation),
        "New messages do not displace older ones. The cost of a max-length with reject-publish: "
            + REJECT_PUBLISH_COST_TEXT
            + ".",
        new Fault<>(
            RabbitQueueChecks::dropsOldestWhenFull,
            "max-length with overflow drop-head",
            "When it is full, the oldest messages are dropped, read or not.",
            "remove max-length, or set overflow=reject-publish in the policy: "
                + REJECT_PUBLISH_COST_TEXT));
  }

  private Finding checkNoExpiry(String setting, String consequence) {
    return checkNoQueueHas(
        Check.critical(setting, findingLocation),
        "Messages do not expire.",
        new Fault<>(
            queue -> queue.effectiveSetting(setting).isPresent(),
            setting + " is set",
            consequence,
            "remove it from the policy; if it is an argument, declare a new queue"));
  }

  /**
   * Whether a queue drops messages at a delivery limit, having no dead-letter exchange. A quorum
   * queue without a setting is assumed to have RabbitMQ 4's default of 20, which no API reports.
   */
  private static boolean dropsAtDeliveryLimit(RabbitQueueInfo queue) {
    Object limit = queue.effectiveSetting("delivery-limit").orElse(queue.isQuorum() ? 20L : -1L);
    long returns = limit instanceof Number number ? number.longValue() : -1;
    boolean limited = returns >= 0 && returns < GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT;
    return limited && queue.effectiveSetting("dead-letter-exchange").isEmpty();
  }

  private Finding checkDeliveryLimit() {
    return checkNoQueueHas(
        Check.critical("delivery-limit", findingLocation),
        "A message that is redelivered often is not dropped.",
        new Fault<>(
            RabbitQueueChecks::dropsAtDeliveryLimit,
            "a delivery limit (20 by default from RabbitMQ 4.0 on) and no dead-letter exchange",
            "A message redelivered that often, as consumers crashed, is dropped.",
            "a high delivery-limit with Bowline's dead letters, or a dead-letter-exchange"));
  }

  /** Whether a queue delays returned messages, which RabbitMQ can do from 4.3 on. */
  private static boolean delaysRedeliveries(RabbitQueueInfo queue) {
    Object type = queue.effectiveSetting("delayed-retry-type").orElse("disabled");
    return type.equals("all") || type.equals("failed");
  }

  private Finding checkDelayedRetry() {
    return checkNoQueueHas(
        Check.warning("delayed-retry", findingLocation),
        "A redelivered message keeps its place in the queue.",
        new Fault<>(
            RabbitQueueChecks::delaysRedeliveries,
            "delayed-retry-type is all or failed",
            "A message that a closed or crashed consumer returns waits, and later messages of its"
                + " key overtake it.",
            "delayed-retry-type=disabled in a policy for these queues"));
  }

  private static boolean losesDeadLetters(RabbitQueueInfo queue) {
    boolean deadLetters = queue.effectiveSetting("dead-letter-exchange").isPresent();
    Object strategy = queue.effectiveSetting("dead-letter-strategy").orElse("at-most-once");
    return deadLetters && !strategy.equals("at-least-once");
  }

  private Finding checkDeadLetterStrategy() {
    return checkNoQueueHas(
        Check.warning("dead-letter-strategy", findingLocation),
        "A message that RabbitMQ dead-letters is kept until its next queue has it.",
        new Fault<>(
            RabbitQueueChecks::losesDeadLetters,
            "a dead-letter exchange with the strategy at-most-once",
            "A message that RabbitMQ dead-letters is lost if the next queue does not accept it.",
            "dead-letter-strategy=at-least-once with overflow=reject-publish, or only Bowline's"
                + " dead letters"));
  }
}
