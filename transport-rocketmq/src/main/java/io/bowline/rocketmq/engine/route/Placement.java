// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.connect.ProxyAddress;
import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.connect.Route;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides which lanes of a topic may be sent. RocketMQ hashes a lane over the queues that are
 * present. While a master is away, its lanes would reach other queues and overtake their own
 * messages, so they wait. Pure and immutable; times are in nanoseconds.
 *
 * @param home the queues over which the lanes have been spread so far
 * @param route what the proxy reports
 * @param registered what the name server reports, which the proxy may adopt at any moment
 * @param absentSince since when the route lacks a master of {@code homeLayout}
 */
public record Placement(
    QueueLayout home, Route route, QueueLayout registered, OptionalLong absentSince) {
  /** The placement of a topic before its first look-up. */
  static final Placement UNKNOWN =
      new Placement(QueueLayout.NONE, Route.of(List.of()), QueueLayout.NONE, OptionalLong.empty());

  /** Continues with the queues that an earlier process has used, if it knew more masters. */
  Placement recorded(QueueLayout stored) {
    return stored.without(home.queues().keySet()).isEmpty()
        ? this
        : new Placement(stored, route, registered, absentSince);
  }

  /**
   * Returns the placement after a look-up. Lanes move if queues were added, or a master stayed away
   * for {@code wait}.
   */
  Placement next(Route seen, Optional<QueueLayout> atNameServer, Duration wait, long now) {
    QueueLayout present = seen.writable();
    QueueLayout coming = seen.ordered() ? atNameServer.orElse(present) : present;
    if (present.queues().isEmpty()) {
      return new Placement(home, seen, coming, OptionalLong.empty());
    }
    long since = absentSince.orElse(now);
    boolean waits =
        seen.ordered()
            && !home.without(present.queues().keySet()).isEmpty()
            && now - since < wait.toNanos();
    return waits
        ? new Placement(home, seen, coming, OptionalLong.of(since))
        : new Placement(present, seen, coming, OptionalLong.empty());
  }

  /** Whether the absence of a master could move lanes to another. */
  boolean canMove() {
    return route.ordered() && home.queues().size() > 1;
  }

  /** Whether lanes are in other queues than before. */
  boolean hasMovedFrom(Placement before) {
    return route.ordered()
        && !before.home.queues().isEmpty()
        && !home.queues().equals(before.home.queues());
  }

  /** The masters for which lanes wait, while another could take them. */
  public List<String> awaited() {
    if (route.writable().queues().isEmpty()) {
      return List.of();
    }
    Set<String> present = new HashSet<>(route.writable().queues().keySet());
    present.retainAll(registered.queues().keySet());
    return home.without(present);
  }

  /** The proxy that stores a message group in its own queue; empty if it has to wait. */
  public Optional<ProxyAddress> proxyFor(String group) {
    QueueLayout present = route.writable();
    if (present.queues().isEmpty()
        || !home.keeps(group, present)
        || !home.keeps(group, registered)) {
      return Optional.empty();
    }
    String master =
        home.local() ? home.masterOf(group) : present.queues().keySet().iterator().next();
    return Optional.ofNullable(route.proxies().get(master));
  }
}
