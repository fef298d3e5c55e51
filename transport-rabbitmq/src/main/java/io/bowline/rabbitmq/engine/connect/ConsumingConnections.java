// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Connection;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Places subscriptions on connections. They share one until its {@code channel_max} is used up.
 * Further connections stay open until the transport closes. Thread-safe.
 */
public final class ConsumingConnections {
  private static final String ROLE = "consuming";
  private static final int MOST_SPARE = 64;

  private final RabbitConnections connections;
  private final ChannelBudget budget;
  private final SupervisedConnection first;

  /** The channels that subscriptions may open on each connection. */
  private final Map<SupervisedConnection, Integer> reserved = new LinkedHashMap<>();

  private boolean closed;

  ConsumingConnections(RabbitConnections connections, ChannelBudget budget) {
    this.connections = connections;
    this.budget = budget;
    this.first = new SupervisedConnection(connections, ROLE);
    reserved.put(first, 0);
  }

  /** The connection that also carries the requests. */
  public SupervisedConnection first() {
    return first;
  }

  /** The channels that are left for requests, and for those whose close is not answered yet. */
  static int spare(Connection connection) {
    return Math.max(1, Math.min(MOST_SPARE, Channels.most(connection) / 4));
  }

  /** Reserves channels for a subscription, on a connection that may not be open yet. */
  public Reservation reserve(int lanes, Duration patience) {
    Connection open = first.await(patience);
    return reserve(lanes, Channels.most(open) - spare(open));
  }

  private synchronized Reservation reserve(int lanes, int capacity) {
    budget.add(lanes);
    int forLanes = Math.max(1, Math.min(Math.min(lanes, budget.perConsumer()), capacity - 1));
    SupervisedConnection chosen =
        reserved.entrySet().stream()
            .filter(one -> closed || one.getValue() + forLanes + 1 <= capacity)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseGet(
                () -> new SupervisedConnection(connections, ROLE + "-" + (reserved.size() + 1)));
    reserved.merge(chosen, forLanes + 1, Integer::sum);
    chosen.start();
    return new Reservation(chosen, lanes, forLanes);
  }

  /** Adds no more connections, and returns all for closing. */
  synchronized List<SupervisedConnection> end() {
    closed = true;
    return List.copyOf(reserved.keySet());
  }

  /** The channels of one subscription: those of its lanes, and one that counts the members. */
  public final class Reservation {
    private final SupervisedConnection connection;
    private final int lanes;
    private final int forLanes;

    private Reservation(SupervisedConnection connection, int lanes, int forLanes) {
      this.connection = connection;
      this.lanes = lanes;
      this.forLanes = forLanes;
    }

    public SupervisedConnection connection() {
      return connection;
    }

    /** How many channels the lanes may use now. It never grows. */
    public int forLanes() {
      return Math.min(forLanes, budget.perConsumer());
    }

    /** Gives the reserved channels back. Must be called only once. */
    public void release() {
      synchronized (ConsumingConnections.this) {
        budget.remove(lanes);
        reserved.merge(connection, -forLanes - 1, Integer::sum);
      }
    }
  }
}
