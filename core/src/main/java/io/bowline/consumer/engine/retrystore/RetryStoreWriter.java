// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.inbox.engine.DeliveryHistory;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Moves messages from the broker into the store: one that must wait for long, and then all that
 * follow it. They are acknowledged after they are stored. Their queues wait here without a thread,
 * and those of a lane share a transaction. Confined to the store's thread, except where noted.
 */
final class RetryStoreWriter {
  private static final int MAX_KEYS_PER_WRITE = 200;
  private static final int MAX_KEY_MESSAGES_PER_WRITE = 500;
  private static final int MAX_MESSAGES_PER_WRITE = 2_000;
  private static final long MAX_BYTES_PER_WRITE = 4 << 20;

  /** The waits of a key whose write has failed, or that finds the store full. */
  private static final Retry WRITE_BACKOFF =
      Retry.forever().backoff(Duration.ofMillis(250), Duration.ofSeconds(5));

  private final RetryStoreComponents parts;
  private final RetryQueues store;
  private final RetryStoreMonitor state;
  private final RetryKeyCacheLoader keyCacheLoader;
  private final KeyQueueOperations queueOperations;
  private final Queue<WriteRequest> incomingRequests = new ConcurrentLinkedQueue<>();

  /** The pending requests: one for each queue, so no more than there are messages in memory. */
  private final List<WriteRequest> requests = new ArrayList<>();

  /** A key's queue that waits for a write. It belongs to this writer until the request is over. */
  private static final class WriteRequest {
    final KeyQueue queue;
    final InFlightMessage front;
    final LaneRetryKeyCache keyCache;

    /**
     * How long and why a key that is new to the retry store waits there; null if its messages are
     * only appended behind stored ones.
     */
    final @Nullable Wait waitOfNewKey;

    /** When the message is retried from memory, if its key cannot be written to the retry store. */
    final long inMemoryRetryAtNanos;

    /**
     * Whether a write has thrown, so that it is unknown whether the retry store has the messages.
     */
    boolean writeInDoubt;

    int postponementCount;
    long nextWriteNanos;
    boolean completed;

    WriteRequest(
        KeyQueue queue,
        InFlightMessage front,
        LaneRetryKeyCache keyCache,
        @Nullable Wait waitOfNewKey,
        long inMemoryRetryAtNanos) {
      this.queue = queue;
      this.front = front;
      this.keyCache = keyCache;
      this.waitOfNewKey = waitOfNewKey;
      this.inMemoryRetryAtNanos = inMemoryRetryAtNanos;
    }

    @Nullable String key() {
      return front.delivery.orderKey();
    }
  }

  /** The messages that a write takes of a request; none if it only checks that the key exists. */
  private record KeyWrite(WriteRequest request, List<InFlightMessage> messages) {
    @Nullable Wait waitOfNewKey() {
      return messages.isEmpty() ? null : request.waitOfNewKey;
    }
  }

  RetryStoreWriter(
      RetryStoreComponents parts,
      RetryKeyCacheLoader keyCacheLoader,
      KeyQueueOperations queueOperations) {
    this.parts = parts;
    this.store = parts.queues();
    this.state = parts.state();
    this.keyCacheLoader = keyCacheLoader;
    this.queueOperations = queueOperations;
  }

  /**
   * Takes over a key queue whose messages must be appended behind those that its key has, or may
   * have, in the retry store. Any thread may call this.
   */
  void enqueueBehindStoredMessages(
      KeyQueue queue, InFlightMessage front, LaneRetryKeyCache laneKeys) {
    front.awaitsRetryStore = true;
    incomingRequests.add(new WriteRequest(queue, front, laneKeys, null, 0));
  }

  /**
   * Takes a queue whose key is to enter the store; for any thread.
   *
   * @param retryDelayIfFull how long the front waits in memory if the key cannot enter
   */
  void enqueueNewKey(
      KeyQueue queue,
      InFlightMessage front,
      LaneRetryKeyCache laneKeys,
      Wait wait,
      Duration retryDelayIfFull) {
    front.awaitsRetryStore = true;
    incomingRequests.add(
        new WriteRequest(
            queue, front, laneKeys, wait, nowNanos() + SteadyClock.nanos(retryDelayIfFull)));
  }

  private long nowNanos() {
    return parts.clock().nanos();
  }

