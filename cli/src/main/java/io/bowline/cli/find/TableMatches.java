// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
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
    RETRY("retry store", MessagePlace.RETRYING);

    final String label;
    final MessagePlace inDatabase;

    Table(String label, MessagePlace inDatabase) {
      this.label = label;
      this.inDatabase = inDatabase;
    }

    /** Whether a limit keeps its newest matches, and not its first ones. */
    boolean prefersNewest() {
      return this == KEPT || this == RETRY;
    }
  }

  /**
   * The matches of one topic in a table.
   *
   * @param more whether the limit has left some out
   */
  record Rows(List<Sighting> sightings, boolean more) {}

  private record Row(
      MessageMatcher.Fit fit, Instant storedAt, long index, Supplier<Sighting> read) {}

  /** The outcome of scanning one table. What was found before a failure is not used. */
  private static final class Scan {
    final Map<String, BestMatches<Row>> rowsByTopic = new HashMap<>();
    long matchCount;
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
      MessageMatcher matcher,
      int limit,
      Predicate<String> topics,
      TimeLimitedTopicReader time) {
    this.database = database;
    this.store = store;
    this.matcher = matcher;
    this.limit = limit;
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

  /** Returns the first unsent or the newest retrying matches; empty without the table. */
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
    BestMatches<Row> best = scan.rowsByTopic.get(topic);
    if (best == null) {
      return Optional.of(new Rows(List.of(), false)).filter(none -> scan.tableExists);
    }
    return Optional.of(
        new Rows(
            best.stream()
                .sorted(Comparator.comparing(Row::storedAt).thenComparingLong(Row::index))
                .map(row -> row.read.get())
                .toList(),
            best.hasOverflowed()));
  }

  /** Returns the retrying messages with these ids, of all groups; empty without the table. */
  Optional<Rows> findRetriesOf(Set<String> ids, String topic) {
    int maxRows = ids.size() * SearchFindings.MAX_FAILURES_PER_MESSAGE + 1;
    return select(
        Table.RETRY,
        topic,
        new Query(List.copyOf(ids), matcher.criteria.requiredKey(), null, maxRows));
  }

  /** Runs a query whose last allowed row only shows that there are more. */
  private Optional<Rows> select(Table table, String topic, Query query) {
    // The rows of several groups share the content of their message, to bound the memory.
    Map<Sighting.Content, Sighting.Content> contents = new HashMap<>();
    Function<Match, Sighting> mapper =
        match -> {
          Sighting one = toSighting(match).get();
          Sighting.Content shared = contents.computeIfAbsent(one.content(), first -> first);
          return new Sighting(one.place(), one.id(), one.key(), one.since(), shared);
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
    Set<Found> ofEarlierSpelling = new HashSet<>();
    for (String spelling :
        Stream.of(term, SearchText.withoutLayout(term))
            .flatMap(TypedSpellings::of)
            .distinct()
            .toList()) {
      List<Found> rows = new ArrayList<>();
      ExactMatches found =
          JdbcMessageSearch.findExactlyIfLarge(
              database,
              table.inDatabase,
              MAX_ROWS_TO_COMPARE_LOOSELY,
              spelling,
              topics,
              match -> {
                rows.add(match.found());
                if (!ofEarlierSpelling.contains(match.found())) {
                  recordIfMatching(table, match, scan);
                }
              });
      if (found == ExactMatches.NOT_SEARCHED) {
        return !spelling.equals(term);
      }
      ofEarlierSpelling.addAll(rows);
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
    MessageMatcher.Fit fit =
        match.versions().stream()
            .map(version -> matcher.fit(version, Set.of()))
            .max(Comparator.naturalOrder())
            .orElse(MessageMatcher.Fit.NONE);
    if (fit == MessageMatcher.Fit.NONE || !matcher.criteria.time().mayContain(match.storedAt())) {
      return;
    }
    Comparator<Row> byAge = Comparator.comparing(Row::storedAt).thenComparingLong(Row::index);
    Comparator<Row> worstFirst =
        Comparator.comparing(Row::fit)
            .thenComparing(table.prefersNewest() ? byAge : byAge.reversed());
    scan.rowsByTopic
        .computeIfAbsent(match.topic(), first -> new BestMatches<>(worstFirst, limit))
        .offer(new Row(fit, match.storedAt(), scan.matchCount++, toSighting(match)));
    if (scan.rowsByTopic.size() > MAX_TOPICS) {
      throw new IllegalStateException(
          "more than %d topics have matches: choose one topic".formatted(MAX_TOPICS));
    }
  }

  private Supplier<Sighting> toSighting(Match match) {
    Found found = match.found();
    Place place =
        switch (found.place()) {
          case SCHEDULED -> new Place.Scheduled(store, found.holder(), found.at());
          case OUTBOX ->
              new Place.Outbox(store, found.holder(), match.keyToken(), false, found.reason());
          case OUTBOX_PARKED ->
              new Place.Outbox(store, found.holder(), match.keyToken(), true, found.reason());
          case KEPT -> new Place.Kept(store, found.holder());
          case RETRYING ->
              new Place.RetryStore(
                  store, match.topic(), found.holder(), found.at(), found.reason());
          case RETRY_PARKED ->
              new Place.RetryStore(store, match.topic(), found.holder(), null, found.reason());
          case APPLIED -> throw new IllegalArgumentException("An inbox stores no messages");
        };
    Instant storedAt = match.storedAt();
    Supplier<Sighting.Content> content =
        match.versions().isEmpty()
            ? () -> Sighting.Content.NONE
            : matcher.contentOf(match.versions().get(0));
    return () -> new Sighting(place, found.id(), found.key(), storedAt, content.get());
  }
}
