// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import java.util.Set;

/**
 * Holds messages whose next attempt is far away, each with the later messages of its key, so that
 * their lane can continue. One store serves any number of topics and groups. All members of a group
 * must use the same one. Thread-safe.
 *
 * <p>Every method of a store and of its views throws an unchecked exception if the store cannot be
 * reached; a change may then have been made or not. Times are those of the store's clock.
 */
public interface RetryStore {

  /** The stored keys of a group, for operators. Does not access the store. */
  StoredKeys keys(String topic, String group);

  /** The stored keys of a group, for its consumers. Does not access the store. */
  RetryQueues queues(String topic, String group);

  /** The groups that have {@linkplain RetryQueues#claim claimed} a lane of this topic. */
  Set<String> groups(String topic);
}
