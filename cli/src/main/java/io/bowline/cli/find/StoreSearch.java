// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.repair.Store;
import io.bowline.cli.find.TableMatches.Table;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The part of a search that reads one store. A search of several topics uses one for all of them.
 * Confined to one thread.
 */
final class StoreSearch {
  private static final Set<Evidence> PROCESSED_IDS = Set.of(Evidence.PROCESSED_IDS);

  final Place.StoreName name;
  final Store store;

  /** Null unless the store is a SQL database. */
  final @Nullable TableMatches tables;

  private boolean mayHaveBowlineTables;
  private boolean unreachable;

  StoreSearch(
      Place.StoreName name,
      Store store,
      SearchRequest request,
      Predicate<String> topics,
      TimeLimitedTopicReader time) {
    this.name = name;
    this.store = store;
    this.tables =
        store.kind() == Store.Kind.SQL
            ? new TableMatches(store.database(), name, request, topics, time)
            : null;
  }

  /** Whether this is a SQL store that answers. */
  boolean isUsableDatabase() {
    return tables != null && !unreachable;
  }

  DataSource database() {
    return Objects.requireNonNull(tables).database;
  }

  /** Adds the messages of a table that match the search. */
  void searchMessages(SearchFindings findings, Table table) {
    if (tables != null) {
      searchTable(
          findings,
          table.label,
          Set.of(),
          topic -> tables.find(table, topic),
          rows -> {
            rows.sightings().forEach(findings::add);
            if (rows.more()) {
              findings.recordLimitExceeded(
                  nameOfPart(table.label), table.prefersNewest() ? "newest" : "first");
            }
          });
    }
  }

  /** Adds further rows of these messages, whatever their bodies and times are. */
  void searchByIds(SearchFindings findings, Table table, Set<String> ids) {
    Set<Evidence> evidence = table == Table.RETRY ? Set.of(Evidence.RETRY_STORES) : Set.of();
    if (tables != null && !ids.isEmpty()) {
      searchTable(
          findings,
          table.label,
          evidence,
          topic -> tables.findByIds(table, ids, topic),
          rows -> {
            rows.sightings().forEach(findings::addIfNew);
            if (rows.more()) {
              evidence.forEach(findings::recordIncomplete);
              findings.recordLimitExceeded(nameOfPart(table.label), "newest");
            }
          });
    }
  }

  /** Looks up whether groups have processed the messages that were found. */
  void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids) {
    switch (store.kind()) {
      case SQL -> {
        searchRecords(findings, "inbox", search -> search.inbox(groups, ids));
        searchRecords(findings, "dedupe store", search -> search.dedupe(groups, ids));
        if (!mayHaveBowlineTables && !findings.control.isCancelled()) {
          findings.recordIncomplete(Evidence.PROCESSED_IDS);
          findings.recordUnchecked(
              name.label(), "it has none of Bowline's tables: check its address");
        }
      }
      case MONGODB -> {
        findings.recordIncomplete(Evidence.PROCESSED_IDS);
        findings.recordUnchecked(
            nameOfPart("outboxes and inbox"), "this command does not search MongoDB");
      }
      case REDIS ->
          findings.searchPart(
              nameOfPart("dedupe store"), PROCESSED_IDS, () -> searchRedis(findings, groups, ids));
    }
  }

  private void searchRecords(
      SearchFindings findings,
      String recorder,
      Function<JdbcMessageSearch, Optional<List<Found>>> query) {
    searchTable(
        findings,
        recorder,
        PROCESSED_IDS,
        topic -> query.apply(JdbcMessageSearch.in(database(), topic)),
        all ->
            all.forEach(
                one -> findings.addProcessed(name, recorder, one.holder(), one.id(), one.at())));
  }

  private void searchRedis(SearchFindings findings, Set<String> groups, Set<String> ids) {
    List<String> topics = findings.topicNamesInStores();
    try (RedisAccess redis =
        WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(store.redisAddress()))) {
      RedisDedupeStore dedupe = RedisDedupeStore.in(redis);
      for (String group : groups) {
        for (String id : ids) {
          if (topics.stream().anyMatch(one -> dedupe.isDone(new DedupeKey(one, group, id)))) {
            findings.addProcessed(name, "dedupe store", group, id, null);
          }
        }
      }
    }
  }

  String nameOfPart(String table) {
    return table + " in " + name.label();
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
    if (unreachable) {
      evidence.forEach(findings::recordIncomplete);
      findings.recordUnchecked(nameOfPart(table), "the database was not reached");
      return;
    }
    for (String topic : findings.topicNamesInStores()) {
      Optional<T> rows =
          findings
              .attempt(nameOfPart(table), evidence, () -> runQuery(() -> query.apply(topic)))
              .orElse(Optional.empty());
      if (rows.isEmpty()) {
        return;
      }
      collector.accept(rows.get());
    }
    findings.recordChecked(nameOfPart(table));
  }

  private <T> Optional<T> runQuery(Supplier<Optional<T>> query) {
    try {
      Optional<T> found = query.get();
      mayHaveBowlineTables |= found.isPresent();
      return found;
    } catch (RuntimeException failed) {
      mayHaveBowlineTables = true; // a failed query does not show that the tables are missing
      unreachable = ExitStatus.of(failed) == ExitStatus.UNREACHABLE;
      throw failed;
    }
  }
}
