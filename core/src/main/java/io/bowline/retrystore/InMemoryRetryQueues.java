// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingLong;

import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.retrystore.engine.StoredDuplicates;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What an {@link InMemoryRetryStore} has of one group and topic. Thread-safe. */
final class InMemoryRetryQueues implements RetryQueues, StoredKeys {
  private final Clock clock;
  private final Map<Integer, LaneState> lanes = new HashMap<>();
  private final Map<String, StoredQueue> queues = new LinkedHashMap<>();
  private long lastRowNumber;

  private static final class LaneState {
    long claimNumber;
    long version;
  }

  private static final class StoredQueue {
    final String id;
    final int lane;
    final @Nullable String key;
    final long createdAtVersion;
    final TreeMap<Long, StoredMessage> messages = new TreeMap<>();
    Optional<Instant> dueAt = Optional.empty();
    String lastFailureReason = "";
    OptionalLong leaseToken = OptionalLong.empty();

    StoredQueue(String id, int lane, @Nullable String key, long createdAtVersion) {
      this.id = id;
      this.lane = lane;
      this.key = key;
      this.createdAtVersion = createdAtVersion;
    }

    StoredMessage firstMessage() {
      return messages.firstEntry().getValue();
    }

    void releaseLease(Wait wait, Instant now) {
      dueAt = wait.delay().map(now::plus);
      lastFailureReason = wait.reason();
      leaseToken = OptionalLong.empty();
    }

    boolean hasActiveLease(Instant now) {
      return leaseToken.isPresent() && dueAt.orElseThrow().isAfter(now);
    }

    void setAttemptCounts(long row, int attempts, int deferrals) {
      messages.computeIfPresent(
          row,
          (_, was) ->
              new StoredMessage(
                  row,
                  was.content().tried(attempts, deferrals),
                  was.storedAt(),
                  was.skipped(),
                  was.editedBody()));
    }

    void moveToFront(long row) {
      StoredMessage next = messages.get(row);
      if (next == null) {
        return;
      }
      for (Map.Entry<Long, StoredMessage> place : messages.headMap(row, true).entrySet()) {
        next =
            place.setValue(
                new StoredMessage(
                    place.getKey(),
                    next.content(),
                    next.storedAt(),
                    next.skipped(),
                    next.editedBody()));
      }
    }

    /** Changes the last of these rows that has this id, and its duplicates. */
    void changeWithDuplicates(
        String messageId, List<Long> rows, UnaryOperator<StoredMessage> change) {
      Map<Long, String> databasesByRow = new HashMap<>();
      for (StoredMessage message : messages.values()) {
        if (message.content().id().equals(messageId)) {
          databasesByRow.put(
              message.row(), RetryEnvelopeCodec.databaseOf(message.content().envelope()));
        }
      }
      for (long row : StoredDuplicates.findRows(databasesByRow, rows)) {
        messages.computeIfPresent(row, (_, was) -> change.apply(was));
      }
    }
  }

  InMemoryRetryQueues(Clock clock) {
    this.clock = clock;
  }

  synchronized boolean wasAnyLaneClaimed() {
    return !lanes.isEmpty();
  }

  @Override
  public synchronized LaneKeys claim(int lane) {
    LaneState claimed = lanes.computeIfAbsent(lane, _ -> new LaneState());
    claimed.claimNumber++;
    return keysOf(lane, claimed, NO_VERSION);
  }

  private LaneKeys keysOf(int lane, LaneState state, long afterVersion) {
    Set<String> keys = new HashSet<>();
    for (StoredQueue queue : queues.values()) {
      if (queue.lane == lane && queue.key != null && queue.createdAtVersion > afterVersion) {
        keys.add(queue.key);
      }
    }
    return new LaneKeys(state.claimNumber, state.version, keys);
  }

  @Override
  public synchronized Map<Integer, LaneKeys> entered(Map<Integer, Long> versions) {
    Map<Integer, LaneKeys> newer = new HashMap<>();
    versions.forEach((lane, version) -> {
      LaneState state = lanes.get(lane);
      if (state != null && state.version > version) {
        newer.put(lane, keysOf(lane, state, version));
      }
    });
    return newer;
  }

