// SPDX-License-Identifier: Apache-2.0
package io.bowline.servers.rocketmq;

import org.apache.rocketmq.broker.BrokerStartup;

/** Runs a broker without name server and proxy, on the loopback address. */
public final class BrokerOnly {

  private BrokerOnly() {}

  /** Takes the arguments of RocketMQ's {@code mqbroker}. */
  public static void main(String[] args) {
    Loopback.restrictPortsToLoopback();
    BrokerStartup.main(args);
  }
}
