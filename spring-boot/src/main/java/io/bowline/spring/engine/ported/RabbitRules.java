// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.BootProperties;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.SpringBootVersion;

/** What the properties {@code spring.rabbitmq.*} mean for Bowline. */
final class RabbitRules {
  /** The largest prefetch that the transport accepts. */
  private static final int MAX_PREFETCH = 2_000;

  private final BootProperties boot;
  private final Translation to;

  /** The prefix of the properties for the chosen kind of listener container. */
  private final String container;

  RabbitRules(BootProperties boot, Translation to) {
    this.boot = boot;
    this.to = to;
    this.container =
        "listener." + BootProperties.relaxed(boot.text("listener.type").orElse("simple")) + ".";
  }

  void apply() {
    if (!container.matches("listener.(simple|direct).")) {
      to.refuse(
          boot.name("listener.type"),
          "Bowline reads classic and quorum queues, and no streams. Write simple, and give"
              + " listeners of streams their own container factory");
    }
    boot.flag(container + "auto-startup").ifPresent(on -> to.set("listener.auto-startup", on));
    for (String name : List.of("consumers-per-queue", "concurrency", "max-concurrency")) {
      number(name).ifPresent(threads -> to.set("listener.concurrency", threads));
    }
    if (boot.flag(container + "consumer-batch-enabled").orElse(false)) {
      to.refuse(
          boot.name(container + "consumer-batch-enabled"),
          "remove it, and write @BowlineListener(batch = %d) on methods that take a List"
              .formatted(number("batch-size").orElse(1)));
    }
    prefetch();
    if (!boot.flag(container + "default-requeue-rejected").orElse(true)) {
      to.set("listener.retry.attempts", 1);
    }
    if (boot.flag(container + "retry.enabled").orElse(false)) {
      retries();
    }
  }

  /** Spring's prefetch is for each thread, and Bowline's is for the whole queue. */
  private void prefetch() {
    long threads =
        number("max-concurrency")
            .or(() -> number("concurrency"))
            .or(() -> number("consumers-per-queue"))
            .orElse(1);
    number("prefetch")
        .filter(each -> each > 0)
        .ifPresent(each -> to.client.put("prefetch", "" + Math.min(MAX_PREFETCH, each * threads)));
  }

  private void retries() {
    int usual = SpringBootVersion.getVersion().startsWith("3.") ? 3 : 4;
    to.set(
        "listener.retry.attempts",
        number("retry.max-retries")
            .map(retries -> Math.max(retries, retries + 1))
            .or(() -> number("retry.max-attempts"))
            .orElse(usual));
    Duration first = time("retry.initial-interval", Duration.ofSeconds(1));
    Duration longest = time("retry.max-interval", Duration.ofSeconds(10));
    boolean grows = boot.value(container + "retry.multiplier", Double.class).orElse(1.0) > 1;
    if (!to.has("listener.retry.backoff")) {
      first = Collections.min(List.of(first, longest));
      to.set("listener.retry.backoff", first);
      to.set("listener.retry.max-backoff", grows ? longest : first);
    }
  }

  private Optional<Integer> number(String name) {
    return boot.value(container + name, Integer.class);
  }

  private Duration time(String name, Duration usual) {
    Duration time = boot.value(container + name, Duration.class).orElse(usual);
    return time.isZero() ? Duration.ofMillis(1) : time;
  }
}
