// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.ConsoleSearch.Question;
import io.bowline.cli.find.FoundMessage;
import io.bowline.cli.find.SearchControl.Bound;
import io.bowline.cli.find.SearchRequest;
import io.bowline.cli.find.TimeRange;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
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

  /**
   * @param form the model of the form, as it was filled in
   */
  private record Run(
      ConsoleSearch search, Map<String, Object> form, CompletableFuture<Instant> endedAt) {}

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
    Map<String, Object> form = formModel(page);
    TimeRange time = readTime(page, form);
    if ((term.isEmpty() && !time.isBounded()) || term.length() > MAX_TERM_CHARS) {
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
    return start(page, form, new Question(term, topic, time, newest, false, null));
  }

  private static @Nullable String readField(PageContext page, String name) {
    String value = page.parameters.optional(name);
    return value == null || value.isBlank() ? null : value.strip();
  }

  private static TimeRange readTime(PageContext page, Map<String, Object> form) {
    String since = readField(page, "since");
    String until = readField(page, "until");
    try {
      return TimeRange.parse(since, until, readField(page, "zone"), Instant.now());
    } catch (IllegalArgumentException unreadable) {
      if (since != null || until != null) {
        throw new Refusal(400, unreadable.getMessage() + ".");
      }
      // The browser fills in its zone, which must not fail a search that has no time.
      form.put("refusal", PageFormatter.formatName(unreadable.getMessage()));
      return new TimeRange(null, null, ZoneId.systemDefault());
    }
  }

  /** Repeats a search, and also reads the dead letters for which that counts as a delivery. */
  ConsoleLink repeatAsMember(PageContext page) {
    Run run = requireRun(page.parameters.required("run"));
    Question asked = run.search.question;
    return start(
        page,
        run.form,
        new Question(
            asked.term(), asked.topic(), asked.time(), asked.newest(), true, asked.messageId()));
  }

  /** Repeats a search for one of its messages, of which a result keeps only a part. */
  ConsoleLink repeatForMessage(PageContext page) {
    Run run = requireRun(page.parameters.required("run"));
    FoundMessage message =
        run.search.messages.get(page.parameters.parseIndex("message", run.search.messages.size()));
    Question asked = run.search.question;
    return start(
        page,
        run.form,
        new Question(
            asked.term(), message.topic, asked.time(), asked.newest(), asked.join(), message.id));
  }

  /** Shows the form again, with what was typed and why it was refused. */
  static PageView refusedView(PageContext page, String reason) {
    Map<String, Object> model = formModel(page);
    model.put("refusal", reason);
    return new PageView("search", "Search", model);
  }

  ConsoleLink cancel(PageContext page) {
    String id = page.parameters.required("run");
    requireRun(id).search.cancel();
    return linkToRun("/search", id);
  }

  private ConsoleLink start(PageContext page, Map<String, Object> form, Question question) {
    return submit(
        new ConsoleSearch(question, letters, stores, named, monitor.awaitTopology(page)), form);
  }

  private synchronized ConsoleLink submit(ConsoleSearch search, Map<String, Object> form) {
    List<Run> ended = runsById.values().stream().filter(run -> run.endedAt.isDone()).toList();
    if (runsById.size() - ended.size() >= MAX_RUNNING) {
      throw new Refusal(
          503, "%d searches are running. Cancel one, or try again later.".formatted(MAX_RUNNING));
    }
    if (runsById.size() >= MAX_KEPT) {
      runsById.values().remove(ended.getFirst());
    }
    CompletableFuture<Instant> endedAt =
        CompletableFuture.runAsync(search::run, threads)
            .handle((_, failure) -> {
              if (failure != null) {
                log.warn("A search of the console failed", failure.getCause());
                search.skip("the rest of the search", String.valueOf(failure.getCause()));
              }
              return Instant.now();
            });
    String id = ConsoleAccessGuard.randomSecret();
    runsById.put(id, new Run(search, form, endedAt));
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
    List<Map<String, Object>> messages =
        search.messages.stream()
            .sorted(FoundMessage.BEST_FIRST)
            .map(one -> messageModel(page, search, id, one))
            .toList();
    List<Map<String, Object>> unchecked = uncheckedRows(page, search);
    boolean offersJoin = endedAt.isPresent() && search.reachedBounds.contains(Bound.DELIVERY);
    TimeRange time = search.question.time();
    Map<String, Object> model = new HashMap<>(run.form);
    model.putAll(
        PageView.model(
            "running",
            endedAt.isPresent() ? null : progressModel(search, id),
            "ended",
            endedAt.map(PageFormatter::timeModel).orElse(null),
            "count",
            messages.isEmpty() ? null : PageFormatter.formatCount(messages.size(), "message"),
            "period",
            time.isBounded() ? time.describe() : null,
            "messages",
            messages,
            "notes",
            page.formatter.formatEachLine(List.copyOf(search.notes)),
            "joined",
            search.question.join(),
            "incomplete",
            !unchecked.isEmpty(),
            "unchecked",
            unchecked,
            "join",
            offersJoin ? linkToRun("/search/join", id) : null,
            "checked",
            search.checked.stream()
                .map(one -> checkedRow(page, one.getKey(), one.getValue()))
                .toList()));
    return new PageView("search", "Search", model);
  }

  private static Map<String, Object> messageModel(
      PageContext page, ConsoleSearch search, String runId, FoundMessage message) {
    Map<String, Object> model =
        new FoundMessageView(message, page.formatter, search.question.time().zone()).toModel();
    if (search.question.messageId() == null) {
      model.put(
          "more",
          linkToRun("/search/message", runId)
              .withParameter("message", search.messages.indexOf(message)));
    }
    return model;
  }

  private static Map<String, Object> formModel(PageContext page) {
    List<Map<String, Object>> ranges = new ArrayList<>();
    for (long range : RANGES) {
      String index = String.valueOf(ranges.size());
      ranges.add(
          PageView.model(
              "index", index,
              "size", PageFormatter.formatNumber(range),
              "chosen", index.equals(page.parameters.optional("range"))));
    }
    return PageView.model(
        "searching", true,
        "term", readField(page, "q"),
        "rawTopic", readField(page, "topic"),
        "since", readField(page, "since"),
        "until", readField(page, "until"),
        "zone", readField(page, "zone"),
        "ownZone", ZoneId.systemDefault(),
        "ranges", ranges);
  }

  private static Map<String, Object> progressModel(ConsoleSearch search, String id) {
    ConsoleSearch.Progress now = search.progress();
    String step =
        now == null
            ? "Listing the topics and their dead letters"
            : "Topic %d of %d: %s"
                .formatted(
                    Math.min(search.checked.size() + 1, search.topicCount()),
                    search.topicCount(),
                    PageFormatter.formatName(now.topic()));
    return PageView.model(
        "step", search.isCancelled() ? "Cancelling" : step,
        "read",
            now == null || now.total() == 0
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
  private static List<Map<String, Object>> uncheckedRows(PageContext page, ConsoleSearch search) {
    Map<SkippedCheck, List<String>> topicsByPart = new LinkedHashMap<>();
    search.unchecked.forEach(
        one -> topicsByPart.computeIfAbsent(one.part(), _ -> new ArrayList<>()).add(one.topic()));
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

  private static Map<String, Object> checkedRow(
      PageContext page, String topic, List<String> parts) {
    return PageView.model(
        "topic",
        PageFormatter.formatName(topic),
        "parts",
        parts.isEmpty() ? "nothing" : page.formatter.formatLine(String.join("; ", parts)));
  }

  @Override
  public synchronized void close() {
    runsById.values().forEach(run -> run.search.cancel());
    threads.shutdown();
  }
}
