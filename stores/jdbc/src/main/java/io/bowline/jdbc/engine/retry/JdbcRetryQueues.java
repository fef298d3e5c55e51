// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.retry.RetryLaneRows.RetryLaneRow;
import io.bowline.jdbc.engine.retry.RetryMessageRows.NewMessage;
import io.bowline.jdbc.engine.retry.RetryQueueHeads.HeadRange;
import io.bowline.jdbc.engine.retry.RetryQueueRows.NewQueue;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.StoredMessage.Content;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operations of the retry store that a group's members call. Each makes its changes in one
 * transaction, and reads large results in another: PostgreSQL would not end the first while it
 * waits to send them to a paused process. Thread-safe.
 */
public final class JdbcRetryQueues implements RetryQueues {
  private final JdbcTransactionRunner transactions;
  private final RetryGroupKeys group;
  private final PollStartTracker pollStartTracker = new PollStartTracker(RetryQueueRows.TABLE);

  public JdbcRetryQueues(JdbcTransactionRunner transactions, String topic, String group) {
    this.transactions = transactions;
    this.group = new RetryGroupKeys(topic, group);
  }

  @Override
  public LaneKeys claim(int lane) {
    RetryLaneRow claimed =
        transactions.run(
            "Claiming lane " + lane + " for " + group,
            transaction -> {
              transaction.requireDurableCommit();
              return RetryLaneRows.lockAndIncrementClaimNumber(transaction, group, lane);
            });
    return transactions.run(
        "Reading the keys of lane " + lane + " of " + group,
        transaction -> readKeysCreatedAfter(transaction, claimed, NO_VERSION));
  }

  /**
   * Reads the keys that were created in a lane after a version. The lane's row was read first, so
   * no key of its version can be missing.
   */
  private LaneKeys readKeysCreatedAfter(
      Transaction transaction, RetryLaneRow lane, long afterVersion) throws SQLException {
    transaction.forceIndexes();
    Set<String> keys =
        RetryQueueRows.readKeysCreatedAfter(transaction, group, lane.number(), afterVersion);
    return new LaneKeys(lane.claimNumber(), lane.keySetVersion(), keys);
  }

  @Override
  public Map<Integer, LaneKeys> entered(Map<Integer, Long> lastSeenVersionByLane) {
    return transactions.run(
        "Reading the new keys of " + group,
        transaction -> {
          Map<Integer, LaneKeys> newer = new HashMap<>();
          List<RetryLaneRow> whole = new ArrayList<>();
          for (RetryLaneRow lane : RetryLaneRows.readAll(transaction, group)) {
            long known = lastSeenVersionByLane.getOrDefault(lane.number(), Long.MAX_VALUE);
            if (known == NO_VERSION) {
              whole.add(lane);
            } else if (lane.keySetVersion() > known) {
              newer.put(lane.number(), readKeysCreatedAfter(transaction, lane, known));
            }
          }
          if (!whole.isEmpty()) {
            newer.putAll(readAllKeys(transaction, whole));
          }
          return newer;
        });
  }

  private Map<Integer, LaneKeys> readAllKeys(Transaction transaction, List<RetryLaneRow> lanes)
      throws SQLException {
    transaction.forceIndexes();
    Map<Integer, Set<String>> keys =
        RetryQueueRows.readKeysByLane(
            transaction, group, lanes.stream().map(RetryLaneRow::number).toList());
    Map<Integer, LaneKeys> all = new HashMap<>();
    for (RetryLaneRow lane : lanes) {
      Set<String> ofLane = keys.getOrDefault(lane.number(), Set.of());
      all.put(lane.number(), new LaneKeys(lane.claimNumber(), lane.keySetVersion(), ofLane));
    }
    return all;
  }

