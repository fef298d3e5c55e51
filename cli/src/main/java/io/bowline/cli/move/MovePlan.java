// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.cli.topics.TailCommand;
import io.bowline.engine.Plural;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What a move creates on the new broker, and for whom it waits.
 *
 * @param topics with their groups, and their lanes on the new broker
 * @param groupsByLetterTopic the dead-letter topics, each with the groups that have letters there
 * @param findings what could not be found out
 */
record MovePlan(
    List<TopicSpec> topics,
    Map<String, Set<String>> groupsByLetterTopic,
    Set<String> outboxes,
    List<Finding> findings) {
  /** The topics, groups, outboxes and lane count that the operator gave on the command line. */
  record Request(
      Set<String> topics,
      Set<String> groups,
      Set<String> skippedGroups,
      Set<String> deadLetterTopics,
      Set<String> outboxes,
      OptionalInt lanes) {}

  /**
   * Makes a plan by querying the brokers and the stores, and changes nothing.
   *
   * @throws RuntimeException if the move cannot be made
   */
  static MovePlan of(
      Request request,
      BrokerMoveEndpoint from,
      BrokerMoveEndpoint to,
      BrokerMovePlacements services) {
    services.requireNoOtherMove();
    List<TopicBrokerPlacement> readers = groupPlacements(request, services);
    Map<String, Set<String>> letters = collectLetterTopics(request, readers, Set.of());
    List<TopicSpec> topics = new ArrayList<>();
    List<Finding> findings = new ArrayList<>();
    for (String topic : request.topics) {
      int lanes = chooseLaneCount(request, topic, from.transport().lanes(topic), to);
      Set<String> groups = findGroups(request, from, topic, findings);
      readers.stream()
          .filter(one -> one.topic().equals(topic))
          .forEach(one -> groups.add(one.owner().name()));
      groups.removeIf(group -> letters.containsKey(topic) && ReplayGroups.isReplayGroup(group));
      topics.add(new TopicSpec(topic, lanes, List.copyOf(groups)));
    }
    findings.addAll(checkStores(request, services));
    request.skippedGroups.forEach(group -> findings.add(skippedGroupFinding(group)));
    MovePlan plan =
        new MovePlan(topics, letters, services.affectedOutboxes(request.outboxes), findings);
    plan.addGroupsOfDeadLetterTopics(request, from);
    requireAllFound(
        "No topic has the group",
        request.groups,
        plan.groups(),
        from.hasSharedLog()
            ? ""
            : ". If it reads an existing queue, add queue.TOPIC/GROUP=QUEUE to the old address");
    requireAllFound("No --store has the outbox", request.outboxes, plan.outboxes, "");
    requireAllOutboxTopicsMove(request, from, services);
    plan.requiredTopicSpecs().forEach(to.admin()::plan);
    if (to.hasSharedLog() && !services.allHaveMoved()) {
      topics.forEach(topic -> requireNoMessagesForNewGroups(topic, to));
    }
    return plan;
  }

  /**
   * A group that is new on a broker starts at the oldest message. Those that are there before the
   * move may come from a mirror, or from the time before an earlier move.
   */
  private static void requireNoMessagesForNewGroups(TopicSpec topic, BrokerMoveEndpoint to) {
    if (to.laneCount(topic.topic()).isEmpty()) {
      return;
    }
    for (String group : topic.groups()) {
      long messages = to.countMessagesOfNewGroup(topic.topic(), group);
      if (messages > 0) {
        throw new IllegalStateException(
            "Topic %s on %s has %s already, and group %s has no position there, so it would process them, perhaps for the second time. Set its position with the broker's tools: to the oldest message if senders have written them there, or behind them if they are copies"
                .formatted(topic.topic(), to, Plural.of(messages, "message"), group));
      }
    }
  }

  /** Builds the plan from the stores' records, without asking the old broker. */
  static MovePlan fromStoresOnly(
      Request request, BrokerMoveEndpoint to, BrokerMovePlacements services) {
    List<TopicBrokerPlacement> readers = groupPlacements(request, services);
    Map<String, TopicSpec> topics = new TreeMap<>();
    for (TopicBrokerPlacement placed : services.placementsOfMovingTopics()) {
      String topic = placed.topic();
      Set<String> groups = new TreeSet<>(request.groups);
      readers.stream()
          .filter(one -> one.topic().equals(topic))
          .forEach(one -> groups.add(one.owner().name()));
      topics.put(
          topic,
          new TopicSpec(
              topic, chooseLaneCount(request, topic, placed.laneCount(), to), List.copyOf(groups)));
    }
    return new MovePlan(
        List.copyOf(topics.values()),
        collectLetterTopics(request, readers, request.groups),
        Set.of(),
        List.of());
  }

  /** The topics and groups that an unfinished move has created on the new broker. */
  static List<TopicSpec> findCreatedTopics(
      Request request, BrokerMoveEndpoint to, List<TopicBrokerPlacement> recorded) {
    List<TopicSpec> topics = new ArrayList<>();
    for (String topic : request.topics) {
      Set<String> groups = new TreeSet<>(request.groups);
      recorded.stream()
          .filter(one -> !one.owner().isOutbox() && one.topic().equals(topic))
          .forEach(one -> groups.add(one.owner().name()));
      OptionalInt lanes = to.laneCount(topic);
      if (lanes.isPresent()) {
        groups.removeIf(group -> !hasGroup(to, topic, group));
        // Each group gets every message, so any group shows the leftovers.
        if (groups.isEmpty()) {
          to.admin().groups(topic).stream()
              .filter(group -> !isCreatedByMoveOrTail(group))
              .forEach(groups::add);
        }
        topics.add(new TopicSpec(topic, lanes.getAsInt(), List.copyOf(groups)));
      }
    }
    return topics;
  }

  private static List<Finding> checkStores(Request request, BrokerMovePlacements services) {
    List<Integer> unconcerned = services.unaffectedStoreNumbers(request.outboxes);
    if (!unconcerned.isEmpty() && unconcerned.size() == services.storeCount()) {
      throw new IllegalStateException(
          "No --store has a record of %s on these brokers: check the names and addresses. If the services have no store, leave --store out"
              .formatted(request.topics));
    }
    return unconcerned.stream()
        .map(number ->
            Check.notice("store", "--store number " + number)
                .fail(
                    "no record of " + request.topics + " on these brokers",
                    "No service is held through it.",
                    "Check its address, or leave it out"))
        .toList();
  }

  private static Finding skippedGroupFinding(String group) {
    return new Finding(
        Check.warning("left-behind", "group " + group),
        Finding.Status.UNVERIFIABLE,
        "it is named by --skip-group",
        "Its messages and dead letters stay on the old broker.",
        "");
  }

  private static List<TopicBrokerPlacement> groupPlacements(
      Request request, BrokerMovePlacements services) {
    return services.placementsOfMovingTopics().stream()
        .filter(
            one -> !one.owner().isOutbox() && !request.skippedGroups.contains(one.owner().name()))
        .toList();
  }

  private static Map<String, Set<String>> collectLetterTopics(
      Request request, List<TopicBrokerPlacement> readers, Set<String> groupsOfNamedTopics) {
    Map<String, Set<String>> letters = new TreeMap<>();
    request.deadLetterTopics.forEach(dead -> letters.put(dead, new TreeSet<>(groupsOfNamedTopics)));
    for (TopicBrokerPlacement one : readers) {
      one.deadLetterAndShedTopics()
          .forEach(
              dead -> letters.computeIfAbsent(dead, _ -> new TreeSet<>()).add(one.owner().name()));
    }
    return letters;
  }

  /**
   * Returns a topic's lanes on the new broker: as many as it has there already, or else as were
   * asked for, or else as before.
   */
  static int chooseLaneCount(
      Request request, String topic, int oldLaneCount, BrokerMoveEndpoint to) {
    int lanes = to.laneCount(topic).orElse(request.lanes.orElse(oldLaneCount));
    if (lanes != request.lanes.orElse(lanes)) {
      throw new IllegalStateException(
          "Topic %s exists on %s with %s: leave out --lanes, or delete it there"
              .formatted(topic, to, Plural.of(lanes, "lane")));
    }
    return lanes;
  }

  private static Set<String> findGroups(
      Request request, BrokerMoveEndpoint from, String topic, List<Finding> findings) {
    Set<String> groups = new TreeSet<>();
    try {
      groups.addAll(from.admin().groups(topic));
    } catch (TransportException unlisted) {
      if (unlisted.verdict() != Verdict.REFUSED || request.groups.isEmpty()) {
        throw new TransportException(
            unlisted.verdict(),
            unlisted.getMessage() + ". Or name every group with --group",
            unlisted);
      }
      findings.add(
          new Finding(
              Check.critical("groups", "topic " + topic),
              Finding.Status.UNVERIFIABLE,
              String.valueOf(unlisted.getMessage()),
              "Only the groups of --group and --store are checked; other groups may have messages"
                  + " left.",
              "Let the command list the groups, or compare them with the broker's own tools"));
    }
    request.groups.stream().filter(group -> hasGroup(from, topic, group)).forEach(groups::add);
    groups.removeIf(group -> request.skippedGroups.contains(group) || isCreatedByMoveOrTail(group));
    return groups;
  }

  private static boolean isCreatedByMoveOrTail(String group) {
    return group.startsWith(BrokerMoveEndpoint.MOVE_PRODUCER_SOURCE + ".")
        || TailCommand.isTailGroup(group);
  }

  /**
   * Whether the broker has the group. Brokers refuse a missing group just as they refuse a missing
   * permission, so a provisioning plan distinguishes the two.
   */
  private static boolean hasGroup(BrokerMoveEndpoint broker, String topic, String group) {
    try {
      return broker.admin().knowsGroup(topic, group);
    } catch (TransportException refused) {
      if (refused.verdict() != Verdict.REFUSED) {
        throw refused;
      }
      TopicSpec spec = new TopicSpec(topic, broker.transport().lanes(topic), List.of(group));
      if (broker.admin().plan(spec).parts(Provisioning.Part.State.MISSING).isEmpty()) {
        throw refused;
      }
      return false;
    }
  }

  /**
   * Adds the groups of the named dead-letter topics. A log may have letters of a group that has
   * never replayed, whereas a group's queues exist before its first letter.
   */
  private void addGroupsOfDeadLetterTopics(Request request, BrokerMoveEndpoint from) {
    for (String dead : request.deadLetterTopics) {
      groups().stream()
          .filter(
              group -> from.hasSharedLog() || hasGroup(from, dead, TopicSpec.replayGroup(group)))
          .forEach(Objects.requireNonNull(groupsByLetterTopic.get(dead))::add);
    }
  }

  private static void requireAllFound(
      String errorPrefix, Set<String> named, Set<String> found, String furtherAdvice) {
    for (String name : named) {
      if (!found.contains(name)) {
        throw new IllegalStateException(
            "%s %s: check its name%s".formatted(errorPrefix, name, furtherAdvice));
      }
    }
  }

  /**
   * Fails if an outbox also sends to a topic that does not move. A topic that the old broker lacks
   * is ignored, since it has no consumers there.
   */
  static void requireAllOutboxTopicsMove(
      Request request, BrokerMoveEndpoint from, BrokerMovePlacements services) {
    services
        .unmovedTopicsByOutbox(request.outboxes)
        .forEach((outbox, others) -> {
          List<String> left =
              others.stream().filter(topic -> hasTopic(from, outbox, topic)).toList();
          if (!left.isEmpty()) {
            throw new IllegalStateException(
                "Outbox %s also sends to topic %s, and its relay has only one broker: name all its topics"
                    .formatted(outbox, String.join(" and topic ", left)));
          }
        });
  }

  /**
   * Whether a broker has a topic of an outbox. A failure names the outbox, since an outbox accepts
   * any topic name, and the operator may not know this one.
   */
  private static boolean hasTopic(BrokerMoveEndpoint broker, String outbox, String topic) {
    try {
      return broker.laneCount(topic).isPresent();
    } catch (TransportException failure) {
      throw new TransportException(
          failure.verdict(),
          "Outbox %s has topic %s, which is not named and cannot be looked up. If it is a mistake, find its parked messages with bowline outbox list, and drop them. %s"
              .formatted(outbox, topic, failure.getMessage()),
          failure);
    }
  }

  Set<String> groups() {
    return topics.stream()
        .flatMap(topic -> topic.groups().stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The topics, groups and dead-letter topics that must exist on the new broker. */
  List<TopicSpec> requiredTopicSpecs() {
    List<TopicSpec> specs = new ArrayList<>(topics);
    for (TopicSpec topic : topics) {
      groupsByLetterTopic.forEach((dead, groups) -> {
        String[] own = topic.groups().stream().filter(groups::contains).toArray(String[]::new);
        if (own.length > 0 && !dead.equals(topic.topic())) {
          specs.add(topic.groups(own).deadLetters(dead));
        }
      });
    }
    return specs;
  }

  /**
   * Creates the planned topics and groups on a broker. Each group gets its position now, or {@code
   * fromNewest()} would skip what is sent before the group starts.
   */
  void createTopicsAndGroups(BrokerMoveEndpoint broker) {
    requiredTopicSpecs().forEach(broker.admin()::ensure);
    for (TopicSpec topic : broker.hasSharedLog() ? topics : List.<TopicSpec>of()) {
      for (String group : topic.groups()) {
        broker.setInitialGroupPosition(topic.topic(), group, Optional.of(Instant.EPOCH));
      }
    }
  }
}
