// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.Threads;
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
 * server, so a confirmation cannot widen it, and a repeated one changes nothing. Thread-safe.
 */
final class Changes implements AutoCloseable {
  /**
   * The most changes that are remembered. Older ones are forgotten, since a plan holds the ids of
   * its messages.
   */
  private static final int MAX_KEPT = 32;

  private static final int MAX_RUNNING = 4;

  /** How long a dry run can be confirmed: 10 min. */
  private static final Duration VALID = Duration.ofMinutes(10);

  /** How long an interrupted change may take to end in order: 1 min. */
  private static final Duration ENDING = Duration.ofMinutes(1);

  private final Runnable afterChange;
  private final ExecutorService threads =
      Threads.pool("bowline-console-change", MAX_RUNNING, ENDING);
  private final Semaphore room = new Semaphore(MAX_RUNNING);
  private final Map<String, Change> kept = new BoundedMap<>(MAX_KEPT);

  /** A change that an operator has proposed. Its result is null until the plan is confirmed. */
  private record Change(
      String who,
      Link back,
      CompletableFuture<Backend.Answer<Plan>> plan,
      @Nullable CompletableFuture<Backend.Answer<Plan.Result>> result) {}

  Changes(Runnable afterChange) {
    this.afterChange = afterChange;
  }

  /** Starts the dry run, and returns the page of the change. */
  synchronized Link propose(Plan.Request request, String who) {
    String id = Guard.secret();
    kept.put(id, new Change(who, request.back(), start(() -> request.dryRun().run(who)), null));
    return link(id);
  }

  /** Starts the change unless that was done before, and returns its page. */
  synchronized Link confirm(Parameters parameters, String who) {
    String id = parameters.required("change");
    Change change = find(id);
    if (!change.who.equals(who)) {
      throw new Refusal(
          403, "This change would be logged under another user's name. Start your own dry run.");
    }
    if (change.result == null) {
      Backend.Answer<Plan> answer = change.plan.getNow(null);
      Plan plan = answer == null ? null : answer.value();
      Supplier<Plan.Result> action = plan == null ? null : plan.change();
      if (answer == null || action == null) {
        throw new Refusal(409, "The dry run has found nothing that could be confirmed.");
      }
      if (answer.at().plus(VALID).isBefore(Instant.now())) {
        throw new Refusal(
            409, "The dry run is older than 10 min. Nothing was changed: start again.");
      }
      CompletableFuture<Backend.Answer<Plan.Result>> result =
          start(action).whenComplete((done, never) -> afterChange.run());
      kept.remove(id); // removed first, so that the change counts as the newest
      kept.put(id, new Change(who, change.back, change.plan, result));
    }
    return link(id);
  }

  private <T> CompletableFuture<Backend.Answer<T>> start(Supplier<T> work) {
    if (!room.tryAcquire()) {
      throw new Refusal(
          503, "%d changes or dry runs are running. Try again later.".formatted(MAX_RUNNING));
    }
    return Backend.Answer.of(work, threads, room);
  }

  private static Link link(String id) {
    return new Link("/change").with("change", id);
  }

  private synchronized Change find(String id) {
    Change change = kept.get(id);
    if (change == null) {
      throw new Refusal(
          404,
          "Only the last %d changes are kept. The log has all that were made.".formatted(MAX_KEPT));
    }
    return change;
  }

  View view(Page page) {
    String id = page.parameters.required("change");
    Change change = find(id);
    Map<String, Object> model = View.model("back", change.back, "who", Shown.name(change.who));
    Backend.Answer<?> answer =
        (change.result == null ? page.await(change.plan) : page.await(change.result)).orElse(null);
    String title;
    if (answer == null) {
      page.loading();
      title = change.result == null ? "Counting the messages" : "Making the change";
    } else if (answer.value() instanceof Plan plan) {
      title = plan.change() == null ? "Nothing to change" : plan.action() + "?";
      model.put("plan", model(page, plan, id));
    } else if (answer.value() instanceof Plan.Result result) {
      title = result.warnings().isEmpty() ? "Done" : "Done, with warnings";
      model.put(
          "result",
          View.model("summary", result.summary(), "warnings", page.shown.texts(result.warnings())));
    } else {
      title = change.result == null ? "Nothing was changed" : "The change failed";
      model.put("failure", page.shown.failure(Objects.requireNonNull(answer.failure())));
      model.put("attempted", change.result != null);
    }
    return new View("change", title, model);
  }

  private static Map<String, Object> model(Page page, Plan plan, String id) {
    byte[] body = plan.body();
    return View.model(
        "effect", page.shown.lines(plan.effect()),
        "warnings", page.shown.texts(plan.warnings()),
        "corrected", body == null ? null : page.shown.message(Map.of(), body),
        "destroys", plan.destroys(),
        "confirm", plan.change() == null ? null : new Link("/confirm").with("change", id));
  }

  /** Interrupts running changes, which then stop without losing a message. */
  @Override
  public void close() {
    threads.shutdownNow();
    try {
      var unused = threads.awaitTermination(ENDING.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException again) {
      Thread.currentThread().interrupt();
    }
  }
}
