// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.retry.FirstMessages.Range;
import io.bowline.jdbc.engine.retry.KeyRows.Created;
import io.bowline.jdbc.engine.retry.LaneRows.Lane;
import io.bowline.jdbc.engine.retry.MessageRows.Appended;
import io.bowline.jdbc.engine.sql.PollStart;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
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
public final class MemberCalls implements RetryQueues {
  private final Transactions transactions;
  private final Group group;
  private final PollStart pollStart = new PollStart(KeyRows.TABLE);

  public MemberCalls(Transactions transactions, String topic, String group) {
    this.transactions = transactions;
    this.group = new Group(topic, group);
  }

  @Override
  public LaneKeys claim(int lane) {
    Lane claimed =
        transactions.run(
            "Claiming lane " + lane + " for " + group,
            transaction -> {
              transaction.requireDurableCommit();
              return LaneRows.lockAndIncrementClaimNumber(transaction, group, lane);
            });
    return transactions.run(
        "Reading the keys of lane " + lane + " of " + group,
        transaction -> readKeysCreatedAfter(transaction, claimed, NO_VERSION));
  }

  /**
   * Reads the keys that were created in a lane after a version. The lane's row was read first, so
   * no key of its version can be missing.
   */
  private LaneKeys readKeysCreatedAfter(Transaction transaction, Lane lane, long afterVersion)
      throws SQLException {
    transaction.forceIndexes();
    Set<String> keys =
        KeyRows.readKeysCreatedAfter(transaction, group, lane.number(), afterVersion);
    return new LaneKeys(lane.claimNumber(), lane.keySetVersion(), keys);
  }

