// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import java.util.List;
import java.util.Set;

/**
 * The demo that a command line asks for.
 *
 * @param name a broker for the bean shop, or the name of another demo
 * @param isExample whether the bean shop runs as it is, without the kill and the count
 * @param arguments the arguments of that demo
 */
record DemoCommand(String name, boolean isExample, List<String> arguments) {
  private static final Set<String> BROKERS = Set.of("kafka", "rabbitmq", "rocketmq");
  private static final Set<String> OTHER_NAMES =
      Set.of("partner-outage", "console", "move", "faults", "-h", "--help");

  /** Parses the arguments of {@code ./demo}, or throws {@link IllegalArgumentException}. */
  static DemoCommand parse(List<String> words) {
    boolean isExample = words.indexOf("example") == 0;
    List<String> rest = words.subList(isExample ? 1 : 0, words.size());
    String first = rest.isEmpty() ? "" : rest.getFirst();
    boolean isNamed = BROKERS.contains(first) || OTHER_NAMES.contains(first);
    String name = isNamed ? first : brokerOf(first);
    rest = rest.subList(isNamed ? 1 : 0, rest.size());
    if (isExample && !name.startsWith("-") && (rest.size() > 1 || !BROKERS.contains(name))) {
      throw new IllegalArgumentException("Usage: demo example [kafka|rabbitmq|rocketmq] [address]");
    }
    return new DemoCommand(name, isExample, rest);
  }

  private static String brokerOf(String word) {
    String scheme = word.contains("://") ? word.substring(0, word.indexOf("://")) : "kafka";
    String broker = scheme.matches("amqps?") ? "rabbitmq" : scheme;
    if (!BROKERS.contains(broker)) {
      throw new IllegalArgumentException(
          "No demo for " + scheme + ":// addresses; there are kafka, rabbitmq and rocketmq");
    }
    return broker;
  }

  /**
   * The scripts that install the servers of this demo that are not written in Java.
   *
   * @param hasRabbit whether the environment names a running RabbitMQ
   */
  List<String> installScripts(boolean hasRabbit) {
    boolean namesRabbit = arguments.contains("rabbitmq");
    if (name.equals("faults")) {
      return namesRabbit ? List.of("databases", "rabbitmq-3") : List.of("databases");
    }
    boolean startsRabbit =
        switch (name) {
          case "move" -> !hasRabbit && (namesRabbit || arguments.isEmpty());
          case "rabbitmq" -> isExample ? arguments.isEmpty() : !hasRabbit && !hasBrokerAddress();
          default -> false;
        };
    return startsRabbit ? List.of("rabbitmq-3") : List.of();
  }

  private boolean hasBrokerAddress() {
    return arguments.stream().anyMatch(word -> word.matches("(?!jdbc:|mongodb).*://.*"));
  }

  /** What a user can do who cannot install those servers. */
  String describeAlternative() {
    return switch (name) {
      case "faults" -> "run 'bowline prove' with the addresses of your own broker and database.";
      case "move" -> "set BOWLINE_RABBITMQ_ADDRESS, or run: demo move kafka rocketmq";
      default ->
          "start RabbitMQ yourself and pass its address, such as"
              + " rabbitmq://guest:guest@localhost:5672";
    };
  }
}
