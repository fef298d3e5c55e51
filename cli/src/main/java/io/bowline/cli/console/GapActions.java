// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.GapOutboxFinder.Choice;
import io.bowline.cli.repair.ChangeResult;
import io.bowline.cli.repair.CloseGap;
import io.bowline.cli.repair.GapAccess;
import io.bowline.cli.repair.GapSource;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.ResendGap;
import io.bowline.cli.repair.Store;
import io.bowline.gap.Gap;
import io.bowline.repair.engine.Resender;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shows the resends of a gap, and its closing. Thread-safe. */
record GapActions(LazyBrokerConnection broker, ConsoleStores stores) {
  private interface GapDryRun {
    ChangePlan run(GapAccess access, Gap gap, String who);
  }

  ChangePlan.Request dismissRequest(HttpRequestParameters parameters) {
    String reason = parameters.required("reason");
    return toRequest(parameters, (access, gap, who) -> showClosing(access, gap, reason, who));
  }

  ChangePlan.Request closeRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, (access, gap, who) -> showClosing(access, gap, null, who));
  }

  /** Resends the messages of a gap that the group's inbox lacks. */
  ChangePlan.Request repairRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, (access, gap, who) -> showResend(access, gap, null, who));
  }

  /**
   * Resends all messages of a gap that has no verdicts, from the outbox that the operator names.
   */
  ChangePlan.Request resendRequest(HttpRequestParameters parameters) {
    String value = parameters.required("outbox");
    Store sender =
        stores.all().stream()
            .filter(store -> store.isSql() && value.startsWith(store.index() + ":"))
            .findFirst()
            .orElseThrow(() -> new Refusal(404, "There is no such outbox."))
            .store();
    NamedOutbox outbox =
        new NamedOutbox(sender.outboxes(), value.substring(value.indexOf(':') + 1));
    GapSource source =
        new GapSource(
            sender,
            outbox,
            null,
            null,
            null,
            (store, name) ->
                new Choice(stores.all().get(stores.stores().indexOf(store)), name).label());
    return toRequest(parameters, (access, gap, who) -> showResend(access, gap, source, who));
  }

  private ChangePlan.Request toRequest(HttpRequestParameters parameters, GapDryRun dryRun) {
    GapAccess access = stores.gapAccess(stores.selectedBy(parameters), broker);
    ConsoleTopicGroup group = ConsoleTopicGroup.of(parameters);
    String id = parameters.required("gap");
    return new ChangePlan.Request(
        new ConsoleLink("/gaps"),
        who -> dryRun.run(access, access.readGap(group.topic(), group.groupName(), id), who));
  }

  private static ChangePlan showClosing(
      GapAccess access, Gap gap, @Nullable String reason, String who) {
    CloseGap change = new CloseGap(access);
    CloseGap.Plan plan = change.plan(gap, reason);
    boolean isSettled = reason == null;
    return new ChangePlan(
        isSettled ? "Close the gap" : "Dismiss the gap of " + GapPages.describeMessageCount(gap),
        "Group "
            + PageFormatter.formatName(gap.group())
            + (isSettled
                ? " lacks none of its messages, and no longer reports it."
                : " no longer reports them as lost. Nothing is sent again."),
        List.of(),
        null,
        !isSettled,
        () -> {
          change.apply(plan, who);
          return ChangeResult.of(
              "The gap is %s. Running members follow within about 10 s."
                  .formatted(isSettled ? "closed" : "dismissed"));
        });
  }

  private static ChangePlan showResend(
      GapAccess access, Gap gap, @Nullable GapSource source, String who) {
    ResendGap change = new ResendGap(access);
    ResendGap.Plan plan = change.plan(new ResendGap.Request(gap, source, false, true));
    Supplier<ChangeResult> apply =
        () -> {
          Resender.Result done = change.apply(plan, who);
          Optional<String> failure = done.describeFailure();
          String sent = PageFormatter.formatCount(done.confirmed(), "message") + " sent again.";
          return source == null && failure.isEmpty()
              ? change.closeOnceSettled(gap, who).after(sent)
              : new ChangeResult(
                  sent + (failure.isEmpty() ? " Dismiss the gap once they are processed." : ""),
                  Stream.concat(plan.notes().stream(), failure.stream()).toList());
        };
    String effect =
        "Only group %s receives them%s. %s."
            .formatted(
                PageFormatter.formatName(gap.group()),
                source == null ? ", and its inbox skips any that it has by then" : "",
                plan.expected().describeOrder());
    return ChangePlan.of("Resend", plan.expected().planned(), effect, apply)
        .withWarnings(
            Stream.concat(plan.earlier().map(ResendGap::describe).stream(), plan.notes().stream())
                .toList());
  }
}
