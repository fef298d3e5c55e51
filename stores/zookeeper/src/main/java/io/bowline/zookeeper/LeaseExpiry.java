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
final class LeaseExpiry {
  /** The most nodes that are remembered: 10,000. A forgotten one gets a whole lease again. */
  private static final int MAX_NODES = 10_000;

  private final LockNodes nodes;

  /**
   * When the current version of each node was first seen, by path. The least recently checked node
   * comes first.
   */
  private final Map<String, Seen> seen = new LinkedHashMap<>();

  private record Seen(int version, long nanos) {}

  LeaseExpiry(LockNodes nodes) {
    this.nodes = nodes;
  }

  /** Deletes the expired nodes of a name, and returns whether it has no others. */
  boolean clear(String what, String place) {
    boolean free = true;
    for (String node : nodes.below(what, place)) {
      free &= deleteIfExpired(what, place + "/" + node);
    }
    return free;
  }

  private boolean deleteIfExpired(String what, String path) {
    return nodes
        .lastRenewal(what, path)
        .filter(last -> unchangedFor(path, last.version()).compareTo(last.lease()) > 0)
        .map(last -> nodes.deleteUnlessRenewed(what, path, last))
        .orElse(false);
  }

  private synchronized Duration unchangedFor(String path, int version) {
    long now = System.nanoTime();
    Seen first = seen.remove(path);
    if (first == null || first.version != version) {
      first = new Seen(version, now);
    }
    seen.put(path, first);
    if (seen.size() > MAX_NODES) {
      seen.remove(seen.keySet().iterator().next());
    }
    return Duration.ofNanos(now - first.nanos);
  }
}
