// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.DeadLetterAccess.LetterFilter;
import io.bowline.cli.text.TypedSpellings;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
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
import org.jspecify.annotations.Nullable;

/** The pages of dead letters: the groups, their causes, a list, and one letter. Thread-safe. */
final class DeadLetterPages {
  private static final int PAGE_SIZE = 50;
  private static final int MAX_PAGES = 1_000_000;
  private static final int MAX_CAUSES_ON_INDEX_PAGE = 10;
  private static final int MAX_REASON_CHARS = 300;
  private static final String AT_LEAST = "at least ";

  /**
   * How long the overview reuses a summary. The time is long because the overview refreshes itself,
   * and a summary reads all dead letters.
   */
  private static final Duration OVERVIEW_CACHE_TIME = Duration.ofSeconds(30);

  private final DeadLetterAccess letters;
  private final ConsoleBacklogPoller monitor;
  private final AsyncQueryCache brokerQueryCache;

  /** The summary of a read of dead letters, and the rows that one page shows of them. */
  private record PageReadResult(DeadLetterSummary summary, List<Map<String, Object>> pageRows) {}

  DeadLetterPages(DeadLetterAccess letters, ConsoleBacklogPoller monitor) {
    this.letters = letters;
    this.monitor = monitor;
    this.brokerQueryCache = letters.broker.queryCache;
  }

  private List<ConsoleTopicGroup> findGroups(PageContext page, Duration cacheTime) {
    ConsoleTopology topology = monitor.awaitTopology(page);
    Optional<DeadLetterGroupFinder.Result> found =
        page.queryWithCache(
            brokerQueryCache,
            List.of("search", topology.topics(), topology.deadLetterGroups()),
            cacheTime,
            () -> letters.groupSearch.findGroupsWithDeadLetters(topology));
    found.ifPresent(result -> result.omissions().forEach(page::reportIncomplete));
    return found.map(DeadLetterGroupFinder.Result::groups).orElse(List.of());
  }

  private Optional<DeadLetterSummary> readSummary(
      PageContext page, ConsoleTopicGroup group, Duration cacheTime) {
    return readSummary(page, new LetterFilter(group, null, null, null), cacheTime);
  }

  private Optional<DeadLetterSummary> readSummary(
      PageContext page, LetterFilter choice, Duration cacheTime) {
    Optional<DeadLetterSummary> summary =
        page.queryWithCache(
            brokerQueryCache,
            choice,
            cacheTime,
            () -> letters.read(choice, read -> read.summary(DeadLetterAccess.OPERATION_TIMEOUT)));
    summary.ifPresent(read -> addReadNotices(page, read));
    return summary;
  }

  private static void addReadNotices(PageContext page, DeadLetterSummary read) {
    DeadLetterAccess.describeIncompleteRead(read.end(), read.complete(), read.trouble())
        .ifPresent(page::reportIncomplete);
    read.losses().forEach(loss -> page.reportLoss(DeadLetterAccess.describeLoss(loss)));
  }

  /**
   * Asks the broker how many dead letters are queued. This delivers none of them, but the count
   * includes those of other groups.
   */
  private Optional<Long> countQueuedLetters(PageContext page, ConsoleTopicGroup group) {
    return page.queryWithCache(
        brokerQueryCache,
        List.of("queued", group),
        PageContext.DEFAULT_CACHE_TIME,
        () ->
            letters
                .broker
                .admin()
                .backlog(group.topic(), ReplayBuilder.reader(group.groupName()))
                .messages());
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    long count = 0;
    long causes = 0;
    Map<String, Long> unread = new HashMap<>();
    for (ConsoleTopicGroup group : findGroups(page, OVERVIEW_CACHE_TIME)) {
      if (letters.groupSearch.canReadWithoutDelivery(group)) {
        Optional<DeadLetterSummary> summary = readSummary(page, group, OVERVIEW_CACHE_TIME);
        count += summary.map(DeadLetterSummary::letters).orElse(0L);
        causes += summary.map(read -> read.causes().size()).orElse(0);
      } else {
        countQueuedLetters(page, group)
            .ifPresent(queued -> unread.merge(group.topic(), queued, Math::max));
      }
    }
    long queued = unread.values().stream().mapToLong(Long::longValue).sum();
    return queued > 0
        ? OverviewTile.of(
            "Dead letters",
            "/dead-letters",
            "≈ " + PageFormatter.formatNumber(count + queued),
            "counted, not read",
            "bad")
        : tile.problemCountModel(
            "Dead letters", "/dead-letters", count, PageFormatter.formatCount(causes, "cause"));
  }

