// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.BootProperties;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.util.unit.DataSize;

/** What the properties {@code spring.kafka.*} mean for Bowline. */
final class KafkaRules {
  /** The default of the annotation's {@code batch}. */
  private static final int BATCH = 100;

  private static final String TRANSACTIONS =
      "Bowline does not use Kafka's transactions. Remove it, and send through the"
          + " TransactionalOutbox (bowline.outbox.name)";
  private static final String PARTITIONS =
      "Bowline partitions as Kafka does by default, so keys would move. Let all groups catch up and"
          + " remove it, or move it to the factory of a KafkaTemplate that stays";

  /** The settings of Kafka's clients that Bowline refuses, each with what to do instead. */
  private static final Map<String, String> REFUSED =
      Map.of(
          "transactional.id",
          TRANSACTIONS,
          "partitioner.class",
          PARTITIONS,
          "partitioner.ignore.keys",
          PARTITIONS,
          "interceptor.classes",
          "Kafka's interceptors would see bytes. Remove it, and declare a bean of type"
              + " MessageInterceptor or HandlerInterceptor",
          "key.serializer",
          "write spring.kafka.producer.key-serializer",
          "key.deserializer",
          "write spring.kafka.consumer.key-deserializer");

  private static final List<String> OF_PRODUCER =
      List.of("compression.type", "linger.ms", "batch.size", "buffer.memory", "max.request.size");
  private static final List<String> OF_CONSUMER =
      List.of(
          "isolation.level",
          "partition.assignment.strategy",
          "group.protocol",
          "group.remote.assignor",
          "session.timeout.ms",
          "heartbeat.interval.ms",
          "client.rack");

  private final BootProperties boot;
  private final Translation to;

  KafkaRules(BootProperties boot, Translation to) {
    this.boot = boot;
    this.to = to;
  }

  void apply(String system) {
    Map<String, String> common = properties("");
    to.producer.putAll(common);
    to.consumer.putAll(common);
    producer();
    consumer();
    start(system);
    listeners();
  }

  private Map<String, String> properties(String level) {
    Map<String, String> all = boot.map(level + "properties");
    all.forEach(
        (key, value) -> {
          String property = boot.name(level + "properties." + key);
          String instead = REFUSED.get(key);
          if (instead != null && !value.isBlank() && !value.equalsIgnoreCase("false")) {
            to.refuse(property, instead);
          } else if (OF_PRODUCER.contains(key)
              || OF_CONSUMER.contains(key)
              || key.matches("(spring|key|value|schema)\\..*|auto\\.offset\\.reset")) {
            boot.used(property);
          }
        });
    return all;
  }

  private void producer() {
    for (String name : List.of("key-serializer", "value-serializer", "compression-type")) {
      boot.text("producer." + name).ifPresent(value -> to.producer.put(dotted(name), value));
    }
    for (String name : List.of("batch-size", "buffer-memory")) {
      boot.value("producer." + name, DataSize.class)
          .ifPresent(size -> to.producer.put(dotted(name), "" + size.toBytes()));
    }
    for (String name :
        List.of("producer.transaction-id-prefix", "template.transaction-id-prefix")) {
      boot.text(name).ifPresent(any -> to.refuse(boot.name(name), TRANSACTIONS));
    }
    to.producer.putAll(properties("producer."));
    pass(to.producer, OF_PRODUCER);
  }

  private void consumer() {
    for (String name : List.of("key-deserializer", "value-deserializer", "auto-offset-reset")) {
      boot.text("consumer." + name).ifPresent(value -> to.consumer.put(dotted(name), value));
    }
    boot.text("consumer.isolation-level")
        .map(level -> BootProperties.relaxed(level).replace("read", "read_"))
        .ifPresent(level -> to.consumer.put("isolation.level", level));
    boot.value("consumer.heartbeat-interval", Duration.class)
        .ifPresent(time -> to.consumer.put("heartbeat.interval.ms", "" + time.toMillis()));
    to.consumer.putAll(properties("consumer."));
    pass(to.consumer, OF_CONSUMER);
  }

  private void pass(Map<String, String> settings, List<String> keys) {
    settings.forEach(
        (key, value) -> {
          if (keys.contains(key)) {
            to.client.put(key, value);
          }
        });
  }

  private void start(String system) {
    String reset = to.consumer.getOrDefault("auto.offset.reset", "latest").strip();
    if (reset.equalsIgnoreCase("latest")) {
      if (!system.equals("memory")) { // a test's broker begins empty
        to.set("listener.from", "newest");
      }
    } else if (!reset.equalsIgnoreCase("earliest") && !to.has("listener.from")) {
      to.refuse(
          boot.name("consumer.auto-offset-reset"),
          "only earliest and latest are supported. Set bowline.listener.from to oldest, newest or a"
              + " time");
    }
  }

  private void listeners() {
    boot.flag("listener.auto-startup").ifPresent(on -> to.set("listener.auto-startup", on));
    boot.value("listener.concurrency", Integer.class)
        .ifPresent(threads -> to.set("listener.concurrency", threads));
    if (boot.flag("retry.topic.enabled").orElse(false) && !to.has("listener.retry.attempts")) {
      to.refuse(
          boot.name("retry.topic.enabled"),
          "Bowline reads no retry topics. Let them run empty, and set"
              + " bowline.listener.retry.attempts and bowline.listener.dead-letters");
    }
    if (boot.text("listener.type").filter("batch"::equalsIgnoreCase).isPresent()
        && polledRecords() < BATCH) {
      to.refuse(
          boot.name("consumer.max-poll-records"),
          "it would not limit a batch. Remove it, and write @BowlineListener(batch = %d)"
              .formatted(polledRecords()));
    }
  }

  private int polledRecords() {
    return Stream.of(
            "consumer.properties.max.poll.records",
            "consumer.max-poll-records",
            "properties.max.poll.records")
        .flatMap(name -> boot.value(name, Integer.class).stream())
        .findFirst()
        .orElse(BATCH);
  }

  private static String dotted(String name) {
    return name.replace('-', '.');
  }
}
