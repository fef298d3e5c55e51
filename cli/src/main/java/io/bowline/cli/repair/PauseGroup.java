// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.repair.engine.RepairRefused;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Pauses all instances of a group, or ends that pause. A refusal is a {@link RepairRefused}, and
 * changes nothing. Thread-safe.
 */
public record PauseGroup(PlacementStore store) {
  /** Instances ask their store every 5 s. */
  public static final Duration DEFAULT_WAIT = Duration.ofSeconds(15);

  /** Every instance reads the reason with each check, and shows it in its health. */
  private static final int MAX_REASON_LENGTH = 500;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private static final String EXCEPTIONS =
      "A consumer of another topic goes on, since it does not use this store. Instances of Bowline"
          + " 2.0.0 do not know this pause, and go on.";

  /** A group that has recorded its topics in the store, or is paused there. */
  public record Group(String name, List<String> topics, Optional<GroupPause> pause) {}

  /** What an operator asks for. */
  public sealed interface Request {
    String group();

    String by();
  }

  /**
   * Asks for a pause.
   *
   * @param maxWait how long to wait for instances to confirm it
   */
  public record Pause(String group, String by, String reason, Duration maxWait) implements Request {
    public Pause {
      Names.required("name of the operator", by);
      if (Names.required("reason", reason).length() > MAX_REASON_LENGTH) {
        throw new IllegalArgumentException(
            "The reason may have at most %d characters".formatted(MAX_REASON_LENGTH));
      }
    }
  }

  /** Asks for the end of a pause. */
  public record Resume(String group, String by) implements Request {}

  /** A request that can be applied while the group's pause stays as it was found. */
  public record Plan(Request request, Group found) {
    /** What applying it would do. */
    public String describe() {
      return found
          .pause()
          .map(pause -> "Group %s would go on. %s".formatted(found.name(), pause.describe()))
          .orElseGet(() ->
              "All instances of group %s would stop handling %s until it is resumed, also after a restart. %s"
                  .formatted(found.name(), String.join(", ", found.topics()), EXCEPTIONS));
    }
  }

  /**
   * What was done.
   *
   * @param unconfirmedTopics those of which no consumer is known to obey a new pause
   * @param isInEffect false for a pause that no consumer has confirmed, or that has ended already
   */
  public record Outcome(
      String summary, List<String> unconfirmedTopics, List<String> warnings, boolean isInEffect) {}

  /** Lists the groups by name. It scans a table. */
  public List<Group> listGroups() {
    Map<String, Set<String>> topics = new TreeMap<>();
    for (TopicBrokerPlacement placement : store.readAll()) {
      if (!placement.owner().isOutbox()) {
        topics
            .computeIfAbsent(placement.owner().name(), _ -> new TreeSet<>())
            .add(placement.topic());
      }
    }
    var paused = new PlacementStore.GroupRecords(List.of(), store.readAllPauses());
    paused.pauses().forEach(pause -> topics.putIfAbsent(pause.group(), Set.of()));
    return topics.entrySet().stream()
        .map(one ->
            new Group(one.getKey(), List.copyOf(one.getValue()), paused.pauseOf(one.getKey())))
        .toList();
  }

  public Plan plan(Request request) {
    List<Group> groups = listGroups();
    Group found =
        groups.stream()
            .filter(one -> one.name().equals(request.group()))
            .findAny()
            .orElseThrow(() -> refuseUnknownGroup(request.group(), groups));
    if (request instanceof Pause && found.pause().isPresent()) {
      throw refuse(request, "it is paused already. " + found.pause().get().describe());
    }
    if (request instanceof Resume && found.pause().isEmpty()) {
      throw refuse(request, "this store has no pause for it");
    }
    return new Plan(request, found);
  }

  private static RepairRefused refuseUnknownGroup(String group, List<Group> known) {
    return new RepairRefused(
        ("Nothing is changed: this store knows no group %s%s. A group is known, once it has run, to"
             + " its retry store, or else to the gap store that it names, or else to the database"
             + " of its inbox or version guard. Without any of them it cannot obey, so pause each"
             + " instance")
            .formatted(
                LogSafeText.formatName(group),
                known.isEmpty()
                    ? ", and no other"
                    : ", only "
                        + LogSafeText.formatList(known.stream().map(Group::name).toList())));
  }

