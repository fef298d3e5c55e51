// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import java.util.Map;
import java.util.function.Supplier;

/** Starts a broker for trying things out, prints its address, and runs until it is stopped. */
final class BrokerProgram {
  private static final Map<String, Supplier<BrokerServer>> STARTERS_BY_KIND =
      Map.of(
          "kafka", LocalKafka::startNew,
          "rabbitmq", LocalRabbit::startNewest,
          "rocketmq", LocalRocket::startNew);

  private BrokerProgram() {}

  public static void main(String[] arguments) throws InterruptedException {
    Supplier<BrokerServer> kind = arguments.length == 1 ? STARTERS_BY_KIND.get(arguments[0]) : null;
    if (kind == null) {
      System.err.println("Which broker? broker kafka, broker rabbitmq or broker rocketmq");
      System.exit(2);
      return;
    }
    printAddressAndBlockForever(kind.get());
  }

  static void printAddressAndBlockForever(BrokerServer server) throws InterruptedException {
    System.err.println(
        server.origin() + " runs until it is stopped (Ctrl-C); then its data is gone");
    System.out.println(server.address());
    Thread.currentThread().join();
  }
}
