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
  private static final int MAX_KEYS = 200;
  private static final int MAX_MESSAGES_OF_KEY = 500;
  private static final int MAX_MESSAGES = 2_000;
  private static final long MAX_BYTES = 4 << 20;

  /** The waits of a key whose write has failed, or that finds the store full. */
  private static final Retry AGAIN =
      Retry.forever().backoff(Duration.ofMillis(250), Duration.ofSeconds(5));

  private final StoreParts parts;
  private final RetryQueues store;
  private final StoreState state;
  private final KnownLanes lanes;
  private final QueueSteps steps;
  private final Queue<Request> incoming = new ConcurrentLinkedQueue<>();

  /** The pending requests: one for each queue, so no more than there are messages in memory. */
  private final List<Request> requests = new ArrayList<>();

  /** A key's queue that waits for a write. It belongs to this writer until the request is over. */
  private static final class Request {
    final KeyQueue queue;
    final InFlightMessage front;
    final KnownKeys known;

    /** The wait of a key that enters the store; null if the front only follows stored ones. */
    final @Nullable Wait entry;

    /** When the handler is called again if the key cannot enter. */
    final long retryAt;

    /** Whether a write has failed, and so may have been made. */
    boolean inDoubt;

    int putOff;
    long notBefore;
    boolean over;

    Request(
        KeyQueue queue,
        InFlightMessage front,
        KnownKeys known,
        @Nullable Wait entry,
        long retryAt) {
      this.queue = queue;
      this.front = front;
      this.known = known;
      this.entry = entry;
      this.retryAt = retryAt;
    }

    @Nullable String key() {
      return front.delivery.orderKey();
    }
  }

  /** The messages that a write takes of a request; none if it only checks that the key exists. */
  private record Part(Request request, List<InFlightMessage> messages) {
    @Nullable Wait waitOfNewKey() {
      return messages.isEmpty() ? null : request.entry;
    }
  }

  StoreWriter(StoreParts parts, KnownLanes lanes, QueueSteps steps) {
    this.parts = parts;
    this.store = parts.queues();
    this.state = parts.state();
    this.lanes = lanes;
    this.steps = steps;
  }

  /** Takes a queue whose key is stored, or may be; for any thread. */
  void enqueueFollower(KeyQueue queue, InFlightMessage front, KnownKeys known) {
    front.awaitsStore = true;
    incoming.add(new Request(queue, front, known, null, 0));
  }

  /**
   * Takes a queue whose key is to enter the store; for any thread.
   *
   * @param otherwise how long the front waits in memory if the key cannot enter
   */
  void enqueueNewKey(
      KeyQueue queue, InFlightMessage front, KnownKeys known, Wait wait, Duration otherwise) {
    front.awaitsStore = true;
    incoming.add(new Request(queue, front, known, wait, now() + SteadyClock.nanos(otherwise)));
  }

  private long now() {
    return parts.clock().nanos();
  }

  /**
   * Returns the queues that need no write to the handlers.
   *
   * @param away whether the store cannot be reached: keys then spend their delays in memory
   */
  void returnUnstored(boolean away) {
    for (Request request = incoming.poll(); request != null; request = incoming.poll()) {
      requests.add(request);
    }
    for (Request request : requests) {
      if (request.over) {
        continue;
      }
      boolean free =
          request.entry == null
              ? request.known.isCompleteFor(request.front)
                  && !request.known.mayHaveQueue(request.key())
              : (away || request.known.cannotClaim())
                  && !request.inDoubt
                  && now() >= request.retryAt;
      if (free || !request.front.lane.isOpen()) {
        returnToHandlers(request);
      }
    }
    requests.removeIf(request -> request.over);
  }

  private void returnToHandlers(Request request) {
    request.over = true;
    request.front.awaitsStore = false;
    steps.schedule(request.queue);
  }

  /** Makes at most one write for each lane; returns when the next one is due. */
  long writeDueLanes() {
    Map<KnownKeys, List<Request>> due = new LinkedHashMap<>();
    for (Request request : requests) {
      if (isReady(request) && now() >= request.notBefore) {
        due.computeIfAbsent(request.known, any -> new ArrayList<>()).add(request);
      }
    }
    due.forEach(this::writeLane);
    requests.removeIf(request -> request.over);
    return requests.stream()
        .filter(StoreWriter::isReady)
        .mapToLong(request -> request.notBefore)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static boolean isReady(Request request) {
    return request.known.claimed && request.known.isCompleteFor(request.front);
  }

  /** Writes the due requests of a lane. A revocation waits for this as for a handler. */
  private void writeLane(KnownKeys known, List<Request> due) {
    if (known.lane.begin()) {
      try {
        Request suspect = due.stream().filter(request -> request.inDoubt).findFirst().orElse(null);
        if (suspect != null) {
          writeAlone(known, suspect);
        }
        appendToStore(
            known, selectWhatFits(due.stream().filter(one -> !one.over && !one.inDoubt).toList()));
      } finally {
        known.lane.end();
      }
    }
  }

  /**
   * Selects the messages that fit into one transaction and into the store; a key that finds no room
   * waits in memory.
   */
  private List<Part> selectWhatFits(List<Request> due) {
    List<Part> taken = new ArrayList<>();
    long keys = state.roomForKeys();
    long parked = state.roomForParked();
    long room = state.roomForMessages();
    int count = 0;
    long bytes = 0;
    for (Request request : due) {
      if (taken.size() == MAX_KEYS || count >= MAX_MESSAGES || bytes >= MAX_BYTES) {
        break;
      }
      Wait entry = request.entry;
      boolean parks = entry != null && entry.delay().isEmpty();
      if (entry != null && (room <= 0 || keys <= 0 || (parks && parked <= 0))) {
        waitInMemory(request);
        continue;
      }
      int most = (int) Math.min(room, request.key() == null ? 1 : MAX_MESSAGES_OF_KEY);
      List<InFlightMessage> messages =
          most <= 0 ? List.of() : steps.scheduler().first(request.queue, most, MAX_BYTES - bytes);
      taken.add(new Part(request, messages));
      keys -= entry == null ? 0 : 1;
      parked -= parks ? 1 : 0;
      room -= messages.size();
      count += messages.size();
      bytes += messages.stream().mapToLong(InFlightMessage::size).sum();
    }
    return taken;
  }

  private void waitInMemory(Request request) {
    request.over = true;
    request.front.awaitsStore = false;
    Duration rest = Duration.ofNanos(Math.max(0, request.retryAt - now()));
    steps.pause(request.queue, request.front, rest);
  }

  /**
   * Repeats a failed write with the first message alone, so that one which the store never accepts
   * harms no other. That one is handled from memory as soon as its key has nothing stored.
   */
  private void writeAlone(KnownKeys known, Request request) {
    List<InFlightMessage> front = steps.scheduler().first(request.queue, 1, MAX_BYTES);
    if (state.roomForMessages() <= 0 || !appendToStore(known, List.of(new Part(request, front)))) {
      appendToStore(known, List.of(new Part(request, List.of())));
    }
  }

  /**
   * Appends messages, and returns false if a write failed. Keys from before a growth need a write
   * for each of their lanes.
   */
  private boolean appendToStore(KnownKeys known, List<Part> taken) {
    if (taken.isEmpty() || !known.claimed) {
      return true;
    }
    for (Part part : taken) {
      String key = part.request.key();
      if (key != null && part.waitOfNewKey() != null) {
        known.keys.add(key); // before the write, whose outcome may stay unknown
      }
    }
    Map<Integer, List<Part>> byLane = new TreeMap<>();
    for (Part part : taken) {
      int lane = part.request.entry == null ? known.laneOf(part.request.key()) : known.lane.lane;
      byLane.computeIfAbsent(lane, any -> new ArrayList<>()).add(part);
    }
    boolean written = true;
    for (Map.Entry<Integer, List<Part>> ofLane : byLane.entrySet()) {
      written &=
          state.tryCall(
              "write to the retry store",
              () -> appendOrPutOff(known, ofLane.getKey(), ofLane.getValue()));
    }
    return written;
  }

  private void appendOrPutOff(KnownKeys known, int lane, List<Part> taken) {
    Optional<Set<String>> missing;
    try {
      List<Append> appends =
          taken.stream()
              .filter(part -> part.request.key() != null || !part.messages.isEmpty())
              .map(this::encode)
              .toList();
      missing = store.append(lane, known.fence(lane), appends);
    } catch (RuntimeException | Error failure) {
      for (Part part : taken) {
        part.request.inDoubt |= !part.messages.isEmpty();
        postponeWrite(part.request);
      }
      throw failure;
    }
    if (missing.isEmpty()) {
      lanes.recordRefusal(known);
    } else {
      taken.forEach(part -> applyAppendResult(part, lane, missing.get()));
    }
  }

  private Append encode(Part part) {
    List<Content> contents = part.messages.stream().map(this::encode).toList();
    return new Append(part.request.key(), contents, part.waitOfNewKey());
  }

  private Content encode(InFlightMessage inFlight) {
    return new Content(
        inFlight.message.id(),
        Envelope.of(inFlight.delivery, Capabilities.headerCodec(parts.transport())::encode),
        inFlight.message.body(),
        inFlight.attempts.counted(),
        inFlight.attempts.deferrals());
  }

  private void postponeWrite(Request request) {
    request.putOff++;
    request.notBefore =
        now() + AGAIN.delayAfter(request.putOff, parts.machine().random()).toNanos();
  }

  private void applyAppendResult(Part part, int lane, Set<String> missing) {
    Request request = part.request;
    String key = request.key();
    if (key == null ? part.messages.isEmpty() : missing.contains(key)) {
      if (key != null) {
        request.known.remove(lane, key);
      }
      if (request.entry == null) {
        returnToHandlers(request);
      } else {
        waitInMemory(request);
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
