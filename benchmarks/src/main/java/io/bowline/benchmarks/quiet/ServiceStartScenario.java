// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.quiet;

import io.bowline.Bowline;
import io.bowline.benchmarks.harness.RecommendedSettings;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.quiet.ListeningProcess.Result;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.DistantBroker;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures how long a Spring Boot service with many listeners takes to restart, near its broker and
 * far from it, and the processor time that it uses while it is idle.
 */
public final class ServiceStartScenario {
  private static final String TITLE_START =
      "The start of a Spring Boot service with " + ListenerClass.LISTENERS + " listeners on ";
  private static final String START_HEADER =
      """
      | who | started after s | all listeners work after s |
      |---|--:|--:|
      """;
  private static final String IDLE_HEADER =
      """
      | who | CPU ms in a second | divided by the listeners |
      |---|--:|--:|
      """;
  private static final Duration ROUND_TRIP = Duration.ofMillis(20);
  private static final int LANES = 4;

  private final String group = "start-" + Long.toString(System.nanoTime(), 36);
  private final List<String> topics =
      IntStream.range(0, ListenerClass.LISTENERS).mapToObj(i -> group + "-" + i).toList();
  private final BenchmarkOptions options;
  private final BenchmarkDatabase database;
  private final String broker;
  private final String address;
  private final Bowline bowline;
  private final ReliableProducer producer;

  /** A service, and the address by which it reaches the broker. */
  private record Contestant(ListenerClass listeners, String distance, String address) {
    String name() {
      return listeners.label() + ", " + distance;
    }
  }

  private ServiceStartScenario(
      BenchmarkOptions options,
      BenchmarkDatabase database,
      String broker,
      String address,
      Bowline bowline,
      ReliableProducer producer) {
    this.options = options;
    this.database = database;
    this.broker = broker;
    this.address = address;
    this.bowline = bowline;
    this.producer = producer;
  }

  /** Measures the selected services, and prints their tables. */
  public static void run(BenchmarkOptions options, PrintStream out, String broker)
      throws Exception {
    String title = TITLE_START + nameOf(broker);
    List<ListenerClass> services =
        Stream.of(ListenerClass.values())
            .filter(service -> service == ListenerClass.STARTER || broker.equals("kafka"))
            .filter(service -> options.isSelected(title, service.label()))
            .toList();
    if (services.isEmpty()) {
      return;
    }
    String address = serverOf(broker).address();
    try (BenchmarkDatabase database = BenchmarkDatabase.startDurablePostgres(1);
        Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("benchmark").open()) {
      ServiceStartScenario scenario =
          new ServiceStartScenario(options, database, broker, address, bowline, producer);
      scenario.createTopics();
      // Idleness comes first, so that each measured start finds its group and its positions.
      String idleRows = scenario.measureIdleness(services);
      String startRows = scenario.measureStarts(services);
      out.printf("%n### %s%n%n%s%s", title, START_HEADER, startRows);
      out.printf("%n#### The same service without messages%n%n%s%s", IDLE_HEADER, idleRows);
      out.flush();
    }
  }

  private static String nameOf(String broker) {
    return switch (broker) {
      case "rabbitmq" -> "RabbitMQ";
      case "rocketmq" -> "RocketMQ";
      default -> "Kafka";
    };
  }

  private static BrokerServer serverOf(String broker) {
    return switch (broker) {
      case "rabbitmq" -> Servers.rabbitmq();
      case "rocketmq" -> Servers.rocketmq();
      default -> Servers.kafka();
    };
  }

  private void createTopics() {
    for (String topic : topics) {
      bowline
          .admin()
          .ensure(TopicSpec.of(topic).lanes(LANES).groups(group).deadLetters(topic + ".dead"));
    }
  }

  private String measureIdleness(List<ListenerClass> services) throws Exception {
    StringBuilder rows = new StringBuilder();
    for (ListenerClass service : services) {
      service.compile(topics);
      Contestant contestant = new Contestant(service, "idle", address);
      double millis = runService(contestant, options.measurementDuration()).idleCpuMillis();
      rows.append(
          "| %s | %.0f | %.1f |%n".formatted(service.label(), millis, millis / topics.size()));
    }
    return rows.toString();
  }

  private String measureStarts(List<ListenerClass> services) throws Exception {
    try (DistantBroker link = new DistantBroker(address, bowline, ROUND_TRIP)) {
      List<Contestant> contestants = new ArrayList<>();
      for (ListenerClass service : services) {
        contestants.add(new Contestant(service, "on loopback", address));
        contestants.add(
            new Contestant(service, ROUND_TRIP.toMillis() + " ms away", link.address()));
      }
      Map<String, List<Result>> starts =
          BenchmarkRoundRunner.measureAll(
              options,
              contestants,
              Contestant::name,
              (contestant, _) -> runService(contestant, Duration.ZERO));
      StringBuilder rows = new StringBuilder();
      starts.forEach((name, results) ->
          rows.append(
              "| %s | %.1f | %.1f |%n"
                  .formatted(
                      name,
                      MedianCalculator.of(results, Result::startedSeconds),
                      MedianCalculator.of(results, Result::workingSeconds))));
      return rows.toString();
    }
  }

  private Result runService(Contestant contestant, Duration idleTime) throws Exception {
    topics.stream()
        .map(topic -> producer.send(Message.to(topic).key("key").text("text")))
        .toList()
        .forEach(CompletableFuture::join);
    Result result = ListeningProcess.run(contestant.listeners, idleTime, propertiesOf(contestant));
    System.err.printf(
        "  %-32s started after %5.1f s, works after %5.1f s%n",
        contestant.name(), result.startedSeconds(), result.workingSeconds());
    return result;
  }

  private List<String> propertiesOf(Contestant contestant) throws IOException {
    List<String> properties = new ArrayList<>();
    properties.add("spring.datasource.url=" + database.address());
    if (contestant.listeners == ListenerClass.SPRING_KAFKA) {
      properties.add("group=" + group + "-spring-kafka");
      properties.add("spring.kafka.consumer.auto-offset-reset=earliest");
      properties.add(
          "spring.kafka.bootstrap-servers="
              + KafkaBenchmarkBroker.bootstrapServers(contestant.address));
      return properties;
    }
    properties.add("group=" + group);
    properties.add("bowline.address=" + contestant.address);
    properties.add(RecommendedSettings.install(broker, group));
    // This list replaces the one topic of the manual.
    for (int i = 0; i < topics.size(); i++) {
      String entry = "bowline.topics[" + i + "].";
      properties.add(entry + "name=" + topics.get(i));
      properties.add(entry + "lanes=" + LANES);
      properties.add(entry + "groups=" + group);
      properties.add(entry + "dead-letters=" + topics.get(i) + ".dead");
    }
    return properties;
  }
}
