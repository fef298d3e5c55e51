// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import java.util.List;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;

/** Leaves out the hundred lines in which each of Kafka's clients lists its settings at INFO. */
public final class KafkaLogging {
  private static final String KAFKA = "org.apache.kafka";

  private static final List<String> LOGGERS =
      List.of(
          ".clients.admin.AdminClientConfig",
          ".clients.consumer.ConsumerConfig",
          ".clients.producer.ProducerConfig",
          ".common.config.AbstractConfig",
          ".common.utils.AppInfoParser",
          ".common.utils.internals.AppInfoParser");

  private KafkaLogging() {}

  /** Changes only loggers that have the level INFO from the root logger. */
  public static void omitSettings(LoggingSystem logging) {
    LoggerConfiguration root = logging.getLoggerConfiguration(LoggingSystem.ROOT_LOGGER_NAME);
    if (root == null || root.getEffectiveLevel() != LogLevel.INFO) {
      return;
    }
    List<String> set =
        logging.getLoggerConfigurations().stream()
            .filter(one -> one.getConfiguredLevel() != null)
            .map(LoggerConfiguration::getName)
            .toList();
    LOGGERS.stream()
        .map(KAFKA::concat)
        .filter(name -> set.stream().noneMatch(name::startsWith))
        .forEach(name -> logging.setLogLevel(name, LogLevel.WARN));
  }
}
