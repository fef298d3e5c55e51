// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.repair.engine.RepairRefused;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Releases a parked key of an outbox, with its refused message as it is, corrected or dropped.
 * Thread-safe.
 *
 * @param sourceInput what the operator's interface calls its input for the source of key numbers
 */
public record ReleaseOutboxKey(NamedOutbox outbox, String sourceInput) {
  /** The most released keys whose outcome is looked up. */
  private static final int MAX_WATCHED_KEYS = 20;

  /** What happens to the refused message. */
  public sealed interface Action {}

  /** It is sent as it is. */
  public record Retry() implements Action {}

  /** It is deleted, if it has this id. */
  public record Drop(String id) implements Action {}

  /**
   * It is changed, if it has this id. A broker refuses a message for its size or for a header.
   *
   * @param body null keeps its own
   */
  public record Correct(
      String id, byte @Nullable [] body, Map<String, String> headers, List<String> removedHeaders)
      implements Action {}

  /**
   * A checked release.
   *
   * @param numbered the outbox with the source of the key's numbers
   * @param corrected null unless the action corrects
   */
  public record Plan(
      Parked key, Action action, OutboxStore numbered, @Nullable Message corrected) {}

  /**
   * Checks a release, and changes nothing.
   *
   * @param source of the key numbers; null for the only one that has a counter for the key
   * @throws IllegalArgumentException if the source or the correction is invalid
   * @throws RepairRefused if the key is parked for another message, or its source is not known
   */
  public Plan plan(Parked key, Action action, @Nullable String source) {
    Message corrected = null;
    switch (action) {
      case Retry _ -> {}
      case Drop drop -> requireParkedFor(key, drop.id);
      case Correct correct -> {
        requireParkedFor(key, correct.id);
        corrected = applyCorrection(correct, outbox.messages(key).withId(correct.id));
      }
    }
    return new Plan(key, action, openNumbered(key, source), corrected);
  }

  private static void requireParkedFor(Parked key, String id) {
    if (key.messageId().isEmpty()) {
      throw new RepairRefused(
          "No message of key %s was refused, so a relay may be sending them: they cannot be changed"
              .formatted(key.key()));
    }
    if (!key.messageId().equals(id)) {
      throw new RepairRefused("The refused message is %s, not %s".formatted(key.messageId(), id));
    }
  }

  private static Message applyCorrection(Correct correct, Message refused) {
    for (String name : correct.removedHeaders) {
      if (!refused.headers().containsKey(name)) {
        throw new IllegalArgumentException(
            "The message has no header %s. It has %s".formatted(name, refused.headers().keySet()));
      }
    }
    Message next =
        refused.withoutHeaders(correct.removedHeaders::contains).headers(correct.headers);
    return correct.body == null ? next : next.body(correct.body);
  }

  /** Under a source without a counter for the key, its messages would be numbered from 1 again. */
  private OutboxStore openNumbered(Parked key, @Nullable String source) {
    if (outbox.canContinueKeyNumbers(key, source)) {
      return outbox.open(source);
    }
    if (source != null) {
      throw new RepairRefused(
          "The messages of key %s have sequence numbers, but source %s has no counter for it: leave out %s, or give the source of the outbox's relays"
              .formatted(key.key(), source, sourceInput));
    }
    List<String> found =
        outbox.ownSources().stream().filter(one -> outbox.canContinueKeyNumbers(key, one)).toList();
    if (found.size() != 1) {
      throw new RepairRefused(
          "The messages of key %s have sequence numbers, and %s: give the source of the outbox's relays as %s"
              .formatted(
                  key.key(),
                  found.isEmpty()
                      ? "no counter was found for it"
                      : "the sources " + LogSafeText.formatList(found) + " have counters for it",
                  sourceInput));
    }
    return outbox.open(found.getFirst());
  }

  /**
   * Releases the key, and logs that.
   *
   * @throws RepairRefused if it was released since the plan, even if it is parked again
   */
  public void apply(Plan plan, String operator) {
    String token = plan.key.token();
    boolean isReleased =
        plan.numbered.findParked(token).equals(Optional.of(plan.key))
            && switch (plan.action) {
              case Retry _ -> plan.numbered.unpark(token);
              case Drop drop -> plan.numbered.drop(token, drop.id, operator);
              case Correct _ ->
                  plan.numbered.correct(token, Objects.requireNonNull(plan.corrected), operator);
            };
    if (!isReleased) {
      throw new RepairRefused("The key has changed since the dry run: look at it again");
    }
    if (plan.action instanceof Retry) {
      logRetry(plan.key, new Operator(operator, false));
    }
  }

  /** Retries in few statements those keys that need no source, and returns their tokens. */
  public Set<String> retryUnnumbered(List<Parked> keys, Operator operator) {
    Set<String> released =
        outbox
            .outboxes()
            .unparkWithoutRenumbering(
                outbox.name(), keys.stream().map(Parked::token).toList(), operator.dryRun());
    keys.stream()
        .filter(key -> released.contains(key.token()))
        .forEach(key -> logRetry(key, operator));
    return released;
  }

  private void logRetry(Parked key, Operator operator) {
    operator.log(
        "unparked key %s of topic %s in outbox %s"
            .formatted(key.key(), key.topic(), outbox.name()));
  }

  /** Waits briefly for a relay, since the broker may refuse the released messages again. */
  public ChangeResult awaitOutcome(List<String> tokens) {
    if (OutboxRelays.read(outbox.outboxes(), outbox.name()).noneRuns()) {
      return ChangeResult.unknown("No relay runs, so the messages still wait in the outbox.");
    }
    return ChangeResult.await(
        waited -> findOutcome(tokens, waited),
        ChangeResult.unknown(
            "The outbox has a backlog, so the key may still be parked again. Look at it later."));
  }

  private Optional<ChangeResult> findOutcome(List<String> tokens, Duration waited) {
    OutboxStore store = outbox.open(null);
    // Read first, since the age leaves out a key that is parked again.
    boolean hasOnlyNewerMessages = store.pending().oldest().compareTo(waited.dividedBy(2)) < 0;
    Optional<Parked> again =
        tokens.stream()
            .limit(MAX_WATCHED_KEYS)
            .flatMap(token -> store.findParked(token).stream())
            .findFirst();
    if (again.isPresent()) {
      return again.map(key ->
          ChangeResult.setback(
              "Parked again",
              "Key %s is parked again, for message %s: %s"
                  .formatted(key.key(), key.messageId(), key.reason())));
    }
    return Optional.of(
            ChangeResult.of(
                "The broker has confirmed the messages%s."
                    .formatted(
                        tokens.size() > MAX_WATCHED_KEYS
                            ? " of the first " + MAX_WATCHED_KEYS + " keys"
                            : "")))
        .filter(_ -> hasOnlyNewerMessages);
  }
}