  /**
   * Builds the page of all groups. It reads a group's dead letters only where reading does not
   * count as a delivery.
   */
  PageView indexView(PageContext page) {
    List<Map<String, Object>> groups = new ArrayList<>();
    for (ConsoleTopicGroup group : findGroups(page, PageContext.DEFAULT_CACHE_TIME)) {
      groups.add(
          letters.groupSearch.canReadWithoutDelivery(group)
              ? causesModel(page, group, MAX_CAUSES_ON_INDEX_PAGE)
              : group.toModel(
                  "unread", true,
                  "queued",
                      countQueuedLetters(page, group)
                          .map(n -> PageFormatter.formatCount(n, "message"))
                          .orElse(null),
                  "link", group.link("/dead-letters/causes")));
    }
    groups.sort(Comparator.comparing(group -> Boolean.TRUE.equals(group.get("none"))));
    return new PageView("causes", "Dead letters", PageView.model("groups", groups, "index", true));
  }

  PageView causesView(PageContext page) {
    Map<String, Object> group =
        causesModel(page, ConsoleTopicGroup.of(page.parameters), DeadLetterSummary.MAX_CAUSES);
    return new PageView("causes", "Dead letters", PageView.model("groups", List.of(group)));
  }

  private Map<String, Object> causesModel(
      PageContext page, ConsoleTopicGroup group, int maxCauses) {
    DeadLetterSummary summary =
        readSummary(page, group, PageContext.DEFAULT_CACHE_TIME).orElse(null);
    if (summary == null) {
      return group.toModel();
    }
    List<Cause> causes = summary.causes().stream().limit(maxCauses).toList();
    long others = summary.letters() - causes.stream().mapToLong(Cause::letters).sum();
    return group.toModel(
        "count",
        (summary.complete() ? "" : AT_LEAST)
            + PageFormatter.formatCount(summary.letters(), "dead letter"),
        "any",
        summary.letters() > 0,
        "none",
        summary.letters() == 0 && summary.complete(),
        "causes",
        causes.stream().map(cause -> causeRow(page, group, cause, summary.letters())).toList(),
        "others",
        others == 0 ? null : PageFormatter.formatCount(others, "dead letter"),
        "link",
        group.link(
            summary.causes().size() > maxCauses ? "/dead-letters/causes" : "/dead-letters/list"),
        "list",
        group.link("/dead-letters/list"));
  }

  private static Map<String, Object> causeRow(
      PageContext page, ConsoleTopicGroup group, Cause cause, long totalLetters) {
    LetterFilter choice = new LetterFilter(group, cause.id(), null, null);
    Map<String, Object> row = actionLinksModel(choice);
    row.putAll(
        PageView.model(
            "id", cause.id(),
            "reason",
                cause.reason().isBlank()
                    ? "(no reason)"
                    : page.formatter.formatLine(cause.describeReason()),
            "exception", page.formatter.formatLine(cause.exception()),
            "letters", PageFormatter.formatNumber(cause.letters()),
            "share", Math.max(1, 100 * cause.letters() / totalLetters),
            "first", cause.first().map(PageFormatter::timeModel).orElse(null),
            "last", cause.last().map(PageFormatter::timeModel).orElse(null),
            "link", choice.link("/dead-letters/list")));
    return row;
  }

  private static Map<String, Object> actionLinksModel(LetterFilter choice) {
    return choice
        .group()
        .toModel(
            "replay", choice.link("/dead-letters/replay"),
            "discard", choice.link("/dead-letters/discard"));
  }

