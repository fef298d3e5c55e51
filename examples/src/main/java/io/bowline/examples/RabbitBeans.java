// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.testkit.servers.Servers;

/** Runs the bean example on RabbitMQ; see {@link BeanDemo#run}. */
public final class RabbitBeans {
  private RabbitBeans() {}

  /**
   * Arguments: {@code [rabbitmq://host:port] [--orders N]}; without an address, a broker is
   * started.
   */
  public static void main(String[] args) {
    System.exit(BeanDemo.run("rabbitmq", () -> Servers.rabbitmq().address(), args));
  }
}
