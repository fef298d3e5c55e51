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
final class NaivePoller implements Drain {
  /** What Bowline sets in the Kafka client of a relay. */
  static final Map<String, Object> RELAYS_BATCHES = Map.of("batch.size", 384 << 10, "linger.ms", 1);

  private static final int BATCH = 500;
  private static final String TABLE =
      "create table if not exists bench_naive (id bigint generated always as identity primary key,"
          + " key_name varchar(255) not null, body bytea not null)";
  private static final String FILL =
      "insert into bench_naive (key_name, body)"
          + " select 'user-' || (n::bigint * 7919 % ?), ? from generate_series(1, ?) n";
  private static final String TAKE =
      "select id, key_name, body from bench_naive order by id limit ? for update skip locked";
  private static final String DELETE = "delete from bench_naive where id = any (?)";

  private final OutboxFixture fixture;
  private final String topic;
  private final int keys;
  private final DataSource source;
  private final KafkaProducer<String, byte[]> producer;

  NaivePoller(OutboxFixture fixture, String topic) throws SQLException {
    this(
        fixture,
        topic,
        Load.KEYS,
        fixture.database.source(),
        producer(fixture.kafka.hosts, RELAYS_BATCHES));
  }

  NaivePoller(
      OutboxFixture fixture,
      String topic,
      int keys,
      DataSource source,
      KafkaProducer<String, byte[]> producer)
      throws SQLException {
    this.keys = keys;
    this.source = source;
    this.fixture = fixture;
    this.topic = topic;
    this.producer = producer;
    fixture.database.execute(TABLE);
    fixture.database.execute("truncate bench_naive");
  }

  static KafkaProducer<String, byte[]> producer(String hosts, Map<String, Object> batches) {
    Map<String, Object> settings = new HashMap<>(batches);
    settings.putAll(Map.of("bootstrap.servers", hosts, "acks", "all"));
    return new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
  }

  @Override
  public void fill(int messages) throws SQLException {
    fixture.database.execute(FILL, keys, Load.body(), messages);
    producer.partitionsFor(topic); // that it knows where to send is no part of draining
  }

  @Override
  public void drain(int messages) throws Exception {
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);
      int sent = BATCH;
      while (sent > 0) {
        sent = pass(connection);
        connection.commit();
      }
      connection.setAutoCommit(true);
    }
  }

  private int pass(Connection connection)
      throws SQLException, ExecutionException, InterruptedException {
    List<Long> ids = new ArrayList<>();
    List<Future<RecordMetadata>> sends = new ArrayList<>();
    try (PreparedStatement take = connection.prepareStatement(TAKE)) {
      take.setInt(1, BATCH);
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
    try (PreparedStatement delete = connection.prepareStatement(DELETE)) {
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
