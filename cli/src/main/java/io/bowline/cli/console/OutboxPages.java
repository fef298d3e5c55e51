// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.Operator;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.text.Spans;
import io.bowline.engine.UnreadableTable;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Scheduled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The pages and changes of outboxes. Thread-safe. */
final class OutboxPages {
  private static final int MAX_OUTBOXES = 50;
  private static final int MAX_PARKED = 200;
  private static final int MAX_SCHEDULED = 20;
  private static final int MAX_COUNTED = 100_000;
  private static final int MAX_MESSAGES = 5;

  private final Stores stores;
  private final String proposedSource;

  /**
   * An outbox of a store; the scheduled messages are null if the database has no table for them.
   */
  record Outbox(
      Stores.Opened store,
      String name,
      Pending pending,
      List<Parked> parked,
      @Nullable Later later) {}

  /** A summary of the scheduled messages of an outbox. */
  record Later(long count, Duration overdue, List<Scheduled> first) {}

  OutboxPages(Stores stores, String proposedSource) {
    this.stores = stores;
    this.proposedSource = proposedSource;
  }

  List<Outbox> read(Page page) {
    List<Outbox> all = new ArrayList<>();
    for (Stores.Opened store : stores.databases()) {
      List<Outbox> found =
          page.read(store.backend(), "outboxes", Page.FRESH, () -> read(store)).orElse(List.of());
      if (found.size() == MAX_OUTBOXES) {
        page.incomplete("Only the first %d outboxes of a store are shown.".formatted(MAX_OUTBOXES));
      }
      all.addAll(found);
    }
    return all;
  }

  private static List<Outbox> read(Stores.Opened store) {
    Outboxes outboxes = store.store().outboxes();
    return outboxes.names(MAX_OUTBOXES).stream()
        .map(name -> outboxes.open(name, null))
        .map(
            one ->
                new Outbox(
                    store,
                    one.name(),
                    one.pending(),
                    one.parked(MAX_PARKED),
                    one instanceof JdbcOutbox sql ? later(sql.scheduling()) : null))
        .toList();
  }

  private static @Nullable Later later(JdbcOutbox outbox) {
    try {
      return new Later(
          outbox.countScheduled(MAX_COUNTED), outbox.overdue(), outbox.scheduled(MAX_SCHEDULED));
    } catch (UnreadableTable failure) {
      if (failure.isMissing()) {
        return null;
      }
      throw failure;
    }
  }

  Map<String, Object> tile(Page page) {
    Tile tile = new Tile(page);
    List<Outbox> all = read(page);
    long parked = all.stream().mapToLong(one -> one.pending.parked()).sum();
    long waiting = all.stream().mapToLong(one -> one.pending.rows()).sum();
    return all.isEmpty()
        ? tile.unknown("Parked in outbox", "/outbox", "no outbox")
        : tile.problems("Parked in outbox", "/outbox", parked, Shown.number(waiting) + " unsent");
  }

  View index(Page page) {
    page.live();
    return new View(
        "outboxes",
        "Outbox",
        View.model("outboxes", read(page).stream().map(one -> outbox(page, one)).toList()));
  }

  private static Map<String, Object> outbox(Page page, Outbox one) {
    Pending pending = one.pending;
    return View.model(
        "name",
        Shown.name(one.name),
        "place",
        one.store.backend().name(),
        "waiting",
        (pending.rows() < Pending.MOST_COUNTED ? "" : "at least ")
            + Shown.count(pending.rows(), "message"),
        "oldest",
        pending.oldest().toSeconds() == 0 ? null : Spans.shown(pending.oldest()),
        "any",
        !one.parked.isEmpty(),
        "cut",
        one.parked.size() < pending.parked()
            ? one.parked.size() + " of " + Shown.number(pending.parked())
            : null,
        "parked",
        one.parked.stream().map(key -> row(page, one.store, one.name, key)).toList(),
        "later",
        one.later == null || one.later.count == 0 ? null : scheduled(one.later));
  }

  private static Map<String, Object> scheduled(Later later) {
    return View.model(
        "count",
        (later.count < MAX_COUNTED ? "" : "at least ") + Shown.count(later.count, "message"),
        "overdue",
        later.overdue.toMinutes() == 0 ? null : Spans.shown(later.overdue),
        "cut",
        later.first.size() < later.count ? later.first.size() : null,
        "first",
        later.first.stream()
            .map(
                one ->
                    View.model(
                        "due",
                        Shown.time(one.due()),
                        "id",
                        Shown.name(one.messageId()),
                        "topic",
                        Shown.name(one.topic()),
                        "key",
                        Shown.name(one.key())))
            .toList());
  }

  private static Map<String, Object> row(
      Page page, Stores.Opened store, String outbox, Parked key) {
    return View.model(
        "topic", Shown.name(key.topic()),
        "key", key.key().isEmpty() ? "(no key)" : Shown.name(key.key()),
        "held", key.held(),
        "since", Shown.time(key.since()),
        "reason", page.shown.text(key.reason()),
        "link", link("/outbox/key", store, outbox, key));
  }

