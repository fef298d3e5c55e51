// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.GapOutboxFinder.Choice;
import io.bowline.cli.repair.GroupGapSnapshot;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.repair.engine.RepairRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** The console page that lists gaps. Thread-safe. */
final class GapPages {
  private static final int MAX_GAPS_SHOWN = 100;

  private final LazyBrokerConnection broker;
  private final ConsoleStores stores;
  private final ConsoleBacklogPoller monitor;
  private final OutboxPages outboxes;
  private final GapOutboxFinder outboxFinder;
  private final boolean allowsChanges;

  /** The open gaps of a group whose members use this store. */
  private record GroupGaps(
      ConsoleStores.CachedStore store, ConsoleTopicGroup group, GroupGapSnapshot facts) {
    List<Gap> gaps() {
      return facts.openGaps();
    }
  }

  GapPages(
      LazyBrokerConnection broker,
      ConsoleStores stores,
      ConsoleBacklogPoller monitor,
      OutboxPages outboxes,
      boolean allowsChanges) {
    this.outboxFinder = new GapOutboxFinder(stores);
    this.allowsChanges = allowsChanges;
    this.broker = broker;
    this.stores = stores;
    this.monitor = monitor;
    this.outboxes = outboxes;
  }

  private List<GroupGaps> readAllGaps(PageContext page) {
    List<GroupGaps> all = new ArrayList<>();
    for (ConsoleStores.CachedStore store : stores.all()) {
      ConsoleTopology topology = monitor.awaitTopology(page);
      List<ConsoleTopicGroup> groups =
          topology.groups().stream().flatMap(topology::namesInStores).distinct().toList();
      Supplier<List<GroupGaps>> question =
          () -> store.store().gaps(saved -> readGapsOfStore(store, saved, groups));
      page.queryWithCache(
              store.queryCache(), List.of("gaps", groups), PageContext.DEFAULT_CACHE_TIME, question)
          .ifPresent(all::addAll);
    }
    return all;
  }

  private static List<GroupGaps> readGapsOfStore(
      ConsoleStores.CachedStore store, GapStore gapStore, List<ConsoleTopicGroup> groups) {
    return groups.stream()
        .map(group ->
            new GroupGaps(
                store, group, GroupGapSnapshot.read(gapStore, group.topic(), group.groupName())))
        .filter(one -> one.facts.isGroupInStore())
        .toList();
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    List<GroupGaps> all = readAllGaps(page);
    long reported = all.stream().mapToLong(one -> countUnrepaired(page, one)).sum();
    int without = groupsWithoutStore(page, all).size();
    String checked =
        PageFormatter.formatCount(all.size(), "group")
            + " checked"
            + (without == 0 ? "" : ", " + without + " not");
    return all.isEmpty()
        ? tile.unknownCountModel("Gaps", "/gaps", "no gap store")
        : tile.problemCountModel("Gaps", "/gaps", reported, checked);
  }

  private long countUnrepaired(PageContext page, GroupGaps group) {
    GapVerdicts verdicts = readVerdicts(page, group).orElse(GapVerdicts.NONE);
    return group.gaps().stream()
        .filter(gap -> isReportedAsLost(gap) && !verdicts.isSettled(gap))
        .count();
  }

  /** Empty while the verdicts are being read. */
  private Optional<GapVerdicts> readVerdicts(PageContext page, GroupGaps group) {
    List<Gap> reported =
        group.gaps().stream().limit(MAX_GAPS_SHOWN).filter(GapPages::isReportedAsLost).toList();
    if (reported.isEmpty()) {
      return Optional.of(GapVerdicts.NONE);
    }
    return page.queryWithCache(
        stores.jointQueryCache,
        List.of("verdicts", group.store.index(), reported),
        PageContext.DEFAULT_CACHE_TIME,
        () -> GapVerdicts.read(stores.gapAccess(group.store, broker), reported));
  }

  private List<ConsoleTopicGroup> groupsWithoutStore(PageContext page, List<GroupGaps> checked) {
    ConsoleTopology topology = monitor.awaitTopology(page);
    List<ConsoleTopicGroup> stored = checked.stream().map(one -> one.group).toList();
    return topology.groups().stream()
        .filter(group -> topology.namesInStores(group).noneMatch(stored::contains))
        .toList();
  }

  private static boolean isReportedAsLost(Gap gap) {
    return gap.state() == Gap.State.GAP;
  }

  PageView indexView(PageContext page) {
    page.enableAutoRefresh();
    List<GroupGaps> all = readAllGaps(page);
    List<Choice> sources =
        all.stream().allMatch(one -> one.gaps().isEmpty())
            ? List.of()
            : outboxes.readAllOutboxes(page).stream()
                .filter(one -> one.store().isSql())
                .map(one -> new Choice(one.store(), one.name()))
                .toList();
    Function<Gap, List<Choice>> keepers =
        !allowsChanges || sources.isEmpty()
            ? _ -> List.of()
            : outboxFinder.findForPage(page, gapsToLookUp(all));
    Function<Gap, Map<String, Object>> outboxesOfGap =
        gap -> outboxChoiceModel(sources, keepers.apply(gap));
    return new PageView(
        "gaps",
        "Gaps",
        PageView.model(
            "groups",
            all.stream().map(one -> groupModel(page, one, outboxesOfGap)).toList(),
            "limit",
            all.isEmpty() ? null : GroupGapSnapshot.COVERAGE_NOTICE,
            "others",
            all.isEmpty()
                ? List.of()
                : groupsWithoutStore(page, all).stream().map(group -> group.toModel()).toList(),
            "resendable",
            !sources.isEmpty()));
  }