  @Override
  public Optional<Set<String>> append(
      int lane, OptionalLong expectedClaimNumber, List<Append> appends) {
    List<String> ids =
        appends.stream()
            .map(one ->
                one.key() == null ? group.newKeylessQueueId() : group.queueId(lane, one.key()))
            .toList();
    return transactions.run(
        "Appending to lane " + lane + " of " + group,
        transaction -> {
          transaction.requireDurableCommit();
          transaction.forceIndexes();
          // The lane is locked even if nothing is written: a queue whose commit is in flight
          // must not count as missing.
          RetryLaneRow locked = RetryLaneRows.lock(transaction, group, lane).orElse(null);
          return locked == null
                  || expectedClaimNumber.orElse(locked.claimNumber()) != locked.claimNumber()
              ? Optional.empty()
              : Optional.of(appendAndReturnMissingKeys(transaction, locked, ids, appends));
        });
  }

  /**
   * Appends messages to the retry queues of their keys, and returns the keys whose queues are
   * missing. The lock of the lane keeps other transactions from creating the missing queues.
   */
  private Set<String> appendAndReturnMissingKeys(
      Transaction transaction, RetryLaneRow lane, List<String> queueIds, List<Append> appends)
      throws SQLException {
    Map<String, LockedRetryQueue> existing = RetryQueueRows.lockQueues(transaction, queueIds);
    long now = transaction.queryNowMillis();
    // The version of the lane's key set follows the clock, so that it also exceeds the versions
    // that members saw before a database failover.
    long version = Math.max(lane.keySetVersion() + 1, now * 1_000);
    Set<String> missing = new HashSet<>();
    List<NewQueue> created = new ArrayList<>();
    List<NewMessage> messages = new ArrayList<>();
    for (int i = 0; i < queueIds.size(); i++) {
      Append append = appends.get(i);
      LockedRetryQueue queue = existing.get(queueIds.get(i));
      if (queue == null) {
        Wait create = append.create();
        if (create == null) {
          missing.add(append.key());
          continue;
        }
        queue = new LockedRetryQueue(queueIds.get(i));
        queue.firstStoredAtMillis = now;
        queue.releaseAndScheduleOrPark(create, now);
        created.add(new NewQueue(queue, append.key(), version));
      }
      for (Content content : append.messages()) {
        queue.messageCount++;
        messages.add(new NewMessage(queue, ++queue.lastRowNumber, content));
      }
    }
    if (!created.isEmpty()) {
      RetryLaneRows.save(
          transaction, group, new RetryLaneRow(lane.number(), lane.claimNumber(), version));
      RetryQueueRows.insert(transaction, group, lane.number(), created);
    }
    RetryQueueRows.saveOrDeleteIfEmpty(transaction, existing.values());
    RetryMessageRows.insert(transaction, messages, now);
    return missing;
  }

  @Override
  public List<Leased> lease(long leaseToken, Duration leaseDuration, Limits limits) {
    List<HeadRange> leased =
        transactions.run(
            "Leasing keys of " + group,
            transaction -> leaseDueQueues(transaction, leaseToken, leaseDuration, limits));
    return leased.isEmpty()
        ? List.of()
        : transactions.run(
            "Reading the leased messages of " + group,
            transaction -> RetryQueueHeads.readRanges(transaction, leased));
  }

  private List<HeadRange> leaseDueQueues(
      Transaction transaction, long leaseToken, Duration leaseDuration, Limits limits)
      throws SQLException {
    transaction.forceIndexes();
    long start =
        Math.max(
            0,
            pollStartTracker.findStartMillis(
                transaction, t -> RetryQueueRows.readEarliestDueMillis(t, group)));
    if (!RetryQueueRows.hasDueQueue(transaction, group, start)) {
      return List.of();
    }
    transaction.requireDurableCommit();
    long now = transaction.queryNowMillis();
    long most = Math.min(limits.queues(), RetryQueueHeads.maxMessagesFittingIn(limits.bytes()));
    List<LockedRetryQueue> due =
        RetryQueueRows.lockDueSkippingLocked(transaction, group, start, now, most);
    List<HeadRange> fitting = new RetryQueueHeads(transaction, limits).selectWithinLimits(due);
    List<LockedRetryQueue> leased = fitting.stream().map(HeadRange::queue).toList();
    leased.forEach(queue -> queue.lease(leaseToken, leaseDuration, now));
    RetryQueueRows.saveOrDeleteIfEmpty(transaction, leased);
    return fitting;
  }

