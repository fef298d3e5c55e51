// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Fault;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Reach;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.engine.SideQueueFindings;
import io.bowline.transport.engine.UnknownValues;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Findings about the queues of a topic. Pure. */
final class RabbitQueueChecks {
  private static final int RECOMMENDED_REPLICAS = 3;
  private static final int MAX_LISTED_QUEUES = 3;

  /** The time that an operator gets to replay a dead letter. */
  private static final Duration MIN_DEAD_LETTER_TTL = Duration.ofDays(7);

  private static final String NEW_QUEUE_ADVICE =
      "an argument cannot be changed, so declare a new queue with ";

  private static final String REJECT_PUBLISH_COST_TEXT =
      "while one group's queue is full, producers pause its lane for all groups, and each probe"
          + " reaches the other groups again";

  private static final String AT_LEAST_ONCE_ADVICE =
      "dead-letter-strategy=at-least-once with overflow=reject-publish";

  private static final Set<Object> QUEUE_TYPES = Set.of("quorum", "classic", "stream");
  private static final Set<Object> OVERFLOW_MODES =
      Set.of("drop-head", "reject-publish", "reject-publish-dlx");
  private static final Set<Object> DEAD_LETTER_STRATEGIES = Set.of("at-most-once", "at-least-once");
  private static final Set<Object> DELAYED_RETRY_TYPES =
      Set.of("disabled", "returned", "failed", "all");

  private final String findingLocation;
  private final Fact<List<RabbitQueueInfo>> queues;
  private final Optional<RabbitVersion> version;
  private final Function<RabbitQueueInfo, Reach> deadLetterReach;

  /**
   * Judges these queues.
   *
   * @param deadLetterReach how many of a queue's dead letters arrive in another queue
   */
  RabbitQueueChecks(
      String topic,
      Fact<List<RabbitQueueInfo>> queues,
      Fact<String> version,
      Function<RabbitQueueInfo, Reach> deadLetterReach) {
    this.findingLocation = "topic " + topic;
    this.queues = queues;
    this.version = version.value().flatMap(RabbitVersion::parse);
    this.deadLetterReach = deadLetterReach;
  }

  /**
   * The durability of a topic's weakest queue: a quorum queue confirms what a majority has on disk.
   */
  static Durability durability(List<RabbitQueueInfo> queues) {
    if (queues.stream().anyMatch(RabbitQueueChecks::isClassicOrStream)) {
      return Durability.LOCAL;
    }
    if (queues.isEmpty()
        || queues.stream().anyMatch(queue -> hasUnknownType(queue) || hidesMembers(queue))) {
      return Durability.UNVERIFIED;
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
        checkQueueType(),
        checkDurable(),
        checkReplicaCount(),
        checkOverflow(_ -> true),
        checkMessageTtl(_ -> true),
        checkExpires(),
        checkDeliveryLimit(),
        checkDelayedRetry(),
        checkDeadLetterStrategy());
  }

  /**
   * Warnings about queues that are temporary, or belong to no group. The usual remedies would harm
   * the service, since a full queue with reject-publish stops its senders.
   */
  List<Finding> checkAsQueuesOfOthers() {
    return toWarnings(
        checkAll(),
        "other",
        "if nobody relies on that queue, leave or unbind it; otherwise tell its owner");
  }

  /**
   * Warnings about queues behind a dead-letter exchange. One that dead-letters in turn, as for a
   * delayed retry, loses nothing by a TTL or a length limit.
   */
  List<Finding> checkAsDeadLetterQueues(Set<String> temporaryQueues) {
    Predicate<RabbitQueueInfo> isLast = queue -> deadLetterReach.apply(queue) == Reach.NONE;
    return toWarnings(
        List.of(
            checkOverflow(isLast),
            checkMessageTtl(
                isLast.and(
                    queue -> retentionOf(List.of(queue)).compareTo(MIN_DEAD_LETTER_TTL) < 0)),
            checkExpires(),
            checkLasting(temporaryQueues)),
        "the dead-letter",
        "keep the dead letters in a durable queue without an expiry, a length limit or a TTL below"
            + " 7 days");
  }

  private Finding checkLasting(Set<String> temporaryQueues) {
    return checkNoQueueHas(
        Check.warning("durable", findingLocation),
        "The queue outlasts its clients and a restart.",
        new Fault<>(
            queue -> !queue.durable() || temporaryQueues.contains(queue.name()),
            "exclusive, auto-delete or not durable",
            "It is deleted with its messages when its client leaves or its node restarts.",
            NEW_QUEUE_ADVICE + "durable"));
  }