  private static RepairRefused refuse(Request request, String cause) {
    return new RepairRefused(
        "Nothing is changed for group %s: %s"
            .formatted(LogSafeText.formatName(request.group()), cause));
  }

  /** Makes the change, unless the group was paused or resumed since the plan. */
  public Outcome apply(Plan plan) {
    return switch (plan.request()) {
      case Pause request -> pause(request, plan.found());
      case Resume request -> resume(request, plan.found());
    };
  }

  private Outcome pause(Pause request, Group group) {
    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    GroupPause pause = new GroupPause(group.name(), request.by(), now, request.reason(), Set.of());
    if (!store.compareAndSetPause(group.name(), null, pause)) {
      throw refuse(request, "it was paused meanwhile");
    }
    new Operator(request.by(), false)
        .log("paused group %s: %s".formatted(group.name(), request.reason()));
    List<String> unconfirmed = new ArrayList<>(group.topics());
    Optional<String> warning = awaitConfirmations(group, pause, unconfirmed, request.maxWait());
    boolean isInEffect = unconfirmed.size() < group.topics().size();
    String summary =
        !isInEffect
            ? "The pause of group %s is stored for %s. %s"
            : "Group %s is paused on %s. An instance has stopped, and the others do within ten"
                + " seconds. %s";
    return new Outcome(
        summary.formatted(group.name(), String.join(", ", group.topics()), EXCEPTIONS),
        List.copyOf(unconfirmed),
        warning.stream().toList(),
        isInEffect);
  }

  /** Removes each topic as it is confirmed, and returns a warning if some remain. */
  private Optional<String> awaitConfirmations(
      Group group, GroupPause pause, List<String> topics, Duration maxWait) {
    long began = System.nanoTime();
    try {
      while (true) {
        GroupPause stored = findPause(group.name()).orElse(null);
        if (stored == null || !stored.isSamePauseAs(pause)) {
          topics.clear();
          topics.addAll(group.topics());
          return Optional.of("Somebody has resumed the group meanwhile.");
        }
        topics.removeAll(stored.confirmedTopics());
        if (topics.isEmpty()) {
          return Optional.empty();
        }
        if (Duration.ofNanos(System.nanoTime() - began).compareTo(maxWait) >= 0) {
          return Optional.of(
              ("No consumer of %s has confirmed the pause. If none is running, each obeys it at its"
                   + " start. One that is running goes on if it has Bowline 2.0.0, cannot reach"
                   + " this store, or uses another, such as a retry store or a gap store elsewhere."
                   + " Look at its health, unless the group no longer reads that topic.")
                  .formatted(String.join(", ", topics)));
        }
        Threads.pause(Machine.REAL, POLL_INTERVAL);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.of("The wait for a confirmation was interrupted.");
    } catch (RuntimeException failure) {
      return Optional.of("It is not known whether an instance obeys: " + failure.getMessage());
    }
  }

  private Outcome resume(Resume request, Group group) {
    GroupPause planned = group.pause().orElseThrow();
    GroupPause stored;
    do { // an instance may confirm the pause at this moment
      stored = findPause(group.name()).orElse(null);
      if (stored == null || !stored.isSamePauseAs(planned)) {
        throw refuse(
            request,
            stored == null
                ? "it was resumed meanwhile"
                : "it was paused anew. " + stored.describe());
      }
    } while (!store.compareAndSetPause(group.name(), stored, null));
    new Operator(request.by(), false)
        .log("resumed group %s. %s".formatted(group.name(), planned.describe()));
    return new Outcome(
        "Group %s goes on within ten seconds.".formatted(group.name()), List.of(), List.of(), true);
  }

  /** Reads by key. A pause covers all topics, so any name will do for one. */
  public Optional<GroupPause> findPause(String group) {
    return store.readGroups(List.of(GroupOrOutbox.group(group, ""))).pauseOf(group);
  }
}
