// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import java.util.LinkedHashMap;
import java.util.Map;

/** Shares connections among the members of a transport, and closes unused ones. Thread-safe. */
public final class ProxyConnectionPool {
  /**
   * The most members that share one connection to a proxy. The proxy has no limit, but each member
   * keeps a few requests open, and load balancers often allow only 100 or 128 on a connection.
   */
  static final int MAX_MEMBERS_PER_CONNECTION = 16;

  private final GrpcChannelFactory channelFactory;
  private final Map<ProxyConnections, Integer> memberCounts = new LinkedHashMap<>();

  ProxyConnectionPool(GrpcChannelFactory channelFactory) {
    this.channelFactory = channelFactory;
  }

  public synchronized ProxyConnections acquire() {
    ProxyConnections free =
        memberCounts.entrySet().stream()
            .filter(each -> each.getValue() < MAX_MEMBERS_PER_CONNECTION)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseGet(() -> new ProxyConnections(channelFactory));
    memberCounts.merge(free, 1, Integer::sum);
    return free;
  }

  public synchronized void release(ProxyConnections taken) {
    if (memberCounts.merge(taken, -1, Integer::sum) == 0) {
      memberCounts.remove(taken);
      taken.close();
    }
  }
}
