// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.access.StoreLogin;
import io.bowline.cli.find.Whereabouts.Place;
import io.bowline.cli.find.Whereabouts.State;
import io.bowline.cli.terminal.Exit;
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
  final Whereabouts findings;

  /** Names the store by its position among the arguments, since its address may contain secrets. */
  final String name;

  private StoreSearch(Whereabouts findings, String name) {
    this.findings = findings;
    this.name = name;
  }

  static StoreSearch of(Whereabouts findings, String name, StoreLogin store) {
    return switch (store.kind()) {
      case SQL ->
          new InDatabase(findings, name, JdbcMessageSearch.in(store.database(), findings.topic));
      case MONGODB -> new InMongo(findings, name);
      case REDIS -> new InRedis(findings, name, store.redisAddress());
    };
  }

  /** Searches for messages that the broker does not have yet. */
  void searchUnsent() {}

  /** Searches the retry store. */
  void searchRetryStore() {}

  /** Looks up whether groups have processed the messages that were found. */
  abstract void searchApplied(Set<String> groups, Set<String> ids);

  private static final class InDatabase extends StoreSearch {
    private final JdbcMessageSearch search;
    private boolean hasTable;
    private boolean unreachable;

    InDatabase(Whereabouts findings, String name, JdbcMessageSearch search) {
      super(findings, name);
      this.search = search;
    }

    @Override
    void searchUnsent() {
      searchUpToLimit(
          "scheduled messages", most -> search.scheduled(findings.id, findings.key, most));
      searchUpToLimit("outboxes", most -> search.outbox(findings.id, findings.key, most));
    }

    @Override
    void searchRetryStore() {
      searchUpToLimit("retry store", most -> search.retries(findings.id, findings.key, most));
    }

    @Override
    void searchApplied(Set<String> groups, Set<String> ids) {
      searchTable("inbox", Integer.MAX_VALUE, () -> search.inbox(groups, ids));
      searchTable("dedupe store", Integer.MAX_VALUE, () -> search.dedupe(groups, ids));
      if (!hasTable) {
        findings.recordUnchecked(name, "it has none of Bowline's tables: check its address");
      }
    }

    private void searchUpToLimit(String part, Function<Integer, Optional<List<Found>>> query) {
      searchTable(part, findings.limit, () -> query.apply(findings.limit + 1));
    }

    private void searchTable(String part, int maxMessages, Supplier<Optional<List<Found>>> query) {
      String where = part + " in " + name;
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
        hasTable |= found.isPresent();
        return found;
      } catch (RuntimeException failed) {
        hasTable = true; // a failed query does not show that the tables are missing
        unreachable = Exit.of(failed) == Exit.UNREACHABLE;
        throw failed;
      }
    }

    private Place toPlace(Found one, String where) {
      State state = State.valueOf(one.place().name());
      return state.compareTo(State.STORED) < 0
          ? new Place(
              state,
              one.id(),
              one.key(),
              null,
              one.at(),
              "outbox " + one.holder() + " in " + name,
              one.reason())
          : new Place(state, one.id(), one.key(), one.holder(), one.at(), where, one.reason());
    }
  }

  private static final class InMongo extends StoreSearch {
    InMongo(Whereabouts findings, String name) {
      super(findings, name);
    }

    @Override
    void searchApplied(Set<String> groups, Set<String> ids) {
      findings.recordUnchecked(
          "outboxes and inbox in " + name, "this command does not search MongoDB");
    }
  }

  private static final class InRedis extends StoreSearch {
    private final String address;

    InRedis(Whereabouts findings, String name, String address) {
      super(findings, name);
      this.address = address;
    }

    @Override
    void searchApplied(Set<String> groups, Set<String> ids) {
      String where = "dedupe store in " + name;
      findings.trySearchPart(
          where,
          () -> {
            try (RedisAccess redis =
                WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(address))) {
              RedisDedupeStore store = RedisDedupeStore.in(redis);
              for (String group : groups) {
                ids.stream()
                    .filter(id -> store.isDone(new DedupeKey(findings.topic, group, id)))
                    .forEach(
                        id ->
                            findings.add(
                                new Place(
                                    State.APPLIED, id, Optional.empty(), group, null, where, "")));
              }
              return true;
            }
          });
    }
  }
}
