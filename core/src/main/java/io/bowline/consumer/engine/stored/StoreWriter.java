// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.retrystore.engine.Envelope;
import io.bowline.transport.engine.Capabilities;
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
final class StoreWriter {
  private static final int MAX_KEYS_PER_WRITE = 200;
  private static final int MAX_KEY_MESSAGES_PER_WRITE = 500;
  private static final int MAX_MESSAGES_PER_WRITE = 2_000;
  private static final long MAX_BYTES_PER_WRITE = 4 << 20;

  /** The waits of a key whose write has failed, or that finds the store full. */
  private static final Retry WRITE_BACKOFF =
      Retry.forever().backoff(Duration.ofMillis(250), Duration.ofSeconds(5));

  private final StoreParts parts;
  private final RetryQueues store;
  private final StoreState state;
  private final KnownLanes lanes;
  private final QueueSteps steps;
  private final Queue<Request> incomingRequests = new ConcurrentLinkedQueue<>();

  /** The pending requests: one for each queue, so no more than there are messages in memory. */
  private final List<Request> requests = new ArrayList<>();

  /** A key's queue that waits for a write. It belongs to this writer until the request is over. */
  private static final class Request {
    final KeyQueue queue;
    final InFlightMessage front;
    final KnownKeys knownKeys;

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

    Request(
        KeyQueue queue,
        InFlightMessage front,
        KnownKeys knownKeys,
        @Nullable Wait waitOfNewKey,
        long inMemoryRetryAtNanos) {
      this.queue = queue;
      this.front = front;
      this.knownKeys = knownKeys;
      this.waitOfNewKey = waitOfNewKey;
      this.inMemoryRetryAtNanos = inMemoryRetryAtNanos;
    }

    @Nullable String key() {
      return front.delivery.orderKey();
    }
  }

  /** The messages that a write takes of a request; none if it only checks that the key exists. */
  private record Part(Request request, List<InFlightMessage> messages) {
    @Nullable Wait waitOfNewKey() {
      return messages.isEmpty() ? null : request.waitOfNewKey;
    }
  }

  StoreWriter(StoreParts parts, KnownLanes lanes, QueueSteps steps) {
    this.parts = parts;
    this.store = parts.queues();
    this.state = parts.state();
    this.lanes = lanes;
    this.steps = steps;
  }

  /**
   * Takes over a key queue whose messages must be appended behind those that its key has, or may
   * have, in the retry store. Any thread may call this.
   */
  void enqueueBehindStoredMessages(KeyQueue queue, InFlightMessage front, KnownKeys laneKeys) {
    front.awaitsRetryStore = true;
    incomingRequests.add(new Request(queue, front, laneKeys, null, 0));
  }

