// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The pages and changes of a console by their paths, in a common frame. Thread-safe. */
final class Site implements AutoCloseable {
  private static final List<Map.Entry<String, String>> SECTIONS =
      List.of(
          Map.entry("/", "Overview"),
          Map.entry("/dead-letters", "Dead letters"),
          Map.entry("/keys", "Keys"),
          Map.entry("/outbox", "Outbox"),
          Map.entry("/gaps", "Gaps"),
          Map.entry("/audit", "Audit"));

  private final Templates templates = new Templates();
  private final Map<String, Function<Page, View>> pages = new HashMap<>();
  private final Map<String, Function<Parameters, Plan.Request>> actions = new HashMap<>();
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
    pages.put("/dead-letters", letters::indexView);
    pages.put("/dead-letters/causes", letters::causesView);
    pages.put("/dead-letters/list", letters::listView);
    pages.put("/dead-letters/letter", letters::letterView);
    actions.put("/dead-letters/replay", letterChanges::replayRequest);
    actions.put("/dead-letters/correct", letterChanges::correctRequest);
    actions.put("/dead-letters/discard", letterChanges::discardRequest);

    KeyPages keys = new KeyPages(stores, monitor);
    pages.put("/keys", keys::indexView);
    pages.put("/keys/key", keys::keyView);
    actions.put("/keys/retry", keys::retryRequest);
    actions.put("/keys/skip", keys::skipRequest);
    actions.put("/keys/edit", keys::editRequest);

    OutboxPages outboxes = new OutboxPages(stores, settings.named().keySequences());
    pages.put("/outbox", outboxes::indexView);
    pages.put("/outbox/key", outboxes::keyView);
    actions.put("/outbox/retry", outboxes::retryRequest);
    actions.put("/outbox/correct", outboxes::correctRequest);
    actions.put("/outbox/drop", outboxes::dropRequest);

    GapPages gaps = new GapPages(stores, monitor, outboxes);
    pages.put("/gaps", gaps::indexView);
    actions.put("/gaps/resend", gaps::resendRequest);
    actions.put("/gaps/dismiss", gaps::dismissRequest);

    AuditPage audit = new AuditPage(broker, monitor);
    pages.put("/audit", audit::view);
    pages.put(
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
    pages.put("/change", page -> requireChangesAllowed().view(page));
    monitor.start(settings.every());
  }

  private void clearCaches() {
    broker.backend.clearCache();
    stores.all().forEach(store -> store.backend().clearCache());
  }

  private Changes requireChangesAllowed() {
    if (changes == null) {
      throw new Refusal(403, "This console is read-only. Start it with --allow-changes.");
    }
    return changes;
  }

  /** Answers an admitted request. */
  Response answer(String method, String path, Parameters parameters, String user) {
    Page page = new Page(parameters, formatter);
    String state = monitor.reportConnectionState(page);
    int status = 200;
    View view;
    try {
      boolean changing = path.equals("/confirm") || actions.containsKey(path);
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
      view = pages.getOrDefault(path, Site::refuseUnknownPage).apply(page);
    } catch (Refusal | IllegalArgumentException refused) {
      status = refused instanceof Refusal refusal ? refusal.status() : 400;
      view =
          new View(
              "refused", "Not possible", View.model("reason", formatter.formatFailure(refused)));
    }
    return Response.of(status, "text/html", renderInFrame(view, page, path, state));
  }

  private Response proposeOrConfirm(String path, Parameters parameters, String user) {
    Changes allowed = requireChangesAllowed();
    Function<Parameters, Plan.Request> action = actions.get(path);
    return Response.redirect(
        rootPath,
        action == null
            ? allowed.confirm(parameters, user)
            : allowed.startDryRun(action.apply(parameters), user));
  }

  private static View refuseUnknownPage(Page page) {
    throw new Refusal(404, "There is no such page.");
  }

  private String renderInFrame(View view, Page page, String path, String state) {
    Map<String, Object> model = page.frameModel();
    model.putAll(
        View.model(
            "root",
            rootPath,
            "title",
            view.title(),
            "broker",
            broker.backend.name(),
            "state",
            state,
            "stateLevel",
            state.equals("connected") ? "good" : state.equals("cut off") ? "bad" : "none",
            "changes",
            changes != null,
            "sections",
            SECTIONS.stream()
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
