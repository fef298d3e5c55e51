// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.message.Received;
import io.bowline.retrystore.RetryStore;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How a consumer uses its retry store.
 *
 * @param storeDelaysOver longer delays are spent in the store; null if no key enters it
 * @param maxKeys the most stored keys of the group
 * @param maxMessages the most stored messages of the group
 * @param maxParkedKeys the most parked keys of the group; 0 if keys are never parked
 * @param degradedAfterMessageAge the age from which a stored message is reported
 * @param databaseOf names the database of a message; empty unless the consumer has several
 */
public record RetryStoreSettings(
    RetryStore store,
    @Nullable Duration storeDelaysOver,
    int maxKeys,
    int maxMessages,
    int maxParkedKeys,
    Duration degradedAfterMessageAge,
    Function<Received, String> databaseOf) {

  /** Whether keys enter the store; if not, it is only drained. */
  public boolean acceptsNewKeys() {
    return storeDelaysOver != null;
  }

  /** Whether a message spends this delay in the store. */
  public boolean isLongEnoughToStore(Duration delay) {
    return storeDelaysOver != null && delay.compareTo(storeDelaysOver) > 0;
  }
}
