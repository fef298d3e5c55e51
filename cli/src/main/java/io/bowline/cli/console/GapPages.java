// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GapFacts;
import io.bowline.cli.repair.Operator;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.Unchecked;
import io.bowline.engine.UserText;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.ResentGaps;
import io.bowline.jdbc.Resent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** The page and the changes of gaps. Thread-safe. */
final class GapPages {
  private static final int MAX_GAPS = 100;

  private final Stores stores;
  private final Monitor monitor;
  private final OutboxPages outboxes;

  /** The open gaps of a group whose members use this store. */
  private record OfGroup(Stores.Opened store, Group group, GapFacts facts) {
    List<Gap> gaps() {
      return facts.missing();
    }
  }

  GapPages(Stores stores, Monitor monitor, OutboxPages outboxes) {
    this.stores = stores;
    this.monitor = monitor;
    this.outboxes = outboxes;
  }

  private List<OfGroup> readAllGaps(Page page) {
    List<OfGroup> all = new ArrayList<>();
    for (Stores.Opened store : stores.all()) {
      List<Group> groups = monitor.topology(page).groups();
      Supplier<List<OfGroup>> question =
          () -> store.store().gaps(saved -> readGapsOfStore(store, saved, groups));
      page.read(store.backend(), List.of("gaps", groups), Page.DEFAULT_CACHE_TIME, question)
          .ifPresent(all::addAll);
    }
    return all;
  }

  private static List<OfGroup> readGapsOfStore(
      Stores.Opened store, GapStore saved, List<Group> groups) {
    return groups.stream()
        .map(group -> new OfGroup(store, group, GapFacts.read(saved, group.topic(), group.name())))
        .filter(one -> one.facts.isKnown())
        .toList();
  }

  Map<String, Object> overviewTile(Page page) {
    Tile tile = new Tile(page);
    List<OfGroup> all = readAllGaps(page);
    List<Gap> gaps = all.stream().flatMap(one -> one.gaps().stream()).toList();
    long reported = gaps.stream().filter(GapPages::isReported).count();
    int without = groupsWithoutStore(page, all).size();
    String checked =
        Shown.formatCount(all.size(), "group")
            + " checked"
            + (without == 0 ? "" : ", " + without + " not");
    return all.isEmpty()
        ? tile.unknownCountModel("Gaps", "/gaps", "no gap store")
        : tile.problemCountModel("Gaps", "/gaps", reported, checked);
  }

  private List<Group> groupsWithoutStore(Page page, List<OfGroup> checked) {
    List<Group> rest = new ArrayList<>(monitor.topology(page).groups());
    checked.forEach(one -> rest.remove(one.group));
    return rest;
  }

  private static boolean isReported(Gap gap) {
    return gap.state() == Gap.State.GAP;
  }

  View indexView(Page page) {
    page.enableAutoRefresh();
    List<OfGroup> all = readAllGaps(page);
    List<Map<String, Object>> sources =
        all.stream().allMatch(one -> one.gaps().isEmpty())
            ? List.of()
            : outboxes.readAllOutboxes(page).stream()
                .filter(one -> one.store().isSql())
                .map(
                    one ->
                        View.model(
                            "value",
                            one.store().index() + ":" + one.name(),
                            "name",
                            Shown.formatName(one.name()),
                            "place",
                            one.store().backend().name()))
                .toList();
    return new View(
        "gaps",
        "Gaps",
        View.model(
            "groups",
            all.stream().map(GapPages::groupModel).toList(),
            "limit",
            all.isEmpty() ? null : GapFacts.COVERAGE_NOTICE,
            "others",
            all.isEmpty()
                ? List.of()
                : groupsWithoutStore(page, all).stream().map(group -> group.toModel()).toList(),
            "outboxes",
            sources,
            "resendable",
            !sources.isEmpty()));
  }

  private static Map<String, Object> groupModel(OfGroup one) {
    return one.group.toModel(
        "unchecked",
        one.facts.unchecked().stream().map(Unchecked::toString).toList(),
        "cut",
        one.gaps().size() > MAX_GAPS
            ? MAX_GAPS + " of " + Shown.formatNumber(one.gaps().size())
            : null,
        "gaps",
        one.gaps().stream().limit(MAX_GAPS).map(gap -> gapRow(one, gap)).toList());
  }

  private static Map<String, Object> gapRow(OfGroup of, Gap gap) {
    Function<String, Link> link =
        path ->
            of.group
                .link(path)
                .withParameter("store", of.store.index())
                .withParameter("gap", ReportedGaps.id(gap));
    boolean numbered = gap.cause() == Gap.Cause.UNKNOWN;
    return View.model(
        "id",
        ReportedGaps.id(gap),
        "reported",
        isReported(gap),
        "count",
        describeMessageCount(gap),
        "source",
        Shown.formatName(gap.source()),
        "lane",
        gap.lane(),
        "numbers",
        numbered && gap.from() > 0 ? gap.from() + " to " + gap.to() : null,
        "since",
        Shown.timeModel(gap.since()),
        "resent",
        of.facts.resent().lastResentAt(gap).map(Shown::timeModel).orElse(null),
        "keys",
        gap.keys().stream().map(numbers -> Shown.formatName(numbers.toString())).toList(),
        "unnamed",
        !ReportedGaps.namesAll(gap),
        "resend",
        numbered ? link.apply("/gaps/resend") : null,
        "dismiss",
        link.apply("/gaps/dismiss"));
  }

