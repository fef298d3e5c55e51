// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.JdbcMessageSearch;
import io.bowline.jdbc.JdbcMessageSearch.Found;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** The part of {@code bowline find} that reads one store. */
abstract class StoreSearch {
  final MessageSearchState findings;

  /** Names the store by its position among the arguments, since its address may contain secrets. */
  final String storeLabel;

  private StoreSearch(MessageSearchState findings, String storeLabel) {
    this.findings = findings;
    this.storeLabel = storeLabel;
  }

  static StoreSearch of(MessageSearchState findings, String name, StoreConnector store) {
    return switch (store.kind()) {
      case SQL ->
          new SqlSearch(
              findings, name, JdbcMessageSearch.in(store.database(), findings.searchedTopic));
      case MONGODB -> new MongoSearch(findings, name);
      case REDIS -> new RedisSearch(findings, name, store.redisAddress());
    };
  }

  /** Searches for messages that the broker does not have yet. */
  void searchUnsent() {}

  /** Searches the retry store. */
  void searchRetryStore() {}

  /** Looks up whether groups have processed the messages that were found. */
  abstract void searchProcessedIds(Set<String> groups, Set<String> ids);

  private static final class SqlSearch extends StoreSearch {
    private final JdbcMessageSearch search;
    private boolean mayHaveBowlineTables;
    private boolean unreachable;

    SqlSearch(MessageSearchState findings, String name, JdbcMessageSearch search) {
      super(findings, name);
      this.search = search;
    }

    @Override
    void searchUnsent() {
      searchUpToLimit(
          "scheduled messages",
          most -> search.scheduled(findings.searchedId, findings.searchedKey, most));
      searchUpToLimit(
          "outboxes", most -> search.outbox(findings.searchedId, findings.searchedKey, most));
    }

    @Override
    void searchRetryStore() {
      searchUpToLimit(
          "retry store", most -> search.retries(findings.searchedId, findings.searchedKey, most));
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      searchTable("inbox", Integer.MAX_VALUE, () -> search.inbox(groups, ids));
      searchTable("dedupe store", Integer.MAX_VALUE, () -> search.dedupe(groups, ids));
      if (!mayHaveBowlineTables) {
        findings.recordUnchecked(storeLabel, "it has none of Bowline's tables: check its address");
      }
    }

    private void searchUpToLimit(
        String tableLabel, Function<Integer, Optional<List<Found>>> query) {
      searchTable(
          tableLabel,
          findings.maxMatchesPerLocation,
          () -> query.apply(findings.maxMatchesPerLocation + 1));
    }

    private void searchTable(
        String tableLabel, int maxMessages, Supplier<Optional<List<Found>>> query) {
      String where = tableLabel + " in " + storeLabel;
      if (unreachable) {
        findings.recordUnchecked(where, "the database was not reached");
        return;
      }
      findings.trySearchPart(
          where,
          () -> {
            Optional<List<Found>> found = runQuery(query);
            List<Found> all = found.orElse(List.of());
            all.stream().limit(maxMessages).forEach(one -> findings.add(toPlace(one, where)));
            if (all.size() > maxMessages) {
              findings.recordLimitExceeded(where, "first");
            }
            return found.isPresent();
          });
    }

    private Optional<List<Found>> runQuery(Supplier<Optional<List<Found>>> query) {
      try {
        Optional<List<Found>> found = query.get();
        mayHaveBowlineTables |= found.isPresent();
        return found;
      } catch (RuntimeException failed) {
        mayHaveBowlineTables = true; // a failed query does not show that the tables are missing
        unreachable = ExitStatus.of(failed) == ExitStatus.UNREACHABLE;
        throw failed;
      }
    }

    private MessageLocation toPlace(Found found, String location) {
      State state = State.valueOf(found.place().name());
      return state.compareTo(State.STORED) < 0
          ? new MessageLocation(
              state,
              found.id(),
              found.key(),
              null,
              found.at(),
              "outbox " + found.holder() + " in " + storeLabel,
              found.reason())
          : new MessageLocation(
              state, found.id(), found.key(), found.holder(), found.at(), location, found.reason());
    }
  }

  private static final class MongoSearch extends StoreSearch {
    MongoSearch(MessageSearchState findings, String name) {
      super(findings, name);
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      findings.recordUnchecked(
          "outboxes and inbox in " + storeLabel, "this command does not search MongoDB");
    }
  }

  private static final class RedisSearch extends StoreSearch {
    private final String address;

    RedisSearch(MessageSearchState findings, String name, String address) {
      super(findings, name);
      this.address = address;
    }

    @Override
    void searchProcessedIds(Set<String> groups, Set<String> ids) {
      String where = "dedupe store in " + storeLabel;
      findings.trySearchPart(
          where,
          () -> {
            try (RedisAccess redis =
                WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(address))) {
              RedisDedupeStore store = RedisDedupeStore.in(redis);
              for (String group : groups) {
                ids.stream()
                    .filter(id -> store.isDone(new DedupeKey(findings.searchedTopic, group, id)))
                    .forEach(
                        id ->
                            findings.add(
                                new MessageLocation(
                                    State.APPLIED, id, Optional.empty(), group, null, where, "")));
              }
              return true;
            }
          });
    }
  }
}
