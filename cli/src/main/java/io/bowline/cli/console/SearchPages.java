// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.ConsoleSearch.Question;
import io.bowline.cli.console.ConsoleSearch.TopicResult;
import io.bowline.cli.console.ConsoleSearch.TypedTimes;
import io.bowline.cli.find.SearchControl.Bound;
import io.bowline.cli.find.SearchRequest;
import io.bowline.cli.find.TimeRange;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The search box of the console: it starts searches, and shows their results. Thread-safe. */
final class SearchPages implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SearchPages.class);
  private static final int MAX_RUNNING = 4;
  private static final int MAX_KEPT = 16;
  private static final int MAX_TERM_CHARS = 1_000;

  /** The choices for how many of a topic's newest messages are read. */
  private static final List<Long> RANGES =
      List.of(SearchRequest.DEFAULT_NEWEST, 1_000_000L, 10_000_000L);

  private final DeadLetterAccess letters;
  private final ConsoleStores stores;
  private final ConsoleBacklogPoller monitor;
  private final ConsoleSettings.Named named;
  private final ExecutorService threads =
      Threads.newPool("bowline-console-search", MAX_RUNNING, Duration.ofMinutes(1));

  /** The running and the latest searches, the oldest first. */
  private final Map<String, Run> runsById = new LinkedHashMap<>();

  private record Run(ConsoleSearch search, CompletableFuture<Instant> endedAt) {}

  SearchPages(
      DeadLetterAccess letters,
      ConsoleStores stores,
      ConsoleBacklogPoller monitor,
      ConsoleSettings.Named named) {
    this.letters = letters;
    this.stores = stores;
    this.monitor = monitor;
    this.named = named;
  }

  /** Starts a search, and returns the page of its result. */
  ConsoleLink start(PageContext page) {
    String term = page.parameters.requiredAllowingBlank("q").strip();
    String topic = readField(page, "topic");
    TypedTimes times = readTimes(page);
    if ((term.isEmpty() && !times.range().isBounded()) || term.length() > MAX_TERM_CHARS) {
      throw new Refusal(
          400,
          "Enter a key, an id or a text of up to %d characters, or a time."
              .formatted(MAX_TERM_CHARS));
    }
    if (topic != null && !named.topics().isEmpty() && !named.topics().contains(topic)) {
      throw new Refusal(
          400, "This console was started for other topics: " + String.join(", ", named.topics()));
    }
    long newest = RANGES.get(page.parameters.parseIndex("range", RANGES.size()));
    return start(page, new Question(term, topic, times, newest, false));
  }

  private static @Nullable String readField(PageContext page, String name) {
    String value = page.parameters.optional(name);
    return value == null || value.isBlank() ? null : value.strip();
  }

  private static TypedTimes readTimes(PageContext page) {
    String since = readField(page, "since");
    String until = readField(page, "until");
    // The browser fills in its zone, which must not fail a search that has no time.
    String zone = since == null && until == null ? null : readField(page, "zone");
    try {
      return new TypedTimes(since, until, zone, TimeRange.parse(since, until, zone, Instant.now()));
    } catch (IllegalArgumentException unreadable) {
      throw new Refusal(400, unreadable.getMessage() + ".");
    }
  }

  /** Repeats a search, and also reads the dead letters for which that counts as a delivery. */
  ConsoleLink repeatAsMember(PageContext page) {
    Question asked = requireRun(page.parameters.required("run")).search.question;
    return start(
        page, new Question(asked.term(), asked.topic(), asked.times(), asked.newest(), true));
  }

  ConsoleLink cancel(PageContext page) {
    String id = page.parameters.required("run");
    requireRun(id).search.cancel();
    return linkToRun("/search", id);
  }

  private ConsoleLink start(PageContext page, Question question) {
    return submit(new ConsoleSearch(question, letters, stores, named, monitor.awaitTopology(page)));
  }

  private synchronized ConsoleLink submit(ConsoleSearch search) {
    List<Run> ended = runsById.values().stream().filter(run -> run.endedAt.isDone()).toList();
    if (runsById.size() - ended.size() >= MAX_RUNNING) {
      throw new Refusal(
          503, "%d searches are running. Cancel one, or try again later.".formatted(MAX_RUNNING));
    }
    if (runsById.size() >= MAX_KEPT) {
      runsById.values().remove(ended.get(0));
    }
    CompletableFuture<Instant> endedAt =
        CompletableFuture.runAsync(search::run, threads)
            .handle(
                (none, failure) -> {
                  if (failure != null) {
                    log.warn("A search of the console failed", failure.getCause());
                    search.skip("the rest of the search", String.valueOf(failure.getCause()));
                  }
                  return Instant.now();
                });
    String id = ConsoleAccessGuard.randomSecret();
    runsById.put(id, new Run(search, endedAt));
    return linkToRun("/search", id);
  }

  private static ConsoleLink linkToRun(String path, String id) {
    return new ConsoleLink(path).withParameter("run", id);
  }

  private synchronized Run requireRun(String id) {
    Run run = runsById.get(id);
    if (run == null) {
      throw new Refusal(404, "The result of this search is no longer kept. Search again.");
    }
    return run;
  }

  PageView view(PageContext page) {
    String id = page.parameters.required("run");
    Run run = requireRun(id);
    ConsoleSearch search = run.search;
    // The end is read before the results, so that a page never calls a part of them complete.
    Optional<Instant> endedAt = page.awaitUntilDeadline(run.endedAt);
    if (endedAt.isEmpty()) {
      page.markLoading();
    }
    List<TopicResult> results = List.copyOf(search.results);
    List<FoundMessage> messages =
        results.stream()
            .flatMap(
                one ->
                    FoundMessage.allOf(one, search.question.term(), search.unchecked.isEmpty())
                        .stream())
            .sorted(
                Comparator.comparing(FoundMessage::isExact)
                    .thenComparing(FoundMessage::firstSeen)
                    .reversed())
            .toList();
    List<Map<String, Object>> unchecked = uncheckedRows(page, search, results);
    boolean offersJoin =
        results.stream().anyMatch(one -> one.found().reachedBounds().contains(Bound.DELIVERY));
    Map<String, Object> model = formModel(search.question);
    model.putAll(
        PageView.model(
            "running",
            endedAt.isPresent() ? null : progressModel(search, id),
            "ended",
            endedAt.map(PageFormatter::timeModel).orElse(null),
            "count",
            messages.isEmpty() ? null : PageFormatter.formatCount(messages.size(), "message"),
            "messages",
            messages.stream().map(one -> one.toModel(page.formatter)).toList(),
            "incomplete",
            !unchecked.isEmpty(),
            "unchecked",
            unchecked,
            "join",
            offersJoin && endedAt.isPresent() ? linkToRun("/search/join", id) : null,
            "checked",
            results.stream().map(one -> checkedRow(page, one)).toList()));
    return new PageView("search", "Search", model);
  }

  private static Map<String, Object> formModel(Question question) {
    List<Map<String, Object>> ranges = new ArrayList<>();
    for (long range : RANGES) {
      ranges.add(
          PageView.model(
              "index", ranges.size(),
              "size", PageFormatter.formatNumber(range),
              "chosen", range == question.newest()));
    }
    TypedTimes times = question.times();
    return PageView.model(
        "searching", true,
        "term", question.term(),
        "rawTopic", question.topic(),
        "ranges", ranges,
        "since", times.since(),
        "until", times.until(),
        "zone", times.zone(),
        "ownZone", ZoneId.systemDefault(),
        "period", times.range().isBounded() ? times.range().describe() : null);
  }

  private static Map<String, Object> progressModel(ConsoleSearch search, String id) {
    ConsoleSearch.Progress now = search.progress();
    boolean counted = now != null && now.total() > 0;
    String step =
        now == null
            ? "Listing the topics and their dead letters"
            : "Topic %d of %d: %s"
                .formatted(
                    Math.min(search.results.size() + 1, search.topicCount()),
                    search.topicCount(),
                    PageFormatter.formatName(now.topic()));
    return PageView.model(
        "step", search.isCancelled() ? "Cancelling" : step,
        "read",
            now == null || !counted
                ? null
                : PageView.model(
                    "done", now.done(),
                    "total", now.total(),
                    "text",
                        PageFormatter.formatNumber(now.done())
                            + " of "
                            + PageFormatter.formatCount(now.total(), "message")),
        "cancel", linkToRun("/search/cancel", id));
  }

  /** Lists what was not searched. A part that is missing in several topics has one row. */
  private static List<Map<String, Object>> uncheckedRows(
      PageContext page, ConsoleSearch search, List<TopicResult> results) {
    Map<SkippedCheck, List<String>> topicsByPart = new LinkedHashMap<>();
    search.unchecked.forEach(part -> topicsByPart.put(part, new ArrayList<>()));
    for (TopicResult result : results) {
      for (SkippedCheck part : result.found().unchecked()) {
        topicsByPart.computeIfAbsent(part, first -> new ArrayList<>()).add(result.topic());
      }
    }
    List<Map<String, Object>> rows = new ArrayList<>();
    topicsByPart.forEach(
        (part, topics) ->
            rows.add(
                PageView.model(
                    "what", page.formatter.formatLine(part.what()),
                    "topics",
                        search.topicCount() > 1
                            ? page.formatter.formatLine(String.join(", ", topics))
                            : null,
                    "why", page.formatter.formatLine(part.why()))));
    return rows;
  }

  private static Map<String, Object> checkedRow(PageContext page, TopicResult result) {
    List<String> parts = result.found().checked();
    return PageView.model(
        "topic",
        PageFormatter.formatName(result.topic()),
        "parts",
        parts.isEmpty() ? "nothing" : page.formatter.formatLine(String.join("; ", parts)));
  }

  @Override
  public synchronized void close() {
    runsById.values().forEach(run -> run.search.cancel());
    threads.shutdown();
  }
}
