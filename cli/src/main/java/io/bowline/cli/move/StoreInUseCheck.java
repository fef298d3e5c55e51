// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.RollCallState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks that the stores given to a move are those that the consumers on the old broker really use.
 * A copy of a store has the same records, but a move through that copy would take away the dead
 * letters of services without pausing them.
 */
final class StoreInUseCheck {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * How long consumers have to answer a roll call, which is a request written into their store:
   * twice the interval at which they look there.
   */
  private static final Duration ROLL_CALL_TIMEOUT = Duration.ofSeconds(10);

  private final BrokerMoveEndpoint oldBroker;
  private final BrokerMovePlacements services;
  private final List<TopicBrokerPlacement> groupPlacements;
  private final Map<GroupOrOutbox, Fact<Boolean>> hadMembersByGroup;

  StoreInUseCheck(BrokerMoveEndpoint oldBroker, MovePlan plan, BrokerMovePlacements services) {
    this.oldBroker = oldBroker;
    this.services = services;
    this.groupPlacements =
        services.placementsToMove().stream()
            .filter(one -> !one.owner().isOutbox() && plan.groups().contains(one.owner().name()))
            .toList();
    this.hadMembersByGroup =
        groupPlacements.stream()
            .map(TopicBrokerPlacement::owner)
            .distinct()
            .collect(Collectors.toMap(group -> group, this::hasMembers));
  }

  private Fact<Boolean> hasMembers(GroupOrOutbox group) {
    return oldBroker.admin().hasMembers(group.topic().orElseThrow(), group.name());
  }

  private Set<GroupOrOutbox> groupsMatching(Predicate<TopicBrokerPlacement> filter) {
    return groupPlacements.stream()
        .filter(filter)
        .map(TopicBrokerPlacement::owner)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  private Fact<Boolean> hadMembersAtStart(TopicBrokerPlacement record) {
    return hadMembersByGroup.getOrDefault(record.owner(), Fact.of(false));
  }

  /**
   * Returns the groups whose members cannot answer a request written into the store. They prove
   * that they use the store by leaving the group once the move has paused them and they are idle.
   */
  Set<GroupOrOutbox> groupsThatMustLeave() {
    return groupsMatching(one ->
        one.rollCall() == RollCallState.UNSUPPORTED
            && hadMembersAtStart(one).value().orElse(false));
  }

  /**
   * Reports each group's store as unconfirmed, since a dry run does not ask the consumers to answer
   * through the store.
   */
  List<Finding> dryRunFindings() {
    return groupsMatching(_ -> true).stream()
        .map(group -> unconfirmedFinding(group, "only the real run asks the consumers", ""))
        .toList();
  }

  /**
   * Confirms that the consumers use these stores, by writing a request there that they must answer.
   *
   * @param groupsWithDeadLetters the groups that have dead letters to move
   * @return what could not be confirmed, but does not forbid the move
   * @throws IllegalStateException if a store may be a copy; it is then left as it was
   */
  List<Finding> confirmStoresInUse(
      Set<String> groupsWithDeadLetters, Duration timeout, Consumer<String> progress)
      throws InterruptedException {
    Set<GroupOrOutbox> asked =
        groupsMatching(one ->
            one.rollCall() != RollCallState.UNSUPPORTED
                && hadMembersAtStart(one).value().orElse(true));
    Set<GroupOrOutbox> unproven = groupsMatching(_ -> true);
    unproven.removeAll(groupsThatMustLeave());
    if (!asked.isEmpty()) {
      progress.accept("Asking the consumers on the old broker whether they use these stores");
      unproven.removeAll(askConsumersToAnswer(asked, ROLL_CALL_TIMEOUT.plus(timeout)));
    }
    List<Finding> findings = new ArrayList<>();
    for (GroupOrOutbox group : unproven) {
      Fact<Boolean> running = hasMembers(group);
      if (running.value().orElse(groupsWithDeadLetters.contains(group.name()))) {
        throw new IllegalStateException(describeRefusal(group, running));
      }
      findings.add(
          unconfirmedFinding(
              group, "no consumer has answered", "Keep a consumer running during a move"));
    }
    return findings;
  }

  private String describeRefusal(GroupOrOutbox group, Fact<Boolean> running) {
    String seen =
        running.value().isPresent()
            ? "has members on %s, but none has answered through the --store"
            : "has dead letters on %s, but no consumer has answered through the --store";
    return ("The %s %s. If that store is a copy, as in staging, add --old-is-gone, which changes"
            + " only the store. Otherwise run a consumer of this version with the old address, and"
            + " repeat the command")
        .formatted(group, seen.formatted(oldBroker));
  }

  private static Finding unconfirmedFinding(GroupOrOutbox group, String reason, String remedy) {
    return new Finding(
        Finding.Check.notice("store", group.toString()),
        Finding.Status.UNVERIFIABLE,
        reason,
        "The --store may be a copy of the one that the group uses.",
        remedy);
  }

  /**
   * Asks the consumers of these groups to answer through the store, and returns the groups that
   * have answered.
   */
  private Set<GroupOrOutbox> askConsumersToAnswer(Set<GroupOrOutbox> groups, Duration maxWait)
      throws InterruptedException {
    long begun = System.nanoTime();
    try {
      setRollCallState(groups, RollCallState.ASKED);
      while (true) {
        Set<GroupOrOutbox> answered =
            services.placementsToMove().stream()
                .filter(one -> one.rollCall() == RollCallState.ANSWERED)
                .map(TopicBrokerPlacement::owner)
                .filter(groups::contains)
                .collect(Collectors.toSet());
        if (answered.equals(groups) || System.nanoTime() - begun > maxWait.toNanos()) {
          return answered;
        }
        Threads.pause(Machine.REAL, POLL_INTERVAL);
      }
    } finally {
      setRollCallState(groups, RollCallState.READY);
    }
  }

  private void setRollCallState(Set<GroupOrOutbox> groups, RollCallState next) {
    services.changePlacements(one -> groups.contains(one.owner()) ? one.withRollCall(next) : one);
  }
}