  private List<Finding> toWarnings(List<Finding> findings, String role, String remedy) {
    return findings.stream()
        .filter(one -> !one.isFine())
        .map(one ->
            new Finding(
                Check.warning(
                    one.check().name(), SideQueueFindings.locationOf(role, findingLocation)),
                one.status(),
                one.read(),
                one.meaning(),
                queues.value().isPresent() ? remedy : one.remedy()))
        .toList();
  }

  private Finding checkNoQueueHas(Check check, String passText, Fault<RabbitQueueInfo> fault) {
    return fault.judge(check, queues, RabbitQueueChecks::formatNames, passText);
  }

  private List<RabbitQueueInfo> queuesThat(Predicate<RabbitQueueInfo> condition) {
    return queues.value().orElse(List.of()).stream().filter(condition).toList();
  }

  private Finding unlessUnknown(
      Finding finding, String setting, Predicate<RabbitQueueInfo> hasUnknownValue) {
    List<RabbitQueueInfo> found = queuesThat(hasUnknownValue);
    return UnknownValues.applyTo(
        finding,
        found.isEmpty() ? List.of() : List.of("the " + setting + " of " + formatNames(found)));
  }

  private static boolean hasUnknownValue(RabbitQueueInfo queue, String setting, Set<Object> known) {
    return queue.effectiveSetting(setting).filter(value -> !known.contains(value)).isPresent();
  }

  static String formatNames(List<RabbitQueueInfo> queues) {
    return abbreviate(queues.stream().map(RabbitQueueInfo::name).toList());
  }

  static String abbreviate(List<String> queueNames) {
    String first = queueNames.stream().limit(MAX_LISTED_QUEUES).collect(Collectors.joining(", "));
    int more = queueNames.size() - MAX_LISTED_QUEUES;
    return more > 0 ? first + " and " + more + " more" : first;
  }

  private static boolean hasUnknownType(RabbitQueueInfo queue) {
    return !QUEUE_TYPES.contains(queue.type());
  }

  private static boolean isClassicOrStream(RabbitQueueInfo queue) {
    return !queue.isQuorum() && !hasUnknownType(queue);
  }

  private static boolean hidesMembers(RabbitQueueInfo queue) {
    return queue.replicaNodes().isEmpty() && !isClassicOrStream(queue);
  }

  private Finding checkQueueType() {
    Check check = Check.critical("queue-type", findingLocation);
    Finding finding =
        checkNoQueueHas(
            check,
            "A quorum queue confirms what a majority of its members has on disk.",
            new Fault<>(
                RabbitQueueChecks::isClassicOrStream,
                "not a quorum queue",
                "It has one copy, which is lost with its node or after a power failure.",
                NEW_QUEUE_ADVICE + "x-queue-type=quorum"));
    return unlessUnknown(finding, "type", RabbitQueueChecks::hasUnknownType);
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
    Finding finding =
        checkNoQueueHas(
            Check.critical("members", findingLocation),
            "Messages survive the loss of one member.",
            new Fault<>(
                queue -> queue.replicaNodes().size() < RECOMMENDED_REPLICAS && !hidesMembers(queue),
                "fewer than " + RECOMMENDED_REPLICAS + " members",
                "With one member there is one copy; with two, both must be up.",
                "rabbitmq-queues grow <node> all, in a cluster of three nodes"));
    return unlessUnknown(finding, "members", RabbitQueueChecks::hidesMembers);
  }

  private static boolean isBounded(RabbitQueueInfo queue) {
    return queue.effectiveSetting("max-length").isPresent()
        || queue.effectiveSetting("max-length-bytes").isPresent();
  }

  /** A quorum queue does not support reject-publish-dlx, and takes it for drop-head. */
  private static boolean overflowsByDropHead(RabbitQueueInfo queue) {
    Object overflow = queue.effectiveSetting("overflow").orElse("drop-head");
    return overflow.equals("drop-head")
        || (queue.isQuorum() && overflow.equals("reject-publish-dlx"));
  }

  private static boolean hasUnknownOverflow(RabbitQueueInfo queue) {
    return hasUnknownValue(queue, "overflow", OVERFLOW_MODES);
  }

