// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.Plural;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Retries keys of a retry store, or skips or edits the first message of one. Thread-safe. */
public record ChangeStoredKeys(StoredKeys keys, String topic, String group) {
  /** The most changed keys whose outcome is looked up. */
  private static final int MAX_WATCHED_KEYS = 20;

  /** What happens to the first message of a key, which is due afterwards. */
  public sealed interface Action {}

  /** It gets all its attempts again. */
  public record Retry() implements Action {}

  /** It goes to the dead letters, if it has this id. */
  public record Skip(String id) implements Action {}

  /** It gets another body, if it has this id. */
  public record Edit(String id, byte[] body) implements Action {}

  /**
   * One key of a plan.
   *
   * @param found its state; null if it has no stored message
   * @param refusal why it is not changed; null if it is
   */
  public record Step(String key, @Nullable StoredKey found, @Nullable String refusal) {}

  /** The keys of a change, as the dry run has seen them. */
  public record Plan(Action action, List<Step> steps) {
    /** What follows the words "is" or "would be" after a key. */
    public String effect() {
      return switch (action) {
        case Retry _ -> "due now";
        case Skip skip -> "due now, and message %s goes to the dead letters".formatted(skip.id);
        case Edit edit ->
            "due now, with a new body of %s for message %s"
                .formatted(Plural.of(edit.body.length, "byte"), edit.id);
      };
    }
  }

  /** Checks a change, and changes nothing. */
  public Plan plan(Action action, List<String> names) {
    Map<String, StoredKey> parked = new HashMap<>();
    if (names.size() > 1) { // one query instead of thousands, after an outage
      keys.parked(names.size())
          .forEach(one -> one.key().ifPresent(name -> parked.putIfAbsent(name, one)));
    }
    List<Step> steps = new ArrayList<>();
    for (String key : names) {
      StoredKey found = parked.containsKey(key) ? parked.get(key) : keys.find(key).orElse(null);
      steps.add(new Step(key, found, findRefusal(action, key, found)));
    }
    return new Plan(action, steps);
  }

  /** Says that a key has nothing in the store. */
  public static String describeAbsentKey(String key, String topic, String group) {
    return "Key %s has no stored message in group %s of %s".formatted(key, group, topic);
  }

  private @Nullable String findRefusal(Action action, String key, @Nullable StoredKey found) {
    if (found == null) {
      return describeAbsentKey(key, topic, group);
    }
    return switch (action) {
      case Retry _ ->
          found.running()
              ? "A member is handling key %s: wait for the outcome".formatted(key)
              : null;
      case Skip skip -> findRefusalOfMessage(key, skip.id, found);
      case Edit edit -> findRefusalOfMessage(key, edit.id, found);
    };
  }

  private static @Nullable String findRefusalOfMessage(String key, String id, StoredKey found) {
    if (!found.isParked()) {
      String state =
          found.running()
              ? "a member is handling it"
              : "its next attempt is due at "
                  + found.due().orElseThrow().truncatedTo(ChronoUnit.SECONDS);
      return "Key %s is not parked: %s. Only a parked key can be skipped or edited"
          .formatted(key, state);
    }
    return found.messageId().equals(id)
        ? null
        : "The first message of key %s is %s, not %s: see bowline retries show"
            .formatted(key, found.messageId(), id);
  }

  /** Changes the keys that are still as planned, logs that, and returns the step of each key. */
  public List<Step> apply(Plan plan, String operator) {
    List<Step> current = plan(plan.action, plan.steps.stream().map(Step::key).toList()).steps;
    List<Step> checked =
        IntStream.range(0, current.size())
            .mapToObj(i -> refuseIfStale(plan.steps.get(i), current.get(i)))
            .toList();
    Set<String> changed =
        changeKeys(
            plan.action,
            checked.stream().filter(step -> step.refusal == null).map(Step::key).toList());
    List<Step> done = new ArrayList<>();
    for (Step step : checked) {
      if (changed.contains(step.key)) {
        new Operator(operator, false)
            .log(
                "key %s of group %s of topic %s is %s"
                    .formatted(step.key, group, topic, plan.effect()));
      }
      boolean hasLostRace = step.refusal == null && !changed.contains(step.key);
      done.add(hasLostRace ? refuse(step, "has changed meanwhile") : step);
    }
    return done;
  }

  private static Step refuseIfStale(Step planned, Step current) {
    StoredKey before = planned.found;
    StoredKey now = current.found;
    if (planned.refusal != null || before == null || now == null) {
      return planned.refusal == null ? current : planned;
    }
    if (!now.messageId().equals(before.messageId())) {
      return refuse(current, "waits for another message by now");
    }
    boolean wasTriedAgain =
        !now.isParked()
            || now.attempts() != before.attempts()
            || !now.reason().equals(before.reason());
    return before.isParked() && wasTriedAgain
        ? refuse(current, "was tried again meanwhile")
        : current;
  }

  private static Step refuse(Step step, String why) {
    return new Step(step.key, step.found, "Key %s %s: look at it again".formatted(step.key, why));
  }

  private Set<String> changeKeys(Action action, List<String> names) {
    return switch (action) {
      case Retry _ -> keys.retryAll(names);
      case Skip skip ->
          names.stream().filter(key -> keys.skip(key, skip.id)).collect(Collectors.toSet());
      case Edit edit ->
          names.stream()
              .filter(key -> keys.edit(key, edit.id, edit.body))
              .collect(Collectors.toSet());
    };
  }

  /** Waits briefly for a member, since the messages of the changed keys may fail again. */
  public ChangeResult awaitOutcome(Action action, List<Step> changed) {
    List<Step> watched = changed.stream().limit(MAX_WATCHED_KEYS).toList();
    String scope =
        changed.size() > watched.size() ? " of the first " + watched.size() + " keys" : "";
    return ChangeResult.await(
        _ -> findOutcome(action, watched, scope),
        ChangeResult.unknown(
            "Not all of the messages are handled yet, so they may still fail. Check that the group"
                + " runs, and look again later."));
  }

  private Optional<ChangeResult> findOutcome(Action action, List<Step> watched, String scope) {
    List<StoredKey> left = watched.stream().flatMap(step -> keys.find(step.key).stream()).toList();
    for (StoredKey key : left) {
      // A skipped message keeps its attempts until a member has made it a dead letter.
      boolean isSkipped = action instanceof Skip skip && skip.id.equals(key.messageId());
      if (key.isParked() || (key.attempts() > 0 && !key.running() && !isSkipped)) {
        return Optional.of(
            ChangeResult.setback(
                key.isParked() ? "Parked again" : "Failed again",
                "Key %s %s, for message %s: %s"
                    .formatted(
                        key.key().orElse(""),
                        key.isParked() ? "is parked again" : "waits for a further attempt",
                        key.messageId(),
                        key.reason())));
      }
    }

    return Optional.of(ChangeResult.of("The group has finished the stored messages" + scope + "."))
        .filter(_ -> left.isEmpty());
  }
}
