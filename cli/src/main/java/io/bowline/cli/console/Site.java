// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Routes each request to the page or action of its path, and renders pages in the shared layout.
 * Thread-safe.
 */
final class Site implements AutoCloseable {
  private static final List<Map.Entry<String, String>> NAVIGATION_LINKS =
      List.of(
          Map.entry("/", "Overview"),
          Map.entry("/dead-letters", "Dead letters"),
          Map.entry("/keys", "Keys"),
          Map.entry("/outbox", "Outbox"),
          Map.entry("/gaps", "Gaps"),
          Map.entry("/audit", "Audit"));

  private final Templates templates = new Templates();
  private final Map<String, Function<Page, View>> pagesByPath = new HashMap<>();
  private final Map<String, Function<Parameters, Plan.Request>> changeActionsByPath =
      new HashMap<>();
  private final String rootPath;
  private final Shown formatter;
  private final Broker broker;
  private final Stores stores;
  private final Monitor monitor;
  private final @Nullable Changes changes;

  /**
   * @param rootPath precedes the path of every link
   */
  Site(ConsoleSettings settings, String rootPath) {
    this.rootPath = rootPath;
    formatter = new Shown(settings.withoutSecrets());
    broker = new Broker(formatter.formatAddress(settings.address()), settings.connect());
    stores = new Stores(settings.stores(), formatter);
    monitor = new Monitor(broker, settings.named());
    changes = settings.operator().isPresent() ? new Changes(this::clearCaches) : null;

    DeadLetters dead =
        new DeadLetters(broker, new GroupSearch(broker, settings.named().deadLetters()));
    LetterPages letters = new LetterPages(dead, monitor);
    LetterChanges letterChanges = new LetterChanges(dead);
    pagesByPath.put("/dead-letters", letters::indexView);
    pagesByPath.put("/dead-letters/causes", letters::causesView);
    pagesByPath.put("/dead-letters/list", letters::listView);
    pagesByPath.put("/dead-letters/letter", letters::letterView);
    changeActionsByPath.put("/dead-letters/replay", letterChanges::replayRequest);
    changeActionsByPath.put("/dead-letters/correct", letterChanges::correctRequest);
    changeActionsByPath.put("/dead-letters/discard", letterChanges::discardRequest);

    KeyPages keys = new KeyPages(stores, monitor);
    pagesByPath.put("/keys", keys::indexView);
    pagesByPath.put("/keys/key", keys::keyView);
    changeActionsByPath.put("/keys/retry", keys::retryRequest);
    changeActionsByPath.put("/keys/skip", keys::skipRequest);
    changeActionsByPath.put("/keys/edit", keys::editRequest);

    OutboxPages outboxes = new OutboxPages(stores, settings.named().keySequences());
    pagesByPath.put("/outbox", outboxes::indexView);
    pagesByPath.put("/outbox/key", outboxes::keyView);
    changeActionsByPath.put("/outbox/retry", outboxes::retryRequest);
    changeActionsByPath.put("/outbox/correct", outboxes::correctRequest);
    changeActionsByPath.put("/outbox/drop", outboxes::dropRequest);

    GapPages gaps = new GapPages(stores, monitor, outboxes);
    pagesByPath.put("/gaps", gaps::indexView);
    changeActionsByPath.put("/gaps/resend", gaps::resendRequest);
    changeActionsByPath.put("/gaps/dismiss", gaps::dismissRequest);

    AuditPage audit = new AuditPage(broker, monitor);
    pagesByPath.put("/audit", audit::view);
    pagesByPath.put(
        "/",
        new OverviewPage(
                monitor,
                List.of(
                    letters::overviewTile,
                    keys::overviewTile,
                    outboxes::overviewTile,
                    gaps::overviewTile,
                    audit::overviewTile))
            ::view);
    pagesByPath.put("/change", page -> requireChangesAllowed().view(page));
    monitor.start(settings.every());
  }

  private void clearCaches() {
    broker.queryCache.clearCache();
    stores.all().forEach(store -> store.backend().clearCache());
  }

  private Changes requireChangesAllowed() {
    if (changes == null) {
      throw new Refusal(403, "This console is read-only. Start it with --allow-changes.");
    }
    return changes;
  }

  /** Answers an HTTP request that has passed the access check. */
  Response answer(String method, String path, Parameters parameters, String user) {
    Page page = new Page(parameters, formatter);
    String state = monitor.reportConnectionState(page);
    int status = 200;
    View view;
    try {
      boolean changing = path.equals("/confirm") || changeActionsByPath.containsKey(path);
      if (!method.equals(changing ? "POST" : "GET")) {
        throw new Refusal(405, "Pages are read by GET, and changes are made by POST.");
      }
      Optional<Response> direct =
          changing
              ? Optional.of(proposeOrConfirm(path, parameters, user))
              : templates.serveStaticFile(path);
      if (direct.isPresent()) {
        return direct.get();
      }
      view = pagesByPath.getOrDefault(path, Site::refuseUnknownPage).apply(page);
    } catch (Refusal | IllegalArgumentException refused) {
      status = refused instanceof Refusal refusal ? refusal.httpStatus() : 400;
      view =
          new View(
              "refused", "Not possible", View.model("reason", formatter.formatFailure(refused)));
    }
    return Response.of(status, "text/html", renderInLayout(view, page, path, state));
  }

  private Response proposeOrConfirm(String path, Parameters parameters, String user) {
    Changes allowed = requireChangesAllowed();
    Function<Parameters, Plan.Request> action = changeActionsByPath.get(path);
    return Response.redirect(
        rootPath,
        action == null
            ? allowed.startConfirmedChange(parameters, user)
            : allowed.startDryRun(action.apply(parameters), user));
  }

  private static View refuseUnknownPage(Page page) {
    throw new Refusal(404, "There is no such page.");
  }

  private String renderInLayout(View view, Page page, String path, String connectionState) {
    Map<String, Object> model = page.layoutModel();
    model.putAll(
        View.model(
            "root",
            rootPath,
            "title",
            view.title(),
            "broker",
            broker.queryCache.displayAddress(),
            "state",
            connectionState,
            "stateLevel",
            connectionState.equals("connected")
                ? "good"
                : connectionState.equals("cut off") ? "bad" : "none",
            "changes",
            changes != null,
            "sections",
            NAVIGATION_LINKS.stream()
                .map(
                    one ->
                        View.model(
                            "path",
                            one.getKey(),
                            "name",
                            one.getValue(),
                            "current",
                            (path + "/").startsWith(one.getKey() + "/")))
                .toList()));
    model.putAll(view.model());
    return templates.render(view.template(), model);
  }

  @Override
  public void close() {
    monitor.close();
    Optional.ofNullable(changes).ifPresent(Changes::close);
    stores.close();
    broker.close();
  }
}
