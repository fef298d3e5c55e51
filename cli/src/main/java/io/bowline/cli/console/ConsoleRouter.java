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
final class ConsoleRouter implements AutoCloseable {
  private static final List<Map.Entry<String, String>> NAVIGATION_LINKS =
      List.of(
          Map.entry("/", "Overview"),
          Map.entry("/dead-letters", "Dead letters"),
          Map.entry("/keys", "Keys"),
          Map.entry("/outbox", "Outbox"),
          Map.entry("/gaps", "Gaps"),
          Map.entry("/pauses", "Pauses"),
          Map.entry("/sources", "Sources"),
          Map.entry("/audit", "Audit"));

  private static final String START_SEARCH_PATH = "/search/start";

  private final HtmlTemplates templates = new HtmlTemplates();
  private final Map<String, Function<PageContext, PageView>> pagesByPath = new HashMap<>();
  private final Map<String, Function<HttpRequestParameters, ChangePlan.Request>>
      changeActionsByPath = new HashMap<>();

  /** The steps that start or end a search. They change no message, and return the next page. */
  private final Map<String, Function<PageContext, ConsoleLink>> searchStepsByPath = new HashMap<>();

  private final SearchPages search;
  private final String rootPath;
  private final PageFormatter formatter;
  private final LazyBrokerConnection broker;
  private final ConsoleStores stores;
  private final ConsoleBacklogPoller monitor;
  private final @Nullable OperatorChangeWorkflow changeWorkflow;

