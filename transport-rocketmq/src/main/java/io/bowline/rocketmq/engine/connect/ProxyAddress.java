// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.MessageQueue;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.java.route.Endpoints;

/** The host name or the IP addresses at which one proxy, or several equal ones, are reached. */
public final class ProxyAddress {
  final Endpoints endpoints;

  ProxyAddress(Endpoints endpoints) {
    this.endpoints = endpoints;
  }

  /** The proxy that a route names for a queue. */
  public static ProxyAddress of(MessageQueue queue) {
    return new ProxyAddress(new Endpoints(queue.getBroker().getEndpoints()));
  }

  /** The addresses as an operator writes them. */
  String hostsAndPorts() {
    return endpoints.getAddresses().stream()
        .map(address -> address.getHost() + ":" + address.getPort())
        .collect(Collectors.joining(","));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ProxyAddress proxy && endpoints.equals(proxy.endpoints);
  }

  @Override
  public int hashCode() {
    return endpoints.hashCode();
  }

  @Override
  public String toString() {
    return endpoints.toString();
  }
}