  private static String describeMessageCount(Gap gap) {
    if (gap.cause() != Gap.Cause.UNKNOWN) {
      return gap.to() == 0
          ? "an unknown number of messages"
          : "up to " + Shown.formatCount(gap.to(), "message");
    }
    long ofKeys = gap.keys().stream().mapToLong(key -> key.to() - key.from() + 1).sum();
    return Shown.formatCount(gap.from() == 0 ? ofKeys : gap.to() - gap.from() + 1, "message");
  }

  /**
   * Returns a supplier that reads the requested gap anew each time, and fails if the gap has
   * changed.
   */
  private Supplier<Gap> currentGapReader(Parameters given) {
    Store store = stores.selectedBy(given).store();
    Group group = Group.of(given);
    List<String> id = List.of(given.required("gap"));
    return () ->
        store.gaps(saved -> ReportedGaps.chosen(saved, group.topic(), group.name(), id).get(0));
  }

  Plan.Request dismissRequest(Parameters given) {
    Store store = stores.selectedBy(given).store();
    Supplier<Gap> current = currentGapReader(given);
    String reason = given.required("reason");
    return new Plan.Request(
        new Link("/gaps"),
        who -> {
          Gap gap = current.get();
          Supplier<Plan.Result> change =
              () -> {
                if (!store.gaps(saved -> saved.dismiss(current.get(), who, reason))) {
                  throw new IllegalStateException("The gap has changed since the dry run");
                }
                return Plan.Result.of(
                    "The gap is dismissed. Running members follow within about 10 s.");
              };
          String effect =
              "Group %s no longer reports them as lost. Nothing is sent again."
                  .formatted(Shown.formatName(gap.group()));
          return new Plan(
              "Dismiss the gap of " + describeMessageCount(gap),
              effect,
              List.of(),
              null,
              true,
              change);
        });
  }

  Plan.Request resendRequest(Parameters given) {
    Supplier<Gap> current = currentGapReader(given);
    String outbox = given.required("outbox");
    OutboxRepair repair =
        stores.databases().stream()
            .filter(store -> outbox.startsWith(store.index() + ":"))
            .findFirst()
            .map(
                store ->
                    new OutboxRepair(
                        store.store().outboxes(), outbox.substring(outbox.indexOf(':') + 1)))
            .orElseThrow(() -> new Refusal(404, "There is no such outbox."));
    Store store = stores.selectedBy(given).store();
    return new Plan.Request(new Link("/gaps"), who -> planResend(repair, store, current, who));
  }

  private static Plan planResend(
      OutboxRepair repair, Store store, Supplier<Gap> current, String who) {
    Gap gap = current.get();
    Supplier<Resent<Gap.KeyNumbers>> dryRun =
        () -> repair.resend(gap, gap.source(), new Operator(who, true));
    Resent<Gap.KeyNumbers> planned = dryRun.get();
    Supplier<Optional<Instant>> resent =
        () ->
            store.gaps(saved -> ResentGaps.read(saved, gap.topic(), gap.group()).lastResentAt(gap));
    Optional<Instant> before = resent.get();
    Supplier<Plan.Result> change =
        () -> {
          if (!current.get().keys().equals(gap.keys())
              || !resent.get().equals(before)
              || !Set.copyOf(planned.resent()).containsAll(dryRun.get().resent())) {
            throw new IllegalStateException("The gap or the outbox has changed since the dry run");
          }
          Resent<Gap.KeyNumbers> done = repair.resend(gap, gap.source(), new Operator(who, false));
          List<String> warnings = resendWarnings(done);
          if (done.missing().isEmpty()) {
            store.gaps(saved -> GapFacts.recordResent(saved, gap)).ifPresent(warnings::add);
          }
          return new Plan.Result(
              Shown.formatCount(done.resent().size(), "message")
                  + " sent again. Dismiss the gap once they are processed.",
              warnings);
        };
    String effect =
        "All groups of topic %s receive them, after newer messages of their keys. The gap stays open."
            .formatted(Shown.formatName(gap.topic()));
    List<String> warnings = resendWarnings(planned);
    before.ifPresent(at -> warnings.add(0, "This gap was already resent at " + at + "."));
    return Plan.of("Resend", planned.resent().size(), effect, change).withWarnings(warnings);
  }

  private static List<String> resendWarnings(Resent<Gap.KeyNumbers> result) {
    List<String> warnings = new ArrayList<>();
    if (!result.waiting().isEmpty()) {
      warnings.add("Still in the outbox: " + Shown.formatCount(result.waiting().size(), "message"));
    }
    if (!result.missing().isEmpty()) {
      warnings.add("The outbox has not kept the numbers " + UserText.formatList(result.missing()));
    }
    return warnings;
  }
}
