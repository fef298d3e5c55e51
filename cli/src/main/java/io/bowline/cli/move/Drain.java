// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.cli.move.DrainProof.Obstacle;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Holds the relays, and waits until the old broker has had nothing for any group for a while. */
final class Drain {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** How often a backlog is reported. */
  private static final long REPORT_NANOS = Duration.ofSeconds(5).toNanos();

  private final List<DrainProof> proofs;
  private final Services services;
  private final Consumer<String> progress;
  private final Map<String, Long> reportedAt = new HashMap<>();

  Drain(Broker from, MovePlan plan, Services services, Consumer<String> progress) {
    this.proofs = plan.topics().stream().map(topic -> new DrainProof(from, topic)).toList();
    this.services = services;
    this.progress = progress;
  }

  /** What the groups have not finished. */
  List<Obstacle> unfinished(boolean last) {
    return proofs.stream().flatMap(proof -> proof.unfinished(last).stream()).toList();
  }

  /**
   * Returns once it is proven.
   *
   * @throws IllegalStateException if something is still in the way after the longest wait
   */
  void await(Duration quiet, Optional<Duration> longest) throws InterruptedException {
    long begun = System.nanoTime();
    while (true) {
      List<Obstacle> found = obstacles();
      if (found.isEmpty()) {
        found = watch(quiet);
      }
      if (found.isEmpty()) {
        return;
      }
      if (longest.isPresent() && System.nanoTime() - begun > longest.get().toNanos()) {
        throw new IllegalStateException(
            found.stream()
                .map(one -> "Still waiting for " + one.text())
                .collect(Collectors.joining("\n")));
      }
      found.forEach(this::report);
      Threads.pause(Machine.REAL, PAUSE);
    }
  }

  /** Holds again each time, since a service may have made its first record meanwhile. */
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
    return relays.isEmpty() ? unfinished(false) : relays;
  }

  private List<Obstacle> watch(Duration quiet) throws InterruptedException {
    report(new Obstacle(Durations.words(quiet) + " without a new message on the old broker", 0));
    var unused = arrivals();
    long begun = System.nanoTime();
    do {
      Threads.pause(Machine.REAL, quiet.compareTo(PAUSE) < 0 ? quiet : PAUSE);
      List<Obstacle> found = obstacles();
      if (!found.isEmpty()) {
        return Stream.concat(found.stream(), arrivals().stream()).toList();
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
