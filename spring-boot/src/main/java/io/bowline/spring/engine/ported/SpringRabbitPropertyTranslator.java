// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.BootPropertyReader;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.SpringBootVersion;

/** What the properties {@code spring.rabbitmq.*} mean for Bowline. */
final class SpringRabbitPropertyTranslator {
  /** The largest prefetch that the transport accepts. */
  private static final int MAX_PREFETCH = 2_000;

  private final BootPropertyReader bootProperties;
  private final SpringPropertyTranslation translation;

  /** The prefix of the properties for the chosen kind of listener container. */
  private final String listenerPropertyPrefix;

  SpringRabbitPropertyTranslator(
      BootPropertyReader bootProperties, SpringPropertyTranslation translation) {
    this.bootProperties = bootProperties;
    this.translation = translation;
    this.listenerPropertyPrefix =
        "listener."
            + BootPropertyReader.normalizeName(
                bootProperties.readText("listener.type").orElse("simple"))
            + ".";
  }

  void translateBootProperties() {
    if (!listenerPropertyPrefix.matches("listener.(simple|direct).")) {
      translation.addUnsupportedProperty(
          bootProperties.fullName("listener.type"),
          "Bowline reads classic and quorum queues, and no streams. Write simple, and give"
              + " listeners of streams their own container factory");
    }
    bootProperties
        .readFlag(listenerPropertyPrefix + "auto-startup")
        .ifPresent(on -> translation.setDefault("listener.auto-startup", on));
    for (String name : List.of("consumers-per-queue", "concurrency", "max-concurrency")) {
      readInteger(name)
          .ifPresent(threads -> translation.setDefault("listener.concurrency", threads));
    }
    if (bootProperties.readFlag(listenerPropertyPrefix + "consumer-batch-enabled").orElse(false)) {
      translation.addUnsupportedProperty(
          bootProperties.fullName(listenerPropertyPrefix + "consumer-batch-enabled"),
          "remove it, and write @BowlineListener(batch = %d) on methods that take a List"
              .formatted(readInteger("batch-size").orElse(1)));
    }
    translatePrefetch();
    if (!bootProperties
        .readFlag(listenerPropertyPrefix + "default-requeue-rejected")
        .orElse(true)) {
      translation.setDefault("listener.retry.attempts", 1);
    }
    if (bootProperties.readFlag(listenerPropertyPrefix + "retry.enabled").orElse(false)) {
      translateRetries();
    }
  }

  /**
   * Translates Spring's prefetch, which is for each thread, to Bowline's, which is for the whole
   * queue.
   */
  private void translatePrefetch() {
    long threads =
        readInteger("max-concurrency")
            .or(() -> readInteger("concurrency"))
            .or(() -> readInteger("consumers-per-queue"))
            .orElse(1);
    readInteger("prefetch")
        .filter(each -> each > 0)
        .ifPresent(each ->
            translation.transportSettings.put(
                "prefetch", "" + Math.min(MAX_PREFETCH, each * threads)));
  }

  private void translateRetries() {
    int usual = SpringBootVersion.getVersion().startsWith("3.") ? 3 : 4;
    translation.setDefault(
        "listener.retry.attempts",
        readInteger("retry.max-retries")
            .map(retries -> Math.max(retries, retries + 1))
            .or(() -> readInteger("retry.max-attempts"))
            .orElse(usual));
    Duration first = readDuration("retry.initial-interval", Duration.ofSeconds(1));
    Duration longest = readDuration("retry.max-interval", Duration.ofSeconds(10));
    boolean grows =
        bootProperties
                .readValue(listenerPropertyPrefix + "retry.multiplier", Double.class)
                .orElse(1.0)
            > 1;
    if (!translation.isSetByApplication("listener.retry.backoff")) {
      first = Collections.min(List.of(first, longest));
      translation.setDefault("listener.retry.backoff", first);
      translation.setDefault("listener.retry.max-backoff", grows ? longest : first);
    }
  }

  private Optional<Integer> readInteger(String name) {
    return bootProperties.readValue(listenerPropertyPrefix + name, Integer.class);
  }

  private Duration readDuration(String name, Duration defaultValue) {
    Duration time =
        bootProperties
            .readValue(listenerPropertyPrefix + name, Duration.class)
            .orElse(defaultValue);
    return time.isZero() ? Duration.ofMillis(1) : time;
  }
}
