// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.ChangeResult;
import io.bowline.cli.repair.ChangeStoredKeys;
import io.bowline.cli.repair.ChangeStoredKeys.Action;
import io.bowline.cli.repair.ChangeStoredKeys.Edit;
import io.bowline.cli.repair.ChangeStoredKeys.Retry;
import io.bowline.cli.repair.ChangeStoredKeys.Skip;
import io.bowline.cli.repair.ChangeStoredKeys.Step;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/** Shows the changes of a key in a retry store. Thread-safe. */
record RetryKeyActions(ConsoleStores stores) {
  ChangePlan.Request retryRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Retry());
  }

  ChangePlan.Request skipRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Skip(parameters.requiredAllowingBlank("id")));
  }

  ChangePlan.Request editRequest(HttpRequestParameters parameters) {
    return toRequest(
        parameters, new Edit(parameters.requiredAllowingBlank("id"), parameters.editedBody()));
  }

  private ChangePlan.Request toRequest(HttpRequestParameters parameters, Action action) {
    ConsoleTopicGroup group = ConsoleTopicGroup.of(parameters);
    StoredKeys keys = RetryKeyPages.openStoredKeys(stores.selectedBy(parameters), group);
    ChangeStoredKeys change = new ChangeStoredKeys(keys, group.topic(), group.groupName());
    List<String> key = List.of(parameters.requiredAllowingBlank("key"));
    return new ChangePlan.Request(
        new ConsoleLink("/keys"), who -> show(change, change.plan(action, key), who));
  }

  private static ChangePlan show(ChangeStoredKeys change, ChangeStoredKeys.Plan plan, String who) {
    StoredKey found = requireAccepted(plan.steps());
    String effect =
        PageFormatter.formatName("Key %s is %s.".formatted(found.key().orElse(""), plan.effect()));
    Supplier<ChangeResult> apply =
        () -> {
          List<Step> done = change.apply(plan, who);
          requireAccepted(done);
          return change.awaitOutcome(plan.action(), done).after(effect);
        };
    return switch (plan.action()) {
      case Retry _ ->
          ChangePlan.of(
              "Retry",
              found.messages(),
              effect + " Its first message gets all its attempts again.",
              apply);
      case Skip _ ->
          ChangePlan.of("Skip", 1, effect + " The key continues with its later messages.", apply);
      case Edit edit -> ChangePlan.of("Correct and retry", 1, effect, apply).withBody(edit.body());
    };
  }

  private static StoredKey requireAccepted(List<Step> ofOneKey) {
    Step step = ofOneKey.getFirst();
    if (step.refusal() != null) {
      throw new RepairRefused(step.refusal());
    }
    return Objects.requireNonNull(step.found());
  }
}
