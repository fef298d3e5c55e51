// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GapAccess;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.Store;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.message.DeadLetterRecords;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/**
 * The stores of a console. Links name one by its index, so that they contain no address.
 * Thread-safe.
 */
final class ConsoleStores implements AutoCloseable {
  /**
   * Runs the queries that read the broker and several stores. Any of them may hang, which must
   * neither take the threads of another nor be blamed on it.
   */
  final AsyncQueryCache jointQueryCache = new AsyncQueryCache("the broker or a store");

  private final List<CachedStore> all;

  /** A store, with the cache that runs its queries in the background. */
  record CachedStore(int index, Store store, AsyncQueryCache queryCache) {
    boolean isSql() {
      return store.kind() == Store.Kind.SQL;
    }
  }

  ConsoleStores(List<Store> stores, PageFormatter shown) {
    all =
        IntStream.range(0, stores.size())
            .mapToObj(i ->
                new CachedStore(
                    i,
                    stores.get(i),
                    new AsyncQueryCache(shown.formatAddress(stores.get(i).address()))))
            .toList();
  }

  List<CachedStore> all() {
    return all;
  }

  List<CachedStore> sqlAndMongoStores() {
    return all.stream().filter(one -> one.store.kind() != Store.Kind.REDIS).toList();
  }

  List<Store> stores() {
    return all.stream().map(CachedStore::store).toList();
  }

  List<DataSource> databases() {
    return Store.databasesOf(stores());
  }

  /** The records of dead letters in all SQL stores; empty without such a store. */
  Optional<DeadLetterRecords> letterRecords() {
    DataSource[] databases = databases().toArray(DataSource[]::new);
    return databases.length == 0
        ? Optional.empty()
        : Optional.of(JdbcDeadLetterRecords.in(databases));
  }

  CachedStore selectedBy(HttpRequestParameters parameters) {
    return all.get(parameters.parseIndex("store", all.size()));
  }

  NamedOutbox outboxSelectedBy(HttpRequestParameters parameters) {
    return new NamedOutbox(selectedBy(parameters).store.outboxes(), parameters.required("outbox"));
  }

  GapAccess gapAccess(CachedStore gapStore, LazyBrokerConnection broker) {
    return new GapAccess(broker::getOrConnect, gapStore.store, stores());
  }

  void clearCaches() {
    jointQueryCache.clearCache();
    all.forEach(one -> one.queryCache.clearCache());
  }

  @Override
  public void close() {
    jointQueryCache.close();
    all.forEach(one -> one.queryCache.close());
  }
}
