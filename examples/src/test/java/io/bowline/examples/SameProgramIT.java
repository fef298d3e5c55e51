// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Small programs fail in memory, under the limits of a broker, if and only if they fail on it. */
final class SameProgramIT {
  private static final Map<String, Set<String>> FAILING =
      Map.of(
          "kafka", Set.of("body of 2 MiB", "body of 5 MiB", "colon in topic"),
          "rabbitmq",
              Set.of(
                  "header of 200 kB",
                  "reserved topic",
                  "no group",
                  "start at a time",
                  "late group"),
          "rocketmq",
              Set.of(
                  "body of 5 MiB",
                  "colon in topic",
                  "long topic",
                  "at sign in group",
                  "header of 20 kB",
                  "header of 200 kB",
                  "200 headers",
                  "bar in tag"));

  private final Set<String> failed = new TreeSet<>();
  private final String topic = "same-" + UUID.randomUUID();

  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void theInMemoryBrokerAppliesTheLimitsOfANamedBroker(String broker) {
    assertEquals(FAILING.get(broker), failingAt("memory://same?limits=" + broker));
  }

  @Test
  void allLimitsApplyTogether() {
    assertEquals(
        FAILING.values().stream().flatMap(Set::stream).collect(Collectors.toSet()),
        failingAt("memory://same?limits=all"));
  }

  @Test
  void limitsOnlyCauseWarningsByDefault() {
    Logger logger = (Logger) LoggerFactory.getLogger(InMemoryBroker.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      assertEquals(Set.of("body of 5 MiB"), failingAt("memory://same"));
    } finally {
      logger.detachAppender(log);
    }
    for (String warning :
        List.of(
            "Kafka .*:x'.*",
            "Kafka .* 1 MiB .*",
            "RocketMQ .* 16 KiB .*",
            "RabbitMQ .*\\.lanes'.*")) {
      assertEquals(
          1,
          log.list.stream()
              .map(ILoggingEvent::getFormattedMessage)
              .filter(line -> line.contains(topic) && line.matches(warning))
              .count(),
          warning);
    }
  }

  @Test
  void anUnknownBrokerIsRefused() {
    var refused =
        assertThrows(
            TransportException.class, () -> Bowline.connect("memory://same?limits=kafka,kafak"));
    assertTrue(refused.toString().contains("'kafak': write kafka"), refused::toString);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void theRealBrokerHasTheseLimits(String broker) {
    var server =
        switch (broker) {
          case "kafka" -> Servers.kafka();
          case "rabbitmq" -> Servers.rabbitmq();
          default -> Servers.rocketmq();
        };
    assertEquals(FAILING.get(broker), failingAt(server.address()));
  }

  private Set<String> failingAt(String address) {
    try (Bowline bowline = Patience.connect(address);
        Transport transport = Transports.open(Patience.config(address))) {
      BrokerAdmin admin = bowline.admin();
      TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(topic);
      admin.ensure(spec);
      var producer = bowline.producer("shop").open();
      messages().forEach((name, message) -> run(name, () -> producer.send(message).join()));
      Map.of("colon in topic", ":x", "long topic", "x".repeat(100), "reserved topic", ".lanes")
          .forEach(
              (name, end) -> run(name, () -> admin.ensure(TopicSpec.of(topic + end).lanes(1))));
      run("at sign in group", () -> admin.ensure(spec.groups(topic + "@eu")));
      run(
          "start at a time",
          () ->
              bowline.consumer(topic, topic + "-timed").from(Instant.EPOCH).start(_ -> {}).close());

      admin.ensure(TopicSpec.of(topic + "-unread").lanes(1));
      transport.lanes(topic + "-unread");
      run(
          "no group",
          () ->
              transport
                  .send(new Outgoing("id", topic + "-unread", 0, null, Map.of(), new byte[1]))
                  .join());

      admin.ensure(spec.groups(topic + "-late"));
      if (admin.backlog(topic, topic + "-late").messages() == 0) {
        failed.add("late group");
      }
    }
    return failed;
  }

  private Map<String, Message> messages() {
    Message small = Message.to(topic).text("x");
    Message many = small;
    for (int i = 0; i < 200; i++) {
      many = many.header("h" + i, "x");
    }
    return Map.of(
        "body of 1 MB",
        small.body(new byte[1_000_000]),
        "body of 2 MiB",
        small.body(new byte[2 << 20]),
        "body of 5 MiB",
        small.body(new byte[5 << 20]),
        "header of 15 kB",
        small.header("h", "x".repeat(15_000)),
        "header of 20 kB",
        small.header("h", "x".repeat(20_000)),
        "header of 200 kB",
        small.header("h", "x".repeat(200_000)),
        "200 headers",
        many,
        "bar in tag",
        small.tag("a|b"));
  }

  private void run(String name, Runnable program) {
    try {
      program.run();
    } catch (TransportException | CompletionException _) {
      failed.add(name);
    }
  }
}