  PageView listView(PageContext page) {
    LetterFilter choice = LetterFilter.of(page.parameters);
    int number = page.parameters.parseIndex("page", MAX_PAGES);
    Optional<PageReadResult> read = readListPage(page, choice, number);
    if (read.filter(none -> none.summary.letters() == 0).isPresent()) {
      Optional<LetterFilter> meant = findMeantFilter(page, choice);
      choice = meant.orElse(choice);
      read = meant.isPresent() ? readListPage(page, choice, number) : read;
    }
    if (number > 0 && read.filter(pastEnd -> pastEnd.pageRows.isEmpty()).isPresent()) {
      number = (int) Math.max(0, (read.get().summary.letters() - 1) / PAGE_SIZE);
      read = readListPage(page, choice, number);
    }
    return listView(page, choice, number, read.map(PageReadResult::pageRows).orElse(List.of()));
  }

  private Optional<PageReadResult> readListPage(PageContext page, LetterFilter choice, int number) {
    return readPage(
        page, choice, number * PAGE_SIZE, PAGE_SIZE + 1, letter -> letterRow(page, choice, letter));
  }

  /**
   * Looks for a letter whose key and id only look like the typed ones. The filter then has its
   * exact names, so that a change takes what the list shows.
   */
  private Optional<LetterFilter> findMeantFilter(PageContext page, LetterFilter typed) {
    if (typed.key() == null && typed.id() == null) {
      return Optional.empty();
    }
    Supplier<List<LetterFilter>> question =
        () -> {
          List<LetterFilter> meant = new ArrayList<>();
          letters.read(
              new LetterFilter(typed.group(), typed.cause(), null, null),
              all ->
                  all.where(letter ->
                          looksLike(typed.key(), letter.key().orElse(""))
                              && looksLike(typed.id(), letter.id()))
                      .limit(1)
                      .read(
                          DeadLetterAccess.OPERATION_TIMEOUT,
                          letter ->
                              meant.add(
                                  new LetterFilter(
                                      typed.group(),
                                      typed.cause(),
                                      typed.key() == null ? null : letter.key().orElse(typed.key()),
                                      typed.id() == null ? null : letter.id()))));
          return meant;
        };
    return page.queryWithCache(
            brokerQueryCache, List.of("meant", typed), PageContext.DEFAULT_CACHE_TIME, question)
        .flatMap(meant -> meant.stream().findFirst());
  }

  private static boolean looksLike(@Nullable String typed, String name) {
    return typed == null || TypedSpellings.canonical(typed).equals(TypedSpellings.canonical(name));
  }

  private PageView listView(
      PageContext page, LetterFilter choice, int number, List<Map<String, Object>> rows) {
    int skipped = number * PAGE_SIZE;
    ConsoleLink self = choice.link("/dead-letters/list");
    int count = Math.min(PAGE_SIZE, rows.size());
    String total =
        rows.size() > PAGE_SIZE
            ? countLetters(page, choice, skipped + count)
            : describeTotal(skipped + (long) count, page.incompleteAnswerCount() == 0);
    Map<String, Object> model = actionLinksModel(choice);
    model.putAll(
        PageView.model(
            "total", total,
            "covered", total.startsWith(AT_LEAST) ? "all (" + total + ")" : "all " + total,
            "rawTopic", choice.group().topic(),
            "rawGroup", choice.group().groupName(),
            "cause", choice.cause(),
            "key", choice.key(),
            "id", choice.id(),
            "any", count > 0,
            "rows", rows.subList(0, count),
            "range",
                PageFormatter.formatNumber(skipped + 1L)
                    + " to "
                    + PageFormatter.formatNumber(skipped + (long) count),
            "previous", number == 0 ? null : self.withParameter("page", number - 1),
            "next", rows.size() > PAGE_SIZE ? self.withParameter("page", number + 1) : null,
            "up", choice.group().link("/dead-letters/causes")));
    return new PageView(
        "letters", choice.cause() == null ? "Dead letters" : "Dead letters of one cause", model);
  }

