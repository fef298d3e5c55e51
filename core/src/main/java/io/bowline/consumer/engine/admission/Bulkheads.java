// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.message.Received;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits the running calls for each of several resources, so that a resource that hangs cannot
 * occupy all handlers. A key beyond the limit waits here without a thread. Only for blocking
 * handlers of single messages. Thread-safe.
 */
public final class Bulkheads {
  private final Rule rule;

  /** The resources that have a running call, by name. */
  private final Map<String, Resource> busyResources = new HashMap<>();

  /** The queues that were given a permit while they waited, and have not run yet. */
  private final Map<KeyQueue, Resource> grantedPermits = new HashMap<>();

  /**
   * The settings of bulkheads.
   *
   * @param resourceOf names the resource that a message needs; it must not throw
   */
  public record Rule(Function<Received, String> resourceOf, int callsPerResource) {}

  /** The calls that use one resource, and the queues that wait for it. */
  public static final class Resource {
    private final String name;
    private final Queue<KeyQueue> waitingQueues = new ArrayDeque<>();
    private int usedPermits;

    private Resource(String name) {
      this.name = name;
    }
  }

  public Bulkheads(Rule rule) {
    this.rule = rule;
  }

  /**
   * Takes a permit for the front of a queue.
   *
   * @return null if none is free. The queue then waits here until {@link #releasePermit} returns it
   */
  public @Nullable Resource acquirePermit(KeyQueue queue, InFlightMessage front) {
    synchronized (this) {
      Resource granted = grantedPermits.remove(queue);
      if (granted != null) {
        front.attempts.unblockKey();
        return granted;
      }
    }
    String name = rule.resourceOf.apply(front.message); // user code must not run under the lock
    synchronized (this) {
      Resource resource = busyResources.computeIfAbsent(name, Resource::new);
      if (resource.usedPermits < rule.callsPerResource) {
        resource.usedPermits++;
        return resource;
      }
      front.attempts.blockKey(); // so that a transport that prefetches reads other keys
      resource.waitingQueues.add(queue);
      return null;
    }
  }

  /** Returns the waiting queue that gets the permit, if any. The caller must schedule it. */
  public synchronized @Nullable KeyQueue releasePermit(Resource resource) {
    KeyQueue next = resource.waitingQueues.poll();
    if (next != null) {
      grantedPermits.put(next, resource);
    } else if (--resource.usedPermits == 0) {
      busyResources.remove(resource.name);
    }
    return next;
  }
}
