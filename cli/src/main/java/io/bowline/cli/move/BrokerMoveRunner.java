// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.engine.Plural;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Moves topics from an old broker to a new one, in steps that can each be repeated. */
final class BrokerMoveRunner {
  private final BrokerMoveEndpoint oldBroker;
  private final BrokerMoveEndpoint newBroker;
  private final BrokerMovePlacements movePlacements;
  private final MovePlan plan;
  private final Consumer<String> progress;
  private final MovePlan.Request request;
  private final boolean alreadyMoved;
  private final List<DeadLetterTransfer> deadLetterTransfers = new ArrayList<>();
  private final List<Finding> findings = new ArrayList<>();
  private final List<Finding> incompleteReadFindings = new ArrayList<>();
  private final Set<String> groupsWithLetters = new HashSet<>();

  /** Plans the move by querying the brokers and the stores, and changes nothing. */
  BrokerMoveRunner(
      MovePlan.Request request,
      BrokerMoveEndpoint oldBroker,
      BrokerMoveEndpoint newBroker,
      BrokerMovePlacements movePlacements,
      Consumer<String> progress) {
    this.request = request;
    this.oldBroker = oldBroker;
    this.newBroker = newBroker;
    this.movePlacements = movePlacements;
    this.plan = MovePlan.of(request, oldBroker, newBroker, movePlacements);
    this.alreadyMoved = movePlacements.allHaveMoved();
    findings.addAll(plan.findings());
    this.progress = progress;
    plan.groupsByLetterTopic()
        .forEach((topic, groups) ->
            groups.forEach(group ->
                deadLetterTransfers.add(
                    new DeadLetterTransfer(oldBroker, newBroker, topic, group, request.topics()))));
  }

  MovePlan plan() {
    return plan;
  }

  /**
   * Whether an earlier {@code bowline move} has moved everything, so that this one only checks what
   * is left on the old broker.
   */
  boolean wasAlreadyMoved() {
    return alreadyMoved;
  }

  /** Returns the problems that the move has found so far, and what it could not check. */
  List<Finding> findings() {
    return List.copyOf(findings);
  }

  /** The other topics that the stores or the dead letters show to be on the old broker. */
  Set<String> topicsStayingOnOldBroker() {
    Set<String> topics = new TreeSet<>();
    movePlacements.placementsOnOldBroker().forEach(one -> topics.add(one.topic()));
    deadLetterTransfers.forEach(transfer -> topics.addAll(transfer.unmovedOriginTopics()));
    topics.removeAll(request.topics());
    return topics;
  }

  /** Shows what is to be moved, and changes nothing; returns the number of dead letters. */
  long reportPlanAndCountLetters() {
    List<TopicBrokerPlacement> recorded = movePlacements.placementsOfMovingTopics();
    for (TopicSpec topic : plan.topics()) {
      reportLanes(topic);
      compareSizeLimits(topic.topic());
      for (String group : topic.groups()) {
        reportGroup(topic.topic(), group, recorded);
      }
    }
    long letters = 0;
    for (DeadLetterTransfer transfer : deadLetterTransfers) {
      DeadLetterSummary found = readLettersAndCheckSizes(transfer);
      reportLetters(transfer, found);
      recordLettersForLaterChecks(transfer, found);
      letters += found.letters();
    }
    progress.accept(
        "Outboxes to hold: "
            + (plan.outboxes().isEmpty() ? "none" : String.join(", ", plan.outboxes())));
    reportStayingTopics(recorded);
    requireOutboxMessagesWithinSizeLimit();
    return letters;
  }

  private void reportLanes(TopicSpec topic) {
    progress.accept(
        "Topic %s: %s on %s, %s on %s"
            .formatted(
                topic.topic(),
                Plural.of(oldBroker.transport().lanes(topic.topic()), "lane"),
                oldBroker,
                topic.lanes(),
                newBroker));
    if (topic.lanes() == 1
        && request.lanes().isEmpty()
        && newBroker.laneCount(topic.topic()).isEmpty()) {
      progress.accept(
          "  a single lane is one partition on Kafka and one queue on RabbitMQ, so only one"
              + " instance of each group works: choose more with --lanes");
    }
  }

