// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.beans.KafkaBeans;
import io.bowline.examples.beans.RabbitBeans;
import io.bowline.examples.beans.RocketBeans;
import io.bowline.examples.faults.FaultDemo;
import io.bowline.examples.features.PartnerOutage;
import io.bowline.examples.support.OwnJvm;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;

/** The program behind {@code ./demo}: it provides the servers of the chosen demo, and runs it. */
public final class Demo {
  private Demo() {}

  /** Runs a demo; {@code --help} lists the arguments. */
  public static void main(String[] arguments) throws Exception {
    DemoCommand command;
    try {
      command = DemoCommand.parse(List.of(arguments));
    } catch (IllegalArgumentException wrong) {
      System.err.println(wrong.getMessage());
      System.exit(2);
      return;
    }
    installServersOrExit(command);
    String[] rest = command.arguments().toArray(String[]::new);
    switch (command.name()) {
      case "-h", "--help" -> printUsage();
      case "partner-outage" -> PartnerOutage.main(rest);
      case "console" -> BeanIncident.main(rest);
      case "move" -> BrokerMove.main(rest);
      case "faults" -> FaultDemo.main(rest);
      default -> {
        if (command.isExample()) {
          runExample(command.name(), rest);
        } else {
          System.exit(BeanDemo.run(command.name(), rest));
        }
      }
    }
  }

  private static void printUsage() throws IOException {
    try (InputStream usage = Demo.class.getResourceAsStream("/demo-usage.txt")) {
      Objects.requireNonNull(usage).transferTo(System.out);
    }
  }

  private static void runExample(String broker, String[] given) throws Exception {
    String[] address = given.length > 0 ? given : new String[] {ExampleBroker.startOrExit(broker)};
    switch (broker) {
      case "rabbitmq" -> RabbitBeans.main(address);
      case "rocketmq" -> RocketBeans.main(address);
      default -> KafkaBeans.main(address);
    }
  }

  private static void installServersOrExit(DemoCommand command)
      throws IOException, InterruptedException {
    boolean hasRabbit = !System.getenv().getOrDefault("BOWLINE_RABBITMQ_ADDRESS", "").isBlank();
    List<String> scripts = command.installScripts(hasRabbit);
    if (scripts.isEmpty()) {
      return;
    }
    if ("Linux".equals(System.getProperty("os.name"))) {
      ProcessBuilder need = new ProcessBuilder(OwnJvm.ROOT.resolve("scripts/need").toString());
      need.command().addAll(scripts);
      if (need.inheritIO().start().waitFor() == 0) {
        return;
      }
    }
    System.err.println(
        "This demo starts servers from Debian's packages, on Linux. Without them, "
            + command.describeAlternative());
    System.exit(1);
  }
}
