// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.servers.LocalMongo;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.bson.Document;
import org.bson.types.Binary;
import org.jspecify.annotations.Nullable;

/** One relay drains an outbox on MongoDB, compared with a poller that keeps no order. */
final class MongoDrainScenario implements BenchmarkScenario {
  private static final String NAIVE_POLLER_LABEL = "naive poller, no order";
  private static final String DATABASE = "bench";
  private static final int BATCH_SIZE = 500;
  private static final int BACKLOG_PER_MEASURED_SECOND = 10_000;
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final OutboxFixture fixture = new OutboxFixture();
  private final LocalMongo server = LocalMongo.startNew();
  private final MongoClient client = MongoClients.create(server.address());

  @Override
  public String title() {
    return "Draining from MongoDB to Kafka, 1 KiB, %,d keys, %d partitions"
        .formatted(OutboxBenchmarkMessages.KEY_COUNT, OutboxFixture.LANES);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(
            NAIVE_POLLER_LABEL, measurementOf((same, topic) -> new NaiveMongoPoller(topic))),
        new NamedContestant<>(
            "Bowline",
            NAIVE_POLLER_LABEL,
            measurementOf((same, topic) -> new BowlineMongoRelay(topic))));
  }

  private BenchmarkScenario.Measurer measurementOf(OutboxUnderTest.Opener opener) {
    return time ->
        OutboxDrainScenario.fillAndMeasureDrain(fixture, opener, time, BACKLOG_PER_MEASURED_SECOND);
  }

  private MongoCollection<Document> collection(String name) {
    return client.getDatabase(DATABASE).getCollection(name).withWriteConcern(WriteConcern.MAJORITY);
  }

  /** Reads 500 documents, sends them all at once, waits for the broker, and deletes them. */
  private final class NaiveMongoPoller implements OutboxUnderTest {
    private final MongoCollection<Document> rows = collection("naive");
    private final KafkaProducer<String, byte[]> producer =
        NaiveOutboxPoller.openProducer(fixture.kafka.bootstrapServers, Map.of());
    private final String topic;

    NaiveMongoPoller(String topic) {
      this.topic = topic;
    }

    @Override
    public void fill(int messages) {
      rows.insertMany(
          IntStream.range(0, messages)
              .mapToObj(
                  number ->
                      new Document("key", OutboxBenchmarkMessages.key(number))
                          .append("body", OutboxBenchmarkMessages.body()))
              .toList());
      producer.partitionsFor(topic);
    }

    @Override
    public void drain(int messages) throws Exception {
      for (List<Document> batch = readOldestBatch(); !batch.isEmpty(); batch = readOldestBatch()) {
        List<Future<RecordMetadata>> sends = new ArrayList<>();
        for (Document row : batch) {
          sends.add(
              producer.send(
                  new ProducerRecord<>(
                      topic, row.getString("key"), row.get("body", Binary.class).getData())));
        }
        for (Future<RecordMetadata> send : sends) {
          send.get();
        }
        rows.deleteMany(Filters.in("_id", batch.stream().map(row -> row.get("_id")).toList()));
      }
    }

    private List<Document> readOldestBatch() {
      return rows.find()
          .sort(Sorts.ascending("_id"))
          .limit(BATCH_SIZE)
          .batchSize(BATCH_SIZE)
          .into(new ArrayList<>());
    }

    @Override
    public void close() {
      producer.close();
    }
  }

  /** One relay of Bowline with default settings. */
  private final class BowlineMongoRelay implements OutboxUnderTest {
    private final MongoOutbox outbox;
    private final String topic;
    private @Nullable OutboxRelay relay;

    BowlineMongoRelay(String topic) {
      this.topic = topic;
      this.outbox = MongoOutbox.in(client, DATABASE, topic);
    }

    @Override
    public void fill(int messages) throws Exception {
      MongoSchema.create(client, DATABASE);
      // Creates the outbox lanes before the measurement.
      outbox.beat("earlier", Duration.ofSeconds(1));
      outbox.leave("earlier");
      for (int from = 0; from < messages; from += BATCH_SIZE) {
        List<Message> some =
            IntStream.range(from, Math.min(messages, from + BATCH_SIZE))
                .mapToObj(number -> OutboxBenchmarkMessages.message(topic, number))
                .toList();
        outbox.inTransaction(session -> outbox.append(session, some));
      }
    }

    @Override
    public void drain(int messages) {
      SimpleMeterRegistry metrics = new SimpleMeterRegistry();
      relay =
          OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).metrics(metrics).start();
      while (metrics.get("bowline.outbox.sent").counter().count() < messages
          || collection("bowline_outbox").estimatedDocumentCount() > 0) {
        LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
      }
    }

    @Override
    public void close() {
      if (relay != null) {
        relay.close();
      }
    }
  }

  @Override
  public void close() {
    try (fixture;
        server) {
      client.close();
    }
  }
}