  /**
   * Returns the queues that need no write to the handlers.
   *
   * @param isStoreUnreachable whether the store cannot be reached: keys then spend their delays in
   *     memory
   */
  void returnQueuesNeedingNoWrite(boolean isStoreUnreachable) {
    for (WriteRequest request = incomingRequests.poll();
        request != null;
        request = incomingRequests.poll()) {
      requests.add(request);
    }
    for (WriteRequest request : requests) {
      if (request.completed) {
        continue;
      }
      boolean free =
          request.waitOfNewKey == null
              ? request.keyCache.isCompleteFor(request.front)
                  && !request.keyCache.mayHaveStoredMessages(request.key())
              : (isStoreUnreachable || request.keyCache.hasClaimFailed())
                  && !request.writeInDoubt
                  && nowNanos() >= request.inMemoryRetryAtNanos;
      if (free || !request.front.lane.isOpen()) {
        returnToHandlers(request);
      }
    }
    requests.removeIf(request -> request.completed);
  }

  private void returnToHandlers(WriteRequest request) {
    request.completed = true;
    request.front.awaitsRetryStore = false;
    queueOperations.schedule(request.queue);
  }

  /**
   * Makes at most one write to the retry store for each lane. Returns the time, in nanoseconds, at
   * which the next write is due.
   */
  long writeDueLanes() {
    Map<LaneRetryKeyCache, List<WriteRequest>> due = new LinkedHashMap<>();
    for (WriteRequest request : requests) {
      if (isLaneClaimedAndLoaded(request) && nowNanos() >= request.nextWriteNanos) {
        due.computeIfAbsent(request.keyCache, _ -> new ArrayList<>()).add(request);
      }
    }
    due.forEach(this::writeLane);
    requests.removeIf(request -> request.completed);
    return requests.stream()
        .filter(RetryStoreWriter::isLaneClaimedAndLoaded)
        .mapToLong(request -> request.nextWriteNanos)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static boolean isLaneClaimedAndLoaded(WriteRequest request) {
    return request.keyCache.isLaneClaimed && request.keyCache.isCompleteFor(request.front);
  }

  /** Writes the due requests of a lane. A revocation waits for this as for a handler. */
  private void writeLane(LaneRetryKeyCache laneKeys, List<WriteRequest> dueRequests) {
    if (laneKeys.lane.tryBeginWork()) {
      try {
        WriteRequest suspect =
            dueRequests.stream().filter(request -> request.writeInDoubt).findFirst().orElse(null);
        if (suspect != null) {
          retryWriteOfFirstMessage(laneKeys, suspect);
        }
        appendToStore(
            laneKeys,
            selectWhatFits(
                dueRequests.stream().filter(one -> !one.completed && !one.writeInDoubt).toList()));
      } finally {
        laneKeys.lane.endWork();
      }
    }
  }

  /**
   * Selects the messages that fit into one transaction and into the store; a key that finds no room
   * waits in memory.
   */
  private List<KeyWrite> selectWhatFits(List<WriteRequest> dueRequests) {
    List<KeyWrite> taken = new ArrayList<>();
    long keys = state.roomForKeys();
    long parked = state.roomForParkedKeys();
    long room = state.roomForMessages();
    int count = 0;
    long bytes = 0;
    for (WriteRequest request : dueRequests) {
      if (taken.size() == MAX_KEYS_PER_WRITE
          || count >= MAX_MESSAGES_PER_WRITE
          || bytes >= MAX_BYTES_PER_WRITE) {
        break;
      }
      Wait entry = request.waitOfNewKey;
      boolean parks = entry != null && entry.delay().isEmpty();
      if (entry != null && (room <= 0 || keys <= 0 || (parks && parked <= 0))) {
        scheduleRetryInMemory(request);
        continue;
      }
      int most = (int) Math.min(room, request.key() == null ? 1 : MAX_KEY_MESSAGES_PER_WRITE);
      List<InFlightMessage> messages =
          most <= 0
              ? List.of()
              : queueOperations
                  .scheduler()
                  .peekFirstMessages(request.queue, most, MAX_BYTES_PER_WRITE - bytes);
      taken.add(new KeyWrite(request, messages));
      keys -= entry == null ? 0 : 1;
      parked -= parks ? 1 : 0;
      room -= messages.size();
      count += messages.size();
      bytes += messages.stream().mapToLong(InFlightMessage::sizeBytes).sum();
    }
    return taken;
  }

  private void scheduleRetryInMemory(WriteRequest request) {
    request.completed = true;
    request.front.awaitsRetryStore = false;
    Duration rest = Duration.ofNanos(Math.max(0, request.inMemoryRetryAtNanos - nowNanos()));
    queueOperations.pause(request.queue, request.front, rest);
  }

  /**
   * Repeats a failed write with the first message alone, so that one which the store never accepts
   * harms no other. That one is handled from memory as soon as its key has nothing stored.
   */
  private void retryWriteOfFirstMessage(LaneRetryKeyCache laneKeys, WriteRequest request) {
    List<InFlightMessage> front =
        queueOperations.scheduler().peekFirstMessages(request.queue, 1, MAX_BYTES_PER_WRITE);
    if (state.roomForMessages() <= 0
        || !appendToStore(laneKeys, List.of(new KeyWrite(request, front)))) {
      appendToStore(laneKeys, List.of(new KeyWrite(request, List.of())));
    }
  }

  /**
   * Appends messages, and returns false if a write failed. Keys from before a growth need a write
   * for each of their lanes.
   */
  private boolean appendToStore(LaneRetryKeyCache laneKeys, List<KeyWrite> writeParts) {
    if (writeParts.isEmpty() || !laneKeys.isLaneClaimed) {
      return true;
    }
    for (KeyWrite part : writeParts) {
      String key = part.request.key();
      if (key != null && part.waitOfNewKey() != null) {
        laneKeys.storedKeys.add(key); // before the write, whose outcome may stay unknown
      }
    }
    Map<Integer, List<KeyWrite>> byLane = new TreeMap<>();
    for (KeyWrite part : writeParts) {
      int lane =
          part.request.waitOfNewKey == null
              ? laneKeys.storedLaneOf(part.request.key())
              : laneKeys.lane.lane;
      byLane.computeIfAbsent(lane, _ -> new ArrayList<>()).add(part);
    }
    boolean written = true;
    for (Map.Entry<Integer, List<KeyWrite>> ofLane : byLane.entrySet()) {
      written &=
          state.tryCall(
              "write to the retry store",
              () -> appendOrPostpone(laneKeys, ofLane.getKey(), ofLane.getValue()));
    }
    return written;
  }

  private void appendOrPostpone(LaneRetryKeyCache laneKeys, int lane, List<KeyWrite> writeParts) {
    Optional<Set<String>> missing;
    try {
      List<Append> appends =
          writeParts.stream()
              .filter(part -> part.request.key() != null || !part.messages.isEmpty())
              .map(this::toAppend)
              .toList();
      missing = store.append(lane, laneKeys.fencingTokenFor(lane), appends);
    } catch (RuntimeException | Error failure) {
      for (KeyWrite part : writeParts) {
        part.request.writeInDoubt |= !part.messages.isEmpty();
        postponeWrite(part.request);
      }
      throw failure;
    }
    if (missing.isEmpty()) {
      keyCacheLoader.recordClaimLost(laneKeys);
    } else {
      writeParts.forEach(part -> applyAppendResult(part, lane, missing.get()));
    }
  }

  private Append toAppend(KeyWrite part) {
    List<Content> contents = part.messages.stream().map(this::toStoredContent).toList();
    return new Append(part.request.key(), contents, part.waitOfNewKey());
  }

  private Content toStoredContent(InFlightMessage inFlight) {
    byte[] envelope =
        RetryEnvelopeCodec.encode(
            inFlight.delivery, TransportCapabilityLookup.headerCodec(parts.transport())::encode);
    String database = parts.settings().databaseOf().apply(inFlight.message);
    return new Content(
        inFlight.message.id(),
        inFlight.message.hasNewIdAtEachDelivery() && inFlight.history() != DeliveryHistory.REPEATED
            ? RetryEnvelopeCodec.withDatabaseAndMarkAsFirst(envelope, database)
            : RetryEnvelopeCodec.withDatabase(envelope, database),
        inFlight.message.body(),
        inFlight.attempts.usedAttempts(),
        inFlight.attempts.consecutiveDeferrals());
  }

  private void postponeWrite(WriteRequest request) {
    request.postponementCount++;
    request.nextWriteNanos =
        nowNanos()
            + WRITE_BACKOFF
                .delayAfter(request.postponementCount, parts.machine().random())
                .toNanos();
  }

  private void applyAppendResult(KeyWrite part, int lane, Set<String> keysNotInStore) {
    WriteRequest request = part.request;
    String key = request.key();
    if (key == null ? part.messages.isEmpty() : keysNotInStore.contains(key)) {
      if (key != null) {
        request.keyCache.remove(lane, key);
      }
      if (request.waitOfNewKey == null) {
        returnToHandlers(request);
      } else {
        request.front.wasRefusedByRetryStore = true;
        scheduleRetryInMemory(request);
      }
    } else if (part.messages.isEmpty()) {
      postponeWrite(request);
    } else {
      finishStoredMessages(part);
    }
  }

  private void finishStoredMessages(KeyWrite part) {
    Wait created = part.waitOfNewKey();
    boolean parked = created != null && created.delay().isEmpty();
    state.addToCounts(created == null ? 0 : 1, parked ? 1 : 0, part.messages.size());
    part.messages.forEach(inFlight -> inFlight.finish(ProcessingOutcome.STORED));
    part.request.queue.clearFailure();
    returnToHandlers(part.request);
  }
}