  @Override
  public synchronized Optional<Set<String>> append(
      int lane, OptionalLong claim, List<Append> appends) {
    LaneState state = lanes.get(lane);
    if (state == null || claim.orElse(state.claimNumber) != state.claimNumber) {
      return Optional.empty();
    }
    Instant now = clock.instant();
    Set<String> missing = new HashSet<>();
    for (Append append : appends) {
      String key = append.key();
      String id = key == null ? "alone " + ++lastRowNumber : lane + " " + key;
      StoredQueue queue = queues.get(id);
      Wait create = append.create();
      if (queue == null && create != null) {
        queue = new StoredQueue(id, lane, key, ++state.version);
        queue.releaseLease(create, now);
        queues.put(id, queue);
      }
      if (queue == null) {
        missing.add(key);
        continue;
      }
      for (StoredMessage.Content content : append.messages()) {
        long row = ++lastRowNumber;
        queue.messages.put(row, new StoredMessage(row, content, now, false, Optional.empty()));
      }
    }
    return Optional.of(missing);
  }

  @Override
  public synchronized List<Leased> lease(long token, Duration leaseDuration, Limits limits) {
    Instant now = clock.instant();
    List<Leased> leased = new ArrayList<>();
    long left = limits.bytes();
    for (StoredQueue queue : unparkedQueuesByDueTime().limit(limits.queues()).toList()) {
      List<StoredMessage> messages = new ArrayList<>();
      int most = queue.lastFailureReason.isEmpty() ? limits.messagesOfQueue() : 1;
      for (StoredMessage message : queue.messages.values()) {
        boolean first = leased.isEmpty() && messages.isEmpty();
        if (messages.size() == most || (message.size() > left && !first)) {
          break;
        }
        messages.add(message);
        left -= message.size();
      }
      if (messages.isEmpty() || queue.dueAt.orElseThrow().isAfter(now)) {
        break;
      }
      queue.leaseToken = OptionalLong.of(token);
      queue.dueAt = Optional.of(now.plus(leaseDuration));
      leased.add(new Leased(queue.id, queue.lastFailureReason, messages));
    }
    return leased;
  }

  private Stream<StoredQueue> unparkedQueuesByDueTime() {
    return queues.values().stream()
        .filter(queue -> queue.dueAt.isPresent())
        .sorted(comparing(queue -> queue.dueAt.orElseThrow()));
  }

  @Override
  public Set<String> update(Duration leaseDuration, List<Progress> progress) {
    return update(leaseDuration, progress, Map.of());
  }

  @Override
  public synchronized Set<String> update(
      Duration leaseDuration, List<Progress> progress, Map<String, Long> newFirstRowByQueue) {
    Set<String> lost = new HashSet<>();
    for (Progress one : progress) {
      StoredQueue queue = queues.get(one.id());
      if (queue == null || !queue.leaseToken.equals(OptionalLong.of(one.token()))) {
        lost.add(one.id());
      } else {
        applyProgress(queue, one, newFirstRowByQueue.get(one.id()), leaseDuration);
      }
    }
    return lost;
  }

  private void applyProgress(
      StoredQueue queue, Progress progress, @Nullable Long newFirstRow, Duration leaseDuration) {
    progress
        .tried()
        .forEach(tried -> queue.setAttemptCounts(tried.row(), tried.attempts(), tried.deferrals()));
    String deadLettered = progress.deadLettered();
    if (deadLettered != null) {
      queue.changeWithDuplicates(deadLettered, progress.done(), InMemoryRetryQueues::asSkipped);
    }
    progress.done().forEach(queue.messages::remove);
    if (newFirstRow != null) {
      queue.moveToFront(newFirstRow);
    }
    Wait release = progress.release();
    if (queue.messages.isEmpty()) {
      queues.remove(queue.id);
    } else if (release == null) {
      queue.dueAt = Optional.of(clock.instant().plus(leaseDuration));
    } else {
      queue.releaseLease(release, clock.instant());
    }
  }

  private static StoredMessage asSkipped(StoredMessage message) {
    return new StoredMessage(
        message.row(), message.content(), message.storedAt(), true, message.editedBody());
  }

