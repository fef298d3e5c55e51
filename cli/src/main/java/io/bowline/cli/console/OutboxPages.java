// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.OutboxRelays;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.text.Spans;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Scheduled;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The console pages for outboxes and their parked keys. Thread-safe. */
final class OutboxPages {
  private static final int MAX_OUTBOXES_SHOWN = 50;
  private static final int MAX_PARKED_KEYS_SHOWN = 200;
  private static final int MAX_SCHEDULED_SHOWN = 20;
  private static final int MAX_SCHEDULED_COUNTED = 100_000;
  private static final int MAX_MESSAGES_SHOWN = 5;

  private final ConsoleStores stores;
  private final String proposedKeySequenceSource;

  /**
   * An outbox of a store; the scheduled messages are null if the database has no table for them.
   */
  record OutboxSnapshot(
      ConsoleStores.CachedStore store,
      String name,
      Pending pending,
      List<Parked> parked,
      @Nullable ScheduledSummary scheduled,
      OutboxRelays relays,
      int lanes) {
    /** Whether messages wait, or are due, and no relay runs. */
    boolean isStalled() {
      return relays.noneRuns()
          && (pending.rows() > 0 || (scheduled != null && !scheduled.overdue.isZero()));
    }

    /** Returns why messages may not be sent in time, for an outbox that is not stalled. */
    Optional<String> doubt() {
      if (!relays.anyRuns() && (pending.rows() > 0 || (scheduled != null && scheduled.count > 0))) {
        return Optional.of(relays.noneRuns() ? "no relay" : "relays not known");
      }
      return Stream.of(pending.oldest(), scheduled == null ? Duration.ZERO : scheduled.overdue)
          .max(Duration::compareTo)
          .filter(age -> age.compareTo(OutboxRelayBuilder.DEFAULT_WARN_AFTER) >= 0)
          .map(age -> "waiting for " + Spans.shown(age));
    }
  }

  /** A summary of the scheduled messages of an outbox. */
  record ScheduledSummary(long count, Duration overdue, List<Scheduled> firstMessages) {}

  OutboxPages(ConsoleStores stores, String proposedKeySequenceSource) {
    this.stores = stores;
    this.proposedKeySequenceSource = proposedKeySequenceSource;
  }

  List<OutboxSnapshot> readAllOutboxes(PageContext page) {
    List<OutboxSnapshot> all = new ArrayList<>();
    for (ConsoleStores.CachedStore store : stores.sqlAndMongoStores()) {
      List<OutboxSnapshot> found =
          page.queryWithCache(
                  store.queryCache(),
                  "outboxes",
                  PageContext.DEFAULT_CACHE_TIME,
                  () -> readOutboxesOfStore(store))
              .orElse(List.of());
      if (found.size() == MAX_OUTBOXES_SHOWN) {
        page.reportIncomplete(
            "Only the first %d outboxes of a store are shown.".formatted(MAX_OUTBOXES_SHOWN));
      }
      all.addAll(found);
    }
    return all;
  }

  private static List<OutboxSnapshot> readOutboxesOfStore(ConsoleStores.CachedStore store) {
    Outboxes outboxes = store.store().outboxes();
    Set<String> names = new TreeSet<>(outboxes.names(MAX_OUTBOXES_SHOWN));
    if (store.isSql()) { // an outbox without a relay may have nothing but scheduled messages
      unlessTableIsMissing(
              () -> OutboxKeys.schedulingOutboxes(store.store().database(), MAX_OUTBOXES_SHOWN))
          .ifPresent(names::addAll);
    }
    return names.stream()
        .limit(MAX_OUTBOXES_SHOWN)
        .map(name -> outboxes.open(name, null))
        .map(one ->
            new OutboxSnapshot(
                store,
                one.name(),
                one.pending(),
                one.parked(MAX_PARKED_KEYS_SHOWN),
                one instanceof JdbcOutbox sql ? readScheduled(sql.scheduling()) : null,
                OutboxRelays.read(outboxes, one.name()),
                one.lanes()))
        .toList();
  }

  private static @Nullable ScheduledSummary readScheduled(JdbcOutbox outbox) {
    return unlessTableIsMissing(() ->
            new ScheduledSummary(
                outbox.countScheduled(MAX_SCHEDULED_COUNTED),
                outbox.overdue(),
                outbox.scheduled(MAX_SCHEDULED_SHOWN)))
        .orElse(null);
  }