  private Finding checkOverflow(Predicate<RabbitQueueInfo> applies) {
    Check check = Check.critical("overflow", findingLocation);
    Finding finding =
        checkNoQueueHas(
            check,
            "New messages do not displace older ones. The cost of a max-length with reject-publish:"
                + " "
                + REJECT_PUBLISH_COST_TEXT
                + ".",
            new Fault<>(
                queue -> isBounded(queue) && overflowsByDropHead(queue) && applies.test(queue),
                "max-length with overflow drop-head, or reject-publish-dlx on a quorum queue",
                "When it is full, the oldest messages are dropped, read or not.",
                "remove max-length and max-length-bytes, or set overflow=reject-publish in the"
                    + " policy, and in an operator policy that sets overflow: "
                    + REJECT_PUBLISH_COST_TEXT));
    return unlessUnknown(
        finding, "overflow", queue -> isBounded(queue) && hasUnknownOverflow(queue));
  }

  private Finding checkMessageTtl(Predicate<RabbitQueueInfo> applies) {
    return checkNoExpiry(
        "message-ttl",
        applies,
        "A message expires only if its publisher has set an expiration.",
        "Messages that are not read in that time are deleted.");
  }

  private Finding checkExpires() {
    return checkNoExpiry(
        "expires",
        _ -> true,
        "An unused queue is kept.",
        "A queue that is not used for that time is deleted with its messages.");
  }

  private Finding checkNoExpiry(
      String setting, Predicate<RabbitQueueInfo> applies, String passText, String consequence) {
    return checkNoQueueHas(
        Check.critical(setting, findingLocation),
        passText,
        new Fault<>(
            queue -> queue.effectiveSetting(setting).isPresent() && applies.test(queue),
            setting + " is set",
            consequence,
            "remove it from the policy; if it is an argument, declare a new queue"));
  }

  /** A quorum queue without a setting is assumed to have RabbitMQ 4's default of 20. */
  private static Object deliveryLimitOf(RabbitQueueInfo queue) {
    return queue.effectiveSetting("delivery-limit").orElse(queue.isQuorum() ? 20L : -1L);
  }

  private static boolean declaresNegativeLimit(RabbitQueueInfo queue) {
    return queue.isQuorum()
        && queue.arguments().get("x-delivery-limit") instanceof Number limit
        && limit.longValue() < 0;
  }

  /**
   * Whether a message can reach a queue's delivery limit. A negative limit means none from RabbitMQ
   * 4.0 on. Before that it is the lowest of all, and the first return of a message exceeds it.
   */
  private boolean hasLowDeliveryLimit(RabbitQueueInfo queue) {
    if (declaresNegativeLimit(queue) && isBeforeVersion4()) {
      return true;
    }
    return deliveryLimitOf(queue) instanceof Number limit
        && limit.longValue() >= 0
        && limit.longValue() < GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT;
  }

  private boolean isBeforeVersion4() {
    return version.filter(one -> one.major() < 4).isPresent();
  }

  /** Whether a queue's dead-letter exchange is not needed for a limit until an upgrade sets one. */
  private boolean deadLettersOnlyAfterUpgrade(RabbitQueueInfo queue) {
    return isBeforeVersion4()
        && hasDeadLetterExchange(queue)
        && queue.effectiveSetting("delivery-limit").isEmpty();
  }

  /** Whether a message at the delivery limit is dropped unless another queue takes it at once. */
  private boolean needsDeadLetterRoute(RabbitQueueInfo queue) {
    return hasLowDeliveryLimit(queue) && !deadLettersAtLeastOnce(queue);
  }

  private boolean dropsAtDeliveryLimit(RabbitQueueInfo queue) {
    return needsDeadLetterRoute(queue)
        && !mayDeadLetterAtLeastOnce(queue)
        && !deadLettersOnlyAfterUpgrade(queue)
        && deadLetterReach.apply(queue) == Reach.NONE;
  }

