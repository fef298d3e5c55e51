// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.console.Store;
import io.bowline.cli.find.MessageSearchState.Details;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.JdbcMessageSearch;
import io.bowline.jdbc.JdbcMessageSearch.Found;
import io.bowline.jdbc.JdbcMessageSearch.Match;
import io.bowline.jdbc.JdbcMessageSearch.Place;
import io.bowline.jdbc.JdbcMessageSearch.Query;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.sql.DataSource;

/** The part of a search that reads one store. */
abstract class StoreSearch {
  final MessageSearchState findings;

  /** Names the store without its address, which may contain secrets. */
  final String storeLabel;

  final int storeIndex;

  private StoreSearch(MessageSearchState findings, int storeIndex, String storeLabel) {
    this.findings = findings;
    this.storeIndex = storeIndex;
    this.storeLabel = storeLabel;
  }

  static StoreSearch of(MessageSearchState findings, int index, String name, Store store) {
    return switch (store.kind()) {
      case SQL -> new SqlSearch(findings, index, name, store.database());
      case MONGODB -> new MongoSearch(findings, index, name);
      case REDIS -> new RedisSearch(findings, index, name, store.redisAddress());
    };
  }

  /** Searches for messages that the broker does not have yet. */
  void searchUnsent() {}

  /** Searches the retry store. */
  void searchRetryStore() {}

  /** Searches the retry store for further messages, whatever their bodies are. */
  void searchRetryStoreByIds(List<String> ids) {}

  /** Looks up whether groups have processed the messages that were found. */
  abstract void searchProcessedIds(Set<String> groups, Set<String> ids);

  private static final class SqlSearch extends StoreSearch {
    private final DataSource database;
    private boolean mayHaveBowlineTables;
    private boolean unreachable;

    SqlSearch(MessageSearchState findings, int index, String name, DataSource database) {
      super(findings, index, name);
      this.database = database;
    }

    @Override
    void searchUnsent() {
      List<Criteria> wanted = findings.request.criteria().alternatives();
      searchMessages("scheduled messages", Place.SCHEDULED, wanted);
      searchMessages("outboxes", Place.OUTBOX, wanted);
    }

    @Override
    void searchRetryStore() {
      searchMessages("retry store", Place.RETRYING, findings.request.criteria().alternatives());
    }

    @Override
    void searchRetryStoreByIds(List<String> ids) {
      String key = findings.request.criteria().requiredKey();
      if (!ids.isEmpty()) {
        searchMessages(
            "retry store",
            Place.RETRYING,
            ids.stream().map(id -> new Criteria(id, key, null, false)).toList());
      }
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      searchRecords("inbox", search -> search.inbox(groups, ids));
      searchRecords("dedupe store", search -> search.dedupe(groups, ids));
      if (!mayHaveBowlineTables && !findings.control.isCancelled()) {
        findings.recordUnchecked(storeLabel, "it has none of Bowline's tables: check its address");
      }
    }

    private void searchMessages(String tableLabel, Place table, List<Criteria> alternatives) {
      int limit = findings.request.maxMatches();
      boolean withBodies = findings.request.bodyBytes().isPresent();
      searchTable(
          tableLabel,
          where -> {
            boolean exceeded = false;
            for (Criteria one : alternatives) {
              Query query = new Query(one.id(), one.key(), one.text(), withBodies, limit + 1);
              Optional<List<MessageLocation>> found =
                  runQuery(search -> search.search(table, query, match -> toPlace(match, where)));
              if (found.isEmpty()) {
                return false;
              }
              exceeded |= found.get().size() > limit;
              found.get().stream()
                  .limit(limit)
                  .filter(place -> !findings.contains(place))
                  .toList()
                  .forEach(findings::add);
            }
            if (exceeded) {
              findings.recordLimitExceeded(where, "first");
            }
            return true;
          });
    }

    private void searchRecords(
        String tableLabel, Function<JdbcMessageSearch, Optional<List<Found>>> query) {
      searchTable(
          tableLabel,
          where -> {
            Optional<List<Found>> found = runQuery(query);
            for (Found one : found.orElse(List.of())) {
              findings.add(toPlace(new Match(one, one.at(), "", Optional.empty()), where));
            }
            return found.isPresent();
          });
    }

    /**
     * @param searchAt takes the name of the place, and returns whether the table exists
     */
    private void searchTable(String tableLabel, Predicate<String> searchAt) {
      String where = tableLabel + " in " + storeLabel;
      if (unreachable) {
        findings.recordUnchecked(where, "the database was not reached");
      } else {
        findings.trySearchPart(where, () -> searchAt.test(where));
      }
    }

    /** Runs a query for each name of the topic; empty if the table does not exist. */
    private <T> Optional<List<T>> runQuery(Function<JdbcMessageSearch, Optional<List<T>>> query) {
      try {
        List<T> all = new ArrayList<>();
        for (String topic : findings.topicNamesInStores()) {
          Optional<List<T>> found = query.apply(JdbcMessageSearch.in(database, topic));
          if (found.isEmpty()) {
            return found;
          }
          all.addAll(found.get());
        }
        mayHaveBowlineTables = true;
        return Optional.of(all);
      } catch (RuntimeException failed) {
        mayHaveBowlineTables = true; // a failed query does not show that the tables are missing
        unreachable = ExitStatus.of(failed) == ExitStatus.UNREACHABLE;
        throw failed;
      }
    }

    private MessageLocation toPlace(Match match, String location) {
      Found found = match.found();
      State state = State.valueOf(found.place().name());
      boolean unsent = state.compareTo(State.STORED) < 0;
      return new MessageLocation(
          state,
          found.id(),
          found.key(),
          unsent ? null : found.holder(),
          found.at(),
          unsent ? "outbox " + found.holder() + " in " + storeLabel : location,
          found.reason(),
          new Details(
              match.storedAt(),
              0,
              match.body().map(findings::shorten).orElse(null),
              storeIndex,
              unsent ? found.holder() : "",
              match.keyToken()));
    }
  }

  private static final class MongoSearch extends StoreSearch {
    MongoSearch(MessageSearchState findings, int index, String name) {
      super(findings, index, name);
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      findings.recordUnchecked(
          "outboxes and inbox in " + storeLabel, "this command does not search MongoDB");
    }
  }

  private static final class RedisSearch extends StoreSearch {
    private final String address;

    RedisSearch(MessageSearchState findings, int index, String name, String address) {
      super(findings, index, name);
      this.address = address;
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      String where = "dedupe store in " + storeLabel;
      List<String> topics = findings.topicNamesInStores();
      Details details = new Details(null, 0, null, storeIndex, "", "");
      findings.trySearchPart(
          where,
          () -> {
            try (RedisAccess redis =
                WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(address))) {
              RedisDedupeStore store = RedisDedupeStore.in(redis);
              for (String group : groups) {
                ids.stream()
                    .filter(
                        id ->
                            topics.stream()
                                .anyMatch(topic -> store.isDone(new DedupeKey(topic, group, id))))
                    .forEach(
                        id ->
                            findings.add(
                                new MessageLocation(
                                    State.APPLIED,
                                    id,
                                    Optional.empty(),
                                    group,
                                    null,
                                    where,
                                    "",
                                    details)));
              }
              return true;
            }
          });
    }
  }
}
