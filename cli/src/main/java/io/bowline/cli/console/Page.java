// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.text.Spans;
import io.bowline.engine.UnreadableTable;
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
final class Page {
  /** How long an answer is reused by default: 3 s, so that a loading page finds it. */
  static final Duration FRESH = Duration.ofSeconds(3);

  /** How long a page waits for all its answers together: 1 s. Then it is sent as loading. */
  private static final Duration WAIT = Duration.ofSeconds(1);

  /** The wait after which a page says that a backend has not answered: 15 s. */
  private static final Duration SLOW = Duration.ofSeconds(15);

  final Parameters parameters;
  final Shown shown;

  private final long deadline = System.nanoTime() + WAIT.toNanos();
  private final Map<Object, Map<String, Object>> notices = new LinkedHashMap<>();
  private final Set<String> remarks = new LinkedHashSet<>();
  private int doubts;
  private boolean loading;
  private boolean outdated;
  private boolean live;

  Page(Parameters parameters, Shown shown) {
    this.parameters = parameters;
    this.shown = shown;
  }

  /** Lets the browser fetch the page again every few seconds. */
  void live() {
    live = true;
  }

  /**
   * The answer of a backend; empty, with a notice on the page, if there is none yet or it failed.
   */
  <T> Optional<T> read(Backend backend, Object key, Duration fresh, Supplier<T> question) {
    Backend.Question<T> asked = backend.ask(key, fresh, question);
    Backend.Answer<T> answer = await(asked.newest()).orElse(null);
    if (answer == null) {
      Duration waited = Duration.between(asked.asked(), Instant.now());
      if (waited.compareTo(SLOW) > 0) {
        notice(
            backend,
            "warn",
            "Still waiting for " + backend.name(),
            "No complete answer for " + Spans.shown(waited) + ".");
      }
      answer = asked.earlier();
      outdated = true;
    }
    if (answer == null) {
      loading();
      return Optional.empty();
    }
    if (answer.failure() != null) {
      failed(backend, answer.failure());
    }
    return Optional.ofNullable(answer.value());
  }

  /**
   * Waits for a result until this page's deadline; empty if it comes too late. The future must not
   * complete exceptionally.
   */
  <T> Optional<T> await(CompletableFuture<T> result) {
    try {
      return Optional.of(result.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException notYet) {
      return Optional.empty();
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException unexpected) {
      throw new IllegalStateException(unexpected.getCause());
    }
  }

  private void failed(Backend backend, Throwable failure) {
    if (failure instanceof UnreadableTable table && table.isMissing()) {
      remarks.add(backend.name() + ": " + shown.text(table.summary()));
    } else {
      doubts++;
      notice(backend, "bad", "Cannot read from " + backend.name(), shown.failure(failure));
    }
  }

  /**
   * Adds a notice that the broker does not answer. Later failures of the broker add no further
   * notice.
   */
  void cutOff(Backend broker, String detail) {
    notice(broker, "bad", "Cut off from " + broker.name(), shown.text(detail));
  }

  /** Marks the page as loading, because an answer that it needs has not arrived yet. */
  void loading() {
    doubts++;
    loading = true;
  }

  /** Says why the page may lack something. */
  void incomplete(String why) {
    doubts++;
    notice(why, "warn", "Incomplete", shown.text(why));
  }

  /** Reports dead letters that the broker has removed. */
  void lost(String detail) {
    notice(detail, "bad", "Lost", shown.text(detail));
  }

  private void notice(Object key, String level, String heading, String detail) {
    notices.putIfAbsent(key, View.model("level", level, "heading", heading, "detail", detail));
  }

  /** How many answers for this page were missing or incomplete so far. */
  int doubts() {
    return doubts;
  }

  /** The values for the frame of every page. */
  Map<String, Object> model() {
    return View.model(
        "notices",
        List.copyOf(notices.values()),
        "remarks",
        List.copyOf(remarks),
        "loading",
        loading,
        "certain",
        doubts == 0,
        "refresh",
        loading || outdated ? "1" : live ? "5" : "");
  }
}
