// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command of {@code bowline retries} that changes keys, or says why it cannot. */
abstract class RetriesChangeCommand extends RetriesCommand.OnGroup {
  /** For the help of each. */
  static final String JSON =
      "JSON: topic, group, dryRun, complete, keys[] with key and refusal (null if it was changed).";

  @Mixin private final Change options = new Change();

  /**
   * What became of a key.
   *
   * @param refusal why it was not changed; null if it was
   */
  record Outcome(String key, @Nullable String refusal) {}

  RetriesChangeCommand(Terminal terminal) {
    super(terminal);
  }

  /**
   * Changes a key, and prints the outcome unless the output is JSON.
   *
   * @param effect what follows the words "is" or "would be" after the key
   * @param obstacle why the store refuses the change for a key in this state, if it does
   */
  Outcome change(
      StoredKeys keys,
      String key,
      String effect,
      BooleanSupplier change,
      Function<StoredKey, Optional<String>> obstacle) {
    boolean dryRun = options.isDryRun();
    String refusal = null;
    if (dryRun || !change.getAsBoolean()) {
      Optional<String> why = keys.find(key).map(obstacle).orElseGet(() -> Optional.of(absent(key)));
      refusal =
          why.orElse(
              dryRun ? null : "Key %s has changed meanwhile: look at it again".formatted(key));
    }
    if (refusal != null) {
      output.remark(refusal);
    } else {
      options.log("key %s of group %s of topic %s is %s".formatted(key, group, topic, effect));
      if (!output.isJson()) {
        output.print("Key %s %s %s".formatted(key, options.is(), effect));
      }
    }
    return new Outcome(key, refusal);
  }

  /**
   * Prints the outcomes if the output is JSON, and returns the exit status.
   *
   * @param complete whether they cover all keys that were asked for
   */
  int end(List<Outcome> outcomes, boolean complete) {
    if (output.isJson()) {
      output.document(
          Output.fields(
              "topic",
              topic,
              "group",
              group,
              "dryRun",
              options.isDryRun(),
              "complete",
              complete,
              "keys",
              outcomes.stream()
                  .map(one -> Output.fields("key", one.key, "refusal", one.refusal))
                  .toList()));
    }
    return Exit.of(complete && outcomes.stream().allMatch(one -> one.refusal == null));
  }

  /** A command that changes the first message of a parked key. */
  abstract static class OnMessage extends RetriesChangeCommand {
    @Option(names = "--key", required = true, paramLabel = "KEY", description = "The parked key.")
    private String key = "";

    @Option(
        names = "--id",
        required = true,
        paramLabel = "ID",
        description = "The id of its first message, so that a repeated command changes no other.")
    private String id = "";

    @Mixin private final Escapes escapes = new Escapes();

    OnMessage(Terminal terminal) {
      super(terminal);
    }

    String key() {
      return escapes.read(key);
    }

    String id() {
      return escapes.read(id);
    }

    int changeFirst(StoredKeys keys, String effect, BooleanSupplier change) {
      return end(List.of(change(keys, key(), effect, change, this::obstacle)), true);
    }

    private Optional<String> obstacle(StoredKey found) {
      if (!found.isParked()) {
        String state =
            found.running()
                ? "a member is handling it"
                : "its next attempt is due at " + due(found);
        return Optional.of(
            "Key %s is not parked: %s. Only a parked key can be skipped or edited"
                .formatted(key(), state));
      }
      return found.messageId().equals(id())
          ? Optional.empty()
          : Optional.of(
              "The first message of key %s is %s, not %s: see bowline retries show"
                  .formatted(key(), found.messageId(), id()));
    }
  }
}
