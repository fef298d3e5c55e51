// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.ChangeResult;
import io.bowline.cli.repair.PauseGroup;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The console page that shows which groups are paused, and pauses or resumes one. Thread-safe. */
record GroupPausePage(ConsoleStores stores) {
  /** Listing the groups scans a table. A change in this console clears the cache. */
  private static final Duration CACHE_TIME = Duration.ofSeconds(10);

  private record Row(ConsoleStores.CachedStore store, PauseGroup.Group group) {}

  private static <T> T runOn(ConsoleStores.CachedStore store, Function<PauseGroup, T> work) {
    return store
        .store()
        .gaps(gaps -> work.apply(new PauseGroup(PlacementStore.of(gaps).orElseThrow())));
  }

  private List<Row> readRows(PageContext page) {
    return stores.all().stream()
        .flatMap(store ->
            page
                .queryWithCache(
                    store.queryCache(),
                    "pauses",
                    CACHE_TIME,
                    () -> runOn(store, PauseGroup::listGroups))
                .orElse(List.of())
                .stream()
                .map(group -> new Row(store, group)))
        .toList();
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    List<Row> rows = readRows(page);
    long paused = rows.stream().filter(row -> row.group.pause().isPresent()).count();
    return rows.isEmpty()
        ? tile.unknownCountModel("Paused groups", "/pauses", "no group in a store")
        : tile.problemCountModel(
            "Paused groups",
            "/pauses",
            paused,
            "of " + PageFormatter.formatCount(rows.size(), "group"));
  }

  PageView view(PageContext page) {
    List<Map<String, Object>> groups =
        readRows(page).stream().map(row -> rowModel(page, row)).toList();
    return new PageView("pauses", "Pauses", PageView.model("groups", groups));
  }

  private static Map<String, Object> rowModel(PageContext page, Row row) {
    PauseGroup.Group group = row.group;
    return PageView.model(
        "group", PageFormatter.formatName(group.name()),
        "topics", PageFormatter.formatName(String.join(", ", group.topics())),
        "address", row.store.queryCache().displayAddress(),
        "paused", pauseModel(page, group),
        "action",
            new ConsoleLink(group.pause().isPresent() ? "/pauses/resume" : "/pauses/pause")
                .withParameter("store", row.store.index())
                .withParameter("group", group.name()));
  }

  private static @Nullable Map<String, Object> pauseModel(
      PageContext page, PauseGroup.Group group) {
    GroupPause pause = group.pause().orElse(null);
    if (pause == null) {
      return null;
    }
    List<String> unconfirmed =
        group.topics().stream().filter(topic -> !pause.confirmedTopics().contains(topic)).toList();
    return PageView.model(
        "by", PageFormatter.formatName(pause.by()),
        "since", PageFormatter.timeModel(pause.since()),
        "why", page.formatter.formatLine(pause.reason()),
        "unconfirmed",
            unconfirmed.isEmpty()
                ? null
                : PageFormatter.formatName(String.join(", ", unconfirmed)));
  }

  ChangePlan.Request pauseRequest(HttpRequestParameters parameters) {
    String group = parameters.required("group");
    String reason = parameters.required("reason");
    return changeRequest(
        parameters,
        "Pause",
        who -> new PauseGroup.Pause(group, who, reason, PauseGroup.DEFAULT_WAIT));
  }

  ChangePlan.Request resumeRequest(HttpRequestParameters parameters) {
    String group = parameters.required("group");
    return changeRequest(parameters, "Resume", who -> new PauseGroup.Resume(group, who));
  }

  private ChangePlan.Request changeRequest(
      HttpRequestParameters parameters,
      String verb,
      Function<String, PauseGroup.Request> requestBy) {
    ConsoleStores.CachedStore store = stores.selectedBy(parameters);
    return new ChangePlan.Request(
        new ConsoleLink("/pauses"),
        who -> {
          PauseGroup.Plan plan = runOn(store, change -> change.plan(requestBy.apply(who)));
          return new ChangePlan(
              verb + " group " + PageFormatter.formatName(plan.found().name()),
              plan.describe(),
              List.of(),
              null,
              false,
              () -> {
                PauseGroup.Outcome outcome = runOn(store, change -> change.apply(plan));
                return new ChangeResult(outcome.summary(), outcome.warnings());
              });
        });
  }
}
