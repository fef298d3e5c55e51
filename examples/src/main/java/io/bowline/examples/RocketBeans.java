// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.testkit.servers.Servers;

/** Runs the bean example on RocketMQ; see {@link BeanDemo#run}. */
public final class RocketBeans {
  private RocketBeans() {}

  /**
   * Arguments: {@code [rocketmq://host:port] [--orders N]}; without an address, a broker is
   * started.
   */
  public static void main(String[] args) {
    System.exit(BeanDemo.run("rocketmq", RocketBeans::startBroker, args));
  }

  /**
   * Starts RocketMQ, and returns its address with a short lease on messages, so that those of the
   * killed bean service are redelivered soon.
   */
  private static String startBroker() {
    return Servers.rocketmq().address() + "&invisible=10s";
  }
}
