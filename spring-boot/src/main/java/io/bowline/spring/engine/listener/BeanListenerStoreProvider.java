// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.attempt.AttemptStore;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.gap.GapStore;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Gives consumers the application's beans as their gap store and attempt store, in a service whose
 * data source routes to several databases.
 */
public record BeanListenerStoreProvider(
    ObjectProvider<GapStore> gapStores, ObjectProvider<AttemptStore> attemptStores)
    implements ListenerStoreProvider {
  @Override
  public void requireAvailable(
      String storesDescription, boolean needsGapStore, boolean needsAttemptStore) {
    if (needsGapStore) {
      requireBean(gapStores, storesDescription, "JdbcGapStore");
    }
    if (needsAttemptStore) {
      requireBean(attemptStores, storesDescription, "JdbcAttemptStore");
    }
  }

  private static void requireBean(
      ObjectProvider<?> beans, String storesDescription, String advisedClass) {
    if (beans.getIfUnique() == null) {
      throw new IllegalStateException(
          "%s cannot use a routing data source: its threads choose no target. Declare one bean %s.in(pool) on a database that belongs to no tenant. If the data source only chooses between one primary and its replicas, set bowline.database.routes-to-replicas=true"
              .formatted(storesDescription, advisedClass));
    }
  }

  @Override
  public boolean usesServiceDatabase() {
    return false;
  }

  @Override
  public void applyTo(ConsumerBuilder builder, boolean needsGapStore, boolean needsAttemptStore) {
    if (needsGapStore) {
      builder.gapStore(gapStores.getObject());
    }
    if (needsAttemptStore) {
      builder.attempts(attemptStores.getObject());
    }
  }
}
