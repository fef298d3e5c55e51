// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.ChangeResult;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.ReleaseOutboxKey;
import io.bowline.cli.repair.ReleaseOutboxKey.Action;
import io.bowline.cli.repair.ReleaseOutboxKey.Correct;
import io.bowline.cli.repair.ReleaseOutboxKey.Drop;
import io.bowline.cli.repair.ReleaseOutboxKey.Retry;
import io.bowline.outbox.Parked;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Shows the releases of a parked key of an outbox. Thread-safe. */
record OutboxActions(ConsoleStores stores) {
  ChangePlan.Request retryRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Retry());
  }

  ChangePlan.Request dropRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Drop(parameters.requiredAllowingBlank("id")));
  }

  /** A body that the page cannot show can be replaced or kept. */
  ChangePlan.Request correctRequest(HttpRequestParameters parameters) {
    String header = parameters.optional("header");
    String removed = parameters.optional("without");
    if (header != null && header.indexOf('=') < 1) {
      throw new Refusal(400, "Write the header as NAME=VALUE.");
    }
    boolean keepsBody = parameters.optional("body") == null && (header != null || removed != null);
    return toRequest(
        parameters,
        new Correct(
            parameters.requiredAllowingBlank("id"),
            keepsBody ? null : parameters.editedBody(),
            header == null ? Map.of() : Map.of(header.split("=", 2)[0], header.split("=", 2)[1]),
            Stream.ofNullable(removed).toList()));
  }

  private ChangePlan.Request toRequest(HttpRequestParameters parameters, Action action) {
    NamedOutbox outbox = stores.outboxSelectedBy(parameters);
    ReleaseOutboxKey change = new ReleaseOutboxKey(outbox, "\"Source of the key numbers\"");
    String token = parameters.required("parked");
    String source = parameters.optional("source");
    return new ChangePlan.Request(
        new ConsoleLink("/outbox"),
        who -> show(change, change.plan(outbox.parked(token), action, source), who));
  }

  private static ChangePlan show(ReleaseOutboxKey change, ReleaseOutboxKey.Plan plan, String who) {
    Function<String, Supplier<ChangeResult>> applyAndSay =
        done ->
            () -> {
              change.apply(plan, who);
              return change.awaitOutcome(List.of(plan.key().token())).after(done);
            };
    String id = PageFormatter.formatName(plan.key().messageId());
    return switch (plan.action()) {
      case Retry _ ->
          showRetry(change.outbox(), plan.key(), applyAndSay.apply("The key is released."));
      case Drop _ ->
          ChangePlan.of(
                  "Drop",
                  1,
                  "Message %s is deleted: no group receives it, although its change is committed. The later messages of its key are sent."
                      .formatted(id),
                  applyAndSay.apply("1 message dropped."))
              .asIrreversible();
      case Correct correct ->
          ChangePlan.of(
                  "Correct and send",
                  1,
                  "Message %s is sent %s, and then the later messages of its key."
                      .formatted(id, describe(correct)),
                  applyAndSay.apply("1 message corrected."))
              .withBody(correct.body());
    };
  }

  /** A key that was parked by hand may have no message, and must still be released. */
  private static ChangePlan showRetry(
      NamedOutbox outbox, Parked key, Supplier<ChangeResult> apply) {
    NamedOutbox.Messages messages = outbox.messages(key);
    return new ChangePlan(
        (messages.complete() ? "Retry " : "Retry at least ")
            + PageFormatter.formatCount(messages.first().size(), "message"),
        "Key %s of topic %s is released: a relay sends its messages in their order."
            .formatted(PageFormatter.formatName(key.key()), PageFormatter.formatName(key.topic())),
        key.held() ? List.of("It was parked by hand: " + key.reason()) : List.of(),
        null,
        false,
        apply);
  }

  private static String describe(Correct correct) {
    StringBuilder text =
        new StringBuilder(correct.body() == null ? "with its own body" : "with this body");
    correct
        .headers()
        .entrySet()
        .forEach(header -> text.append(", with the header ").append(header));
    correct.removedHeaders().forEach(name -> text.append(", without the header ").append(name));
    return PageFormatter.formatName(text.toString());
  }
}
