// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.core.env.Environment;

/**
 * Warns of a duration that is a bare number, and so means milliseconds, where so few of them are
 * implausible. A duration with a unit is never questioned.
 */
final class MissingUnitWarnings {
  private static final Logger log = LoggerFactory.getLogger(MissingUnitWarnings.class);

  /** The least plausible value of each duration, by patterns for the end of its name. */
  private static final Map<String, Duration> LEAST_PLAUSIBLE =
      Map.of(
          "backoff|retry-store\\.after", Duration.ofMillis(50),
          "max-backoff|max-block|watermarks|sent-log", Duration.ofMillis(100),
          "(connect-|confirm-|lock-|inbox\\.)timeout|deadline|lease|(purge|reconcile)-every|leave-within",
              Duration.ofSeconds(1),
          "(warn|stuck|give-up)-after", Duration.ofSeconds(5),
          "(dead-letter-)?retention|remembers|redelivered-for|keep-sent|keeps-letters|forget-after.+",
              Duration.ofHours(1));

  private MissingUnitWarnings() {}

  static void checkProperties(BoundConfigurationProperties bound, Environment environment) {
    bound
        .getAll()
        .forEach((name, property) ->
            leastPlausibleValueOf(name.toString())
                .ifPresent(least ->
                    checkValue(
                        name.toString(),
                        environment.resolvePlaceholders(property.getValue().toString()).strip(),
                        least)));
  }

  /** Empty if the property is no duration of Bowline's. */
  static Optional<Duration> leastPlausibleValueOf(String name) {
    if (!name.startsWith("bowline.") || name.contains(".properties.")) {
      return Optional.empty();
    }
    return LEAST_PLAUSIBLE.entrySet().stream()
        .filter(kind -> name.matches(".*\\.(" + kind.getKey() + ")"))
        .map(Map.Entry::getValue)
        .findAny();
  }

  private static void checkValue(String name, String value, Duration leastPlausible) {
    if (value.matches("[1-9]\\d{0,9}") && Long.parseLong(value) < leastPlausible.toMillis()) {
      log.warn(
          "{} is only {} milliseconds, since it has no unit. Write the unit that you mean: ms, s,"
              + " m, h or d",
          name,
          value);
    }
  }
}