  /**
   * Takes a queue whose key is to enter the store; for any thread.
   *
   * @param retryDelayIfFull how long the front waits in memory if the key cannot enter
   */
  void enqueueNewKey(
      KeyQueue queue,
      InFlightMessage front,
      KnownKeys laneKeys,
      Wait wait,
      Duration retryDelayIfFull) {
    front.awaitsRetryStore = true;
    incomingRequests.add(
        new Request(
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
    for (Request request = incomingRequests.poll();
        request != null;
        request = incomingRequests.poll()) {
      requests.add(request);
    }
    for (Request request : requests) {
      if (request.completed) {
        continue;
      }
      boolean free =
          request.waitOfNewKey == null
              ? request.knownKeys.isCompleteFor(request.front)
                  && !request.knownKeys.mayHaveStoredMessages(request.key())
              : (isStoreUnreachable || request.knownKeys.hasClaimFailed())
                  && !request.writeInDoubt
                  && nowNanos() >= request.inMemoryRetryAtNanos;
      if (free || !request.front.lane.isOpen()) {
        returnToHandlers(request);
      }
    }
    requests.removeIf(request -> request.completed);
  }

  private void returnToHandlers(Request request) {
    request.completed = true;
    request.front.awaitsRetryStore = false;
    steps.schedule(request.queue);
  }

  /**
   * Makes at most one write to the retry store for each lane. Returns the time, in nanoseconds, at
   * which the next write is due.
   */
  long writeDueLanes() {
    Map<KnownKeys, List<Request>> due = new LinkedHashMap<>();
    for (Request request : requests) {
      if (isLaneClaimedAndLoaded(request) && nowNanos() >= request.nextWriteNanos) {
        due.computeIfAbsent(request.knownKeys, any -> new ArrayList<>()).add(request);
      }
    }
    due.forEach(this::writeLane);
    requests.removeIf(request -> request.completed);
    return requests.stream()
        .filter(StoreWriter::isLaneClaimedAndLoaded)
        .mapToLong(request -> request.nextWriteNanos)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static boolean isLaneClaimedAndLoaded(Request request) {
    return request.knownKeys.isLaneClaimed && request.knownKeys.isCompleteFor(request.front);
  }

  /** Writes the due requests of a lane. A revocation waits for this as for a handler. */
  private void writeLane(KnownKeys laneKeys, List<Request> dueRequests) {
    if (laneKeys.lane.tryBeginWork()) {
      try {
        Request suspect =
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
  private List<Part> selectWhatFits(List<Request> dueRequests) {
    List<Part> taken = new ArrayList<>();
    long keys = state.roomForKeys();
    long parked = state.roomForParkedKeys();
    long room = state.roomForMessages();
    int count = 0;
    long bytes = 0;
    for (Request request : dueRequests) {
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
              : steps
                  .scheduler()
                  .peekFirstMessages(request.queue, most, MAX_BYTES_PER_WRITE - bytes);
      taken.add(new Part(request, messages));
      keys -= entry == null ? 0 : 1;
      parked -= parks ? 1 : 0;
      room -= messages.size();
      count += messages.size();
      bytes += messages.stream().mapToLong(InFlightMessage::sizeBytes).sum();
    }
    return taken;
  }

  private void scheduleRetryInMemory(Request request) {
    request.completed = true;
    request.front.awaitsRetryStore = false;
    Duration rest = Duration.ofNanos(Math.max(0, request.inMemoryRetryAtNanos - nowNanos()));
    steps.pause(request.queue, request.front, rest);
  }

  /**
   * Repeats a failed write with the first message alone, so that one which the store never accepts
   * harms no other. That one is handled from memory as soon as its key has nothing stored.
   */
  private void retryWriteOfFirstMessage(KnownKeys laneKeys, Request request) {
    List<InFlightMessage> front =
        steps.scheduler().peekFirstMessages(request.queue, 1, MAX_BYTES_PER_WRITE);
    if (state.roomForMessages() <= 0
        || !appendToStore(laneKeys, List.of(new Part(request, front)))) {
      appendToStore(laneKeys, List.of(new Part(request, List.of())));
    }
  }

  /**
   * Appends messages, and returns false if a write failed. Keys from before a growth need a write
   * for each of their lanes.
   */
  private boolean appendToStore(KnownKeys laneKeys, List<Part> writeParts) {
    if (writeParts.isEmpty() || !laneKeys.isLaneClaimed) {
      return true;
    }
    for (Part part : writeParts) {
      String key = part.request.key();
      if (key != null && part.waitOfNewKey() != null) {
        laneKeys.storedKeys.add(key); // before the write, whose outcome may stay unknown
      }
    }
    Map<Integer, List<Part>> byLane = new TreeMap<>();
    for (Part part : writeParts) {
      int lane =
          part.request.waitOfNewKey == null
              ? laneKeys.storedLaneOf(part.request.key())
              : laneKeys.lane.lane;
      byLane.computeIfAbsent(lane, any -> new ArrayList<>()).add(part);
    }
    boolean written = true;
    for (Map.Entry<Integer, List<Part>> ofLane : byLane.entrySet()) {
      written &=
          state.tryCall(
              "write to the retry store",
              () -> appendOrPostpone(laneKeys, ofLane.getKey(), ofLane.getValue()));
    }
    return written;
  }

  private void appendOrPostpone(KnownKeys laneKeys, int lane, List<Part> writeParts) {
    Optional<Set<String>> missing;
    try {
      List<Append> appends =
          writeParts.stream()
              .filter(part -> part.request.key() != null || !part.messages.isEmpty())
              .map(this::toAppend)
              .toList();
      missing = store.append(lane, laneKeys.fencingClaimFor(lane), appends);
    } catch (RuntimeException | Error failure) {
      for (Part part : writeParts) {
        part.request.writeInDoubt |= !part.messages.isEmpty();
        postponeWrite(part.request);
      }
      throw failure;
    }
    if (missing.isEmpty()) {
      lanes.recordClaimLost(laneKeys);
    } else {
      writeParts.forEach(part -> applyAppendResult(part, lane, missing.get()));
    }
  }

  private Append toAppend(Part part) {
    List<Content> contents = part.messages.stream().map(this::toStoredContent).toList();
    return new Append(part.request.key(), contents, part.waitOfNewKey());
  }

  private Content toStoredContent(InFlightMessage inFlight) {
    return new Content(
        inFlight.message.id(),
        Envelope.of(inFlight.delivery, Capabilities.headerCodec(parts.transport())::encode),
        inFlight.message.body(),
        inFlight.attempts.usedAttempts(),
        inFlight.attempts.consecutiveDeferrals());
  }

  private void postponeWrite(Request request) {
    request.postponementCount++;
    request.nextWriteNanos =
        nowNanos()
            + WRITE_BACKOFF
                .delayAfter(request.postponementCount, parts.machine().random())
                .toNanos();
  }

  private void applyAppendResult(Part part, int lane, Set<String> keysNotInStore) {
    Request request = part.request;
    String key = request.key();
    if (key == null ? part.messages.isEmpty() : keysNotInStore.contains(key)) {
      if (key != null) {
        request.knownKeys.remove(lane, key);
      }
      if (request.waitOfNewKey == null) {
        returnToHandlers(request);
      } else {
        scheduleRetryInMemory(request);
      }
    } else if (part.messages.isEmpty()) {
      postponeWrite(request);
    } else {
      finishStored(part);
    }
  }

  private void finishStored(Part part) {
    Wait created = part.waitOfNewKey();
    boolean parked = created != null && created.delay().isEmpty();
    state.addToCounts(created == null ? 0 : 1, parked ? 1 : 0, part.messages.size());
    part.messages.forEach(inFlight -> inFlight.finish(Ending.STORED));
    part.request.queue.clearFailure();
    returnToHandlers(part.request);
  }
}