  @Override
  public Set<String> update(Duration leaseDuration, List<Progress> progress) {
    return update(leaseDuration, progress, Map.of());
  }

  @Override
  public Set<String> update(
      Duration leaseDuration, List<Progress> progress, Map<String, Long> newFirstRowByQueueId) {
    List<String> ids = progress.stream().map(Progress::id).toList();
    return transactions.run(
        "Saving the progress of " + group,
        transaction -> {
          transaction.requireDurableCommit();
          transaction.forceIndexes();
          Map<String, LockedRetryQueue> locked = RetryQueueRows.lockQueues(transaction, ids);
          long now = transaction.queryNowMillis();
          Set<String> lost = new HashSet<>();
          Map<LockedRetryQueue, Progress> changed = new LinkedHashMap<>();
          for (Progress one : progress) {
            LockedRetryQueue queue = locked.get(one.id());
            if (queue == null || !queue.hasLeaseToken(one.token())) {
              lost.add(one.id());
            } else {
              changed.put(queue, one);
              skipDuplicatesOfDeadLetter(transaction, queue, one);
            }
          }
          deleteCompletedMessages(transaction, changed);
          RetryMessageRows.saveAttemptCounts(transaction, changed);
          for (Map.Entry<LockedRetryQueue, Progress> one : changed.entrySet()) {
            applyProgress(
                transaction,
                one.getKey(),
                one.getValue(),
                newFirstRowByQueueId.get(one.getValue().id()),
                leaseDuration,
                now);
          }
          RetryQueueRows.saveOrDeleteIfEmpty(transaction, changed.keySet());
          return lost;
        });
  }

  /** Must run before the dead letter's own row is deleted, which names its database. */
  private static void skipDuplicatesOfDeadLetter(
      Transaction transaction, LockedRetryQueue queue, Progress progress) throws SQLException {
    String deadLettered = progress.deadLettered();
    if (deadLettered != null) {
      RetryMessageRows.markSkipped(transaction, queue, deadLettered, progress.done());
    }
  }

  /**
   * Deletes the completed messages. Retry queues whose messages were completed in order, as is
   * usual, are handled by one batch of range deletions.
   */
  private static void deleteCompletedMessages(
      Transaction transaction, Map<LockedRetryQueue, Progress> progressByQueue)
      throws SQLException {
    List<HeadRange> inOrder = new ArrayList<>();
    for (Map.Entry<LockedRetryQueue, Progress> one : progressByQueue.entrySet()) {
      LockedRetryQueue queue = one.getKey();
      List<Long> done = one.getValue().done();
      if (queue.beginsWith(done)) {
        inOrder.add(new HeadRange(queue, done.getLast()));
      } else {
        RetryMessageRows.delete(transaction, queue, done);
      }
    }
    RetryQueueHeads.deleteRanges(transaction, inOrder);
  }

  private static void applyProgress(
      Transaction transaction,
      LockedRetryQueue queue,
      Progress progress,
      @Nullable Long rowToMoveToFront,
      Duration leaseDuration,
      long nowMillis)
      throws SQLException {
    if (rowToMoveToFront != null) {
      RetryMessageRows.moveToFront(transaction, queue, rowToMoveToFront);
    }
    Wait release = progress.release();
    if (release == null) {
      queue.lease(progress.token(), leaseDuration, nowMillis);
    } else {
      queue.releaseAndScheduleOrPark(release, nowMillis);
    }
  }
}
