// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A simple poller as many services have it: one thread selects 500 rows with SKIP LOCKED, sends
 * them all at once, waits for the broker, deletes them and commits. With two pollers or a failed
 * send it loses the order, and it holds locks while it sends.
 */
final class NaiveOutboxPoller implements OutboxUnderTest {
  /** What Bowline sets in the Kafka client of a relay. */
  private static final Map<String, Object> RELAY_BATCH_SETTINGS =
      Map.of("batch.size", 384 << 10, "linger.ms", 1);

  private static final int BATCH_SIZE = 500;
  private static final String CREATE_TABLE_SQL =
      "create table if not exists bench_naive (id bigint generated always as identity primary key,"
          + " key_name varchar(255) not null, body bytea not null)";
  private static final String FILL_SQL =
      "insert into bench_naive (key_name, body)"
          + " select 'user-' || (n::bigint * 7919 % ?), ? from generate_series(1, ?) n";
  private static final String LOCK_BATCH_SQL =
      "select id, key_name, body from bench_naive order by id limit ? for update skip locked";
  private static final String DELETE_SQL = "delete from bench_naive where id = any (?)";

  private final OutboxFixture fixture;
  private final String topic;
  private final int keyCount;
  private final DataSource dataSource;
  private final KafkaProducer<String, byte[]> producer;

  NaiveOutboxPoller(OutboxFixture fixture, DelayedConnections route, String topic, int keyCount)
      throws SQLException {
    this.fixture = fixture;
    this.topic = topic;
    this.keyCount = keyCount;
    dataSource = route.pool;
    fixture.database.execute(CREATE_TABLE_SQL);
    fixture.database.execute("truncate bench_naive");
    Map<String, Object> settings = new HashMap<>(RELAY_BATCH_SETTINGS);
    settings.putAll(Map.of("bootstrap.servers", route.bootstrapServers, "acks", "all"));
    producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
  }

  @Override
  public void fill(int messages) throws SQLException {
    fixture.database.execute(FILL_SQL, keyCount, OutboxBenchmarkMessages.body(), messages);
    producer.partitionsFor(topic); // Fetches the metadata before the measurement begins.
  }

  @Override
  public void drain(int messages) throws Exception {
    try (Connection connection = dataSource.getConnection()) {
      connection.setAutoCommit(false);
      int sent = BATCH_SIZE;
      while (sent > 0) {
        sent = sendAndDeleteBatch(connection);
        connection.commit();
      }
      connection.setAutoCommit(true);
    }
  }

  private int sendAndDeleteBatch(Connection connection)
      throws SQLException, ExecutionException, InterruptedException {
    List<Long> ids = new ArrayList<>();
    List<Future<RecordMetadata>> sends = new ArrayList<>();
    try (PreparedStatement take = connection.prepareStatement(LOCK_BATCH_SQL)) {
      take.setInt(1, BATCH_SIZE);
      try (ResultSet row = take.executeQuery()) {
        while (row.next()) {
          ids.add(row.getLong(1));
          sends.add(producer.send(new ProducerRecord<>(topic, row.getString(2), row.getBytes(3))));
        }
      }
    }
    for (Future<RecordMetadata> send : sends) {
      send.get();
    }
    try (PreparedStatement delete = connection.prepareStatement(DELETE_SQL)) {
      delete.setArray(1, connection.createArrayOf("bigint", ids.toArray()));
      delete.executeUpdate();
    }
    return ids.size();
  }

  @Override
  public void close() {
    producer.close();
  }
}