  private Finding checkDeliveryLimit() {
    Check warning = Check.warning("delivery-limit", findingLocation);
    List<RabbitQueueInfo> dropping = queuesThat(this::dropsAtDeliveryLimit);
    // Released versions start with such queues, so an upgrade must not stop their service.
    boolean onlyWarns =
        !dropping.isEmpty()
            && dropping.stream().allMatch(RabbitQueueChecks::hasUnknownDeadLettering);
    Finding finding =
        checkNoQueueHas(
            onlyWarns ? warning : Check.critical("delivery-limit", findingLocation),
            "A message that is redelivered often is kept or dead-lettered.",
            new Fault<>(
                dropping::contains,
                "a delivery limit (20 by default from RabbitMQ 4.0 on, and before that a negative"
                    + " one too) and no dead-letter exchange that routes to another queue",
                "A message redelivered that often, as consumers crashed, is dropped.",
                "delivery-limit="
                    + GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT
                    + " in a policy for these queues, and in an operator policy that sets it (if"
                    + " it is an argument, declare a new queue); or a dead-letter-exchange and "
                    + AT_LEAST_ONCE_ADVICE));
    List<RabbitQueueInfo> undecided =
        queuesThat(
            queue -> needsDeadLetterRoute(queue) && deadLetterReach.apply(queue) != Reach.ALL);
    if (finding.status() == Finding.Status.PASS && !undecided.isEmpty()) {
      return warning.unverifiable(
          "a delivery limit, and a dead-letter exchange that may not route every message: "
              + formatNames(undecided),
          AT_LEAST_ONCE_ADVICE);
    }
    return unlessUnknown(
        finding,
        "delivery-limit",
        queue ->
            !(deliveryLimitOf(queue) instanceof Number)
                || (declaresNegativeLimit(queue) && version.isEmpty()));
  }

  /** Whether a queue delays returned messages, which RabbitMQ can do from 4.3 on. */
  private static boolean delaysRedeliveries(RabbitQueueInfo queue) {
    Object type = queue.effectiveSetting("delayed-retry-type").orElse("disabled");
    return type.equals("all") || type.equals("failed");
  }

  private Finding checkDelayedRetry() {
    Check check = Check.warning("delayed-retry", findingLocation);
    Finding finding =
        checkNoQueueHas(
            check,
            "A redelivered message keeps its place in the queue.",
            new Fault<>(
                RabbitQueueChecks::delaysRedeliveries,
                "delayed-retry-type is all or failed",
                "A message that a closed or crashed consumer returns waits, and later messages of"
                    + " its key overtake it.",
                "delayed-retry-type=disabled in a policy for these queues"));
    return unlessUnknown(
        finding,
        "delayed-retry-type",
        queue -> hasUnknownValue(queue, "delayed-retry-type", DELAYED_RETRY_TYPES));
  }

  private static boolean hasDeadLetterExchange(RabbitQueueInfo queue) {
    return queue.effectiveSetting("dead-letter-exchange").isPresent();
  }

  /** Without reject-publish the broker falls back to at-most-once, even without a length limit. */
  private static boolean deadLettersAtLeastOnce(RabbitQueueInfo queue) {
    return queue.isQuorum()
        && hasDeadLetterExchange(queue)
        && queue.effectiveSetting("dead-letter-strategy").orElse("").equals("at-least-once")
        && queue.effectiveSetting("overflow").orElse("").equals("reject-publish");
  }

  /** Whether no known value rules out that a queue {@link #deadLettersAtLeastOnce}. */
  private static boolean mayDeadLetterAtLeastOnce(RabbitQueueInfo queue) {
    return !isClassicOrStream(queue)
        && hasDeadLetterExchange(queue)
        && !queue
            .effectiveSetting("dead-letter-strategy")
            .orElse("at-most-once")
            .equals("at-most-once")
        && (queue.effectiveSetting("overflow").orElse("").equals("reject-publish")
            || hasUnknownOverflow(queue));
  }

  private static boolean hasUnknownDeadLettering(RabbitQueueInfo queue) {
    return hasDeadLetterExchange(queue)
        && (hasUnknownOverflow(queue)
            || hasUnknownValue(queue, "dead-letter-strategy", DEAD_LETTER_STRATEGIES));
  }

  private Finding checkDeadLetterStrategy() {
    Check check = Check.warning("dead-letter-strategy", findingLocation);
    Finding finding =
        checkNoQueueHas(
            check,
            "A message that RabbitMQ dead-letters is kept until its next queue has it.",
            new Fault<>(
                queue -> hasDeadLetterExchange(queue) && !mayDeadLetterAtLeastOnce(queue),
                "a dead-letter exchange with the strategy at-most-once, which also applies without"
                    + " overflow=reject-publish",
                "A message that RabbitMQ dead-letters is lost if the next queue does not accept"
                    + " it.",
                AT_LEAST_ONCE_ADVICE + ", or only Bowline's dead letters"));
    return unlessUnknown(
        finding,
        "type, dead-letter-strategy or overflow",
        queue -> hasDeadLetterExchange(queue) && !deadLettersAtLeastOnce(queue));
  }
}
