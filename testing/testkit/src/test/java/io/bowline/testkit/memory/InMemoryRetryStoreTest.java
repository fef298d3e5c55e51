// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.testkit.RetryStoreConformance;

/** Keys that wait in memory. */
final class InMemoryRetryStoreTest extends RetryStoreConformance {
  private final RetryStore store = new InMemoryRetryStore();

  @Override
  protected RetryStore open() {
    return store;
  }
}
