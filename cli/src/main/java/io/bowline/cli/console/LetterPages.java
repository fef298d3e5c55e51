// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.DeadLetters.Choice;
import io.bowline.engine.UserText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterFacts;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DeadLetterSummary.Cause;
import io.bowline.replay.ReplayBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The pages of dead letters: the groups, their causes, a list, and one letter. Thread-safe. */
final class LetterPages {
  private static final int PAGE_SIZE = 50;
  private static final int MAX_PAGES = 1_000_000;
  private static final int CAUSES_ON_INDEX = 10;
  private static final int REASON_CHARS = 300;

  /**
   * How long the overview reuses a summary. The time is long because the overview refreshes itself,
   * and a summary reads all dead letters.
   */
  private static final Duration ON_OVERVIEW = Duration.ofSeconds(30);

  private final DeadLetters letters;
  private final Monitor monitor;
  private final Backend broker;

  /** The summary of a read of dead letters, and the rows that one page shows of them. */
  private record Read(DeadLetterSummary summary, List<Map<String, Object>> kept) {}

  LetterPages(DeadLetters letters, Monitor monitor) {
    this.letters = letters;
    this.monitor = monitor;
    this.broker = letters.broker.backend;
  }

  private List<Group> groups(Page page, Duration fresh) {
    Topology topology = monitor.topology(page);
    Optional<GroupSearch.Result> found =
        page.read(
            broker,
            List.of("search", topology.topics(), topology.deadLetters()),
            fresh,
            () -> letters.search.search(topology));
    found.ifPresent(result -> result.omissions().forEach(page::incomplete));
    return found.map(GroupSearch.Result::groups).orElse(List.of());
  }

  private Optional<DeadLetterSummary> summary(Page page, Group group, Duration fresh) {
    Choice all = new Choice(group, null, null, null);
    Optional<DeadLetterSummary> summary =
        page.read(
            broker, all, fresh, () -> letters.read(all, read -> read.summary(DeadLetters.WITHIN)));
    summary.ifPresent(read -> report(page, read));
    return summary;
  }

  private static void report(Page page, DeadLetterSummary read) {
    DeadLetters.doubt(read.end(), read.complete(), read.trouble()).ifPresent(page::incomplete);
    read.losses().forEach(loss -> page.lost(DeadLetters.lost(loss)));
  }

  /** The broker's count, which delivers nothing but includes the letters of other groups. */
  private Optional<Long> queued(Page page, Group group) {
    return page.read(
        broker,
        List.of("queued", group),
        Page.FRESH,
        () ->
            letters
                .broker
                .admin()
                .backlog(group.topic(), ReplayBuilder.reader(group.name()))
                .messages());
  }

  Map<String, Object> tile(Page page) {
    Tile tile = new Tile(page);
    long count = 0;
    long causes = 0;
    Map<String, Long> unread = new HashMap<>();
    for (Group group : groups(page, ON_OVERVIEW)) {
      if (letters.search.isBrowsable(group)) {
        Optional<DeadLetterSummary> summary = summary(page, group, ON_OVERVIEW);
        count += summary.map(DeadLetterSummary::letters).orElse(0L);
        causes += summary.map(read -> read.causes().size()).orElse(0);
      } else {
        queued(page, group).ifPresent(queued -> unread.merge(group.topic(), queued, Math::max));
      }
    }
    long queued = unread.values().stream().mapToLong(Long::longValue).sum();
    return queued > 0
        ? Tile.of(
            "Dead letters",
            "/dead-letters",
            "≈ " + Shown.number(count + queued),
            "counted, not read",
            "bad")
        : tile.problems("Dead letters", "/dead-letters", count, Shown.count(causes, "cause"));
  }

  /**
   * Builds the page of all groups. It reads a group's dead letters only where reading does not
   * count as a delivery.
   */
  View index(Page page) {
    List<Map<String, Object>> groups = new ArrayList<>();
    for (Group group : groups(page, Page.FRESH)) {
      groups.add(
          letters.search.isBrowsable(group)
              ? causes(page, group, CAUSES_ON_INDEX)
              : group.model(
                  "unread", true,
                  "queued", queued(page, group).map(n -> Shown.count(n, "message")).orElse(null),
                  "link", group.link("/dead-letters/causes")));
    }
    groups.sort(Comparator.comparing(group -> Boolean.TRUE.equals(group.get("none"))));
    return new View("causes", "Dead letters", View.model("groups", groups, "index", true));
  }

  View causes(Page page) {
    Map<String, Object> group =
        causes(page, Group.of(page.parameters), DeadLetterSummary.MAX_CAUSES);
    return new View("causes", "Dead letters", View.model("groups", List.of(group)));
  }

  private Map<String, Object> causes(Page page, Group group, int most) {
    DeadLetterSummary summary = summary(page, group, Page.FRESH).orElse(null);
    if (summary == null) {
      return group.model();
    }
    List<Cause> causes = summary.causes().stream().limit(most).toList();
    long others = summary.letters() - causes.stream().mapToLong(Cause::letters).sum();
    return group.model(
        "count",
        (summary.complete() ? "" : "at least ") + Shown.count(summary.letters(), "dead letter"),
        "any",
        summary.letters() > 0,
        "none",
        summary.letters() == 0 && summary.complete(),
        "causes",
        causes.stream().map(cause -> cause(page, group, cause, summary.letters())).toList(),
        "others",
        others == 0 ? null : Shown.count(others, "dead letter"),
        "link",
        group.link(summary.causes().size() > most ? "/dead-letters/causes" : "/dead-letters/list"),
        "list",
        group.link("/dead-letters/list"));
  }

