// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.text.SearchText;
import io.bowline.cli.text.TypedSpellings;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.find.JdbcMessageSearch.ExactMatches;
import io.bowline.jdbc.engine.find.JdbcMessageSearch.Match;
import io.bowline.jdbc.engine.find.JdbcMessageSearch.Query;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.engine.search.SearchedRow;
import io.bowline.message.Received;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds the matching rows of a SQL store. If the database cannot compare them itself, each table is
 * scanned once, for all topics of the search. Confined to one thread.
 */
final class TableMatches {
  /** The most topics whose matches are kept from one scan. */
  private static final int MAX_TOPICS = 200;

  /** The most rows of a table that are read for a typed term, which takes a few seconds. */
  static final int MAX_ROWS_TO_COMPARE_LOOSELY = 50_000;

  /** A table that has whole messages. */
  enum Table {
    SCHEDULED("scheduled messages", MessagePlace.SCHEDULED),
    OUTBOX("outboxes", MessagePlace.OUTBOX),
    KEPT("kept messages", MessagePlace.KEPT),
    RETRY("retry store", MessagePlace.RETRYING),
    LETTERS("recorded letters", MessagePlace.LETTER);

    final String label;
    final MessagePlace inDatabase;

    Table(String label, MessagePlace inDatabase) {
      this.label = label;
      this.inDatabase = inDatabase;
    }

    /** Whether a limit keeps its newest matches, and not its first ones. */
    boolean prefersNewest() {
      return this != SCHEDULED && this != OUTBOX;
    }
  }

  /**
   * The matches of one topic in a table.
   *
   * @param more whether the limit has left some out
   */
  record Rows(List<Sighting> sightings, boolean more) {}

  /** The outcome of scanning one table. What was found before a failure is not used. */
  private static final class Scan {
    final Map<String, BestMatches> rowsByTopic = new HashMap<>();
    boolean tableExists;
    boolean mayMissMatches;
    @Nullable RuntimeException failure;
  }

  final DataSource database;
  private final Place.StoreName store;
  private final MessageMatcher matcher;
  private final int limit;
  private final Predicate<String> topics;
  private final TimeLimitedTopicReader time;
  private final Map<Table, Scan> scans = new EnumMap<>(Table.class);

  TableMatches(
      DataSource database,
      Place.StoreName store,
      SearchRequest request,
      Predicate<String> topics,
      TimeLimitedTopicReader time) {
    this.database = database;
    this.store = store;
    this.matcher = request.matcher();
    this.limit = request.maxMatches();
    this.topics = topics;
    this.time = time;
  }

  /** Scans all tables, and returns the topics with matches. */
  Set<String> findTopics() {
    Set<String> found = new TreeSet<>();
    for (Table table : Table.values()) {
      found.addAll(scanOnce(table).rowsByTopic.keySet());
    }
    return found;
  }

  /** Returns the matches that the limit keeps; empty without the table. */
  Optional<Rows> find(Table table, String topic) {
    Criteria wanted = matcher.criteria;
    if (wanted.isExact()) {
      List<String> ids = wanted.id() == null ? List.of() : List.of(wanted.id());
      return select(table, topic, new Query(ids, wanted.key(), wanted.text(), limit + 1));
    }
    Scan scan = scanOnce(table);
    if (scan.failure != null) {
      throw scan.failure;
    }
    BestMatches best = scan.rowsByTopic.get(topic);
    if (best == null) {
      return Optional.of(new Rows(List.of(), false)).filter(none -> scan.tableExists);
    }
    return Optional.of(
        new Rows(best.stream().map(BestMatches.Match::toSighting).toList(), best.hasOverflowed()));
  }

  /** Returns the rows with these ids, of all outboxes or groups; empty without the table. */
  Optional<Rows> findByIds(Table table, Set<String> ids, String topic) {
    int maxRows = ids.size() * SearchFindings.MAX_FAILURES_PER_MESSAGE + 1;
    return select(
        table, topic, new Query(List.copyOf(ids), matcher.criteria.requiredKey(), null, maxRows));
  }

  /** Runs a query whose last allowed row only shows that there are more. */
  private Optional<Rows> select(Table table, String topic, Query query) {
    // The rows of several groups share the content of their message, to bound the memory.
    Map<Sighting.Content, Sighting.Content> contents = new HashMap<>();
    Function<Match, Sighting> mapper =
        match -> {
          Sighting.Content content = contentOf(match).get();
          return toSighting(match, contents.computeIfAbsent(content, first -> first));
        };
    return JdbcMessageSearch.in(database, topic)
        .search(table.inDatabase, query, mapper)
        .map(all -> {
          boolean more = all.size() == query.maxResults();
          List<Sighting> kept = new ArrayList<>(all.subList(0, all.size() - (more ? 1 : 0)));
          if (table.prefersNewest()) {
            Collections.reverse(kept);
          }
          return new Rows(kept, more);
        });
  }

