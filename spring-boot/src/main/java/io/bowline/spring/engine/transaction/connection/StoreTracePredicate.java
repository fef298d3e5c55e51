// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationView;

/**
 * Keeps JDBC tracing from beginning a trace for each poll or renewal of a store. What a store does
 * within a request or a handler stays in that trace. Thread-safe.
 */
public final class StoreTracePredicate implements ObservationPredicate {
  @Override
  public boolean test(String name, Observation.Context context) {
    return !name.startsWith("jdbc.")
        || !JdbcTransactionRunner.isInStoreTransaction()
        || hasRecordedParent(context);
  }

  /** The parent of a statement is its connection, which this predicate may have refused. */
  private static boolean hasRecordedParent(Observation.Context context) {
    ObservationView parent = context.getParentObservation();
    return parent != null && !(parent instanceof Observation observation && observation.isNoop());
  }
}
