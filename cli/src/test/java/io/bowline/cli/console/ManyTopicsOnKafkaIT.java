// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Backlog;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The console and {@code bowline topics} ask for all their topics together. */
final class ManyTopicsOnKafkaIT {
  private static final String GROUP = "many-" + UUID.randomUUID();
  private static final List<String> TOPICS =
      IntStream.range(0, 16).mapToObj(at -> GROUP + "-" + at).toList();
  private static final Queue<KafkaMetric> REQUEST_COUNTS = new ConcurrentLinkedQueue<>();

  private final String address = Servers.kafka().address();

  /** Keeps the count of requests of each client, also after that is closed. */
  public static final class RequestCounter implements MetricsReporter {
    @Override
    public void metricChange(KafkaMetric metric) {
      if (metric.metricName().name().equals("request-total")
          && !metric.metricName().tags().containsKey("node-id")) {
        REQUEST_COUNTS.add(metric);
      }
    }

    @Override
    public void init(List<KafkaMetric> metrics) {
      metrics.forEach(this::metricChange);
    }

    @Override
    public void metricRemoval(KafkaMetric metric) {}

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void close() {}
  }

  @BeforeAll
  static void createBacklogs() throws Exception {
    String address = Servers.kafka().address();
    try (Bowline bowline = Patience.connect(address);
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", address.replaceFirst(".*://", "")))) {
      var producer = bowline.producer("shop").open();
      for (String topic : TOPICS) {
        bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
        producer.send(Message.to(topic).text("unread")).join();
        var start = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
        admin.alterConsumerGroupOffsets(GROUP, start).all().get();
      }
    }
  }

  @BeforeEach
  void forgetRequests() {
    REQUEST_COUNTS.clear();
  }

  private static void assertFewerRequestsPerTopicThan(int limit) {
    double requests = REQUEST_COUNTS.stream().mapToDouble(one -> (double) one.metricValue()).sum();
    assertTrue(requests > 0 && requests < limit * TOPICS.size(), "requests: " + requests);
  }

  @Test
  void theCommandListsLanesAndGroups() {
    List<String> words = new ArrayList<>(List.of("topics", address, "--json"));
    words.addAll(List.of("--property", "metric.reporters=" + RequestCounter.class.getName()));
    words.addAll(TOPICS);

    Shell.Result listed = Shell.run(Shell.patient(words.toArray(String[]::new)));

    assertEquals(TOPICS.size(), listed.json().get("topics").size(), listed::toString);
    listed
        .json()
        .get("topics")
        .forEach(topic -> assertEquals(GROUP, topic.get("groups").get(0).asText()));
    assertFewerRequestsPerTopicThan(2);
  }

  @Test
  void theConsoleCountsBacklogsWithTheirAges() {
    Bowline.Builder counted =
        Bowline.at(address)
            .connectTimeout(Patience.connect())
            .property("metric.reporters", RequestCounter.class.getName());
    ConsoleSettings.Named named = new ConsoleSettings.Named(TOPICS, List.of(), List.of(), "");
    try (LazyBrokerConnection broker = new LazyBrokerConnection("Kafka", counted::connect);
        ConsoleBacklogPoller poller = new ConsoleBacklogPoller(broker, named)) {
      poller.start(Duration.ofHours(1));
      Patience.until("all are counted", () -> poller.backlogHistories().size() == TOPICS.size());

      assertFewerRequestsPerTopicThan(5);
      for (BacklogHistory history : poller.backlogHistories().values()) {
        Backlog backlog = Objects.requireNonNull(history.lastKnownBacklog());
        assertTrue(backlog.messages() > 0 && backlog.age().isPresent(), backlog::toString);
      }
    }
  }
}