  /**
   * @param rootPath precedes the path of every link
   */
  ConsoleRouter(ConsoleSettings settings, String rootPath) {
    this.rootPath = rootPath;
    formatter = new PageFormatter(settings.withoutSecrets());
    broker =
        new LazyBrokerConnection(formatter.formatAddress(settings.address()), settings.connect());
    stores = new ConsoleStores(settings.stores(), formatter);
    monitor = new ConsoleBacklogPoller(broker, settings.named());
    changeWorkflow =
        settings.operator().isPresent() ? new OperatorChangeWorkflow(this::clearCaches) : null;

    DeadLetterAccess dead =
        new DeadLetterAccess(
            broker, new DeadLetterGroupFinder(broker, settings.named().deadLetters()), stores);
    DeadLetterPages letters = new DeadLetterPages(dead, monitor);
    DeadLetterActions letterChanges = new DeadLetterActions(dead, stores);
    pagesByPath.put("/dead-letters", letters::indexView);
    pagesByPath.put("/dead-letters/causes", letters::causesView);
    pagesByPath.put("/dead-letters/list", letters::listView);
    pagesByPath.put("/dead-letters/letter", letters::letterView);
    changeActionsByPath.put("/dead-letters/replay", letterChanges::replayRequest);
    changeActionsByPath.put("/dead-letters/correct", letterChanges::correctRequest);
    changeActionsByPath.put("/dead-letters/discard", letterChanges::discardRequest);

    RetryKeyPages keys = new RetryKeyPages(stores, monitor);
    pagesByPath.put("/keys", keys::indexView);
    pagesByPath.put("/keys/key", keys::keyView);
    RetryKeyActions keyChanges = new RetryKeyActions(stores);
    changeActionsByPath.put("/keys/retry", keyChanges::retryRequest);
    changeActionsByPath.put("/keys/skip", keyChanges::skipRequest);
    changeActionsByPath.put("/keys/edit", keyChanges::editRequest);

    OutboxPages outboxes = new OutboxPages(stores, settings.named().keySequences());
    pagesByPath.put("/outbox", outboxes::indexView);
    pagesByPath.put("/outbox/key", outboxes::keyView);
    OutboxActions outboxChanges = new OutboxActions(stores);
    changeActionsByPath.put("/outbox/retry", outboxChanges::retryRequest);
    changeActionsByPath.put("/outbox/correct", outboxChanges::correctRequest);
    changeActionsByPath.put("/outbox/drop", outboxChanges::dropRequest);

    GapPages gaps = new GapPages(broker, stores, monitor, outboxes, changeWorkflow != null);
    pagesByPath.put("/gaps", gaps::indexView);
    GapActions gapChanges = new GapActions(broker, stores);
    changeActionsByPath.put("/gaps/repair", gapChanges::repairRequest);
    changeActionsByPath.put("/gaps/close", gapChanges::closeRequest);
    changeActionsByPath.put("/gaps/resend", gapChanges::resendRequest);
    changeActionsByPath.put("/gaps/dismiss", gapChanges::dismissRequest);

    pagesByPath.put("/sources", new SourcePage(broker, stores)::view);

    search = new SearchPages(dead, stores, monitor, settings.named());
    pagesByPath.put("/search", search::view);
    searchStepsByPath.put(START_SEARCH_PATH, search::start);
    searchStepsByPath.put("/search/join", search::repeatAsMember);
    searchStepsByPath.put("/search/message", search::repeatForMessage);
    searchStepsByPath.put("/search/cancel", search::cancel);

    GroupPausePage pauses = new GroupPausePage(stores);
    pagesByPath.put("/pauses", pauses::view);
    changeActionsByPath.put("/pauses/pause", pauses::pauseRequest);
    changeActionsByPath.put("/pauses/resume", pauses::resumeRequest);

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
                    pauses::overviewTile,
                    audit::overviewTile))
            ::view);
    pagesByPath.put("/change", page -> requireChangesAllowed().view(page));
    monitor.start(settings.every());
  }

  private void clearCaches() {
    broker.queryCache.clearCache();
    stores.clearCaches();
  }

  private OperatorChangeWorkflow requireChangesAllowed() {
    if (changeWorkflow == null) {
      throw new Refusal(403, "This console is read-only. Start it with --allow-changes.");
    }
    return changeWorkflow;
  }

  /** Answers an HTTP request that has passed the access check. */
  ConsoleResponse handleRequest(
      String method, String path, HttpRequestParameters parameters, String user) {
    PageContext page = new PageContext(parameters, formatter);
    ConnectionState state = monitor.reportConnectionState(page);
    int status = 200;
    Map<String, Object> form =
        changeWorkflow != null && path.equals("/confirm")
            ? changeWorkflow.formOf(parameters, user)
            : RepeatedForm.modelOf(method, path, parameters);
    PageView view;
    try {
      boolean changing = path.equals("/confirm") || changeActionsByPath.containsKey(path);
      Function<PageContext, ConsoleLink> searchStep = searchStepsByPath.get(path);
      boolean posted = changing || (searchStep != null && !path.equals(START_SEARCH_PATH));
      if (!method.equals(posted ? "POST" : "GET")) {
        throw new Refusal(405, "Pages are read by GET, and changes are made by POST.");
      }
      if (searchStep != null) {
        return ConsoleResponse.redirect(rootPath, searchStep.apply(page));
      }
      Optional<ConsoleResponse> direct =
          changing
              ? Optional.of(proposeOrConfirm(path, parameters, user, form))
              : templates.serveStaticFile(path);
      if (direct.isPresent()) {
        return direct.get();
      }
      view = pagesByPath.getOrDefault(path, ConsoleRouter::refuseUnknownPage).apply(page);
    } catch (Refusal | IllegalArgumentException refused) {
      status = refused instanceof Refusal refusal ? refusal.httpStatus() : 400;
      String reason = formatter.formatFailure(refused);
      view =
          path.equals(START_SEARCH_PATH)
              ? SearchPages.refusedView(page, reason)
              : new PageView("refused", "Not possible", PageView.model("reason", reason));
    }
    if (form != null && status != 403 && status != 405) { // no other input would cure those
      view.model().put("form", form);
    }
    if (state == ConnectionState.CONNECTING) { // the page may have waited for the first count
      state = monitor.reportConnectionState(page);
    }
    return ConsoleResponse.of(status, "text/html", renderInLayout(view, page, path, state));
  }

  private ConsoleResponse proposeOrConfirm(
      String path,
      HttpRequestParameters parameters,
      String user,
      @Nullable Map<String, Object> form) {
    OperatorChangeWorkflow allowed = requireChangesAllowed();
    Function<HttpRequestParameters, ChangePlan.Request> action = changeActionsByPath.get(path);
    return ConsoleResponse.redirect(
        rootPath,
        action == null
            ? allowed.startConfirmedChange(parameters, user)
            : allowed.startDryRun(action.apply(parameters), user, form));
  }

  private static PageView refuseUnknownPage(PageContext page) {
    throw new Refusal(404, "There is no such page.");
  }

  private String renderInLayout(
      PageView view, PageContext page, String path, ConnectionState connectionState) {
    Map<String, Object> model = page.layoutModel();
    model.putAll(
        PageView.model(
            "root",
            rootPath,
            "title",
            view.title(),
            "broker",
            broker.queryCache.displayAddress(),
            "state",
            connectionState.label,
            "stateLevel",
            connectionState.styleClass,
            "changes",
            changeWorkflow != null,
            "sections",
            NAVIGATION_LINKS.stream()
                .map(one ->
                    PageView.model(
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
    search.close();
    Optional.ofNullable(changeWorkflow).ifPresent(OperatorChangeWorkflow::close);
    stores.close();
    broker.close();
  }
}
