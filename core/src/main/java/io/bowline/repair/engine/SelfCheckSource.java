// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.GapStore;
import io.bowline.retrystore.RetryStore;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the database of an inbox provides for the reconciliation inside a service. Each method may
 * wait for a database, and throws a {@link RuntimeException} if that fails. Thread-safe.
 */
public interface SelfCheckSource {
  /** The time between two runs; zero if the user has turned them off. */
  Duration checkInterval();

  /**
   * Opens the group's records.
   *
   * @param retries null if it has no retry store
   */
  Receiver openReceiver(String topic, String group, GapStore gaps, @Nullable RetryStore retries);

  /** The outboxes that keep messages of a topic, by names that all replicas agree on. */
  Map<String, Sender> findSenders(String topic);

  /** How many databases of senders the user has named. */
  int countSenderDatabases();

  SelfCheckStore openCheckStore(String topic);
}