  /** The gaps that have a button to resend them, up to a limit. */
  private static List<Gap> gapsToLookUp(List<GroupGaps> all) {
    return all.stream()
        .flatMap(one -> one.gaps().stream().limit(MAX_GAPS_SHOWN))
        .filter(gap -> isReportedAsLost(gap) && gap.cause() == Gap.Cause.UNKNOWN)
        .limit(MAX_GAPS_SHOWN)
        .toList();
  }

  /** If several outboxes seem to have the messages, none is preselected. */
  private static Map<String, Object> outboxChoiceModel(List<Choice> all, List<Choice> keepers) {
    return PageView.model(
        "kept",
        !keepers.isEmpty(),
        "outboxes",
        all.stream()
            .map(one ->
                PageView.model(
                    "value", one.formValue(),
                    "label", one.label(),
                    "selected", keepers.equals(List.of(one))))
            .toList());
  }

  private Map<String, Object> groupModel(
      PageContext page, GroupGaps groupGaps, Function<Gap, Map<String, Object>> outboxesOfGap) {
    Optional<GapVerdicts> read = readVerdicts(page, groupGaps);
    GapVerdicts verdicts = read.orElse(GapVerdicts.NONE);
    List<Gap> unrepairable =
        groupGaps.gaps().stream()
            .filter(gap -> !verdicts.isSettled(gap) && !verdicts.needsResend(gap))
            .toList();
    List<RepairRequest> repairs =
        page.queryWithCache(
                groupGaps.store.queryCache(),
                List.of("repairs", unrepairable),
                PageContext.DEFAULT_CACHE_TIME,
                () -> groupGaps.store.store().readRepairRequests(unrepairable))
            .orElse(List.of());
    return groupGaps.group.toModel(
        "answered",
        read.isPresent(),
        "repairs",
        repairs.stream()
            .map(
                one -> PageView.model("introduction", one.introduction(), "command", one.command()))
            .toList(),
        "hasRepairs",
        !repairs.isEmpty(),
        "noVerdicts",
        verdicts.whyNone() == null ? null : page.formatter.formatLine(verdicts.whyNone()),
        "unchecked",
        groupGaps.facts.lossDetectionCaveats().stream().map(SkippedCheck::toString).toList(),
        "cut",
        groupGaps.gaps().size() > MAX_GAPS_SHOWN
            ? MAX_GAPS_SHOWN + " of " + PageFormatter.formatNumber(groupGaps.gaps().size())
            : null,
        "gaps",
        groupGaps.gaps().stream()
            .limit(MAX_GAPS_SHOWN)
            .map(gap -> gapRow(groupGaps, gap, verdicts, outboxesOfGap.apply(gap)))
            .toList());
  }

  private static Map<String, Object> gapRow(
      GroupGaps groupGaps, Gap gap, GapVerdicts verdicts, Map<String, Object> outboxChoice) {
    Function<String, ConsoleLink> link =
        path ->
            groupGaps
                .group
                .link(path)
                .withParameter("store", groupGaps.store.index())
                .withParameter("gap", ReportedGaps.id(gap));
    boolean numbered = gap.cause() == Gap.Cause.UNKNOWN;
    return PageView.model(
        "id",
        ReportedGaps.id(gap),
        "reported",
        isReportedAsLost(gap),
        "repaired",
        verdicts.isSettled(gap),
        "verdicts",
        verdicts.modelOf(gap),
        "repair",
        verdicts.needsResend(gap) ? link.apply("/gaps/repair") : null,
        "close",
        link.apply("/gaps/close"),
        "count",
        describeMessageCount(gap),
        "source",
        PageFormatter.formatName(gap.source()),
        "lane",
        gap.lane(),
        "numbers",
        numbered && gap.from() > 0 ? gap.from() + " to " + gap.to() : null,
        "since",
        PageFormatter.timeModel(gap.since()),
        "resent",
        groupGaps.facts.resentGaps().lastResentAt(gap).map(PageFormatter::timeModel).orElse(null),
        "keys",
        gap.keys().stream().map(numbers -> PageFormatter.formatName(numbers.toString())).toList(),
        "choice",
        outboxChoice,
        "unnamed",
        !ReportedGaps.namesAll(gap),
        "resend",
        numbered ? link.apply("/gaps/resend") : null,
        "dismiss",
        link.apply("/gaps/dismiss"));
  }

  static String describeMessageCount(Gap gap) {
    if (gap.cause() != Gap.Cause.UNKNOWN) {
      return gap.to() == 0
          ? "an unknown number of messages"
          : "up to " + PageFormatter.formatCount(gap.to(), "message");
    }
    long ofKeys = gap.keys().stream().mapToLong(key -> key.to() - key.from() + 1).sum();
    return PageFormatter.formatCount(
        gap.from() == 0 ? ofKeys : gap.to() - gap.from() + 1, "message");
  }
}
