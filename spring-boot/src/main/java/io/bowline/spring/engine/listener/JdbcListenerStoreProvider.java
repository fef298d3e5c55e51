// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import javax.sql.DataSource;

/** Gives consumers their gap store and attempt store, in a SQL database. */
public record JdbcListenerStoreProvider(DataSource database) implements ListenerStoreProvider {
  @Override
  public void applyTo(ConsumerBuilder builder, boolean needsGapStore, boolean needsAttemptStore) {
    if (needsGapStore) {
      builder.gapStore(JdbcGapStore.in(CallerTransactionGuard.unwrapSpringProxy(database)));
    }
    if (needsAttemptStore) {
      builder.attempts(JdbcAttemptStore.in(database));
    }
  }
}
