// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outboxes;

import io.namastack.outbox.Outbox;
import io.namastack.outbox.handler.OutboxRecordMetadata;
import io.namastack.outbox.handler.OutboxTypedHandler;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/** Namastack Outbox in its own Spring Boot application, configured for speed. */
public final class NamastackOutbox implements AutoCloseable {
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final String START_PROBE_KEY = "begun";

  private final CountDownLatch startProbeHandled = new CountDownLatch(1);
  private final BlockingKafkaSender sender;
  private final ConfigurableApplicationContext application;
  private final JdbcTemplate database;
  private @Nullable TransactionStatus fillTransaction;

  /** The stored part of a message. */
  public record Payload(String key, String text) {}

  /** The Spring Boot application in which Namastack Outbox runs. */
  @SpringBootConfiguration
  @EnableAutoConfiguration
  public static class Application {}

  /** Sends the stored messages, except those that only signal the start. */
  public record Handler(Sending sends, CountDownLatch startProbeHandled)
      implements OutboxTypedHandler<Payload> {
    @Override
    public void handle(Payload payload, OutboxRecordMetadata metadata) {
      if (payload.key().equals(START_PROBE_KEY)) {
        startProbeHandled.countDown();
      } else {
        sends.send(payload.key(), payload.text());
      }
    }
  }

  /** Opens the outbox with the settings hosts, topic and database. */
  public NamastackOutbox(Map<String, String> settings) {
    this.sender = new BlockingKafkaSender(settings);
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.datasource.url", settings.getOrDefault("database", ""));
    properties.put("spring.datasource.hikari.maximum-pool-size", 20);
    properties.put("spring.main.banner-mode", "off");
    properties.put("spring.jmx.enabled", false);
    properties.put("namastack.outbox.polling.fixed.interval", "50ms");
    properties.put("namastack.outbox.polling.batch-size", 1_000);
    properties.put("namastack.outbox.processing.delete-completed-records", true);
    properties.put("namastack.outbox.processing.executor-core-pool-size", 16);
    properties.put("namastack.outbox.processing.executor-max-pool-size", 16);
    this.application =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(properties)
            .initializers(
                (GenericApplicationContext context) ->
                    context.registerBean(
                        Handler.class, () -> new Handler(sender, startProbeHandled)))
            .run();
    this.database = application.getBean(JdbcTemplate.class);
    sendAndAwaitStartProbe();
  }

  /**
   * Sends a probe message and waits for it, so that the time until Namastack has its partitions is
   * not measured.
   */
  private void sendAndAwaitStartProbe() {
    application.getBean(Outbox.class).schedule(new Payload(START_PROBE_KEY, ""), START_PROBE_KEY);
    try {
      if (!startProbeHandled.await(2, TimeUnit.MINUTES)) {
        throw new IllegalStateException("Namastack Outbox has not begun to send");
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted", ended);
    }
  }

  /** Schedules this many sends in an open transaction, so that none starts. */
  public void fill(int messages) {
    database.execute("truncate outbox_record");
    fillTransaction =
        application
            .getBean(PlatformTransactionManager.class)
            .getTransaction(new DefaultTransactionDefinition());
    Outbox outbox = application.getBean(Outbox.class);
    for (int number = 0; number < messages; number++) {
      String key = BlockingKafkaSender.key(number);
      outbox.schedule(new Payload(key, sender.body()), key);
    }
  }

  /** Commits, and returns when all messages are sent. */
  public void drain(int messages) {
    if (fillTransaction == null) {
      throw new IllegalStateException("It is not filled");
    }
    application.getBean(PlatformTransactionManager.class).commit(fillTransaction);
    while (sender.confirmedCount() < messages || hasPendingRows()) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
  }

  private boolean hasPendingRows() {
    return !database.queryForList("select 1 from outbox_record limit 1").isEmpty();
  }

  @Override
  public void close() {
    application.close();
    sender.close();
  }
}
