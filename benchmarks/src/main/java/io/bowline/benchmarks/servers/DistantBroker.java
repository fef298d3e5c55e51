// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import io.bowline.Bowline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A local broker with a {@link LatencyProxy} in front of each port that Bowline uses. */
public final class DistantBroker implements AutoCloseable {
  private final List<LatencyProxy> proxies = new ArrayList<>();
  private final Duration roundTrip;
  private final String address;

  /**
   * Starts the proxies.
   *
   * @param local an address, with RabbitMQ's management API or RocketMQ's name server as its query
   * @param connected a connection to that address
   */
  public DistantBroker(String local, Bowline connected, Duration roundTrip) throws IOException {
    this.roundTrip = roundTrip;
    String[] hostAndQuery = local.split("[?]", 2);
    String host = startProxy(hostAndQuery[0]).address();
    if (hostAndQuery.length == 1 || !LatencyProxy.isLocal(hostAndQuery[1])) {
      address = local.replace(hostAndQuery[0], host);
      return;
    }
    LatencyProxy secondPort = startProxy(hostAndQuery[1]);
    address = host + "?" + secondPort.address();
    if (local.startsWith("rocketmq")) {
      String broker = connected.admin().cluster().orElseThrow().ids().iterator().next();
      secondPort.replaceInResponses(broker, startProxy(broker).address());
    }
  }

  private LatencyProxy startProxy(String server) throws IOException {
    LatencyProxy proxy = new LatencyProxy(server, roundTrip);
    proxies.add(proxy);
    return proxy;
  }

  /** The broker's address, by way of the proxies. */
  public String address() {
    return address;
  }

  @Override
  public void close() throws IOException {
    for (LatencyProxy proxy : proxies) {
      proxy.close();
    }
  }
}