  /**
   * Counts the letters of a list that has a further page. Where reading counts as a delivery, the
   * letters of later pages are not read for that.
   */
  private String countLetters(PageContext page, LetterFilter choice, int lastShown) {
    Optional<DeadLetterSummary> summary =
        letters.groupSearch.canReadWithoutDelivery(choice.group())
            ? readSummary(page, choice, PageContext.DEFAULT_CACHE_TIME)
            : Optional.empty();
    return summary
        .filter(read -> read.letters() > lastShown)
        .map(read -> describeTotal(read.letters(), read.complete()))
        .orElseGet(() -> describeTotal(lastShown + 1L, false));
  }

  private static String describeTotal(long letters, boolean isExact) {
    return (isExact ? "" : AT_LEAST) + PageFormatter.formatNumber(letters);
  }

  /**
   * Reads dead letters, and keeps only those of one page, reduced to the values that the page
   * shows.
   */
  private Optional<PageReadResult> readPage(
      PageContext page,
      LetterFilter choice,
      int rowsToSkip,
      int maxRows,
      Function<Received, Map<String, Object>> rowMapper) {
    Supplier<PageReadResult> question =
        () -> {
          List<Map<String, Object>> kept = new ArrayList<>();
          AtomicInteger seen = new AtomicInteger();
          Consumer<Received> keep =
              letter -> {
                if (seen.incrementAndGet() > rowsToSkip) {
                  kept.add(rowMapper.apply(letter));
                }
              };
          return new PageReadResult(
              letters.read(
                  choice,
                  all ->
                      all.limit(rowsToSkip + maxRows)
                          .read(DeadLetterAccess.OPERATION_TIMEOUT, keep)),
              kept);
        };
    Optional<PageReadResult> read =
        page.queryWithCache(
            brokerQueryCache,
            List.of(choice, rowsToSkip, maxRows),
            PageContext.DEFAULT_CACHE_TIME,
            question);
    read.ifPresent(done -> addReadNotices(page, done.summary));
    return read;
  }

  private static Map<String, Object> letterRow(
      PageContext page, LetterFilter choice, Received letter) {
    Map<String, String> headers = letter.headers();
    return PageView.model(
        "id", PageFormatter.formatName(letter.id()),
        "key", PageFormatter.formatName(letter.key().orElse(null)),
        "origin", PageFormatter.formatName(headers.get(DeadLetterHeaders.TOPIC)),
        "at",
            DeadLetterHeaderReader.deadLetteredAt(letter)
                .map(PageFormatter::timeModel)
                .orElse(null),
        "attempts", PageFormatter.formatName(headers.get(DeadLetterHeaders.ATTEMPTS)),
        "reason",
            LogSafeText.truncateAndEscape(
                page.formatter.formatLine(headers.get(DeadLetterHeaders.REASON)), MAX_REASON_CHARS),
        "link",
            new LetterFilter(choice.group(), choice.cause(), null, letter.id())
                .link("/dead-letters/letter"));
  }

  PageView letterView(PageContext page) {
    String id = page.parameters.requiredAllowingBlank("id");
    LetterFilter choice =
        new LetterFilter(
            ConsoleTopicGroup.of(page.parameters), page.parameters.optional("cause"), null, id);
    Map<String, Object> model = actionLinksModel(choice);
    model.put("up", choice.group().link("/dead-letters/causes"));
    model.put("correct", choice.link("/dead-letters/correct"));
    model.put(
        "letter",
        readPage(page, choice, 0, 1, letter -> letterDetailsModel(page, choice, letter))
            .map(PageReadResult::pageRows)
            .orElse(List.of()));
    return new PageView("letter", "Dead letter", model);
  }

  private static Map<String, Object> letterDetailsModel(
      PageContext page, LetterFilter choice, Received letter) {
    Map<String, Object> model = letterRow(page, choice, letter);
    model.putAll(page.formatter.messageModel(letter.headers(), letter.body()));
    model.put("reason", page.formatter.formatLine(letter.headers().get(DeadLetterHeaders.REASON)));
    model.put(
        "exception", page.formatter.formatLine(letter.headers().get(DeadLetterHeaders.EXCEPTION)));
    return model;
  }
}
