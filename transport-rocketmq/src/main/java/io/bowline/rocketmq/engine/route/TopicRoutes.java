// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.admin.TopicAdmin;
import io.bowline.rocketmq.engine.connect.RocketClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The routes of the topics that a transport uses, by RocketMQ's own names. Thread-safe. */
public final class TopicRoutes {
  /** From this many entries on, those of topics that were never found are dropped. */
  private static final int ROUTE_COUNT_BEFORE_CLEANUP = 1_000;

  private final RocketClient client;
  private final TopicAdmin admin;
  private final MasterReports reports;
  private final Map<String, TopicRoute> routes = new ConcurrentHashMap<>();

  public TopicRoutes(RocketClient client, TopicAdmin admin) {
    this.client = client;
    this.admin = admin;
    reports = new MasterReports(client.settings());
  }

  public TopicRoute routeOf(String topic) {
    TopicRoute known = routes.get(topic);
    if (known != null) {
      return known;
    }
    if (routes.size() >= ROUTE_COUNT_BEFORE_CLEANUP) {
      routes.values().removeIf(TopicRoute::isNeverFoundAndIdle);
    }
    return routes.computeIfAbsent(topic, any -> new TopicRoute(topic, client, admin, reports));
  }

  /** Waits for a new look-up. Throws as {@link RocketClient#awaitRequest}. */
  public Placement awaitFreshPlacement(String topic) {
    return client.awaitRequest(
        "asking for the masters of topic " + topic, () -> routeOf(topic).lookUp());
  }

  public void close() {
    reports.close();
  }
}
