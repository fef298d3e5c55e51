// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

/** Runs the bean shop on RocketMQ. An argument replaces the address. */
public final class RocketBeans {
  private static final String ADDRESS = "rocketmq://localhost:8081?namesrv=localhost:9876";

  private RocketBeans() {}

  public static void main(String[] arguments) throws Exception {
    BeanShop.run(arguments.length > 0 ? arguments[0] : ADDRESS);
  }
}
