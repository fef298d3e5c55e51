// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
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
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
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
 * The part of a search that reads a SQL store. If the database cannot compare the rows itself, each
 * table is scanned once, for all topics of the search. Confined to one thread.
 */
final class DatabaseSearch {
  /** The most topics whose matches are kept from one scan. */
  private static final int MAX_TOPICS = 200;

  /** The most rows of a table that are read for a typed term, which takes a few seconds. */
  private static final int MAX_ROWS_TO_COMPARE_LOOSELY = 50_000;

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

  /** The outcome of scanning one table. What was found before a failure is not used. */
  private static final class Scan {
    final Map<String, BestMatches> rowsByTopic = new HashMap<>();
    boolean tableExists;
    boolean mayMissMatches;
    @Nullable RuntimeException failure;
  }

  final DataSource database;
  final Place.StoreName store;
  private final MessageMatcher matcher;
  private final int limit;
  private final Predicate<String> topics;
  private final TimeLimitedTopicReader time;
  private final Map<Table, Scan> scans = new EnumMap<>(Table.class);
  private boolean mayHaveBowlineTables;

  /** Why the database is not asked again; null while it answers. */
  private @Nullable RuntimeException unreachable;

  DatabaseSearch(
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
      found.addAll(scans.computeIfAbsent(table, this::scan).rowsByTopic.keySet());
    }
    return found;
  }

  boolean isReachable() {
    return unreachable == null;
  }

  /** Adds the messages of a table that match the search. */
  void searchMessages(SearchFindings findings, Table table) {
    searchTable(
        findings,
        table.label,
        Set.of(),
        topic -> find(table, topic),
        rows -> {
          rows.stream().map(BestMatches.Match::toSighting).forEach(findings::add);
          if (rows.hasOverflowed()) {
            findings.recordLimitExceeded(
                nameOfPart(table.label), table.prefersNewest() ? "newest" : "first");
          }
        });
  }

  /**
   * Adds further rows of the sent messages that were found, whatever their bodies and times are.
   */
  void searchByIds(SearchFindings findings, Table table) {
    List<String> ids = List.copyOf(findings.sentIds());
    if (ids.isEmpty()) {
      return;
    }
    Set<Evidence> evidence = table == Table.RETRY ? Set.of(Evidence.RETRY_STORES) : Set.of();
    int maxRows = ids.size() * SearchFindings.MAX_FAILURES_PER_MESSAGE;
    Query query = new Query(ids, matcher.criteria.requiredKey(), null, maxRows + 1);
    searchTable(
        findings,
        table.label,
        evidence,
        topic -> select(table, topic, query),
        rows -> {
          rows.stream().map(BestMatches.Match::toSighting).forEach(findings::addIfNew);
          if (rows.hasOverflowed()) {
            evidence.forEach(findings::recordIncomplete);
            findings.recordLimitExceeded(nameOfPart(table.label), "newest");
          }
        });
  }

  /** Looks up whether groups have processed the messages that were found. */
  void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids) {
    searchRecords(
        findings, "inbox", topic -> JdbcMessageSearch.in(database, topic).inbox(groups, ids));
    searchRecords(
        findings,
        "dedupe store",
        topic -> JdbcMessageSearch.in(database, topic).dedupe(groups, ids));
    if (!mayHaveBowlineTables && !findings.control.isCancelled()) {
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
      findings.recordUnchecked(store.label(), "it has none of Bowline's tables: check its address");
    }
  }

  private void searchRecords(
      SearchFindings findings, String recorder, Function<String, Optional<List<Found>>> query) {
    searchTable(
        findings,
        recorder,
        Set.of(Evidence.PROCESSED_IDS),
        query,
        all -> {
          for (Found one : all) {
            findings.addProcessed(store, recorder, one.holder(), one.id(), one.at());
          }
        });
  }

  private String nameOfPart(String table) {
    return table + " in " + store.label();
  }

  /**
   * Runs a query for each name of the topic.
   *
   * @param query returns empty if the table does not exist
   */
  private <T> void searchTable(
      SearchFindings findings,
      String table,
      Set<Evidence> evidence,
      Function<String, Optional<T>> query,
      Consumer<T> collector) {
    for (String topic : findings.topicNamesInStores()) {
      Optional<T> rows =
          findings
              .attempt(nameOfPart(table), evidence, () -> runQuery(() -> query.apply(topic)))
              .orElse(Optional.empty());
      if (rows.isEmpty()) {
        return;
      }
      mayHaveBowlineTables = true;
      collector.accept(rows.get());
    }
    findings.recordChecked(nameOfPart(table));
  }

  private <T> T runQuery(Supplier<T> query) {
    if (unreachable != null) {
      throw unreachable;
    }
    try {
      return query.get();
    } catch (RuntimeException failed) {
      mayHaveBowlineTables = true; // a failed query does not show that the tables are missing
      unreachable = ExitStatus.of(failed) == ExitStatus.UNREACHABLE ? failed : null;
      throw failed;
    }
  }

  /** Returns the matches that the limit keeps; empty without the table. */
  private Optional<BestMatches> find(Table table, String topic) {
    Criteria wanted = matcher.criteria;
    if (wanted.isExact()) {
      List<String> ids = wanted.id() == null ? List.of() : List.of(wanted.id());
      return select(table, topic, new Query(ids, wanted.key(), wanted.text(), limit + 1));
    }
    Scan scan = scans.computeIfAbsent(table, this::scan);
    if (scan.failure != null) {
      throw scan.failure;
    }
    return Optional.of(scan.rowsByTopic.getOrDefault(topic, noMatches(table)))
        .filter(_ -> scan.tableExists);
  }

  private BestMatches noMatches(Table table) {
    return new BestMatches(BestMatches.OLDEST_FIRST, table.prefersNewest(), limit);
  }

  /** Runs a query whose last allowed row only shows that there are more. */
  private Optional<BestMatches> select(Table table, String topic, Query query) {
    // The rows of several groups share the content of their message, to bound the memory.
    Map<Sighting.Content, Sighting.Content> contents = new HashMap<>();
    Function<Match, Sighting> mapper =
        match -> toSighting(match, contents.computeIfAbsent(contentOf(match).get(), same -> same));
    return JdbcMessageSearch.in(database, topic)
        .search(table.inDatabase, query, mapper)
        .map(all -> {
          BestMatches rows =
              new BestMatches((_, _) -> 0, table.prefersNewest(), query.maxResults() - 1);
          (table.prefersNewest() ? all.reversed() : all)
              .forEach(one -> rows.offer(new Object(), Fit.EXACT, one, one::content, Set.of()));
          return rows;
        });
  }

  private Scan scan(Table table) {
    Scan scan = new Scan();
    try {
      scan.tableExists = runQuery(() -> readTable(table, scan));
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
  Stream<SkippedCheck> listLargeTables() {
    String why =
        String.format(
            Locale.ROOT,
            "the table has more than %,d rows, so only the first exact matches were read. The"
                + " command find with --ignore-case, --headers and --keys reads it all",
            MAX_ROWS_TO_COMPARE_LOOSELY);
    return scans.entrySet().stream()
        .filter(one -> one.getValue().mayMissMatches)
        .map(one -> new SkippedCheck("other matches in " + nameOfPart(one.getKey().label), why));
  }

  private void recordIfMatching(Table table, Match match, Scan scan) {
    Found found = match.found();
    List<Received> versions =
        match.versions().isEmpty()
            ? List.of(
                SearchedRow.toMessage(
                    match.topic(), found.id(), found.key().orElse(null), Map.of(), new byte[0]))
            : match.versions();
    Fit fit = Collections.max(versions.stream().map(one -> matcher.fit(one, Set.of())).toList());
    if (fit == Fit.NONE || !matcher.criteria.time().mayContain(match.storedAt())) {
      return;
    }
    // Each spelling of a term may find the same row.
    Object row =
        List.of(found, match.storedAt(), MessageMatcher.checksumOf(versions.getFirst().body()));
    scan.rowsByTopic
        .computeIfAbsent(match.topic(), _ -> noMatches(table))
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
