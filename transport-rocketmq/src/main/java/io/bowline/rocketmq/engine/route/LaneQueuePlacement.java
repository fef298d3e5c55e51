// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.connect.ProxyAddress;
import io.bowline.rocketmq.engine.connect.ProxyTopicRoute;
import io.bowline.rocketmq.engine.connect.QueueLayout;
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
 * @param establishedLayout the queues over which the lanes have been spread so far
 * @param route what the proxy reports
 * @param nameServerLayout what the name server reports, which the proxy may adopt at any moment
 * @param masterAbsentSinceNanos since when the route lacks a master of {@code establishedLayout}
 */
public record LaneQueuePlacement(
    QueueLayout establishedLayout,
    ProxyTopicRoute route,
    QueueLayout nameServerLayout,
    OptionalLong masterAbsentSinceNanos) {
  /**
   * The state of a topic before its first look-up: no masters or queues are known, so no lane can
   * be sent.
   */
  static final LaneQueuePlacement UNKNOWN =
      new LaneQueuePlacement(
          QueueLayout.NONE, ProxyTopicRoute.of(List.of()), QueueLayout.NONE, OptionalLong.empty());

  /**
   * Returns a copy that spreads the lanes over the queues which an earlier process has recorded, if
   * those include a master that is unknown here.
   */
  LaneQueuePlacement withRecordedLayout(QueueLayout stored) {
    return stored.mastersMissingFrom(establishedLayout.queuesByMaster().keySet()).isEmpty()
        ? this
        : new LaneQueuePlacement(stored, route, nameServerLayout, masterAbsentSinceNanos);
  }

  /**
   * Returns the placement after a look-up. Lanes move if queues were added, or a master stayed away
   * for {@code maxMasterWait}.
   */
  LaneQueuePlacement afterLookup(
      ProxyTopicRoute proxyRoute,
      Optional<QueueLayout> atNameServer,
      Duration maxMasterWait,
      long now) {
    QueueLayout present = proxyRoute.writableQueues();
    QueueLayout coming = proxyRoute.ordered() ? atNameServer.orElse(present) : present;
    if (present.queuesByMaster().isEmpty()) {
      return new LaneQueuePlacement(establishedLayout, proxyRoute, coming, OptionalLong.empty());
    }
    long since = masterAbsentSinceNanos.orElse(now);
    boolean waits =
        proxyRoute.ordered()
            && !establishedLayout.mastersMissingFrom(present.queuesByMaster().keySet()).isEmpty()
            && now - since < maxMasterWait.toNanos();
    return waits
        ? new LaneQueuePlacement(establishedLayout, proxyRoute, coming, OptionalLong.of(since))
        : new LaneQueuePlacement(present, proxyRoute, coming, OptionalLong.empty());
  }

  /** Whether the absence of a master could move lanes to another. */
  boolean canLanesMove() {
    return route.ordered() && establishedLayout.queuesByMaster().size() > 1;
  }

  /** Whether lanes are in other queues than before. */
  boolean hasMovedFrom(LaneQueuePlacement before) {
    return route.ordered()
        && !before.establishedLayout.queuesByMaster().isEmpty()
        && !establishedLayout.queuesByMaster().equals(before.establishedLayout.queuesByMaster());
  }

  /**
   * The absent masters for which lanes wait to keep their order. Empty if no master is writable at
   * all.
   */
  public List<String> awaitedMasters() {
    if (route.writableQueues().queuesByMaster().isEmpty()) {
      return List.of();
    }
    Set<String> present = new HashSet<>(route.writableQueues().queuesByMaster().keySet());
    present.retainAll(nameServerLayout.queuesByMaster().keySet());
    return establishedLayout.mastersMissingFrom(present);
  }

  /**
   * Returns the proxy through which a message group still reaches its usual queue. Empty if it
   * would now reach another queue or none, so that it has to wait.
   */
  public Optional<ProxyAddress> proxyFor(String messageGroup) {
    QueueLayout present = route.writableQueues();
    if (present.queuesByMaster().isEmpty()
        || !establishedLayout.mapsToSameQueue(messageGroup, present)
        || !establishedLayout.mapsToSameQueue(messageGroup, nameServerLayout)) {
      return Optional.empty();
    }
    String master =
        establishedLayout.hasProxyPerMaster()
            ? establishedLayout.masterOf(messageGroup)
            : present.queuesByMaster().keySet().iterator().next();
    return Optional.ofNullable(route.proxiesByMaster().get(master));
  }
}
