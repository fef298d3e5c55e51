// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.pauses.OrderLedger.Effect;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.SplittableRandom;

/** Measures the delay from an order's commit to that of its invoice, through everyday events. */
public final class PausesScenario {
  private static final Path ROOT = Path.of(System.getProperty("bowline.root", "."));
  private static final String TABLE_HEADER =
      """

      ### Delays with %s replicas and %s orders a second, seed %s

      | broker | settings | event | orders | longest delay | over 2 s | counted apart | effects |
      |---|---|---|--:|--:|--:|--:|---|
      """;

  /** A replica that ends may drop the orders that it was placing, but not more. */
  private static final double MIN_PLACED_SHARE = 0.9;

  private final BenchmarkOptions options;
  private final PrintStream out;
  private final List<String> failures = new ArrayList<>();

  public PausesScenario(BenchmarkOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /**
   * Prints each selected row when its event has ended.
   *
   * @throws IllegalStateException at the end, if a service failed or an effect was wrong
   */
  public void run() {
    List<String> brokers =
        options.brokers().stream().filter(broker -> !selectSettings(broker).isEmpty()).toList();
    if (brokers.isEmpty()) {
      throw new IllegalArgumentException(
          "No row is selected. --only matches names such as 'kafka recommended: kill'");
    }
    out.print(
        TABLE_HEADER.formatted(Deployment.REPLICAS, Deployment.ORDERS_PER_SECOND, options.seed()));
    for (String broker : brokers) {
      try (BrokerServer server = startBroker(broker)) {
        for (ServiceSettings settings : selectSettings(broker)) {
          try {
            measureService(broker, server.address(), settings);
          } catch (IOException | SQLException | RuntimeException | AssertionError failure) {
            failure.printStackTrace(System.err);
            failures.add(broker + " " + settings.label() + ": " + failure);
          }
        }
      }
    }
    if (!failures.isEmpty()) {
      throw new IllegalStateException("These measurements failed: " + failures);
    }
  }

  private List<ServiceSettings> selectSettings(String broker) {
    return Arrays.stream(ServiceSettings.values())
        .filter(settings -> settings != ServiceSettings.SPRING_KAFKA || broker.equals("kafka"))
        .filter(settings -> !selectEvents(broker, settings).isEmpty())
        .toList();
  }

  private List<PauseEvent> selectEvents(String broker, ServiceSettings settings) {
    return Arrays.stream(PauseEvent.values())
        .filter(event -> event.isMeasuredWith(settings))
        .filter(event -> options.isSelected(broker + " " + settings.label(), event.label()))
        .toList();
  }

  private static BrokerServer startBroker(String broker) {
    return switch (broker) {
      case "kafka" -> LocalKafka.startNew();
      case "rabbitmq" -> LocalRabbit.startNewest();
      // This is RocketMQ's default. The testkit's lower one would shorten each hand-over.
      case "rocketmq" ->
          LocalRocket.startNew(
              LocalRocketSetup.plain()
                  .proxy("grpcClientConsumerMaxLongPollingTimeoutMillis", 20_000));
      default -> throw new IllegalArgumentException("The benchmark pauses needs a broker");
    };
  }

  private void measureService(String broker, String address, ServiceSettings settings)
      throws IOException, SQLException {
    ServiceInstallation service = new ServiceInstallation(ROOT, broker, address, settings);
    try (OrderLedger ledger = new OrderLedger();
        Bowline bowline = Patience.connect(address);
        Deployment deployment =
            new Deployment(service.install(ledger.address()), service.folder())) {
      deployment.loadSpares(Deployment.REPLICAS);
      for (int i = 0; i < Deployment.REPLICAS; i++) {
        deployment.addReplica();
      }
      runEvent(PauseEvent.NONE, deployment, ledger); // warms up, and lets the group form
      for (PauseEvent event : selectEvents(broker, settings)) {
        int firstOrder = deployment.nextOrder();
        OptionalInt slowOrder = runEvent(event, deployment, ledger);
        List<Effect> effects = ledger.readEffects(firstOrder);
        Files.write(
            service.folder().resolve(event.label() + ".txt"),
            effects.stream().map(Effect::toString).toList());
        List<String> violations = new ArrayList<>(ledger.findViolations());
        if (effects.size() < (deployment.nextOrder() - firstOrder) * MIN_PLACED_SHARE) {
          violations.add("too few orders");
        }
        if (event != PauseEvent.BAD_ORDERS && service.countDeadLetters(bowline) > 0) {
          violations.add("dead letters");
        }
        printRow(
            String.join(" | ", broker, settings.label(), event.label()),
            DelaySummary.of(effects, slowOrder, broker),
            violations);
      }
    }
  }

  /** An event has the same moments for each service, whichever rows are selected. */
  private OptionalInt runEvent(PauseEvent event, Deployment deployment, OrderLedger ledger)
      throws IOException {
    SplittableRandom random = new SplittableRandom(options.seed() + event.name().hashCode());
    return new PauseEventRunner(deployment, ledger, random).run(event);
  }

  private void printRow(String names, DelaySummary delays, List<String> violations) {
    String effects = violations.isEmpty() ? "once, in order" : String.join(", ", violations);
    out.printf("| %s | %s | %s |%n", names, delays.toCells(), effects);
    if (!violations.isEmpty()) {
      failures.add(names + ": " + effects);
    }
  }
}