  @Override
  public synchronized Summary summary() {
    Instant now = clock.instant();
    Instant oldest = now;
    Instant due = now;
    long parked = 0;
    long messages = 0;
    for (StoredQueue queue : queues.values()) {
      parked += queue.dueAt.isEmpty() ? 1 : 0;
      messages += queue.messages.size();
      oldest = earlierOf(oldest, queue.firstMessage().storedAt());
      due = earlierOf(due, queue.dueAt.orElse(now));
    }
    return new Summary(
        queues.size(), parked, messages, Duration.between(oldest, now), Duration.between(due, now));
  }

  private static Instant earlierOf(Instant one, Instant other) {
    return other.isBefore(one) ? other : one;
  }

  @Override
  public synchronized List<StoredKey> parked(int limit) {
    return queues.values().stream()
        .filter(queue -> queue.dueAt.isEmpty())
        .sorted(comparingLong(queue -> queue.firstMessage().row()))
        .limit(requirePositive(limit))
        .map(this::toStoredKey)
        .toList();
  }

  @Override
  public synchronized List<StoredKey> waiting(int limit) {
    return unparkedQueuesByDueTime().limit(requirePositive(limit)).map(this::toStoredKey).toList();
  }

  private static int requirePositive(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("A limit is at least 1, but it was " + limit);
    }
    return limit;
  }

  private StoredKey toStoredKey(StoredQueue queue) {
    StoredMessage first = queue.firstMessage();
    return new StoredKey(
        Optional.ofNullable(queue.key),
        queue.lane,
        queue.messages.size(),
        first.content().id(),
        first.content().attempts(),
        first.storedAt(),
        queue.dueAt,
        queue.hasActiveLease(clock.instant()),
        queue.lastFailureReason);
  }

  private Stream<StoredQueue> queuesOfKey(String key) {
    return queues.values().stream()
        .filter(queue -> key.equals(queue.key))
        .sorted(comparingLong(queue -> queue.firstMessage().row()));
  }

  @Override
  public synchronized Optional<StoredKey> find(String key) {
    return queuesOfKey(key).findFirst().map(this::toStoredKey);
  }

  @Override
  public synchronized List<StoredMessage> messages(String key, int limit) {
    return queuesOfKey(key)
        .flatMap(queue -> queue.messages.values().stream())
        .limit(requirePositive(limit))
        .toList();
  }

  @Override
  public synchronized boolean retry(String key) {
    List<StoredQueue> idle =
        queuesOfKey(key).filter(queue -> !queue.hasActiveLease(clock.instant())).toList();
    idle.forEach(this::resetAttemptsAndMakeDue);
    return !idle.isEmpty();
  }

  private void resetAttemptsAndMakeDue(StoredQueue queue) {
    // A skipped message keeps its count for its dead letter.
    if (!queue.firstMessage().skipped()) {
      queue.setAttemptCounts(queue.firstMessage().row(), 0, 0);
    }
    queue.releaseLease(
        new Wait(Optional.of(Duration.ZERO), queue.lastFailureReason), clock.instant());
  }

  @Override
  public boolean skip(String key, String messageId) {
    return changeFirstParkedMessage(key, messageId, InMemoryRetryQueues::asSkipped);
  }

  @Override
  public boolean edit(String key, String messageId, byte[] body) {
    Optional<byte[]> edited = Optional.of(body.clone());
    return changeFirstParkedMessage(
        key,
        messageId,
        was -> new StoredMessage(was.row(), was.content(), was.storedAt(), was.skipped(), edited));
  }

  private synchronized boolean changeFirstParkedMessage(
      String key, String messageId, UnaryOperator<StoredMessage> change) {
    List<StoredQueue> parked =
        queuesOfKey(key)
            .filter(queue ->
                queue.dueAt.isEmpty() && queue.firstMessage().content().id().equals(messageId))
            .toList();
    for (StoredQueue queue : parked) {
      queue.changeWithDuplicates(messageId, List.of(queue.firstMessage().row()), change);
      resetAttemptsAndMakeDue(queue);
    }
    return !parked.isEmpty();
  }
}
