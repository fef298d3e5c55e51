// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Replays, corrects or discards the dead letters that a filter selects. Thread-safe.
 *
 * @param databases those in which outboxes may keep the sent copies of the dead letters
 * @param timeLimit of one pass
 */
public record ChangeDeadLetters(Action action, List<DataSource> databases, Duration timeLimit) {
  /**
   * The most dead letters that are remembered: those of a plan, or those whose keys are checked.
   */
  public static final int MAX_REMEMBERED_LETTERS = 25_000;

  /** What happens to the selected dead letters. */
  public sealed interface Action {}

  /** They return to their topics. */
  public record Replay() implements Action {}

  /** One returns with this body. A person has looked at it, so no limit of replays applies. */
  public record Correct(byte[] body) implements Action {}

  /** They are removed. */
  public record Discard() implements Action {}

  /**
   * The result of a pass.
   *
   * @param report counts discarded dead letters as replayed
   * @param keysWithNewerMessages the keys whose replayed messages follow newer ones
   * @param orderWarnings those keys in a sentence, and what could not be checked for them
   */
  public record Outcome(
      ReplayReport report, List<String> keysWithNewerMessages, List<String> orderWarnings) {}

  /**
   * A dry run whose change takes only the dead letters that it has seen, so that those stay which
   * arrive or fail again meanwhile.
   *
   * @param firstReason why the first of them failed; null if it does not say
   */
  public record Plan(Outcome expected, @Nullable String firstReason, Set<Seen> letters) {}

  /** A message that fails again keeps its id, and differs in its time and its count of replays. */
  record Seen(String id, @Nullable String failedAt, @Nullable String replays) {
    static Seen of(Received letter) {
      Map<String, String> headers = letter.headers();
      return new Seen(
          letter.id(), headers.get(DeadLetterHeaders.AT), headers.get(DeadLetterHeaders.REPLAYS));
    }
  }

  /** Plans the change for the first 25,000 dead letters, and changes nothing. */
  public Plan plan(ReplayBuilder selected) {
    Set<Seen> letters = new HashSet<>();
    AtomicReference<Received> last = new AtomicReference<>();
    AtomicReference<@Nullable String> firstReason = new AtomicReference<>();
    // A dry run tests each dead letter just before it reports it.
    selected.where(letter -> {
      last.set(letter);
      firstReason.compareAndSet(null, letter.headers().get(DeadLetterHeaders.REASON));
      return true;
    });
    Outcome expected =
        run(
            selected.dryRun().limit(MAX_REMEMBERED_LETTERS),
            entry -> {
              if (entry.fate() == Fate.REPLAYED) {
                letters.add(Seen.of(Objects.requireNonNull(last.get())));
              }
            });
    return new Plan(expected, firstReason.get(), letters);
  }

  /** Changes the planned dead letters that the same filter still selects, and logs that. */
  public Outcome apply(Plan plan, ReplayBuilder selected, String operator) {
    return run(
        selected
            .ids(plan.letters.stream().map(Seen::id).collect(Collectors.toSet()))
            .where(letter -> plan.letters.contains(Seen.of(letter)))
            .limit((int) plan.expected.report.replayed())
            .by(operator),
        _ -> {});
  }

  /**
   * Makes one pass whose plan is the filter alone, since millions of ids do not fit into memory.
   */
  public Outcome run(ReplayBuilder selected, Consumer<Entry> results) {
    return switch (action) {
      case Replay _ -> replay(selected, results);
      case Correct correct ->
          replay(selected.body(correct.body).maxReplays(Integer.MAX_VALUE), results);
      case Discard _ -> new Outcome(discard(selected, results), List.of(), List.of());
    };
  }

  private ReplayReport discard(ReplayBuilder selected, Consumer<Entry> results) {
    Function<String, Entry> toEntry = id -> new Entry(id, Optional.empty(), Fate.REPLAYED);
    DiscardReport done = selected.discard(timeLimit, id -> results.accept(toEntry.apply(id)));
    return new ReplayReport(
        done.dryRun(),
        Map.of(Fate.REPLAYED, done.discarded()),
        done.ids().stream().map(toEntry).toList(),
        done.comesAgain(),
        done.end(),
        done.trouble(),
        done.losses(),
        0,
        done.complete(),
        List.of());
  }

  private Outcome replay(ReplayBuilder selected, Consumer<Entry> results) {
    List<Entry> replayed = new ArrayList<>();
    Consumer<Entry> remember =
        entry -> {
          if (entry.fate() == Fate.REPLAYED && replayed.size() < MAX_REMEMBERED_LETTERS) {
            replayed.add(entry);
          }
        };
    ReplayReport report = selected.onResult(remember.andThen(results)).run(timeLimit);
    try {
      return checkOrder(report, replayed);
    } catch (JdbcStoreException | UnreadableTable unread) {
      String why = "It is not known which keys have had newer messages: " + unread.getMessage();
      return new Outcome(report, List.of(), List.of(why));
    }
  }

  private Outcome checkOrder(ReplayReport report, List<Entry> replayed) {
    ResendSelection copies = new ResendSelection(null);
    Map<String, List<String>> idsByTopic =
        replayed.stream()
            .collect(
                Collectors.groupingBy(
                    entry -> entry.topic().orElse(""),
                    Collectors.mapping(Entry::id, Collectors.toList())));
    idsByTopic.forEach((topic, ids) ->
        JdbcRepair.findSenders(databases, topic)
            .forEach(sender -> copies.addAll(sender, ids.stream().distinct().toList(), "")));
    List<String> keys = Resender.dryRun(copies).keysWithNewerMessages();
    List<String> warnings = new ArrayList<>();
    if (!keys.isEmpty()) {
      warnings.add(
          "%s had newer messages, whose effects a replay can undo: %s"
              .formatted(
                  Plural.of(keys.size(), "key has", "keys have"), LogSafeText.formatList(keys)));
    }
    long unchecked = report.replayed() - copies.size();
    if (report.dryRun() && unchecked > 0) {
      warnings.add(
          "It is not known for %s whether newer messages of the same keys were handled. That needs the sent copies, from a database that is named by --store, and covers up to %d"
              .formatted(Plural.of(unchecked, "dead letter"), MAX_REMEMBERED_LETTERS));
    }
    return new Outcome(report, keys, warnings);
  }
}