  private Scan scanOnce(Table table) {
    Scan known = scans.get(table);
    if (known != null) {
      return known;
    }
    Scan scan = new Scan();
    scan.failure =
        scans.values().stream()
            .map(earlier -> earlier.failure)
            .filter(failed -> failed != null && ExitStatus.of(failed) == ExitStatus.UNREACHABLE)
            .findAny()
            .orElse(null);
    scans.put(table, scan);
    try {
      scan.tableExists = scan.failure == null && readTable(table, scan);
    } catch (RuntimeException failed) {
      scan.failure = failed;
    }
    return scan;
  }

  /** Returns false if the table does not exist. */
  private boolean readTable(Table table, Scan scan) {
    Consumer<Match> visitor = match -> recordIfMatching(table, match, scan);
    String typedTerm = matcher.criteria.anyOf() ? matcher.criteria.text() : null;
    time.failIfCancelledOrLate();
    return (typedTerm != null && findExactlyIfLarge(table, typedTerm, scan))
        || JdbcMessageSearch.scan(
            database, table.inDatabase, topics, visitor, time::failIfCancelledOrLate);
  }

  /** Lets the database find a term, as typed and without its layout; false for a small table. */
  private boolean findExactlyIfLarge(Table table, String term, Scan scan) {
    for (String spelling :
        Stream.of(term, SearchText.withoutLayout(term))
            .flatMap(TypedSpellings::of)
            .distinct()
            .toList()) {
      ExactMatches found =
          JdbcMessageSearch.findExactlyIfLarge(
              database,
              table.inDatabase,
              MAX_ROWS_TO_COMPARE_LOOSELY,
              spelling,
              topics,
              match -> recordIfMatching(table, match, scan));
      if (found == ExactMatches.NOT_SEARCHED) {
        return !spelling.equals(term);
      }
      boolean hasOneSpelling = term.matches("[0-9 ._-]+");
      scan.mayMissMatches = found == ExactMatches.SOME || !hasOneSpelling;
    }
    return true;
  }

  /** The tables so far that were too large to look for other spellings of a typed term. */
  Stream<Table> comparedExactly() {
    return scans.entrySet().stream()
        .filter(one -> one.getValue().mayMissMatches)
        .map(Map.Entry::getKey);
  }

  private void recordIfMatching(Table table, Match match, Scan scan) {
    Found found = match.found();
    List<Received> versions =
        match.versions().isEmpty()
            ? List.of(
                SearchedRow.toMessage(
                    match.topic(), found.id(), found.key().orElse(null), Map.of(), new byte[0]))
            : match.versions();
    MessageMatcher.Fit fit =
        Collections.max(versions.stream().map(one -> matcher.fit(one, Set.of())).toList());
    if (fit == MessageMatcher.Fit.NONE || !matcher.criteria.time().mayContain(match.storedAt())) {
      return;
    }
    // Each spelling of a term may find the same row.
    Object row =
        List.of(found, match.storedAt(), MessageMatcher.checksumOf(versions.getFirst().body()));
    scan.rowsByTopic
        .computeIfAbsent(
            match.topic(),
            _ -> new BestMatches(BestMatches.OLDEST_FIRST, table.prefersNewest(), limit))
        .offer(row, fit, toSighting(match, Sighting.Content.NONE), contentOf(match), Set.of());
    if (scan.rowsByTopic.size() > MAX_TOPICS) {
      throw new IllegalStateException(
          "more than %d topics have matches: choose one topic".formatted(MAX_TOPICS));
    }
  }

  private Supplier<Sighting.Content> contentOf(Match match) {
    return match.versions().isEmpty()
        ? () -> Sighting.Content.NONE
        : matcher.contentOf(match.versions().getFirst(), match.versions().size() > 1);
  }

  private Sighting toSighting(Match match, Sighting.Content content) {
    Found found = match.found();
    State state =
        switch (found.place()) {
          case LETTER -> State.DEAD_LETTER;
          case LETTER_DISCARDED -> State.DISCARDED;
          default -> State.valueOf(found.place().name());
        };
    Instant due = state == State.SCHEDULED || state == State.RETRYING ? found.at() : null;
    Place place =
        switch (state) {
          case RETRYING, RETRY_PARKED ->
              new Place.RetryStore(
                  store, match.topic(), found.holder(), state, due, found.reason());
          case DEAD_LETTER, DISCARDED ->
              new Place.DeadLetter(
                  match.locator(), store, found.holder(), 0, state, found.reason());
          default ->
              new Place.Outbox(store, found.holder(), state, match.locator(), due, found.reason());
        };
    return new Sighting(place, found.id(), found.key(), match.storedAt(), content);
  }
}
