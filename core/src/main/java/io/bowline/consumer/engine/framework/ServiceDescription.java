// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

import io.bowline.gap.GapStore;
import io.bowline.retrystore.RetryStore;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What a framework knows about the service of a consumer.
 *
 * @param hasGroup whether it declares a group for a topic, running or not
 * @param retryStore the store that a consumer gets if it asks for one
 * @param usesStores whether it keeps anything of Bowline in a database
 * @param mayCallVersionGuard whether the handler has access to a version guard
 * @param testStores null outside a test
 */
public record ServiceDescription(
    BiPredicate<String, String> hasGroup,
    @Nullable RetryStore retryStore,
    boolean usesStores,
    boolean mayCallVersionGuard,
    @Nullable TestStores testStores) {

  /**
   * The stores that a consumer of the in-memory broker uses, if its own belong to a real broker.
   */
  public record TestStores(RetryStore retryStore, GapStore gapStore) {}

  /** Whether the consumer could have a retry store. */
  public boolean allowsRetryStore() {
    return retryStore != null && !mayCallVersionGuard;
  }
}
