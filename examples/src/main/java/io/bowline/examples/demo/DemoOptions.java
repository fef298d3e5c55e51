// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The options of the command line.
 *
 * @param address the broker's address
 * @param orders the number of orders, at least 1
 * @param database the JDBC or MongoDB address of the services' database; null for a new H2 for each
 */
record DemoOptions(String address, int orders, @Nullable String database) {
  static final int DEFAULT_ORDERS = 10_000;

  /**
   * Parses {@code [address] [--orders N] [--database jdbc:…]}. The broker is started only if no
   * address is given.
   */
  static DemoOptions parse(String[] args, Supplier<String> startBroker) {
    String address = null;
    int orders = DEFAULT_ORDERS;
    String database = null;
    for (int i = 0; i < args.length; i++) {
      if (args[i].equals("--orders")) {
        i++;
        orders = parseOrderCount(i < args.length ? args[i] : "");
      } else if (args[i].equals("--database")) {
        i++;
        database = requireDatabaseAddress(i < args.length ? args[i] : "");
      } else if (args[i].contains("://") && address == null) {
        address = args[i];
      } else {
        throw usageError("'" + args[i] + "' is neither an address nor an option");
      }
    }
    return new DemoOptions(address == null ? startBroker.get() : address, orders, database);
  }

  private static int parseOrderCount(String text) {
    try {
      int orders = Integer.parseInt(text);
      if (orders > 0) {
        return orders;
      }
    } catch (NumberFormatException _) {
      // The error is thrown below, as for a number that is too small.
    }
    throw usageError("--orders takes a whole number from 1, not '" + text + "'");
  }

  private static String requireDatabaseAddress(String text) {
    if (text.startsWith("jdbc:") || text.matches("mongodb(\\+srv)?://.+")) {
      return text;
    }
    throw usageError("--database takes an address that begins with jdbc: or mongodb://");
  }

  private static IllegalArgumentException usageError(String problem) {
    return new IllegalArgumentException(
        problem
            + ". Usage: demo [kafka|rabbitmq|rocketmq] [address] [--orders N]"
            + " [--database jdbc:postgresql://…|mongodb://…]");
  }
}
