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
          "Enter a key, an id or a text of up to %d characters, such as order-4711, or a time."
              .formatted(MAX_TERM_CHARS));
    }
    if (topic != null && !named.topics().isEmpty() && !named.topics().contains(topic)) {
      throw new Refusal(
          400, "This console was started for other topics: " + String.join(", ", named.topics()));
    }
    long newest = RANGES.get(page.parameters.parseIndex("range", RANGES.size()));
    return start(page, new Question(term, topic, times, newest, false, null));
  }

  private static @Nullable String readField(PageContext page, String name) {
    String value = page.parameters.optional(name);
    return value == null || value.isBlank() ? null : value.strip();
  }

  private static TypedTimes readTimes(PageContext page) {
    String since = readField(page, "since");
    String until = readField(page, "until");
    String zone = readField(page, "zone");
    try {
      return new TypedTimes(
          since, until, zone, TimeRange.parse(since, until, zone, Instant.now()), null);
    } catch (IllegalArgumentException unreadable) {
      if (since == null && until == null) {
        // The browser fills in its zone, which must not fail a search that has no time.
        return new TypedTimes(
            null,
            null,
            zone,
            new TimeRange(null, null, ZoneId.systemDefault()),
            unreadable.getMessage());
      }
      throw new Refusal(400, unreadable.getMessage() + ".");
    }
  }

  /** Repeats a search, and also reads the dead letters for which that counts as a delivery. */
  ConsoleLink repeatAsMember(PageContext page) {
    Question asked = requireRun(page.parameters.required("run")).search.question;
    return start(
        page,
        new Question(
            asked.term(), asked.topic(), asked.times(), asked.newest(), true, asked.messageId()));
  }

  /** Repeats a search for one of its messages, of which a result keeps only a part. */
  ConsoleLink repeatForMessage(PageContext page) {
    ConsoleSearch search = requireRun(page.parameters.required("run")).search;
    FoundMessage message =
        search.messages.get(page.parameters.parseIndex("message", search.messages.size()));
    Question asked = search.question;
    return start(
        page,
        new Question(
            asked.term(),
            message.topic(),
            asked.times(),
            asked.newest(),
            asked.join(),
            message.id()));
  }

  /** Shows the form again, with what was typed and why it was refused. */
  static PageView refusedView(PageContext page, String reason) {
    Map<String, Object> model = emptyFormModel(page.parameters.optional("range"));
    model.putAll(
        PageView.model(
            "refusal", reason,
            "term", page.parameters.optional("q"),
            "rawTopic", page.parameters.optional("topic"),
            "since", page.parameters.optional("since"),
            "until", page.parameters.optional("until"),
            "zone", page.parameters.optional("zone")));
    return new PageView("search", "Search", model);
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
            .handle((none, failure) -> {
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
    List<Map<String, Object>> messages = messageModels(page, search, id);
    List<SkippedCheck> afterRange =
        results.stream().flatMap(one -> one.found().unreadAfterRange().stream()).toList();
    List<Map<String, Object>> unchecked =
        uncheckedRows(page, search, results, messages.isEmpty() ? afterRange : List.of());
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
            messages,
            "notes",
            afterRange.stream().map(part -> page.formatter.formatLine(part.toString())).toList(),
            "joined",
            search.question.join(),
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

  /**
   * Lists the matches by id or key first and those by a header last, each with the newest first.
   */
  private static List<Map<String, Object>> messageModels(
      PageContext page, ConsoleSearch search, String runId) {
    List<FoundMessage> ranked = new ArrayList<>(search.messages);
    ranked.sort(
        Comparator.comparing(FoundMessage::isExact)
            .thenComparing(one -> !one.matchesOnlyByHeader())
            .thenComparing(FoundMessage::firstSeen)
            .reversed());
    List<Map<String, Object>> models = new ArrayList<>();
    for (FoundMessage message : ranked) {
      Map<String, Object> model =
          message.toModel(page.formatter, search.question.times().range().zone());
      if (search.question.messageId() == null) {
        model.put(
            "more",
            linkToRun("/search/message", runId)
                .withParameter("message", search.messages.indexOf(message)));
      }
      models.add(model);
    }
    return models;
  }

  private static Map<String, Object> formModel(Question question) {
    TypedTimes times = question.times();
    Map<String, Object> model = emptyFormModel(String.valueOf(RANGES.indexOf(question.newest())));
    model.putAll(
        PageView.model(
            "term",
            question.term(),
            "rawTopic",
            question.topic(),
            "since",
            times.since(),
            "until",
            times.until(),
            "zone",
            times.zone(),
            "refusal",
            PageFormatter.formatName(times.zoneError()),
            "period",
            times.range().isBounded() ? times.range().describe() : null));
    return model;
  }

  private static Map<String, Object> emptyFormModel(@Nullable String chosenRange) {
    List<Map<String, Object>> ranges = new ArrayList<>();
    for (long range : RANGES) {
      String index = String.valueOf(ranges.size());
      ranges.add(
          PageView.model(
              "index",
              index,
              "size",
              PageFormatter.formatNumber(range),
              "chosen",
              index.equals(chosenRange)));
    }
    return PageView.model("searching", true, "ranges", ranges, "ownZone", ZoneId.systemDefault());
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
      PageContext page,
      ConsoleSearch search,
      List<TopicResult> results,
      List<SkippedCheck> further) {
    Map<SkippedCheck, List<String>> topicsByPart = new LinkedHashMap<>();
    search.unchecked.forEach(part -> topicsByPart.put(part, new ArrayList<>()));
    for (TopicResult result : results) {
      for (SkippedCheck part : result.found().unchecked()) {
        topicsByPart.computeIfAbsent(part, first -> new ArrayList<>()).add(result.topic());
      }
    }
    further.forEach(part -> topicsByPart.put(part, new ArrayList<>()));
    List<Map<String, Object>> rows = new ArrayList<>();
    topicsByPart.forEach((part, topics) ->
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
