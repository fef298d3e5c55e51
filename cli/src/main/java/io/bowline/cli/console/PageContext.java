// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.text.Spans;
import io.bowline.engine.store.UnreadableTable;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * One request for a page. It collects what could not be read, so that no page passes an incomplete
 * answer off as complete. Confined to one thread.
 */
final class PageContext {
  /**
   * How long a query's answer is cached by default: 3 s, so that a page that was still loading
   * finds it when it refreshes.
   */
  static final Duration DEFAULT_CACHE_TIME = Duration.ofSeconds(3);

  /** How long a page waits for all its answers together: 1 s. Then it is sent as loading. */
  private static final Duration MAX_WAIT_FOR_ANSWERS = Duration.ofSeconds(1);

  final HttpRequestParameters parameters;
  final PageFormatter formatter;

  private final long deadlineNanos = System.nanoTime() + MAX_WAIT_FOR_ANSWERS.toNanos();
  private final Map<Object, Map<String, Object>> notices = new LinkedHashMap<>();
  private final Set<String> missingTableRemarks = new LinkedHashSet<>();
  private int incompleteAnswerCount;
  private boolean loading;
  private boolean showsStaleAnswer;
  private boolean autoRefresh;

  PageContext(HttpRequestParameters parameters, PageFormatter formatter) {
    this.parameters = parameters;
    this.formatter = formatter;
  }

  /** Lets the browser fetch the page again every few seconds. */
  void enableAutoRefresh() {
    autoRefresh = true;
  }

  /**
   * Queries a broker or store through its cache. Returns empty, with a notice on the page, if the
   * query failed or has no answer yet.
   */
  <T> Optional<T> queryWithCache(
      AsyncQueryCache backend, Object cacheKey, Duration cacheTime, Supplier<T> query) {
    AsyncQueryCache.CachedQuery<T> asked = backend.queryUnlessCached(cacheKey, cacheTime, query);
    AsyncQueryCache.Answer<T> answer = awaitUntilDeadline(asked.newestAnswer()).orElse(null);
    if (answer == null) {
      Duration waited = Duration.between(asked.askedAt(), Instant.now());
      if (waited.compareTo(AsyncQueryCache.SLOW_BACKEND_THRESHOLD) > 0) {
        addNotice(
            backend,
            "warn",
            "Still waiting for " + backend.displayAddress(),
            "No complete answer for " + Spans.shown(waited) + ".");
      }
      answer = Instant.now().isBefore(asked.overdueAt()) ? asked.earlierAnswer() : null;
      showsStaleAnswer = true;
    }
    if (answer == null) {
      markLoading();
      return Optional.empty();
    }
    if (answer.failure() != null) {
      reportReadFailure(backend, answer.failure());
    }
    return Optional.ofNullable(answer.value());
  }

  /**
   * Waits for a result until this page's deadline; empty if it comes too late. The future must not
   * complete exceptionally.
   */
  <T> Optional<T> awaitUntilDeadline(CompletableFuture<T> result) {
    try {
      return Optional.of(result.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException _) {
      return Optional.empty();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException unexpected) {
      throw new IllegalStateException(unexpected.getCause());
    }
  }

  private void reportReadFailure(AsyncQueryCache backend, Throwable failure) {
    if (failure instanceof UnreadableTable table && table.isMissing()) {
      missingTableRemarks.add(
          backend.displayAddress() + ": " + formatter.formatLine(table.summary()));
    } else {
      incompleteAnswerCount++;
      addNotice(
          backend,
          "bad",
          "Cannot read from " + backend.displayAddress(),
          formatter.formatFailure(failure));
    }
  }

  /**
   * Adds a notice that the broker does not answer. Later failures of the broker add no further
   * notice.
   */
  void reportBrokerUnreachable(AsyncQueryCache broker, String detail) {
    addNotice(
        broker, "bad", "Cut off from " + broker.displayAddress(), formatter.formatLine(detail));
  }

  /** Marks the page as loading, because an answer that it needs has not arrived yet. */
  void markLoading() {
    incompleteAnswerCount++;
    loading = true;
  }

  /** Adds a warning to the page that says why its data may be incomplete. */
  void reportIncomplete(String reason) {
    incompleteAnswerCount++;
    addNotice(reason, "warn", "Incomplete", formatter.formatLine(reason));
  }

  /** Reports dead letters that the broker has removed. */
  void reportLoss(String detail) {
    addNotice(detail, "bad", "Lost", formatter.formatLine(detail));
  }

  private void addNotice(Object key, String level, String heading, String detail) {
    notices.putIfAbsent(key, PageView.model("level", level, "heading", heading, "detail", detail));
  }

  /** How many answers for this page were missing or incomplete so far. */
  int incompleteAnswerCount() {
    return incompleteAnswerCount;
  }

  /** The template values for the layout that all pages share. */
  Map<String, Object> layoutModel() {
    return PageView.model(
        "notices",
        List.copyOf(notices.values()),
        "remarks",
        List.copyOf(missingTableRemarks),
        "loading",
        loading,
        "certain",
        incompleteAnswerCount == 0,
        "refresh",
        loading || showsStaleAnswer ? "1" : autoRefresh ? "5" : "");
  }
}
