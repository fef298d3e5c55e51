// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

/** Runs the bean shop on Kafka. An argument replaces the address. */
public final class KafkaBeans {
  private static final String ADDRESS = "kafka://localhost:9092";

  private KafkaBeans() {}

  public static void main(String[] arguments) throws Exception {
    BeanShop.run(arguments.length > 0 ? arguments[0] : ADDRESS);
  }
}
