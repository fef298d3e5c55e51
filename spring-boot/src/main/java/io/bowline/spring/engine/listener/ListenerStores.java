// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.SpringConnections;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;

/** Gives consumers their gap store and attempt store, in the service's database. */
public record ListenerStores(DataSource database, DatabaseProperties routing) {
  /** Fails if a listener asks for a store that it cannot have. */
  static void require(ObjectProvider<ListenerStores> available, ListenerSettings listener) {
    if (listener.storesGaps() || listener.storesAttempts()) {
      String what = "The gap-store or attempt-store of listener " + listener.declared().id();
      ListenerStores stores = available.getIfAvailable();
      if (stores == null) {
        throw new IllegalStateException(
            what
                + " needs spring-jdbc and one DataSource. Set another store in a"
                + " ConsumerCustomizer");
      }
      stores.routing.requireOne(
          stores.database,
          what,
          "its threads choose no target. Set a store for one of them in a ConsumerCustomizer");
    }
  }

  void applyTo(ConsumerBuilder builder, ListenerSettings listener) {
    if (listener.storesGaps()) {
      builder.gapStore(JdbcGapStore.in(SpringConnections.target(database)));
    }
    if (listener.storesAttempts()) {
      builder.attempts(JdbcAttemptStore.in(SpringConnections.target(database)));
    }
  }
}
