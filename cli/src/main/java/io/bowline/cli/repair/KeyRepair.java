// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.Plural;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Changes keys in a retry store and logs that, or says why it cannot. Thread-safe. */
public final class KeyRepair {
  private final StoredKeys keys;
  private final String groupDescription;
  private final Operator operator;
  private final UnaryOperator<String> absentKeyErrorText;

  /**
   * What became of a key.
   *
   * @param key the key
   * @param effect what follows the words "is" or "would be" after the key
   * @param refusal why it was not changed; null if it was, or would be
   */
  public record Outcome(String key, String effect, @Nullable String refusal) {}

  /**
   * Works on the keys of this topic and group.
   *
   * @param absentKeyErrorText gives the refusal for a key without stored messages
   */
  public KeyRepair(
      StoredKeys keys,
      String topic,
      String group,
      Operator operator,
      UnaryOperator<String> absentKeyErrorText) {
    this.keys = keys;
    this.groupDescription = "group %s of topic %s".formatted(group, topic);
    this.operator = operator;
    this.absentKeyErrorText = absentKeyErrorText;
  }

  /** Makes a key due now; see {@link StoredKeys#retry}. */
  public Outcome retry(String key) {
    return retry(key, () -> keys.retry(key));
  }

  /** Makes keys due now; see {@link StoredKeys#retryAll}. */
  public List<Outcome> retryAll(List<String> names) {
    Set<String> due = operator.dryRun() ? Set.of() : keys.retryAll(names);
    return names.stream().map(key -> retry(key, () -> due.contains(key))).toList();
  }

  private Outcome retry(String key, BooleanSupplier change) {
    String running = "A member is handling key %s: wait for the outcome".formatted(key);
    return changeAndLog(
        key, "due now", change, found -> found.running() ? Optional.of(running) : Optional.empty());
  }

  /** Gives up the first message of a parked key; see {@link StoredKeys#skip}. */
  public Outcome skip(String key, String id) {
    String effect = "due now, and message %s goes to the dead letters".formatted(id);
    return changeAndLog(
        key, effect, () -> keys.skip(key, id), found -> findRefusalReason(key, id, found));
  }

  /** Replaces the body of the first message of a parked key; see {@link StoredKeys#edit}. */
  public Outcome edit(String key, String id, byte[] body) {
    String effect =
        "due now, with a new body of %s for message %s"
            .formatted(Plural.of(body.length, "byte"), id);
    return changeAndLog(
        key, effect, () -> keys.edit(key, id, body), found -> findRefusalReason(key, id, found));
  }

  private Outcome changeAndLog(
      String key,
      String effect,
      BooleanSupplier change,
      Function<StoredKey, Optional<String>> findRefusal) {
    boolean dryRun = operator.dryRun();
    String refusal = null;
    if (dryRun || !change.getAsBoolean()) {
      Optional<String> why =
          keys.find(key)
              .map(findRefusal)
              .orElseGet(() -> Optional.of(absentKeyErrorText.apply(key)));
      refusal =
          why.orElse(
              dryRun ? null : "Key %s has changed meanwhile: look at it again".formatted(key));
    }
    if (refusal == null) {
      operator.log("key %s of %s is %s".formatted(key, groupDescription, effect));
    }
    return new Outcome(key, effect, refusal);
  }

  private static Optional<String> findRefusalReason(String key, String id, StoredKey found) {
    if (!found.isParked()) {
      String state =
          found.running()
              ? "a member is handling it"
              : "its next attempt is due at "
                  + found.due().orElseThrow().truncatedTo(ChronoUnit.SECONDS);
      return Optional.of(
          "Key %s is not parked: %s. Only a parked key can be skipped or edited"
              .formatted(key, state));
    }
    return found.messageId().equals(id)
        ? Optional.empty()
        : Optional.of(
            "The first message of key %s is %s, not %s: see bowline retries show"
                .formatted(key, found.messageId(), id));
  }
}