  @Override
  public Map<Integer, LaneKeys> entered(Map<Integer, Long> lastSeenVersionByLane) {
    return transactions.run(
        "Reading the new keys of " + group,
        transaction -> {
          Map<Integer, LaneKeys> newer = new HashMap<>();
          List<Lane> whole = new ArrayList<>();
          for (Lane lane : LaneRows.readAll(transaction, group)) {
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

  private Map<Integer, LaneKeys> readAllKeys(Transaction transaction, List<Lane> lanes)
      throws SQLException {
    transaction.forceIndexes();
    Map<Integer, Set<String>> keys =
        KeyRows.readKeysByLane(transaction, group, lanes.stream().map(Lane::number).toList());
    Map<Integer, LaneKeys> all = new HashMap<>();
    for (Lane lane : lanes) {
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
            .map(
                one ->
                    one.key() == null ? group.newKeylessQueueId() : group.queueId(lane, one.key()))
            .toList();
    return transactions.run(
        "Appending to lane " + lane + " of " + group,
        transaction -> {
          transaction.requireDurableCommit();
          transaction.forceIndexes();
          // The lane is locked even if nothing is written: a queue whose commit is in flight
          // must not count as missing.
          Lane locked = LaneRows.lock(transaction, group, lane).orElse(null);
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
      Transaction transaction, Lane lane, List<String> queueIds, List<Append> appends)
      throws SQLException {
    Map<String, LockedQueue> existing = KeyRows.lockQueues(transaction, queueIds);
    long now = transaction.queryNowMillis();
    // The version of the lane's key set follows the clock, so that it also exceeds the versions
    // that members saw before a database failover.
    long version = Math.max(lane.keySetVersion() + 1, now * 1_000);
    Set<String> missing = new HashSet<>();
    List<Created> created = new ArrayList<>();
    List<Appended> messages = new ArrayList<>();
    for (int i = 0; i < queueIds.size(); i++) {
      Append append = appends.get(i);
      LockedQueue queue = existing.get(queueIds.get(i));
      if (queue == null) {
        Wait create = append.create();
        if (create == null) {
          missing.add(append.key());
          continue;
        }
        queue = new LockedQueue(queueIds.get(i));
        queue.firstStoredAtMillis = now;
        queue.releaseAndScheduleOrPark(create, now);
        created.add(new Created(queue, append.key(), version));
      }
      for (Content content : append.messages()) {
        queue.messageCount++;
        messages.add(new Appended(queue, ++queue.lastRowNumber, content));
      }
    }
    if (!created.isEmpty()) {
      LaneRows.save(transaction, group, new Lane(lane.number(), lane.claimNumber(), version));
      KeyRows.insert(transaction, group, lane.number(), created);
    }
    KeyRows.saveOrDeleteIfEmpty(transaction, existing.values());
    MessageRows.insert(transaction, messages, now);
    return missing;
  }

  @Override
  public List<Leased> lease(long leaseToken, Duration leaseDuration, Limits limits) {
    List<Range> leased =
        transactions.run(
            "Leasing keys of " + group,
            transaction -> leaseDueQueues(transaction, leaseToken, leaseDuration, limits));
    return leased.isEmpty()
        ? List.of()
        : transactions.run(
            "Reading the leased messages of " + group,
            transaction -> FirstMessages.readRanges(transaction, leased));
  }

  private List<Range> leaseDueQueues(
      Transaction transaction, long leaseToken, Duration leaseDuration, Limits limits)
      throws SQLException {
    transaction.forceIndexes();
    long start =
        Math.max(
            0,
            pollStart.findStartMillis(transaction, t -> KeyRows.readEarliestDueMillis(t, group)));
    if (!KeyRows.hasDueQueue(transaction, group, start)) {
      return List.of();
    }
    transaction.requireDurableCommit();
    long now = transaction.queryNowMillis();
    long most = Math.min(limits.queues(), FirstMessages.maxMessagesFittingIn(limits.bytes()));
    List<LockedQueue> due = KeyRows.lockDueSkippingLocked(transaction, group, start, now, most);
    List<Range> fitting = new FirstMessages(transaction, limits).selectWithinLimits(due);
    List<LockedQueue> leased = fitting.stream().map(Range::queue).toList();
    leased.forEach(queue -> queue.lease(leaseToken, leaseDuration, now));
    KeyRows.saveOrDeleteIfEmpty(transaction, leased);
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
          Map<String, LockedQueue> locked = KeyRows.lockQueues(transaction, ids);
          long now = transaction.queryNowMillis();
          Set<String> lost = new HashSet<>();
          Map<LockedQueue, Progress> changed = new LinkedHashMap<>();
          for (Progress one : progress) {
            LockedQueue queue = locked.get(one.id());
            if (queue == null || !queue.hasLeaseToken(one.token())) {
              lost.add(one.id());
            } else {
              changed.put(queue, one);
            }
          }
          deleteCompletedMessages(transaction, changed);
          MessageRows.saveAttemptCounts(transaction, changed);
          for (Map.Entry<LockedQueue, Progress> one : changed.entrySet()) {
            applyProgress(
                transaction,
                one.getKey(),
                one.getValue(),
                newFirstRowByQueueId.get(one.getValue().id()),
                leaseDuration,
                now);
          }
          KeyRows.saveOrDeleteIfEmpty(transaction, changed.keySet());
          return lost;
        });
  }

  /**
   * Deletes the completed messages. Retry queues whose messages were completed in order, as is
   * usual, are handled by one batch of range deletions.
   */
  private static void deleteCompletedMessages(
      Transaction transaction, Map<LockedQueue, Progress> progressByQueue) throws SQLException {
    List<Range> inOrder = new ArrayList<>();
    for (Map.Entry<LockedQueue, Progress> one : progressByQueue.entrySet()) {
      LockedQueue queue = one.getKey();
      List<Long> done = one.getValue().done();
      if (queue.beginsWith(done)) {
        inOrder.add(new Range(queue, done.get(done.size() - 1)));
      } else {
        MessageRows.delete(transaction, queue, done);
      }
    }
    FirstMessages.deleteRanges(transaction, inOrder);
  }

  private static void applyProgress(
      Transaction transaction,
      LockedQueue queue,
      Progress progress,
      @Nullable Long rowToMoveToFront,
      Duration leaseDuration,
      long nowMillis)
      throws SQLException {

    String deadLettered = progress.deadLettered();
    if (deadLettered != null) {
      MessageRows.markSkipped(transaction, queue, deadLettered);
    }
    if (rowToMoveToFront != null) {
      MessageRows.moveToFront(transaction, queue, rowToMoveToFront);
    }
    Wait release = progress.release();
    if (release == null) {
      queue.lease(progress.token(), leaseDuration, nowMillis);
    } else {
      queue.releaseAndScheduleOrPark(release, nowMillis);
    }
  }
}
