// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.audit.AuditMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The properties {@code bowline.*}.
 *
 * @param address Address of the broker, such as kafka://localhost:9092. Default: the broker of
 *     spring.kafka or spring.rabbitmq.
 * @param source Stable name of this service as a sender. Default: spring.application.name.
 * @param properties Settings of the broker's own client, under the client's names.
 * @param connectTimeout Longest wait for the first answer of the broker.
 * @param confirmTimeout Longest wait for the answer to one attempt to send.
 * @param topics Topics that are created at the start if they are missing.
 * @param audit Whether the start checks the broker's settings for the service's topics. Settings
 *     that can lose messages are logged. With enforce, they end the start if bowline.topics lists
 *     the topic. Default: each topic is audited in the background at its first use, unless the
 *     broker is on loopback.
 * @param outbox The outbox of this service.
 * @param createTables Whether Bowline's tables are created at the start. With embedded, they are
 *     created only in an H2 database in memory.
 */
@ConfigurationProperties("bowline")
public record BowlineProperties(
    @Nullable String address,
    @Nullable String source,
    @DefaultValue Map<String, String> properties,
    @DefaultValue("10s") Duration connectTimeout,
    @DefaultValue("30s") Duration confirmTimeout,
    @DefaultValue List<Topic> topics,
    @Nullable AuditMode audit,
    @DefaultValue Outbox outbox,
    @DefaultValue("embedded") CreateTables createTables) {

  /** When Bowline's tables are created. */
  public enum CreateTables {
    /** Tables are created only in an H2 database in memory. */
    EMBEDDED,
    /** Tables are created in every database. */
    ALWAYS,
    /** Tables are never created, since a migration creates them. */
    NEVER
  }

  /**
   * A topic.
   *
   * @param name Name of the topic; required.
   * @param lanes Number of lanes (Kafka's partitions), 1 to 1024. If it is not set, an existing
   *     topic may have any number.
   * @param groups Groups that receive every message, also before their first member starts.
   * @param deadLetters Topic for messages that a group cannot process; created as well.
   */
  public record Topic(
      String name,
      @DefaultValue("8") int lanes,
      @DefaultValue List<String> groups,
      @Nullable String deadLetters) {}

  /**
   * The outbox.
   *
   * @param name Name that keeps this service's messages apart from others in the same database.
   *     Without it there is no outbox.
   * @param lockTimeout Longest wait of an append for open transactions that appended to the same
   *     key.
   * @param scheduling Whether messages can be scheduled for a later time, and the relay sends them
   *     then. Needs the table bowline_outbox_scheduled.
   */
  public record Outbox(
      @Nullable String name,
      @DefaultValue("20s") Duration lockTimeout,
      @DefaultValue("false") boolean scheduling) {}

  /** Shows only the source, since an address may hold a password. */
  @Override
  public String toString() {
    return "BowlineProperties of " + source;
  }

  /** The name of this service as a sender. */
  String source(Environment environment) {
    String name = source == null ? environment.getProperty("spring.application.name") : source;
    if (name == null || name.isBlank()) {
      throw new IllegalStateException(
          "A sender needs a stable name: set bowline.source or spring.application.name");
    }
    return name;
  }
}
