// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the running calls for each of several resources, so that a resource that hangs cannot
 * occupy all handlers. A key beyond the limit waits here without a thread, or in the {@link
 * Overflow} if its resource is slow. Only for blocking handlers of single messages. Thread-safe.
 */
public final class Bulkheads {
  /** How often {@link #moveBacklogOfSlowResources} is to be called. */
  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /**
   * The mean duration of calls from which a resource is slow. The backlog of a faster one stays at
   * the broker, since storing and reading it again would add much to the time of its calls.
   */
  private static final Duration MIN_SLOW_CALL = Duration.ofMillis(250);

  private final Function<Received, String> resourceOf;
  private final IntSupplier callsPerResource;
  private final LongSupplier nanoClock;
  private final @Nullable Overflow overflow;
  private final Map<String, Resource> resourcesByName = new HashMap<>();

  /** The queues that were given a permit while they waited, and have not run yet. */
  private final Map<KeyQueue, Resource> grantedPermits = new HashMap<>();

  /** A place where the keys of a slow resource wait without using the memory of their lanes. */
  public interface Overflow {
    /** Takes over a key's queue unless it should wait in memory. Must not block. */
    boolean tryTakeOver(KeyQueue queue, InFlightMessage front, ExpectedWait wait);
  }

  /**
   * How long a key is expected to wait for a slow resource.
   *
   * @param behindOtherKeys how long the keys that wait before it take
   * @param ofLastMessage how long the key's last message waits, also for the key's earlier ones
   */
  public record ExpectedWait(String resource, Duration behindOtherKeys, Duration ofLastMessage) {}

  private record WaitingKey(KeyQueue queue, InFlightMessage front) {}

  /** The calls that use one resource, and the keys that wait for it. */
  public static final class Resource {
    private final Queue<WaitingKey> waitingKeys = new ArrayDeque<>();
    private final CallTimer calls = new CallTimer();

    private final String name;

    private Resource(String name) {
      this.name = name;
    }

    private boolean isSlow() {
      return calls.meanDuration().compareTo(MIN_SLOW_CALL) >= 0;
    }
  }

  /**
   * Creates the bulkheads of one consumer.
   *
   * @param resourceOf names the resource that a message needs; it must not throw
   * @param overflow null if all keys wait in memory
   */
  public Bulkheads(
      Function<Received, String> resourceOf,
      IntSupplier callsPerResource,
      LongSupplier nanoClock,
      @Nullable Overflow overflow) {
    this.resourceOf = resourceOf;
    this.callsPerResource = callsPerResource;
    this.nanoClock = nanoClock;
    this.overflow = overflow;
  }

  /** How many resources have running calls. */
  public synchronized int busyResourceCount() {
    return (int)
        resourcesByName.values().stream().filter(one -> one.calls.runningCount() > 0).count();
  }

  /** Takes the permit that a key's queue was given while it waited; null if it has none. */
  public synchronized @Nullable Resource takeGrantedPermit(KeyQueue queue, InFlightMessage front) {
    Resource granted = grantedPermits.remove(queue);
    if (granted != null) {
      front.attempts.unblockKey();
    }
    return granted;
  }

  /**
   * Takes a permit for the first message of a key's queue.
   *
   * @return null if the key must wait. The queue then no longer belongs to the caller
   */
  public @Nullable Resource acquirePermit(KeyQueue queue, InFlightMessage front) {
    String name = resourceOf.apply(front.message); // user code must not run under the lock
    WaitingKey key = new WaitingKey(queue, front);
    synchronized (this) {
      Resource resource = resourcesByName.computeIfAbsent(name, Resource::new);
      // A message that has come back from a full or unreachable overflow must get its call.
      if (!front.wasOfferedToOverflow
          && tryMoveToOverflow(resource, key, resource.waitingKeys.size())) {
        return null;
      }
      if (resource.calls.runningCount() < callsPerResource.getAsInt()) {
        resource.calls.recordStart(nanoClock.getAsLong());
        return resource;
      }
      front.attempts.blockKey(); // so that a transport that prefetches reads other keys
      resource.waitingKeys.add(key);
      return null;
    }
  }

  /** Returns the waiting queue that gets the permit, if any. The caller must schedule it. */
  public synchronized @Nullable KeyQueue releasePermit(Resource resource) {
    long now = nanoClock.getAsLong();
    resource.calls.recordEnd(now);
    return grantFreePermit(resource, now);
  }

  /**
   * Returns the waiting queues that get the permits of a raised limit. The caller must schedule
   * them.
   */
  public synchronized List<KeyQueue> grantFreePermits() {
    long now = nanoClock.getAsLong();
    List<KeyQueue> granted = new ArrayList<>();
    for (Resource resource : resourcesByName.values()) {
      for (KeyQueue next = grantFreePermit(resource, now);
          next != null;
          next = grantFreePermit(resource, now)) {
        granted.add(next);
      }
    }
    return granted;
  }

  private @Nullable KeyQueue grantFreePermit(Resource resource, long now) {
    if (resource.calls.runningCount() >= callsPerResource.getAsInt()) {
      return null;
    }
    WaitingKey next = resource.waitingKeys.poll();
    if (next == null) {
      return null;
    }
    resource.calls.recordStart(now);
    grantedPermits.put(next.queue, resource);
    return next.queue;
  }

  /**
   * Measures the calls of each resource, and moves the keys that would wait long for a slow one to
   * the overflow. Forgets the resources that were idle since the last time.
   */
  public synchronized void moveBacklogOfSlowResources() {
    resourcesByName.values().removeIf(resource -> resource.calls.wasIdleInPeriod());
    for (Resource resource : resourcesByName.values()) {
      resource.calls.endPeriod(nanoClock.getAsLong());
      if (overflow == null || !resource.isSlow()) {
        continue;
      }
      int keysAhead = 0;
      for (int left = resource.waitingKeys.size(); left > 0; left--) {
        WaitingKey key = resource.waitingKeys.element();
        boolean moved = tryMoveToOverflow(resource, key, keysAhead);
        resource.waitingKeys.remove();
        if (!moved) {
          resource.waitingKeys.add(key);
          keysAhead++;
        }
      }
    }
  }

  private boolean tryMoveToOverflow(Resource resource, WaitingKey key, int waitingKeysAhead) {
    if (overflow == null || !resource.isSlow()) {
      return false;
    }
    Duration call = resource.calls.meanDuration();
    long allKeysAhead = (long) resource.calls.runningCount() + waitingKeysAhead;
    long callsPerMessage = allKeysAhead / callsPerResource.getAsInt() + 1;
    key.front.wasOfferedToOverflow = true;
    return overflow.tryTakeOver(
        key.queue,
        key.front,
        new ExpectedWait(
            resource.name,
            call.multipliedBy(waitingKeysAhead / callsPerResource.getAsInt()),
            call.multipliedBy(callsPerMessage * key.queue.lengthAtLastTake - 1)));
  }
}
