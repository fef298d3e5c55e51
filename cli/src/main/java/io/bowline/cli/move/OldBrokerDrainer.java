// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.cli.move.TopicDrainCheck.Obstacle;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Pauses the outbox relays, and waits until every group's backlog on the old broker has stayed
 * empty for a while.
 */
final class OldBrokerDrainer {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** How often a backlog is reported. */
  private static final long REPORT_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  private final BrokerMoveEndpoint oldBroker;
  private final List<TopicDrainCheck> topicDrainChecks;
  private final BrokerMovePlacements services;
  private final Consumer<String> progress;
  private final Map<String, Long> lastReportNanosByObstacle = new HashMap<>();
  private final Set<GroupOrOutbox> groupsThatMustLeave = new HashSet<>();
  private final Optional<Duration> maxTotalWait;
  private long waitedNanos;

  /**
   * @param maxTotalWait the time limit for all waits together
   */
  OldBrokerDrainer(
      BrokerMoveEndpoint oldBroker,
      MovePlan plan,
      BrokerMovePlacements services,
      Optional<Duration> maxTotalWait,
      Consumer<String> progress) {
    this.oldBroker = oldBroker;
    this.maxTotalWait = maxTotalWait;
    this.topicDrainChecks =
        plan.topics().stream().map(topic -> new TopicDrainCheck(oldBroker, topic)).toList();
    this.services = services;
    this.progress = progress;
    topicDrainChecks.forEach(TopicDrainCheck::watchArrivals);
  }

  /** Returns an obstacle for each group that has not finished its messages on the old broker. */
  List<Obstacle> findUnfinishedGroups(boolean finalCheck) {
    return topicDrainChecks.stream()
        .flatMap(proof -> proof.findUnfinishedGroups(finalCheck).stream())
        .toList();
  }

  /**
   * Waits until no group has messages but lacks a consumer. The relays are not paused yet, since a
   * stopped group would keep them paused for nothing.
   *
   * @throws IllegalStateException as {@link #awaitDrained}
   */
  void awaitConsumers() throws InterruptedException {
    awaitNoObstacles(() ->
        topicDrainChecks.stream().flatMap(proof -> proof.findStoppedGroups().stream()).toList());
  }

  /**
   * Waits until every group has finished, and no message has arrived for the quiet period.
   *
   * @param groupsToLeave groups that must also be seen without members
   * @throws IllegalStateException if something is still in the way after the longest wait
   */
  void awaitDrained(Duration quietPeriod, Set<GroupOrOutbox> groupsToLeave)
      throws InterruptedException {
    groupsThatMustLeave.addAll(groupsToLeave);
    awaitNoObstacles(() -> {
      List<Obstacle> found = holdRelaysAndFindObstacles();
      return found.isEmpty() ? watchQuietPeriod(quietPeriod) : found;
    });
  }

  private interface ObstacleCheck {
    List<Obstacle> findObstacles() throws InterruptedException;
  }

  private void awaitNoObstacles(ObstacleCheck check) throws InterruptedException {
    long begun = System.nanoTime() - waitedNanos;
    while (true) {
      List<Obstacle> found = check.findObstacles();
      waitedNanos = System.nanoTime() - begun;
      if (found.isEmpty()) {
        return;
      }
      if (maxTotalWait.isPresent() && waitedNanos > maxTotalWait.get().toNanos()) {
        throw new IllegalStateException(
            found.stream()
                .map(one -> "Still waiting for " + one.text())
                .collect(Collectors.joining("\n")));
      }
      found.forEach(this::reportObstacle);
      Threads.pause(Machine.REAL, POLL_INTERVAL);
    }
  }

  /**
   * Returns what the move still waits for. It pauses the relays again each time, since a service
   * may have only just recorded in its store which broker it uses.
   */
  private List<Obstacle> holdRelaysAndFindObstacles() {
    services.holdRelays();
    List<Obstacle> relays =
        services.outboxesStillSending().stream()
            .map(name ->
                new Obstacle(
                    "the relays of outbox %s to pause. If that takes more than 30 s, stop them"
                        .formatted(name),
                    0))
            .toList();
    if (!relays.isEmpty()) {
      return relays;
    }
    groupsThatMustLeave.removeIf(group ->
        !oldBroker
            .admin()
            .hasMembers(group.topic().orElseThrow(), group.name())
            .value()
            .orElse(true));
    List<Obstacle> unfinished = findUnfinishedGroups(false);
    return unfinished.isEmpty()
        ? groupsThatMustLeave.stream()
            .map(group ->
                new Obstacle(
                    "the consumers of %s to leave, as those that use the --store do. If they stay, that store may be a copy, as in staging: run the command with --cancel, and then with --old-is-gone"
                        .formatted(group),
                    0))
            .toList()
        : unfinished;
  }

  private List<Obstacle> watchQuietPeriod(Duration quietPeriod) throws InterruptedException {
    reportObstacle(
        new Obstacle(
            Durations.format(quietPeriod) + " without a new message on the old broker", 0));
    var _ = findNewArrivals();
    long begun = System.nanoTime();
    do {
      Threads.pause(
          Machine.REAL, quietPeriod.compareTo(POLL_INTERVAL) < 0 ? quietPeriod : POLL_INTERVAL);
      List<Obstacle> found = holdRelaysAndFindObstacles();
      if (!found.isEmpty()) {
        return Stream.concat(findNewArrivals().stream(), found.stream()).toList();
      }
    } while (System.nanoTime() - begun < quietPeriod.toNanos());
    return Stream.concat(findUnfinishedGroups(true).stream(), findNewArrivals().stream()).toList();
  }

  private List<Obstacle> findNewArrivals() {
    return topicDrainChecks.stream().flatMap(proof -> proof.findNewArrivals().stream()).toList();
  }

  private void reportObstacle(Obstacle obstacle) {
    long now = System.nanoTime();
    Long last = lastReportNanosByObstacle.get(obstacle.text());
    boolean counts = obstacle.messages() > 0;
    if (last == null || (counts && now - last > REPORT_INTERVAL_NANOS)) {
      lastReportNanosByObstacle.put(obstacle.text(), now);
      progress.accept(
          "Waiting for " + obstacle.text() + (counts ? " (" + obstacle.messages() + " left)" : ""));
    }
  }
}
