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
  private final String root;
  private final Shown shown;
  private final Broker broker;
  private final Stores stores;
  private final Monitor monitor;
  private final @Nullable Changes changes;

  /**
   * @param root precedes the path of every link
   */
  Site(ConsoleSettings settings, String root) {
    this.root = root;
    shown = new Shown(settings.withoutSecrets());
    broker = new Broker(shown.address(settings.address()), settings.connect());
    stores = new Stores(settings.stores(), shown);
    monitor = new Monitor(broker, settings.named());
    changes = settings.operator().isPresent() ? new Changes(this::forget) : null;

    DeadLetters dead =
        new DeadLetters(broker, new GroupSearch(broker, settings.named().deadLetters()));
    LetterPages letters = new LetterPages(dead, monitor);
    LetterChanges letterChanges = new LetterChanges(dead);
    pages.put("/dead-letters", letters::index);
    pages.put("/dead-letters/causes", letters::causes);
    pages.put("/dead-letters/list", letters::list);
    pages.put("/dead-letters/letter", letters::letter);
    actions.put("/dead-letters/replay", letterChanges::replay);
    actions.put("/dead-letters/correct", letterChanges::correct);
    actions.put("/dead-letters/discard", letterChanges::discard);

    KeyPages keys = new KeyPages(stores, monitor);
    pages.put("/keys", keys::index);
    pages.put("/keys/key", keys::key);
    actions.put("/keys/retry", keys::retry);
    actions.put("/keys/skip", keys::skip);
    actions.put("/keys/edit", keys::edit);

    OutboxPages outboxes = new OutboxPages(stores, settings.named().keySequences());
    pages.put("/outbox", outboxes::index);
    pages.put("/outbox/key", outboxes::key);
    actions.put("/outbox/retry", outboxes::retry);
    actions.put("/outbox/correct", outboxes::correct);
    actions.put("/outbox/drop", outboxes::drop);

    GapPages gaps = new GapPages(stores, monitor, outboxes);
    pages.put("/gaps", gaps::index);
    actions.put("/gaps/resend", gaps::resend);
    actions.put("/gaps/dismiss", gaps::dismiss);

    AuditPage audit = new AuditPage(broker, monitor);
    pages.put("/audit", audit::view);
    pages.put(
        "/",
        new OverviewPage(
                monitor,
                List.of(letters::tile, keys::tile, outboxes::tile, gaps::tile, audit::tile))
            ::view);
    pages.put("/change", page -> allowed().view(page));
    monitor.start(settings.every());
  }

  private void forget() {
    broker.backend.forget();
    stores.all().forEach(store -> store.backend().forget());
  }

  private Changes allowed() {
    if (changes == null) {
      throw new Refusal(403, "This console is read-only. Start it with --allow-changes.");
    }
    return changes;
  }

  /** Answers an admitted request. */
  Response answer(String method, String path, Parameters parameters, String user) {
    Page page = new Page(parameters, shown);
    String state = monitor.report(page);
    int status = 200;
    View view;
    try {
      boolean changing = path.equals("/confirm") || actions.containsKey(path);
      if (!method.equals(changing ? "POST" : "GET")) {
        throw new Refusal(405, "Pages are read by GET, and changes are made by POST.");
      }
      Optional<Response> direct =
          changing ? Optional.of(change(path, parameters, user)) : templates.file(path);
      if (direct.isPresent()) {
        return direct.get();
      }
      view = pages.getOrDefault(path, Site::missing).apply(page);
    } catch (Refusal | IllegalArgumentException refused) {
      status = refused instanceof Refusal refusal ? refusal.status() : 400;
      view = new View("refused", "Not possible", View.model("reason", shown.failure(refused)));
    }
    return Response.of(status, "text/html", framed(view, page, path, state));
  }

  private Response change(String path, Parameters parameters, String user) {
    Changes allowed = allowed();
    Function<Parameters, Plan.Request> action = actions.get(path);
    return Response.redirect(
        root,
        action == null
            ? allowed.confirm(parameters, user)
            : allowed.propose(action.apply(parameters), user));
  }

  private static View missing(Page page) {
    throw new Refusal(404, "There is no such page.");
  }

  private String framed(View view, Page page, String path, String state) {
    Map<String, Object> model = page.model();
    model.putAll(
        View.model(
            "root",
            root,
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
