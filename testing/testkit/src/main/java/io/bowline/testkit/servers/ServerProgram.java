// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import java.io.UncheckedIOException;
import java.util.Map;
import java.util.function.Supplier;

/** Starts a server for trying things out, prints its address, and runs until it is stopped. */
final class ServerProgram {
  private static final Map<String, Supplier<BrokerServer>> STARTERS_BY_COMMAND =
      Map.of(
          "broker kafka", LocalKafka::startNew,
          "broker rabbitmq", LocalRabbit::startNewest,
          "broker rocketmq", LocalRocket::startNew,
          "database", LocalPostgres::startNew);

  private ServerProgram() {}

  public static void main(String[] arguments) throws InterruptedException {
    String command = String.join(" ", arguments);
    Supplier<BrokerServer> starter = STARTERS_BY_COMMAND.get(command);
    if (starter == null) {
      System.err.println(
          command.startsWith("database")
              ? "database takes no arguments: it starts PostgreSQL"
              : "Which broker? broker kafka, broker rabbitmq or broker rocketmq");
      System.exit(2);
      return;
    }
    FreePorts.preferUsualPorts();
    try {
      BrokerServer server = starter.get();
      System.err.println(
          server.origin() + " runs until it is stopped (Ctrl-C); then its data is gone");
      System.out.println(server.address());
    } catch (IllegalStateException | UncheckedIOException failure) {
      System.err.println(failure.getMessage());
      System.exit(1);
    }
    Thread.currentThread().join();
  }
}
