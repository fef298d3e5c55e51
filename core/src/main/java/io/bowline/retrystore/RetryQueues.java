// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the members of one group do with a {@link RetryStore}, for one topic; only authors of stores
 * need it. A store has a queue of messages for each lane and key, which exists exactly while it is
 * not empty. The member that receives a lane appends to its queues. Any member leases queues that
 * are due, and handles their messages.
 *
 * <p>Each call is atomic, and durable when it returns. Keys, ids and reasons are any text; keys and
 * ids have any length, and are compared exactly. Thread-safe.
 */
public interface RetryQueues {
  /** A version below that of every lane, for {@link #entered}. */
  long NO_VERSION = -1;

  /**
   * Keys of a lane that have a queue.
   *
   * @param claim the number of the lane's last {@link #claim}
   * @param version rises whenever a queue of the lane is created
   */
  record LaneKeys(long claim, long version, Set<String> keys) {}

  /**
   * Makes the caller the owner of a lane by raising the lane's claim number, and returns all its
   * stored keys. An {@link #append} under an earlier claim number is either included or refused.
   */
  LaneKeys claim(int lane);

  /**
   * The keys whose queues were created after these versions of their lanes, and still exist. If no
   * lane has a newer version, this costs one query.
   *
   * @param versions by lane
   * @return an entry for each of these lanes that was ever claimed and has a newer version
   */
  Map<Integer, LaneKeys> entered(Map<Integer, Long> versions);

  /**
   * When a queue is tried next, and why it waits.
   *
   * @param delay from now, up to a century; empty if the key is parked
   * @param reason the failure of its first message, at most 1,500 characters; empty if there is
   *     none
   */
  record Wait(Optional<Duration> delay, String reason) {}

  /**
   * Messages for the end of a queue. They are appended even if their ids are there already.
   *
   * @param key null for a message without one, which gets a queue of its own
   * @param messages in order; if empty, only the existence of the queue is checked
   * @param create the wait of the queue if it has to be created, which needs a message; null to
   *     append only to an existing queue. The wait of an existing queue never changes
   */
  record Append(@Nullable String key, List<StoredMessage.Content> messages, @Nullable Wait create) {

    /**
     * Checks the combination.
     *
     * @throws IllegalArgumentException if a queue would be empty, or a message would have none
     */
    public Append {
      if (create != null && messages.isEmpty()) {
        throw new IllegalArgumentException("A queue cannot be created without a message");
      }
      if (create == null && key == null) {
        throw new IllegalArgumentException("A message without a key needs the wait of a new queue");
      }
    }
  }

  /**
   * Appends to queues of a lane. If the last message of a queue is removed at the same time, then
   * either the queue stays with the new messages, or it is found missing. Claims and appends of a
   * lane take turns, so a queue is not reported missing while an earlier call, even one that has
   * thrown, may still create it.
   *
   * @param claim the caller's claim; empty where the broker shares lanes among members
   * @param appends at most one for each key
   * @return the keys that have no queue, so that nothing was appended for them; empty, and nothing
   *     has changed, if the lane has another claim by now, or was never claimed
   */
  Optional<Set<String>> append(int lane, OptionalLong claim, List<Append> appends);

  /**
   * The limits on the queues, messages and bytes that one call leases from the retry store.
   *
   * @param queues the most queues
   * @param messagesOfQueue the most messages of each; only the first one if the queue has a reason
   * @param bytes the most {@linkplain StoredMessage#size bytes} in all, but at least one message
   */
  record Limits(int queues, int messagesOfQueue, long bytes) {}

  /**
   * A leased queue.
   *
   * @param id the store's name for the queue
   * @param reason as of its last {@link Wait}
   * @param messages its first messages, in order; at least one, and as many as the limits allow
   *     unless later messages were removed before earlier ones
   */
  record Leased(String id, String reason, List<StoredMessage> messages) {}

  /**
   * Leases queues that are due, those due for longest first: each gets this token, and is due again
   * after the lease duration. Concurrent calls get different queues. A queue that another call is
   * changing at this moment may be left out.
   */
  List<Leased> lease(long token, Duration leaseDuration, Limits limits);

  /**
   * The new counts of failed attempts and deferrals of a message that stays in the retry store.
   *
   * @param row of the {@link StoredMessage}
   */
  record Tried(long row, int attempts, int deferrals) {}

  /**
   * What has happened to a leased queue.
   *
   * @param id of the {@link Leased} queue
   * @param done the rows to remove, in the order in which they were finished; those that are gone
   *     already are ignored
   * @param tried new counts
   * @param deadLettered the id of a message whose remaining duplicates in this queue are to be
   *     marked as skipped; or null. It is the last message of {@code done} with this id
   * @param release ends the lease with this wait; null to renew it for another term
   */
  record Progress(
      String id,
      long token,
      List<Long> done,
      List<Tried> tried,
      @Nullable String deadLettered,
      @Nullable Wait release) {}

  /**
   * Saves progress, and removes the queues that become empty. A lease that has expired still counts
   * until the queue is leased again or an operator retries it.
   *
   * @param progress at most one for each queue
   * @return the ids of the queues that do not have that token any more: they were left unchanged
   */
  Set<String> update(Duration leaseDuration, List<Progress> progress);

  /**
   * Saves progress as {@link #update(Duration, List)} does, and reorders queues in the same step.
   * Consumers call this one. By default the order stays, so that a message which is out of turn may
   * wait for ever for one far behind it.
   *
   * @param newFirstRowByQueue by the id of a queue that is released, the row of the message that
   *     becomes its first. Rows may get other numbers by that
   */
  default Set<String> update(
      Duration leaseDuration, List<Progress> progress, Map<String, Long> newFirstRowByQueue) {
    return update(leaseDuration, progress);
  }
}
