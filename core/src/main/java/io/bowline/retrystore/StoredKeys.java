// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The keys of one group and topic that have messages in a {@link RetryStore}. A key either waits
 * for its next attempt, or is parked until {@link #retry}, {@link #skip} or {@link #edit}. Changes
 * affect no other group; a running member takes them up within about a second. If a key has
 * messages from several lanes, as after lanes were added, a change applies to each lane, and {@link
 * #find} and {@link #messages} begin with the lane that has its oldest message. Thread-safe.
 *
 * <p>Duplicates are messages of a key that have the same id. In Bowline's own stores, messages that
 * a Spring listener routes to the inboxes of different databases are never duplicates.
 */
public interface StoredKeys {

  /**
   * The counts and ages of the keys and messages that a group has in the retry store.
   *
   * @param keys how many keys, including the parked ones; a message without a key counts as one
   * @param parked how many keys are parked
   * @param messages how many messages
   * @param oldest how long the oldest message has been stored; zero if there is none
   * @param overdue how long the most overdue key has been due without a member taking it; zero if
   *     none is due
   */
  record Summary(long keys, long parked, long messages, Duration oldest, Duration overdue) {}

  /** Counts what is stored. The cost depends on the number of keys, not of messages. */
  Summary summary();

  /**
   * The parked keys, the one with the oldest message first.
   *
   * @throws IllegalArgumentException unless {@code limit} is at least 1
   */
  List<StoredKey> parked(int limit);

  /**
   * The keys that are not parked, the one that is due next first.
   *
   * @throws IllegalArgumentException unless {@code limit} is at least 1
   */
  List<StoredKey> waiting(int limit);

  /** The state of a key; empty if it has no stored message. */
  Optional<StoredKey> find(String key);

  /**
   * The first messages of a key, in the order in which they will be handled.
   *
   * @throws IllegalArgumentException unless {@code limit} is at least 1
   */
  List<StoredMessage> messages(String key, int limit);

  /**
   * Makes a parked or waiting key due now. Its first message gets all its attempts again.
   *
   * @return false if the key has no stored message, or a member is handling it at this moment
   */
  boolean retry(String key);

  /**
   * {@linkplain #retry Retries} several keys, in fewer round trips where the store can do that. If
   * it throws, some of the keys may have been retried.
   *
   * @return the keys that are due now
   */
  default Set<String> retryAll(List<String> keys) {
    return keys.stream().distinct().filter(this::retry).collect(Collectors.toSet());
  }

  /**
   * Gives up the first message of a parked key, and continues with the next ones. A member sends
   * the message to the dead letters, with its original body and its count of attempts. Stored
   * duplicates of it go there too.
   *
   * @param messageId the id of the first message, so that a repeated call skips no other one
   * @return false if the key is not parked, or its first message has another id
   */
  boolean skip(String key, String messageId);

  /**
   * Replaces the body of the first message of a parked key, and {@linkplain #retry retries} the
   * key. The handler receives the new body under the same id, also for stored duplicates of the
   * message. The original body is kept until the message is done.
   *
   * @param messageId the id of the first message
   * @return false if the key is not parked, or its first message has another id
   */
  boolean edit(String key, String messageId, byte[] body);
}
