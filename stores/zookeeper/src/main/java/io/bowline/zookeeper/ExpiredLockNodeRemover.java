// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Deletes the nodes of holders that have stopped renewing, since their sessions may last much
 * longer than their leases. Thread-safe.
 *
 * <p>No clocks are compared. A holder counts its lease from before it sent its last write, and this
 * class from after it first saw that write. So the holder has given up when the node is deleted.
 */
final class ExpiredLockNodeRemover {
  /**
   * The most lock nodes whose last renewal is tracked: 10,000. A node that is dropped from tracking
   * must go a whole lease without renewal again before it is deleted.
   */
  private static final int MAX_TRACKED_NODES = 10_000;

  private final LockNodeClient nodes;

  /**
   * When the current version of each node was first seen, by path. The least recently checked node
   * comes first.
   */
  private final Map<String, ObservedVersion> firstSeenByPath = new LinkedHashMap<>();

  private record ObservedVersion(int nodeVersion, long firstSeenNanos) {}

  ExpiredLockNodeRemover(LockNodeClient nodes) {
    this.nodes = nodes;
  }

  /**
   * Deletes the expired nodes of a lock, and returns whether the lock has no other nodes and so is
   * free.
   */
  boolean deleteExpiredAndCheckLockFree(String operation, String lockPath) {
    boolean free = true;
    for (String node : nodes.listChildren(operation, lockPath)) {
      free &= deleteIfExpired(operation, lockPath + "/" + node);
    }
    return free;
  }

  private boolean deleteIfExpired(String operation, String path) {
    return nodes
        .readLastRenewal(operation, path)
        .filter(last -> trackTimeSinceLastRenewal(path, last.version()).compareTo(last.lease()) > 0)
        .map(last -> nodes.deleteUnlessRenewed(operation, path, last))
        .orElse(false);
  }

  private synchronized Duration trackTimeSinceLastRenewal(String path, int version) {
    long now = System.nanoTime();
    ObservedVersion first = firstSeenByPath.remove(path);
    if (first == null || first.nodeVersion != version) {
      first = new ObservedVersion(version, now);
    }
    firstSeenByPath.put(path, first);
    if (firstSeenByPath.size() > MAX_TRACKED_NODES) {
      firstSeenByPath.remove(firstSeenByPath.keySet().iterator().next());
    }
    return Duration.ofNanos(now - first.firstSeenNanos);
  }
}
