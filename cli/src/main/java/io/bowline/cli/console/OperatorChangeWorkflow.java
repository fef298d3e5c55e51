// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.ChangeResult;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.Threads;
import io.bowline.repair.engine.RepairRefused;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes each change from its dry run through its confirmation to its result. The plan stays on the
 * server, so a confirmation cannot widen it, and a second one is refused. Thread-safe.
 */
final class OperatorChangeWorkflow implements AutoCloseable {
  /**
   * The most changes that are remembered. Older ones are forgotten, since a plan holds the ids of
   * its messages.
   */
  private static final int MAX_KEPT_CHANGES = 32;

  private static final int MAX_CONCURRENT_CHANGES = 4;

  /** How long a dry run can be confirmed: 10 min. */
  private static final Duration DRY_RUN_VALIDITY = Duration.ofMinutes(10);

  /** How long closing waits for an interrupted change to stop cleanly: 1 min. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(1);

  private final Runnable afterChange;
  private final ExecutorService threads =
      Threads.newPool("bowline-console-change", MAX_CONCURRENT_CHANGES, SHUTDOWN_TIMEOUT);
  private final Semaphore concurrencyPermits = new Semaphore(MAX_CONCURRENT_CHANGES);
  private final Map<String, ProposedChange> changesById = new BoundedMap<>(MAX_KEPT_CHANGES);

  /** A change that an operator has proposed. Its result is null until the plan is confirmed. */
  private record ProposedChange(
      String operatorName,
      ConsoleLink backLink,
      @Nullable Map<String, Object> form,
      CompletableFuture<AsyncQueryCache.Answer<ChangePlan>> plan,
      @Nullable CompletableFuture<AsyncQueryCache.Answer<ChangeResult>> result) {}

  OperatorChangeWorkflow(Runnable afterChange) {
    this.afterChange = afterChange;
  }

  /**
   * Starts the dry run, and returns the page of the change.
   *
   * @param form is shown again if the change fails, is refused, or finds no message
   */
  synchronized ConsoleLink startDryRun(
      ChangePlan.Request request, String operatorName, @Nullable Map<String, Object> form) {
    String id = ConsoleAccessGuard.randomSecret();
    changesById.put(
        id,
        new ProposedChange(
            operatorName,
            request.backLink(),
            form,
            startInBackground(() -> request.dryRun().run(operatorName)),
            null));
    return linkToChange(id);
  }

  /**
   * Starts the confirmed change unless it has already been started, and returns the link to its
   * page.
   */
  synchronized ConsoleLink startConfirmedChange(
      HttpRequestParameters parameters, String operatorName) {
    String id = parameters.required("change");
    ProposedChange change = requireChange(id);
    if (!change.operatorName.equals(operatorName)) {
      throw new Refusal(
          403, "This change would be logged under another user's name. Start your own dry run.");
    }
    if (change.result != null) { // as after a double click, so the first result is shown too
      return linkToChange(id).withParameter("repeated", "true");
    }
    AsyncQueryCache.Answer<ChangePlan> answer = change.plan.getNow(null);
    ChangePlan plan = answer == null ? null : answer.value();
    Supplier<ChangeResult> action = plan == null ? null : plan.applyChange();
    if (answer == null || action == null) {
      throw new Refusal(409, "The dry run has found nothing that could be confirmed.");
    }
    if (answer.answeredAt().plus(DRY_RUN_VALIDITY).isBefore(Instant.now())) {
      throw new Refusal(409, "The dry run is older than 10 min. Nothing was changed: start again.");
    }
    CompletableFuture<AsyncQueryCache.Answer<ChangeResult>> result =
        startInBackground(action).whenComplete((_, _) -> afterChange.run());
    changesById.remove(id); // removed first, so that the change counts as the newest
    changesById.put(
        id, new ProposedChange(operatorName, change.backLink, change.form, change.plan, result));
    return linkToChange(id);
  }

  private <T> CompletableFuture<AsyncQueryCache.Answer<T>> startInBackground(Supplier<T> work) {
    if (!concurrencyPermits.tryAcquire()) {
      throw new Refusal(
          503,
          "%d changes or dry runs are running. Try again later.".formatted(MAX_CONCURRENT_CHANGES));
    }
    return AsyncQueryCache.Answer.computeAsync(work, threads, concurrencyPermits);
  }

  private static ConsoleLink linkToChange(String id) {
    return new ConsoleLink("/change").withParameter("change", id);
  }

  /** The form with which this operator has proposed a change; null if there is none. */
  synchronized @Nullable Map<String, Object> formOf(
      HttpRequestParameters parameters, String operatorName) {
    ProposedChange change = changesById.get(String.valueOf(parameters.optional("change")));
    return change == null || !change.operatorName.equals(operatorName) ? null : change.form;
  }

  private synchronized ProposedChange requireChange(String id) {
    ProposedChange change = changesById.get(id);
    if (change == null) {
      throw new Refusal(
          404,
          "Only the last %d changes are kept. The log has all that were made."
              .formatted(MAX_KEPT_CHANGES));
    }
    return change;
  }

  PageView view(PageContext page) {
    String id = page.parameters.required("change");
    ProposedChange change = requireChange(id);
    Map<String, Object> model =
        PageView.model(
            "back",
            change.backLink,
            "who",
            PageFormatter.formatName(change.operatorName),
            "repeated",
            change.result != null && page.parameters.optional("repeated") != null);
    AsyncQueryCache.Answer<?> answer =
        (change.result == null
                ? page.awaitUntilDeadline(change.plan)
                : page.awaitUntilDeadline(change.result))
            .orElse(null);
    String title;
    if (answer == null) {
      page.markLoading();
      title = change.result == null ? "Counting the messages" : "Making the change";
    } else if (answer.value() instanceof ChangePlan plan) {
      title = plan.applyChange() == null ? "Nothing to change" : plan.actionLabel() + "?";
      model.putAll(
          PageView.model(
              "plan",
              planModel(page, plan, id),
              "form",
              plan.applyChange() == null ? change.form : null));
    } else if (answer.value() instanceof ChangeResult result) {
      title =
          Objects.requireNonNullElse(
              result.setback(), result.warnings().isEmpty() ? "Done" : "Done, with warnings");
      model.put(
          "result",
          PageView.model(
              "summary",
              page.formatter.formatLine(result.summary()),
              "level",
              result.setback() == null ? "good" : "bad",
              "warnings",
              page.formatter.formatEachLine(result.warnings())));
    } else {
      boolean wasAttempted = change.result != null && !(answer.failure() instanceof RepairRefused);
      title = wasAttempted ? "The change failed" : "Nothing was changed";
      model.put("failure", page.formatter.formatFailure(Objects.requireNonNull(answer.failure())));
      model.putAll(PageView.model("attempted", wasAttempted, "form", change.form));
    }
    return new PageView("change", title, model);
  }

  private static Map<String, Object> planModel(PageContext page, ChangePlan plan, String id) {
    byte[] body = plan.correctedBody();
    return PageView.model(
        "effect", page.formatter.formatMultiline(plan.effectDescription()),
        "warnings", page.formatter.formatEachLine(plan.warnings()),
        "corrected", body == null ? null : page.formatter.messageModel(Map.of(), body),
        "destroys", plan.irreversible(),
        "confirm",
            plan.applyChange() == null
                ? null
                : new ConsoleLink("/confirm").withParameter("change", id));
  }

  /** Interrupts running changes, which then stop without losing a message. */
  @Override
  public void close() {
    threads.shutdownNow();
    try {
      var _ = threads.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
