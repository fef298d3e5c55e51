// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.openjdk.jmh.annotations.Setup;

/**
 * An outbox and an inbox as a service writes them itself: one poller, and a consumer thread for
 * each partition. They keep no order after a failure and no sent messages, and detect no loss.
 */
final class HandWrittenOrderPipeline implements OrderPipeline {
  static final String CREATE_TABLES_SQL =
      "create table bench_outbox (id bigserial primary key, message_id uuid not null,"
          + " key_name text not null, body bytea not null);"
          + " create table bench_inbox (id uuid primary key, at timestamptz default now());"
          + " create index on bench_inbox (at)";

  private static final int BATCH_SIZE = 500;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(40);
  private static final String APPEND_SQL =
      "insert into bench_outbox (message_id, key_name, body) values (?, ?, ?)";
  private static final String TAKE_BATCH_SQL =
      "delete from bench_outbox where id in (select id from bench_outbox order by id limit "
          + BATCH_SIZE
          + " for update skip locked) returning message_id, key_name, body";
  private static final String INSERT_INBOX_ID_SQL =
      "insert into bench_inbox (id) values (cast(? as uuid)) on conflict do nothing";

  private final Setup setup;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> runningLoops = new ArrayList<>();
  private volatile boolean closed;

  HandWrittenOrderPipeline(Setup setup) {
    this.setup = setup;
    runningLoops.add(threads.submit(this::relayUntilClosed));
    for (int lane = 0; lane < OutboxFixture.LANES; lane++) {
      TopicPartition partition = new TopicPartition(setup.topic(), lane);
      runningLoops.add(threads.submit(() -> consumeUntilClosed(partition)));
    }
  }

  @Override
  public void appendOrderMessage(Connection connection, String customer) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(APPEND_SQL)) {
      insert.setObject(1, UUID.randomUUID());
      insert.setString(2, customer);
      insert.setBytes(3, OutboxBenchmarkMessages.body());
      insert.executeUpdate();
    }
  }

  private boolean relayUntilClosed() throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", setup.relayConnections().bootstrapServers, "acks", "all");
    try (var producer =
            new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
        Connection connection = setup.relayConnections().pool.getConnection()) {
      connection.setAutoCommit(false);
      while (!closed) {
        List<Future<?>> sends = new ArrayList<>();
        try (PreparedStatement take = connection.prepareStatement(TAKE_BATCH_SQL);
            ResultSet row = take.executeQuery()) {
          while (row.next()) {
            var record = new ProducerRecord<>(setup.topic(), row.getString(2), row.getBytes(3));
            record.headers().add("id", row.getString(1).getBytes(StandardCharsets.UTF_8));
            sends.add(producer.send(record));
          }
        }
        for (Future<?> send : sends) {
          send.get();
        }
        connection.commit();
        if (sends.size() < BATCH_SIZE) {
          PreciseWaiter.sleepUntil(System.nanoTime() + POLL_INTERVAL.toNanos());
        }
      }
    }
    return true;
  }

  private boolean consumeUntilClosed(TopicPartition partition) throws SQLException {
    var settings =
        KafkaBenchmarkBroker.consumerSettings(
            setup.consumerConnections().brokerAddress(), "billing");
    try (var consumer = new KafkaConsumer<String, byte[]>(settings)) {
      consumer.assign(List.of(partition));
      while (!closed) {
        ConsumerRecords<String, byte[]> records = consumer.poll(Duration.ofMillis(100));
        for (ConsumerRecord<String, byte[]> record : records) {
          billUnlessDuplicate(record);
        }
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
    return true;
  }

  private void billUnlessDuplicate(ConsumerRecord<String, byte[]> record) throws SQLException {
    try (Connection connection = setup.consumerConnections().pool.getConnection();
        PreparedStatement seen = connection.prepareStatement(INSERT_INBOX_ID_SQL)) {
      connection.setAutoCommit(false);
      seen.setString(
          1, new String(record.headers().lastHeader("id").value(), StandardCharsets.UTF_8));
      if (seen.executeUpdate() == 1) {
        setup.billing().bill(connection, record.key());
      }
      connection.commit();
    }
  }

  @Override
  public void close() {
    closed = true;
    threads.shutdown();
    try {
      for (Future<?> thread : runningLoops) {
        thread.get();
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new IllegalStateException("The hand-written service has failed", failure);
    }
  }
}
