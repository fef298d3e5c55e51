// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/**
 * The part of a search that reads one store. A search of several topics uses one for all of them.
 * Confined to one thread.
 */
public abstract sealed class StoreSearch {
  private static final Set<Evidence> RETRY_STORES = Set.of(Evidence.RETRY_STORES);
  private static final Set<Evidence> PROCESSED_IDS = Set.of(Evidence.PROCESSED_IDS);

  final Place.StoreName name;

  private StoreSearch(Place.StoreName name) {
    this.name = name;
  }

  /**
   * What the stores are searched for.
   *
   * @param topics accepts the topics of the search, in each spelling
   * @param maxMatches the most messages that are kept of one topic from one table
   */
  public record Scope(
      MessageMatcher matcher, Predicate<String> topics, int maxMatches, Duration timeLimit) {}

  /** Prepares the search of a store, without using it yet. */
  public static StoreSearch of(
      Place.StoreName name, Store store, Scope scope, SearchControl control) {
    return switch (store.kind()) {
      case SQL ->
          new SqlSearch(
              name,
              new TableMatches(
                  store.database(),
                  name,
                  scope.matcher,
                  scope.maxMatches,
                  scope.topics,
                  new TimeLimitedTopicReader(control, scope.timeLimit)));
      case MONGODB -> new MongoSearch(name);
      case REDIS -> new RedisSearch(name, store.redisAddress());
    };
  }

  /** Finds the topics that have matches here. A failure is reported with each topic later. */
  public Set<String> findTopicsWithMatches() {
    return Set.of();
  }

  /** Reports, as a part and a reason, what the size of a table has left out for all topics. */
  public void reportLargeTables(BiConsumer<String, String> unchecked) {}

  /** The database, if this is a SQL store that answers. */
  Optional<DataSource> database() {
    return Optional.empty();
  }

  /** Searches the messages of outboxes. */
  void searchOutboxes(SearchFindings findings) {}

  /** Searches the retry store. */
  void searchRetryStore(SearchFindings findings) {}

  /** Searches the retry store for further messages, whatever their bodies and times are. */
  void searchRetryStoreByIds(SearchFindings findings, Set<String> ids) {}

  /** Looks up whether groups have processed the messages that were found. */
  abstract void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids);

  private static final class SqlSearch extends StoreSearch {
    private final TableMatches tables;
    private boolean mayHaveBowlineTables;
    private boolean unreachable;

    SqlSearch(Place.StoreName name, TableMatches tables) {
      super(name);
      this.tables = tables;
    }

    @Override
    Optional<DataSource> database() {
      return unreachable ? Optional.empty() : Optional.of(tables.database);
    }

    @Override
    public Set<String> findTopicsWithMatches() {
      return tables.findTopics();
    }

    @Override
    public void reportLargeTables(BiConsumer<String, String> unchecked) {
      String why =
          String.format(
              Locale.ROOT,
              "the table has more than %,d rows, so only the first exact matches were read. The"
                  + " command find with --ignore-case and --headers reads it all",
              TableMatches.MAX_ROWS_TO_COMPARE_LOOSELY);
      tables
          .comparedExactly()
          .forEach(table -> unchecked.accept("other matches in " + nameOfPart(table.label), why));
    }

    @Override
    void searchOutboxes(SearchFindings findings) {
      searchMessages(findings, TableMatches.Table.SCHEDULED, "first");
      searchMessages(findings, TableMatches.Table.OUTBOX, "first");
      searchMessages(findings, TableMatches.Table.KEPT, "newest");
    }

    @Override
    void searchRetryStore(SearchFindings findings) {
      searchMessages(findings, TableMatches.Table.RETRY, "newest");
    }

    private void searchMessages(SearchFindings findings, TableMatches.Table table, String kept) {
      searchTable(
          findings,
          table.label,
          Set.of(),
          topic -> tables.find(table, topic),
          rows -> {
            rows.sightings().forEach(findings::add);
            if (rows.more()) {
              findings.recordLimitExceeded(nameOfPart(table.label), kept);
            }
          });
    }

    @Override
    void searchRetryStoreByIds(SearchFindings findings, Set<String> ids) {
      if (ids.isEmpty()) {
        return;
      }
      Set<List<String>> known =
          findings
              .sightings()
              .filter(one -> one.place() instanceof Place.RetryStore in && in.store().equals(name))
              .map(SqlSearch::idAndGroupOf)
              .collect(Collectors.toSet());
      searchTable(
          findings,
          TableMatches.Table.RETRY.label,
          RETRY_STORES,
          topic -> tables.findRetriesOf(ids, topic),
          rows -> {
            rows.sightings().stream()
                .filter(one -> !known.contains(idAndGroupOf(one)))
                .forEach(findings::add);
            if (rows.more()) {
              findings.recordIncomplete(Evidence.RETRY_STORES);
              findings.recordLimitExceeded(nameOfPart(TableMatches.Table.RETRY.label), "newest");
            }
          });
    }

    private static List<String> idAndGroupOf(Sighting one) {
      return List.of(one.id(), String.valueOf(one.place().group()));
    }

    @Override
    void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids) {
      searchTable(
          findings,
          "inbox",
          PROCESSED_IDS,
          topic -> JdbcMessageSearch.in(tables.database, topic).inbox(groups, ids),
          records -> addProcessed(findings, records, true));
      searchTable(
          findings,
          "dedupe store",
          PROCESSED_IDS,
          topic -> JdbcMessageSearch.in(tables.database, topic).dedupe(groups, ids),
          records -> addProcessed(findings, records, false));
      if (!mayHaveBowlineTables && !findings.control.isCancelled()) {
        findings.recordIncomplete(Evidence.PROCESSED_IDS);
        findings.recordUnchecked(
            name.label(), "it has none of Bowline's tables: check its address");
      }
    }

    private void addProcessed(SearchFindings findings, List<Found> records, boolean inInbox) {
      for (Found one : records) {
        findings.addProcessed(
            new Place.Processed(name, inInbox, one.holder(), null), one.id(), one.at());
      }
    }

    private String nameOfPart(String table) {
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

  private static final class MongoSearch extends StoreSearch {
    MongoSearch(Place.StoreName name) {
      super(name);
    }

    @Override
    void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids) {
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
      findings.recordUnchecked(
          "outboxes and inbox in " + name.label(), "this command does not search MongoDB");
    }
  }

  private static final class RedisSearch extends StoreSearch {
    private final String address;

    RedisSearch(Place.StoreName name, String address) {
      super(name);
      this.address = address;
    }

    @Override
    void searchProcessedIds(SearchFindings findings, Set<String> groups, Set<String> ids) {
      List<String> topics = findings.topicNamesInStores();
      findings.searchPart(
          "dedupe store in " + name.label(),
          PROCESSED_IDS,
          () -> {
            try (RedisAccess redis =
                WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(address))) {
              RedisDedupeStore store = RedisDedupeStore.in(redis);
              for (String group : groups) {
                for (String id : ids) {
                  if (topics.stream()
                      .anyMatch(one -> store.isDone(new DedupeKey(one, group, id)))) {
                    findings.addProcessed(new Place.Processed(name, false, group, null), id, null);
                  }
                }
              }
            }
          });
    }
  }
}
