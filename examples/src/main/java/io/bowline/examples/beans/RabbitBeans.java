// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

/** Runs the bean shop on RabbitMQ. An argument replaces the address. */
public final class RabbitBeans {
  private static final String ADDRESS = "rabbitmq://guest:guest@localhost:5672";

  private RabbitBeans() {}

  public static void main(String[] arguments) throws Exception {
    BeanShop.run(arguments.length > 0 ? arguments[0] : ADDRESS);
  }
}