  private void compareSizeLimits(String topic) {
    long limit = newBrokerMaxMessageBytes(topic);
    if (limit == Long.MAX_VALUE && !alreadyMoved) {
      findings.add(
          Check.notice("message-size", "topic " + topic + " on " + newBroker)
              .unverifiable(
                  "the broker does not report its limit",
                  "Compare it with your largest messages yourself"));
    }
    if (limit < oldBroker.admin().maxMessageBytes(topic).orElse(0)) {
      progress.accept(
          "  the new broker takes messages only up to %s bytes, which is less than before"
              .formatted(limit));
    }
  }

  private void reportGroup(String topic, String group, List<TopicBrokerPlacement> recorded) {
    boolean stored =
        recorded.stream()
            .map(TopicBrokerPlacement::owner)
            .anyMatch(GroupOrOutbox.group(group, topic)::equals);
    if (!stored && request.deadLetterTopics().isEmpty()) {
      findings.add(
          new Finding(
              Check.warning("dead-letters", "group " + group + " of " + topic),
              Finding.Status.UNVERIFIABLE,
              "no --store knows the group",
              "Dead letters that it has stay on the old broker.",
              "Name its --store or its --dead-letters"));
    }
    progress.accept(
        "  group %s: a backlog of %s%s"
            .formatted(
                group,
                oldBroker.admin().backlog(topic, group).messages(),
                stored
                    ? ""
                    : ". No --store knows it: keep its consumers off the new broker until the"
                        + " end, and name its --dead-letters"));
  }

  private DeadLetterSummary readLettersAndCheckSizes(DeadLetterTransfer transfer) {
    long limit = newBrokerMaxMessageBytes(transfer.deadLetterTopic());
    return transfer.readFromOldBroker(letter -> {
      if (letter.body().length > limit) {
        throw tooLargeFailure(
            "Dead letter " + letter.id() + " in " + transfer.deadLetterTopic(),
            limit,
            "replay or discard it");
      }
    });
  }

  private void reportLetters(DeadLetterTransfer transfer, DeadLetterSummary found) {
    progress.accept(
        (found.complete() ? "" : "At least ")
            + Plural.of(found.letters(), "dead letter")
            + " of "
            + transfer);
    if (!transfer.unmovedOriginTopics().isEmpty()) {
      progress.accept(
          "  those of %s stay with their topics".formatted(transfer.unmovedOriginTopics()));
    }
  }

  private void recordLettersForLaterChecks(DeadLetterTransfer transfer, DeadLetterSummary found) {
    if (found.letters() > 0 || !found.complete()) {
      groupsWithLetters.add(transfer.group());
    }
    if (!found.complete()) {
      incompleteReadFindings.add(
          new Finding(
              Check.warning("dead-letters", transfer.toString()),
              Finding.Status.UNVERIFIABLE,
              Objects.toString(found.trouble(), found.end().name()),
              "Not all were counted and measured; the real run fails unless it can move all.",
              ""));
    }
  }

  private void reportStayingTopics(List<TopicBrokerPlacement> recorded) {
    movePlacements.placementsOnOldBroker().stream()
        .filter(one -> !recorded.contains(one))
        .forEach(one ->
            progress.accept(
                "Topic %s stays on the old broker, where %s uses it"
                    .formatted(one.topic(), one.owner())));
  }

  private long newBrokerMaxMessageBytes(String topic) {
    return newBroker.admin().maxMessageBytes(topic).orElse(Long.MAX_VALUE);
  }

  private void requireOutboxMessagesWithinSizeLimit() {
    for (TopicSpec topic : plan.topics()) {
      long limit = newBrokerMaxMessageBytes(topic.topic());
      Optional<String> message = movePlacements.findMessageLargerThan(topic.topic(), limit);
      if (message.isPresent()) {
        throw tooLargeFailure(message.get(), limit, "let it go to the old broker first");
      }
    }
  }

