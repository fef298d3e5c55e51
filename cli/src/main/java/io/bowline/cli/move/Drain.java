// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.cli.move.DrainProof.Obstacle;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.move.engine.Placement.Owner;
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

/** Holds the relays, and waits until the old broker has had nothing for any group for a while. */
final class Drain {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** How often a backlog is reported. */
  private static final long REPORT_NANOS = Duration.ofSeconds(5).toNanos();

  private final Broker from;
  private final List<DrainProof> proofs;
  private final Services services;
  private final Consumer<String> progress;
  private final Map<String, Long> reportedAt = new HashMap<>();
  private final Set<Owner> mustLeave = new HashSet<>();
  private final Optional<Duration> longest;
  private long waitedNanos;

  /**
   * @param longest the time limit for all waits together
   */
  Drain(
      Broker from,
      MovePlan plan,
      Services services,
      Optional<Duration> longest,
      Consumer<String> progress) {
    this.from = from;
    this.longest = longest;
    this.proofs = plan.topics().stream().map(topic -> new DrainProof(from, topic)).toList();
    this.services = services;
    this.progress = progress;
    proofs.forEach(DrainProof::watchArrivals);
  }

  /** Returns an obstacle for each group that has not finished its messages on the old broker. */
  List<Obstacle> unfinished(boolean last) {
    return proofs.stream().flatMap(proof -> proof.unfinished(last).stream()).toList();
  }

  /**
   * Waits until no group has messages but lacks a consumer. It does not hold the relays, which a
   * stopped group would keep held for nothing.
   *
   * @throws IllegalStateException as {@link #await}
   */
  void awaitConsumers() throws InterruptedException {
    until(() -> proofs.stream().flatMap(proof -> proof.stopped().stream()).toList());
  }

  /**
   * Waits until every group has finished, and no message has arrived for the quiet period.
   *
   * @param leaving groups that must also be seen without members
   * @throws IllegalStateException if something is still in the way after the longest wait
   */
  void await(Duration quiet, Set<Owner> leaving) throws InterruptedException {
    mustLeave.addAll(leaving);
    until(
        () -> {
          List<Obstacle> found = obstacles();
          return found.isEmpty() ? watch(quiet) : found;
        });
  }

  private interface Look {
    List<Obstacle> obstacles() throws InterruptedException;
  }

  private void until(Look look) throws InterruptedException {
    long begun = System.nanoTime() - waitedNanos;
    while (true) {
      List<Obstacle> found = look.obstacles();
      waitedNanos = System.nanoTime() - begun;
      if (found.isEmpty()) {
        return;
      }
      if (longest.isPresent() && waitedNanos > longest.get().toNanos()) {
        throw new IllegalStateException(
            found.stream()
                .map(one -> "Still waiting for " + one.text())
                .collect(Collectors.joining("\n")));
      }
      found.forEach(this::report);
      Threads.pause(Machine.REAL, PAUSE);
    }
  }

  /**
   * Returns what the move still waits for. It holds the relays again each time, since a service may
   * have written its first placement meanwhile.
   */
  private List<Obstacle> obstacles() {
    services.hold();
    List<Obstacle> relays =
        services.stillSending().stream()
            .map(
                name ->
                    new Obstacle(
                        "the relays of outbox %s to pause. If that takes more than 30 s, upgrade or stop them"
                            .formatted(name),
                        0))
            .toList();
    if (!relays.isEmpty()) {
      return relays;
    }
    mustLeave.removeIf(
        group ->
            !from.admin()
                .hasMembers(group.topic().orElseThrow(), group.name())
                .value()
                .orElse(true));
    List<Obstacle> unfinished = unfinished(false);
    return unfinished.isEmpty()
        ? mustLeave.stream()
            .map(
                group ->
                    new Obstacle(
                        "the consumers of %s to leave, as those that use the --store do. If they stay, that store may be a copy, as in staging: run the command with --cancel, and then with --old-is-gone"
                            .formatted(group),
                        0))
            .toList()
        : unfinished;
  }

  private List<Obstacle> watch(Duration quiet) throws InterruptedException {
    report(new Obstacle(Durations.words(quiet) + " without a new message on the old broker", 0));
    var unused = arrivals();
    long begun = System.nanoTime();
    do {
      Threads.pause(Machine.REAL, quiet.compareTo(PAUSE) < 0 ? quiet : PAUSE);
      List<Obstacle> found = obstacles();
      if (!found.isEmpty()) {
        return Stream.concat(arrivals().stream(), found.stream()).toList();
      }
    } while (System.nanoTime() - begun < quiet.toNanos());
    return Stream.concat(unfinished(true).stream(), arrivals().stream()).toList();
  }

  private List<Obstacle> arrivals() {
    return proofs.stream().flatMap(proof -> proof.arrivals().stream()).toList();
  }

  private void report(Obstacle obstacle) {
    long now = System.nanoTime();
    Long last = reportedAt.get(obstacle.text());
    boolean counts = obstacle.messages() > 0;
    if (last == null || (counts && now - last > REPORT_NANOS)) {
      reportedAt.put(obstacle.text(), now);
      progress.accept(
          "Waiting for " + obstacle.text() + (counts ? " (" + obstacle.messages() + " left)" : ""));
    }
  }
}
