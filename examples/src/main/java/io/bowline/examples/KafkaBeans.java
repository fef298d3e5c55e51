// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.testkit.servers.Servers;

/** Runs the bean example on Kafka; see {@link BeanDemo#run}. */
public final class KafkaBeans {
  private KafkaBeans() {}

  /**
   * Arguments: {@code [kafka://host:port] [--orders N]}; without an address, a broker is started.
   */
  public static void main(String[] args) {
    System.exit(BeanDemo.run("kafka", KafkaBeans::startBroker, args));
  }

  /**
   * Starts Kafka, and returns its address with a short session timeout, so that the lanes of the
   * killed bean service are reassigned soon.
   */
  private static String startBroker() {
    return Servers.kafka().address() + "?session.timeout.ms=6000&heartbeat.interval.ms=1500";
  }
}