  private IllegalStateException tooLargeFailure(
      String message, long limit, String alternativeAdvice) {
    return new IllegalStateException(
        "%s is larger than the %s bytes that %s takes. Raise that limit, on the broker and in the address, or %s"
            .formatted(message, limit, newBroker, alternativeAdvice));
  }

  /**
   * Looks for leftover messages and other problems that a real move would notice while it runs. It
   * serves the dry run, and changes nothing.
   */
  void runDryRunChecks() {
    findings.addAll(incompleteReadFindings);
    findings.addAll(
        alreadyMoved
            ? StrandedMessageCheck.checkAfterMove(oldBroker, plan)
            : StrandedMessageCheck.checkBeforeMove(oldBroker, plan));
    findings.addAll(new StoreInUseCheck(oldBroker, plan, movePlacements).dryRunFindings());
  }

  /**
   * Makes the move, and returns the number of dead letters that have left the old broker.
   *
   * @param storeTimeout of the stores
   */
  long run(
      Duration quietPeriod, Optional<Duration> maxWait, Duration storeTimeout, String operatorName)
      throws InterruptedException {
    StoreInUseCheck stores = new StoreInUseCheck(oldBroker, plan, movePlacements);
    findings.addAll(stores.confirmStoresInUse(groupsWithLetters, storeTimeout, progress));
    Set<GroupOrOutbox> leaving = stores.groupsThatMustLeave();
    OldBrokerDrainer drain =
        new OldBrokerDrainer(oldBroker, plan, movePlacements, maxWait, progress);
    if (alreadyMoved) {
      requireNothingLeftBehind(drain);
    }
    plan.createTopicsAndGroups(newBroker);
    try (ReliableProducer producer =
        newBroker.bowline().producer(BrokerMoveEndpoint.MOVE_PRODUCER_SOURCE).open()) {
      // The dead letters are copied first, so that the new broker refuses one before any
      // service is held. Copying is put off while a given store may still be a mere copy of the
      // one that the services use.
      progress.accept(
          "The new broker has the topics"
              + (leaving.isEmpty() ? ". Copying the dead letters" : ""));
      if (leaving.isEmpty()) {
        deadLetterTransfers.forEach(transfer -> transfer.copyLetters(producer));
      }
      if (movePlacements.placementsOfMovingTopics().stream()
          .noneMatch(one -> one.state() == MoveState.MOVING)) {
        drain.awaitConsumers();
      }
      movePlacements.addOutboxPlacements(request.outboxes(), oldBroker.transport()::lanes);
      drain.awaitDrained(quietPeriod, leaving);
      progress.accept("The old broker has nothing left for the groups " + plan.groups());
      deadLetterTransfers.forEach(transfer -> transfer.copyLetters(producer));
      MovePlan.requireAllOutboxTopicsMove(
          // The check is repeated, since outbox rows may have been added meanwhile.
          request, oldBroker, movePlacements);
      requireOutboxMessagesWithinSizeLimit();
      movePlacements.movePlacementsOfDeletedTopics(request.outboxes());
      movePlacements.changePlacements(
          one -> one.movedTo(newBroker.identity(), newBroker.transport().lanes(one.topic())));
      progress.accept("Removing the copied dead letters from the old broker");
      return deadLetterTransfers.stream()
          .mapToLong(transfer -> transfer.copyRestAndDiscardOriginals(producer, operatorName))
          .sum();
    }
  }

  private void requireNothingLeftBehind(OldBrokerDrainer drain) {
    long left =
        drain.findUnfinishedGroups(false).stream()
            .mapToLong(TopicDrainCheck.Obstacle::messages)
            .max()
            .orElse(0);
    if (left > 0) {
      throw new IllegalStateException(
          "Up to %s arrived on %s since the move. Find their sender with bowline tail. To have them processed, move back, and then move again"
              .formatted(Plural.of(left, "message has", "messages have"), oldBroker));
    }
  }
}