  private static Link link(String path, Stores.Opened store, String outbox, Parked key) {
    return new Link(path)
        .with("store", store.index())
        .with("outbox", outbox)
        .with("parked", key.token());
  }

  private OutboxRepair repair(Parameters given) {
    return new OutboxRepair(stores.of(given).store().outboxes(), given.required("outbox"));
  }

  View key(Page page) {
    Stores.Opened store = stores.of(page.parameters);
    OutboxRepair repair = repair(page.parameters);
    String name = page.parameters.required("outbox");
    String token = page.parameters.required("parked");
    Supplier<Optional<Map<String, Object>>> question =
        () -> repair.store().findParked(token).map(key -> details(page, store, name, repair, key));
    Optional<Map<String, Object>> found =
        page.read(store.backend(), List.of("parked", name, token), Page.FRESH, question)
            .flatMap(one -> one);
    return new View(
        "parked", "Parked in outbox " + Shown.name(name), View.model("found", found.orElse(null)));
  }

  private Map<String, Object> details(
      Page page, Stores.Opened store, String name, OutboxRepair repair, Parked key) {
    OutboxRepair.Messages messages = repair.messages(key);
    Function<String, Link> action =
        path -> link(path, store, name, key).with("id", key.messageId());
    List<Map<String, Object>> first = new ArrayList<>();
    for (Message message : messages.first().stream().limit(MAX_MESSAGES).toList()) {
      Map<String, Object> model = page.shown.message(message.headers(), message.body());
      model.put("id", Shown.name(message.id().orElse(null)));
      if (message.id().equals(Optional.of(key.messageId()))) {
        model.put("correct", action.apply("/outbox/correct"));
      }
      first.add(model);
    }
    Map<String, Object> model = row(page, store, name, key);
    model.putAll(
        View.model(
            "messages",
            (messages.complete() ? "" : "at least ") + Shown.number(messages.first().size()),
            "first",
            first,
            "more",
            !messages.complete() || first.size() < messages.first().size(),
            "numbered",
            repair.needsSource(key),
            "source",
            proposedSource,
            "retry",
            action.apply("/outbox/retry"),
            "drop",
            key.messageId().isEmpty() ? null : action.apply("/outbox/drop")));
    return model;
  }

  Plan.Request retry(Parameters given) {
    OutboxRepair repair = repair(given);
    String token = given.required("parked");
    String source = given.optional("source");
    return request(
        who -> {
          Parked key = repair.parked(token);
          repair.retry(key, source, new Operator(who, true));
          OutboxRepair.Messages messages = repair.messages(key);
          Supplier<Plan.Result> change =
              () ->
                  released(
                      isAsShown(repair, key) && repair.retry(key, source, new Operator(who, false)),
                      "The key is released.");
          String effect =
              "Key %s of topic %s is released: a relay sends its messages in their order."
                  .formatted(Shown.name(key.key()), Shown.name(key.topic()));
          // A key that was parked by hand may have no message, and must still be released.
          String action =
              "Retry "
                  + (messages.complete() ? "" : "at least ")
                  + Shown.count(messages.first().size(), "message");
          List<String> warnings =
              key.held() ? List.of("It was parked by hand: " + key.reason()) : List.of();
          return new Plan(action, effect, warnings, null, false, change);
        });
  }

  Plan.Request drop(Parameters given) {
    OutboxRepair repair = repair(given);
    String token = given.required("parked");
    String id = given.any("id");
    String effect =
        "Message %s is deleted: no group receives it, although its change is committed. The later messages of its key are sent."
            .formatted(Shown.name(id));
    return request(
        who -> {
          Parked key = repair.refused(token, id);
          OutboxStore outbox = repair.numberedStore(key, given.optional("source"));
          return Plan.of(
                  "Drop",
                  1,
                  effect,
                  () ->
                      released(
                          isAsShown(repair, key) && outbox.drop(token, id, who),
                          "1 message dropped."))
              .destroying();
        });
  }

  Plan.Request correct(Parameters given) {
    OutboxRepair repair = repair(given);
    String token = given.required("parked");
    String id = given.any("id");
    byte[] body = given.body();
    String effect =
        "Message %s is sent with this body, and then the later messages of its key."
            .formatted(Shown.name(id));
    return request(
        who -> {
          Parked key = repair.refused(token, id);
          OutboxStore outbox = repair.numberedStore(key, given.optional("source"));
          Message corrected = repair.messages(key).withId(id).body(body);
          return Plan.of(
                  "Correct and send",
                  1,
                  effect,
                  () ->
                      released(
                          isAsShown(repair, key) && outbox.correct(token, corrected, who),
                          "1 message corrected."))
              .body(body);
        });
  }

  /** False if the key was parked again since the dry run, even for the same message. */
  private static boolean isAsShown(OutboxRepair repair, Parked key) {
    return repair.parked(key.token()).equals(key);
  }

  private static Plan.Request request(Plan.DryRun dryRun) {
    return new Plan.Request(new Link("/outbox"), dryRun);
  }

  private static Plan.Result released(boolean done, String summary) {
    if (!done) {
      throw new IllegalStateException("The key has changed since the dry run: look at it again");
    }
    return Plan.Result.of(summary);
  }
}
