// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.mongodb;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.core.env.Environment;

/** The properties that differ on MongoDB, or that only a SQL database can honour. */
public final class MongoSettings {
  /** The properties that need a SQL database, each with the reason why MongoDB cannot honour it. */
  private static final Map<String, String> SQL_ONLY_PROPERTIES =
      new TreeMap<>(
          Map.of(
              "bowline.outbox.keep-sent", "keeps no sent messages",
              "bowline.outbox.immediate-appends", "defers no appends",
              "bowline.outbox.lock-timeout", "has no locks to wait for",
              "bowline.outbox.key-sequences.forget-after", "keeps the counters of all keys",
              "bowline.inbox.purge", "purges by a TTL index",
              "bowline.inbox.purge-every", "purges by a TTL index",
              "bowline.database.tables", "creates all collections",
              "bowline.database.routes-to-replicas", "always uses the primary"));

  /** The default of the server's {@code transactionLifetimeLimitSeconds}. */
  private static final Duration DEFAULT_INBOX_TIMEOUT = Duration.ofSeconds(60);

  private MongoSettings() {}

  /** The limit for a listener's whole transaction. SQL's shorter default is for one statement. */
  public static Duration inboxTimeout(Environment environment) {
    return Binder.get(environment)
        .bind("bowline.inbox.timeout", Duration.class)
        .orElse(DEFAULT_INBOX_TIMEOUT);
  }

  /**
   * Refuses the properties that only a SQL database can honour.
   *
   * @throws IllegalStateException if such a property is set, naming it
   */
  public static void requireNoSqlOnlyProperties(Environment environment, boolean scheduling) {
    if (scheduling) {
      throw sqlOnlyPropertyError("bowline.outbox.scheduling", "has no scheduled sends");
    }
    SQL_ONLY_PROPERTIES.forEach((name, missing) -> {
      if (isSet(environment, ConfigurationPropertyName.of(name))) {
        throw sqlOnlyPropertyError(name, missing);
      }
    });
  }

  private static boolean isSet(Environment environment, ConfigurationPropertyName name) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source.getConfigurationProperty(name) != null
          || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
        return true;
      }
    }
    return false;
  }

  private static IllegalStateException sqlOnlyPropertyError(
      String property, String mongoLimitation) {
    return new IllegalStateException(
        "%s is set, but on MongoDB Bowline %s. Remove the property, or use a SQL database"
            .formatted(property, mongoLimitation));
  }
}
