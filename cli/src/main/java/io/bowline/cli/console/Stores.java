// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The stores of a console. Links name one by its index, so that they contain no address.
 * Thread-safe.
 */
final class Stores implements AutoCloseable {
  private final List<Opened> all;

  /** A store, with the cache that runs its queries in the background. */
  record Opened(int index, Store store, Backend backend) {
    boolean isSql() {
      return store.kind() == Store.Kind.SQL;
    }
  }

  Stores(List<Store> stores, Shown shown) {
    all =
        IntStream.range(0, stores.size())
            .mapToObj(
                i ->
                    new Opened(
                        i,
                        stores.get(i),
                        new Backend(shown.formatAddress(stores.get(i).address()))))
            .toList();
  }

  List<Opened> all() {
    return all;
  }

  List<Opened> sqlAndMongoStores() {
    return all.stream().filter(one -> one.store.kind() != Store.Kind.REDIS).toList();
  }

  Opened selectedBy(Parameters parameters) {
    return all.get(parameters.parseIndex("store", all.size()));
  }

  @Override
  public void close() {
    all.forEach(one -> one.backend.close());
  }
}