  private static <T> Optional<T> unlessTableIsMissing(Supplier<T> query) {
    try {
      return Optional.of(query.get());
    } catch (UnreadableTable failure) {
      if (failure.isMissing()) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    List<OutboxSnapshot> all = readAllOutboxes(page);
    long parked = all.stream().mapToLong(one -> one.pending.parked()).sum();
    List<OutboxSnapshot> stalled = all.stream().filter(OutboxSnapshot::isStalled).toList();
    if (!stalled.isEmpty()) {
      return OverviewTile.of(
          "Outbox",
          "/outbox",
          "No relay",
          "for %s; %s%s"
              .formatted(describeOutboxes(stalled), describeUnsent(stalled), describeParked(all)),
          "bad");
    }
    Optional<OutboxSnapshot> doubtful =
        all.stream().filter(one -> one.doubt().isPresent()).findFirst();
    if (parked == 0 && doubtful.isPresent()) {
      List<OutboxSnapshot> named = List.of(doubtful.get());
      String why = doubtful.get().doubt().orElseThrow() + " in " + describeOutboxes(named);
      return OverviewTile.of("Outbox", "/outbox", describeUnsent(named), why, "warn");
    }
    return all.isEmpty()
        ? tile.unknownCountModel("Parked in outbox", "/outbox", "no outbox")
        : tile.problemCountModel("Parked in outbox", "/outbox", parked, describeUnsent(all));
  }

  private static String describeUnsent(List<OutboxSnapshot> outboxes) {
    long waiting = outboxes.stream().mapToLong(one -> one.pending.rows()).sum();
    return PageFormatter.formatNumber(waiting) + " unsent";
  }

  /** Names the outboxes with parked keys, which need not be those without a relay. */
  private static String describeParked(List<OutboxSnapshot> all) {
    List<OutboxSnapshot> parking = all.stream().filter(one -> one.pending.parked() > 0).toList();
    long parked = parking.stream().mapToLong(one -> one.pending.parked()).sum();
    return parked == 0
        ? ""
        : "; %s parked in %s"
            .formatted(PageFormatter.formatNumber(parked), describeOutboxes(parking));
  }

  /** Names the first of some outboxes, since a tile has little room. */
  private static String describeOutboxes(List<OutboxSnapshot> outboxes) {
    return "outbox "
        + PageFormatter.formatName(outboxes.getFirst().name)
        + (outboxes.size() == 1 ? "" : " and " + (outboxes.size() - 1) + " more");
  }

  PageView indexView(PageContext page) {
    page.enableAutoRefresh();
    return new PageView(
        "outboxes",
        "Outbox",
        PageView.model(
            "outboxes",
            readAllOutboxes(page).stream().map(one -> outboxModel(page, one)).toList()));
  }

  private static Map<String, Object> outboxModel(PageContext page, OutboxSnapshot outbox) {
    Pending pending = outbox.pending;
    return PageView.model(
        "name",
        PageFormatter.formatName(outbox.name),
        "place",
        outbox.store.queryCache().displayAddress(),
        "waiting",
        (pending.rows() < Pending.MOST_COUNTED ? "" : "at least ")
            + PageFormatter.formatCount(pending.rows(), "message"),
        "oldest",
        pending.oldest().toSeconds() == 0 ? null : Spans.shown(pending.oldest()),
        "stalled",
        outbox.isStalled(),
        "doubt",
        outbox.isStalled() ? null : outbox.doubt().orElse(null),
        "relays",
        relaysModel(page, outbox),
        "any",
        !outbox.parked.isEmpty(),
        "cut",
        outbox.parked.size() < pending.parked()
            ? outbox.parked.size() + " of " + PageFormatter.formatNumber(pending.parked())
            : null,
        "parked",
        outbox.parked.stream()
            .map(key -> parkedKeyRow(page, outbox.store, outbox.name, key))
            .toList(),
        "later",
        outbox.scheduled == null || outbox.scheduled.count == 0
            ? null
            : scheduledModel(outbox.scheduled));
  }

  private static Map<String, Object> relaysModel(PageContext page, OutboxSnapshot outbox) {
    OutboxRelays relays = outbox.relays;
    int free = outbox.lanes - relays.leasedLanes();
    return PageView.model(
        "unread",
            relays.unchecked().stream().map(one -> page.formatter.formatLine(one.why())).toList(),
        "none", relays.noneRuns(),
        "free", relays.anyRuns() && free > 0 ? free + " of " + outbox.lanes : null,
        "listed", !relays.all().isEmpty(),
        "rows", relays.all().stream().map(OutboxPages::relayRow).toList());
  }

  /**
   * Builds the row of a relay. The store records only when its lease ends, so the time of its last
   * renewal is estimated with the default lease.
   */
  private static Map<String, Object> relayRow(RelayRegistration relay) {
    Duration silence = OutboxRelayBuilder.DEFAULT_LEASE.minus(relay.leaseLeft());
    return PageView.model(
        "id", PageFormatter.formatName(relay.id()),
        "running", relay.isRunning(),
        "lease", Spans.shown(relay.leaseLeft().abs()),
        "seen", Spans.shown(silence.isNegative() ? Duration.ZERO : silence),
        "lanes", formatRanges(relay.lanes()));
  }

  /** Formats ascending numbers as ranges: {@code 0–7, 12}. */
  private static String formatRanges(List<Integer> numbers) {
    StringBuilder text = new StringBuilder();
    for (int number : numbers) {
      if (!numbers.contains(number - 1)) {
        text.append(text.isEmpty() ? "" : ", ").append(number);
      } else if (!numbers.contains(number + 1)) {
        text.append('–').append(number);
      }
    }
    return text.toString();
  }

  private static Map<String, Object> scheduledModel(ScheduledSummary scheduled) {
    return PageView.model(
        "count",
        (scheduled.count < MAX_SCHEDULED_COUNTED ? "" : "at least ")
            + PageFormatter.formatCount(scheduled.count, "message"),
        "overdue",
        scheduled.overdue.toMinutes() == 0 ? null : Spans.shown(scheduled.overdue),
        "cut",
        scheduled.firstMessages.size() < scheduled.count ? scheduled.firstMessages.size() : null,
        "first",
        scheduled.firstMessages.stream()
            .map(one ->
                PageView.model(
                    "due",
                    PageFormatter.timeModel(one.due()),
                    "id",
                    PageFormatter.formatName(one.messageId()),
                    "topic",
                    PageFormatter.formatName(one.topic()),
                    "key",
                    PageFormatter.formatName(one.key())))
            .toList());
  }

  private static Map<String, Object> parkedKeyRow(
      PageContext page, ConsoleStores.CachedStore store, String outbox, Parked key) {
    return PageView.model(
        "topic", PageFormatter.formatName(key.topic()),
        "key", key.key().isEmpty() ? "(no key)" : PageFormatter.formatName(key.key()),
        "held", key.held(),
        "since", PageFormatter.timeModel(key.since()),
        "reason", page.formatter.formatLine(key.reason()),
        "link", linkToKey("/outbox/key", store.index(), outbox, key.token()));
  }

  static ConsoleLink linkToKey(String path, int store, String outbox, String keyToken) {
    return new ConsoleLink(path)
        .withParameter("store", store)
        .withParameter("outbox", outbox)
        .withParameter("parked", keyToken);
  }

  PageView keyView(PageContext page) {
    ConsoleStores.CachedStore store = stores.selectedBy(page.parameters);
    NamedOutbox outbox = stores.outboxSelectedBy(page.parameters);
    String name = page.parameters.required("outbox");
    String token = page.parameters.required("parked");
    Supplier<Optional<Map<String, Object>>> question =
        () ->
            outbox
                .store()
                .findParked(token)
                .map(key -> keyDetailsModel(page, store, name, outbox, key));
    Optional<Map<String, Object>> found =
        page.queryWithCache(
                store.queryCache(),
                List.of("parked", name, token),
                PageContext.DEFAULT_CACHE_TIME,
                question)
            .flatMap(one -> one);
    return new PageView(
        "parked",
        "Parked in outbox " + PageFormatter.formatName(name),
        PageView.model("found", found.orElse(null)));
  }

  private Map<String, Object> keyDetailsModel(
      PageContext page,
      ConsoleStores.CachedStore store,
      String name,
      NamedOutbox outbox,
      Parked key) {
    NamedOutbox.Messages messages = outbox.messages(key);
    Function<String, ConsoleLink> action =
        path ->
            linkToKey(path, store.index(), name, key.token()).withParameter("id", key.messageId());
    List<Map<String, Object>> first = new ArrayList<>();
    for (Message message : messages.first()) {
      boolean isRefused = message.id().equals(Optional.of(key.messageId()));
      if (isRefused || first.size() < MAX_MESSAGES_SHOWN) {
        Map<String, Object> model = page.formatter.messageModel(message.headers(), message.body());
        model.put("id", PageFormatter.formatName(message.id().orElse(null)));
        if (isRefused) {
          model.put("change", action.apply("/outbox/correct"));
        }
        first.add(model);
      }
    }
    Map<String, Object> model = parkedKeyRow(page, store, name, key);
    model.putAll(
        PageView.model(
            "messages",
            (messages.complete() ? "" : "at least ")
                + PageFormatter.formatNumber(messages.first().size()),
            "first",
            first,
            "more",
            !messages.complete() || first.size() < messages.first().size(),
            "numbered",
            !outbox.canContinueKeyNumbers(key, null),
            "source",
            proposedKeySequenceSource,
            "retry",
            action.apply("/outbox/retry"),
            "drop",
            key.messageId().isEmpty() ? null : action.apply("/outbox/drop")));
    return model;
  }
}