  private static Map<String, Object> cause(Page page, Group group, Cause cause, long all) {
    Choice choice = new Choice(group, cause.id(), null, null);
    Map<String, Object> row = actions(choice);
    row.putAll(
        View.model(
            "id", cause.id(),
            "reason", cause.reason().isBlank() ? "(no reason)" : page.shown.text(cause.reason()),
            "exception", page.shown.text(cause.exception()),
            "letters", Shown.number(cause.letters()),
            "share", Math.max(1, 100 * cause.letters() / all),
            "first", cause.first().map(Shown::time).orElse(null),
            "last", cause.last().map(Shown::time).orElse(null),
            "link", choice.link("/dead-letters/list")));
    return row;
  }

  private static Map<String, Object> actions(Choice choice) {
    return choice
        .group()
        .model(
            "replay", choice.link("/dead-letters/replay"),
            "discard", choice.link("/dead-letters/discard"));
  }

  View list(Page page) {
    Choice choice = Choice.of(page.parameters);
    int number = page.parameters.index("page", MAX_PAGES);
    int skipped = number * PAGE_SIZE;
    List<Map<String, Object>> rows =
        read(page, choice, skipped, PAGE_SIZE + 1, letter -> row(page, choice, letter));
    Link self = choice.link("/dead-letters/list");
    int count = Math.min(PAGE_SIZE, rows.size());
    Map<String, Object> model = actions(choice);
    model.putAll(
        View.model(
            "rawTopic", choice.group().topic(),
            "rawGroup", choice.group().name(),
            "cause", choice.cause(),
            "key", choice.key(),
            "id", choice.id(),
            "any", count > 0,
            "rows", rows.subList(0, count),
            "range", Shown.number(skipped + 1L) + " to " + Shown.number(skipped + (long) count),
            "previous", number == 0 ? null : self.with("page", number - 1),
            "next", rows.size() > PAGE_SIZE ? self.with("page", number + 1) : null,
            "up", choice.group().link("/dead-letters/causes")));
    return new View(
        "letters", choice.cause() == null ? "Dead letters" : "Dead letters of one cause", model);
  }

  /**
   * Reads dead letters, and keeps only those of one page, reduced to the values that the page
   * shows.
   */
  private List<Map<String, Object>> read(
      Page page,
      Choice choice,
      int skipped,
      int most,
      Function<Received, Map<String, Object>> view) {
    Supplier<Read> question =
        () -> {
          List<Map<String, Object>> kept = new ArrayList<>();
          AtomicInteger seen = new AtomicInteger();
          Consumer<Received> keep =
              letter -> {
                if (seen.incrementAndGet() > skipped) {
                  kept.add(view.apply(letter));
                }
              };
          return new Read(
              letters.read(choice, all -> all.limit(skipped + most).read(DeadLetters.WITHIN, keep)),
              kept);
        };
    Optional<Read> read = page.read(broker, List.of(choice, skipped, most), Page.FRESH, question);
    read.ifPresent(done -> report(page, done.summary));
    return read.map(Read::kept).orElse(List.of());
  }

  private static Map<String, Object> row(Page page, Choice choice, Received letter) {
    Map<String, String> headers = letter.headers();
    return View.model(
        "id", Shown.name(letter.id()),
        "key", Shown.name(letter.key().orElse(null)),
        "origin", Shown.name(headers.get(DeadLetterHeaders.TOPIC)),
        "at", LetterFacts.time(letter).map(Shown::time).orElse(null),
        "attempts", Shown.name(headers.get(DeadLetterHeaders.ATTEMPTS)),
        "reason",
            UserText.shown(page.shown.text(headers.get(DeadLetterHeaders.REASON)), REASON_CHARS),
        "link",
            new Choice(choice.group(), choice.cause(), null, letter.id())
                .link("/dead-letters/letter"));
  }

  View letter(Page page) {
    String id = page.parameters.any("id");
    Choice choice =
        new Choice(Group.of(page.parameters), page.parameters.optional("cause"), null, id);
    Map<String, Object> model = actions(choice);
    model.put("up", choice.group().link("/dead-letters/causes"));
    model.put("correct", choice.link("/dead-letters/correct"));
    model.put("letter", read(page, choice, 0, 1, letter -> details(page, choice, letter)));
    return new View("letter", "Dead letter", model);
  }

  private static Map<String, Object> details(Page page, Choice choice, Received letter) {
    Map<String, Object> model = row(page, choice, letter);
    model.putAll(page.shown.message(letter.headers(), letter.body()));
    model.put("reason", page.shown.text(letter.headers().get(DeadLetterHeaders.REASON)));
    model.put("exception", page.shown.text(letter.headers().get(DeadLetterHeaders.EXCEPTION)));
    return model;
  }
}
