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
public final class ConsumerConnectionPool {
  private static final String CONNECTION_ROLE = "consuming";
  private static final int MAX_SPARE_CHANNELS = 64;

  private final RabbitConnections connections;
  private final ChannelBudget budget;
  private final ReconnectingConnection primaryConnection;

  /** The channels that subscriptions may open on each connection. */
  private final Map<ReconnectingConnection, Integer> reservedChannels = new LinkedHashMap<>();

  private boolean closed;

  ConsumerConnectionPool(RabbitConnections connections, ChannelBudget budget) {
    this.connections = connections;
    this.budget = budget;
    this.primaryConnection = new ReconnectingConnection(connections, CONNECTION_ROLE);
    reservedChannels.put(primaryConnection, 0);
  }

  /**
   * Returns the first consuming connection, which also carries the look-ups and declarations of
   * queues and exchanges.
   */
  public ReconnectingConnection primaryConnection() {
    return primaryConnection;
  }

  /**
   * How many channels of a connection are kept free of subscriptions: for admin requests, and for
   * channels that are still closing.
   */
  static int spareChannels(Connection connection) {
    return Math.max(1, Math.min(MAX_SPARE_CHANNELS, AmqpChannels.maxChannels(connection) / 4));
  }

  /** Reserves channels for a subscription, on a connection that may not be open yet. */
  public ChannelReservation reserveChannels(int lanes, Duration connectTimeout) {
    Connection open = primaryConnection.awaitConnection(connectTimeout);
    return reserveChannels(lanes, AmqpChannels.maxChannels(open) - spareChannels(open));
  }

  private synchronized ChannelReservation reserveChannels(int lanes, int channelsPerConnection) {
    budget.addSubscription(lanes);
    int forLanes =
        Math.max(
            1,
            Math.min(Math.min(lanes, budget.maxChannelsPerConsumer()), channelsPerConnection - 1));
    ReconnectingConnection chosen =
        reservedChannels.entrySet().stream()
            .filter(one -> closed || one.getValue() + forLanes + 1 <= channelsPerConnection)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseGet(() ->
                new ReconnectingConnection(
                    connections, CONNECTION_ROLE + "-" + (reservedChannels.size() + 1)));
    reservedChannels.merge(chosen, forLanes + 1, Integer::sum);
    chosen.start();
    return new ChannelReservation(chosen, lanes, forLanes);
  }

  /** Adds no more connections, and returns all for closing. */
  synchronized List<ReconnectingConnection> beginClosing() {
    closed = true;
    return List.copyOf(reservedChannels.keySet());
  }

  /** The channels of one subscription: those of its lanes, and one that counts the members. */
  public final class ChannelReservation {
    private final ReconnectingConnection connection;
    private final int lanes;
    private final int laneChannels;

    private ChannelReservation(ReconnectingConnection connection, int lanes, int laneChannels) {
      this.connection = connection;
      this.lanes = lanes;
      this.laneChannels = laneChannels;
    }

    public ReconnectingConnection connection() {
      return connection;
    }

    /** How many channels the lanes may use now. It never grows. */
    public int laneChannels() {
      return Math.min(laneChannels, budget.maxChannelsPerConsumer());
    }

    /** Gives the reserved channels back. Must be called only once. */
    public void release() {
      synchronized (ConsumerConnectionPool.this) {
        budget.removeSubscription(lanes);
        reservedChannels.merge(connection, -laneChannels - 1, Integer::sum);
      }
    }
  }
}
