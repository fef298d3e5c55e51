// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.BootPropertyReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.util.unit.DataSize;

/** What the properties {@code spring.kafka.*} mean for Bowline. */
final class SpringKafkaPropertyTranslator {
  /** The default of the annotation's {@code batch}. */
  private static final int DEFAULT_BATCH_SIZE = 100;

  private static final String TRANSACTIONS_ADVICE =
      "Bowline does not use Kafka's transactions. Remove it, and send through the"
          + " TransactionalOutbox (bowline.outbox.name)";
  private static final String PARTITIONER_ADVICE =
      "Bowline partitions as Kafka does by default, so keys would move. Let all groups catch up and"
          + " remove it, or move it to the factory of a KafkaTemplate that stays";

  /** The settings of Kafka's clients that Bowline refuses, each with what to do instead. */
  private static final Map<String, String> ADVICE_BY_REFUSED_SETTING =
      Map.of(
          "transactional.id",
          TRANSACTIONS_ADVICE,
          "partitioner.class",
          PARTITIONER_ADVICE,
          "partitioner.ignore.keys",
          PARTITIONER_ADVICE,
          "interceptor.classes",
          "Kafka's interceptors would see bytes. Remove it, and declare a bean of type"
              + " MessageInterceptor or HandlerInterceptor",
          "key.serializer",
          "write spring.kafka.producer.key-serializer",
          "key.deserializer",
          "write spring.kafka.consumer.key-deserializer");

  private static final List<String> FORWARDED_PRODUCER_SETTINGS =
      List.of("compression.type", "linger.ms", "batch.size", "buffer.memory", "max.request.size");
  private static final List<String> FORWARDED_CONSUMER_SETTINGS =
      List.of(
          "isolation.level",
          "partition.assignment.strategy",
          "group.protocol",
          "group.remote.assignor",
          "session.timeout.ms",
          "heartbeat.interval.ms",
          "client.rack");

  private final BootPropertyReader bootProperties;
  private final SpringPropertyTranslation translation;

  SpringKafkaPropertyTranslator(
      BootPropertyReader bootProperties, SpringPropertyTranslation translation) {
    this.bootProperties = bootProperties;
    this.translation = translation;
  }

  void translateBootProperties(String brokerKind) {
    Map<String, String> common = readAndCheckProperties("");
    translation.producerSettings.putAll(common);
    translation.consumerSettings.putAll(common);
    translateProducerProperties();
    translateConsumerProperties();
    translateOffsetReset(brokerKind);
    translateListenerProperties();
  }

  private Map<String, String> readAndCheckProperties(String clientPrefix) {
    Map<String, String> all = bootProperties.readMap(clientPrefix + "properties");
    all.forEach((key, value) -> {
      String property = bootProperties.fullName(clientPrefix + "properties." + key);
      String instead = ADVICE_BY_REFUSED_SETTING.get(key);
      if (instead != null && !value.isBlank() && !value.equalsIgnoreCase("false")) {
        translation.addUnsupportedProperty(property, instead);
      } else if (FORWARDED_PRODUCER_SETTINGS.contains(key)
          || FORWARDED_CONSUMER_SETTINGS.contains(key)
          || key.matches("(spring|key|value|schema)\\..*|auto\\.offset\\.reset")) {
        bootProperties.markUsed(property);
      }
    });
    return all;
  }

  private void translateProducerProperties() {
    for (String name : List.of("key-serializer", "value-serializer", "compression-type")) {
      bootProperties
          .readText("producer." + name)
          .ifPresent(value -> translation.producerSettings.put(toDottedName(name), value));
    }
    for (String name : List.of("batch-size", "buffer-memory")) {
      bootProperties
          .readValue("producer." + name, DataSize.class)
          .ifPresent(
              size -> translation.producerSettings.put(toDottedName(name), "" + size.toBytes()));
    }
    for (String name :
        List.of("producer.transaction-id-prefix", "template.transaction-id-prefix")) {
      bootProperties
          .readText(name)
          .ifPresent(_ ->
              translation.addUnsupportedProperty(
                  bootProperties.fullName(name), TRANSACTIONS_ADVICE));
    }
    translation.producerSettings.putAll(readAndCheckProperties("producer."));
    forwardToTransport(translation.producerSettings, FORWARDED_PRODUCER_SETTINGS);
  }

  private void translateConsumerProperties() {
    for (String name : List.of("key-deserializer", "value-deserializer", "auto-offset-reset")) {
      bootProperties
          .readText("consumer." + name)
          .ifPresent(value -> translation.consumerSettings.put(toDottedName(name), value));
    }
    bootProperties
        .readText("consumer.isolation-level")
        .map(level -> BootPropertyReader.normalizeName(level).replace("read", "read_"))
        .ifPresent(level -> translation.consumerSettings.put("isolation.level", level));
    bootProperties
        .readValue("consumer.heartbeat-interval", Duration.class)
        .ifPresent(time ->
            translation.consumerSettings.put("heartbeat.interval.ms", "" + time.toMillis()));
    translation.consumerSettings.putAll(readAndCheckProperties("consumer."));
    forwardToTransport(translation.consumerSettings, FORWARDED_CONSUMER_SETTINGS);
  }

  private void forwardToTransport(Map<String, String> settings, List<String> keys) {
    settings.forEach((key, value) -> {
      if (keys.contains(key)) {
        translation.transportSettings.put(key, value);
      }
    });
  }

  private void translateOffsetReset(String system) {
    String reset = translation.consumerSettings.getOrDefault("auto.offset.reset", "latest").strip();
    if (reset.equalsIgnoreCase("latest")) {
      if (!system.equals("memory")) { // a test's broker begins empty
        translation.setDefault("listener.from", "newest");
      }
    } else if (!reset.equalsIgnoreCase("earliest")
        && !translation.isSetByApplication("listener.from")) {
      translation.addUnsupportedProperty(
          bootProperties.fullName("consumer.auto-offset-reset"),
          "only earliest and latest are supported. Set bowline.listener.from to oldest, newest or a"
              + " time");
    }
  }

  private void translateListenerProperties() {
    bootProperties
        .readFlag("listener.auto-startup")
        .ifPresent(on -> translation.setDefault("listener.auto-startup", on));
    bootProperties
        .readValue("listener.concurrency", Integer.class)
        .ifPresent(threads -> translation.setDefault("listener.concurrency", threads));
    if (bootProperties.readFlag("retry.topic.enabled").orElse(false)
        && !translation.isSetByApplication("listener.retry.attempts")) {
      translation.addUnsupportedProperty(
          bootProperties.fullName("retry.topic.enabled"),
          "Bowline reads no retry topics. Let them run empty, and set"
              + " bowline.listener.retry.attempts and bowline.listener.dead-letters");
    }
    if (bootProperties.readText("listener.type").filter("batch"::equalsIgnoreCase).isPresent()
        && maxPollRecords() < DEFAULT_BATCH_SIZE) {
      translation.addUnsupportedProperty(
          bootProperties.fullName("consumer.max-poll-records"),
          "it would not limit a batch. Remove it, and write @BowlineListener(batch = %d)"
              .formatted(maxPollRecords()));
    }
  }

  private int maxPollRecords() {
    return Stream.of(
            "consumer.properties.max.poll.records",
            "consumer.max-poll-records",
            "properties.max.poll.records")
        .flatMap(name -> bootProperties.readValue(name, Integer.class).stream())
        .findFirst()
        .orElse(DEFAULT_BATCH_SIZE);
  }

  private static String toDottedName(String name) {
    return name.replace('-', '.');
  }
}
