// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;

/**
 * Gives the listeners of a test context stores in memory, where their own belong to a real broker.
 * They would otherwise be held. It must be created while its context loads. Thread-safe.
 */
public final class TestContextStoreIsolation {
  private final boolean isTestContext = TestContextBrokerIsolation.isLoadingCachedTestContext();
  private final RetryStore retryStore = new InMemoryRetryStore();
  private final GapStore gapStore = new InMemoryGapStore();

  public void applyTo(ConsumerBuilder builder) {
    if (isTestContext) {
      builder.replaceStoresOfRealBroker(retryStore, gapStore);
    }
  }
}
