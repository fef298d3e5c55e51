// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.admin.RocketTopicAdmin;
import io.bowline.rocketmq.engine.connect.RocketClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The routes of the topics that a transport uses, by RocketMQ's own names. Thread-safe. */
public final class TopicRouteCache {
  /** From this many entries on, those of topics that were never found are dropped. */
  private static final int ROUTE_COUNT_BEFORE_CLEANUP = 1_000;

  private final RocketClient client;
  private final RocketTopicAdmin admin;
  private final MasterOutageReporter outageReporter;
  private final Map<String, TopicRouteTracker> routes = new ConcurrentHashMap<>();

  public TopicRouteCache(RocketClient client, RocketTopicAdmin admin) {
    this.client = client;
    this.admin = admin;
    outageReporter = new MasterOutageReporter(client.settings());
  }

  public TopicRouteTracker routeOf(String topic) {
    TopicRouteTracker known = routes.get(topic);
    if (known != null) {
      return known;
    }
    if (routes.size() >= ROUTE_COUNT_BEFORE_CLEANUP) {
      routes.values().removeIf(TopicRouteTracker::isNeverFoundAndIdle);
    }
    return routes.computeIfAbsent(
        topic, _ -> new TopicRouteTracker(topic, client, admin, outageReporter));
  }

  /** Waits for a new look-up. Throws as {@link RocketClient#awaitRequest}. */
  public LaneQueuePlacement awaitFreshPlacement(String topic) {
    return client.awaitRequest(
        "asking for the masters of topic " + topic, () -> routeOf(topic).lookUp());
  }

  public void close() {
    outageReporter.close();
  }
}
