// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.InboxBatchHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * From Kafka to PostgreSQL: an update and an insert for each message, whose key is its account. All
 * contestants have the same number of threads and connections, and read the same log.
 */
public final class KafkaInboxScenario implements BenchmarkScenario {
  /** The number of threads, and also of partitions and of connections. */
  private static final int THREADS = 8;

  /** A batch has at most as many messages as a poll of the plain client returns. */
  private static final int MAX_BATCH_SIZE = 500;

  private static final int MESSAGES_PER_SECOND = 60_000;
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(1);
  private static final Duration POLL_WAIT = Duration.ofMillis(100);
  private static final String BASELINE_LABEL = "plain threads, JDBC batches with deduplication";
  private static final String INSERT_SEEN_IDS_SQL =
      "insert into seen (id) select unnest(?) on conflict do nothing returning id";

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final BenchmarkDatabase database = BenchmarkDatabase.startDurablePostgres(THREADS);
  private final BenchmarkAccountTables tables = new BenchmarkAccountTables(database);
  private final String topic = kafka.replaceTopic(THREADS);
  private final long messageCount;
  private final LongAdder committedCount = new LongAdder();
  private int nextGroupNumber;

  /** Starts one of the compared consumers as a member of the given group. */
  private interface ConsumerStarter {
    AutoCloseable open(String group);
  }

  /**
   * Applies the messages of one poll to the database. The map has the numeric key of each message,
   * by its id.
   */
  private interface PolledBatchHandler {
    void apply(Map<String, Long> numbers) throws SQLException;
  }

  private KafkaInboxScenario(Duration measurementDuration) throws Exception {
    messageCount = Math.max(10_000, MESSAGES_PER_SECOND * measurementDuration.toMillis() / 1_000);
    database.execute("create table seen (id text primary key, at timestamptz default now())");
    // The inbox has such an index too, for purging.
    database.execute("create index on seen (at)");
    byte[] body = BenchmarkMessages.body(1_024);
    Random random = new Random(42);
    BenchmarkMessages.sendAll(
        kafka.bowline.producer("benchmark").window(10_000, 16L << 20),
        messageCount,
        _ ->
            Message.to(topic).key("" + random.nextInt(BenchmarkAccountTables.ACCOUNTS)).body(body));
  }

  /** Measures the inbox, and prints its table as Markdown. */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
    out.printf("%n## Effects once%n");
    new ScenarioRunner(options, out, "effects/s")
        .runScenario(() -> new KafkaInboxScenario(options.measurementDuration()));
  }

  @Override
  public String title() {
    return "From Kafka to PostgreSQL, 10,000 keys, %d at once".formatted(THREADS);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    InboxBatchHandler inLoop =
        (batch, connection) -> {
          for (Received message : batch) {
            tables.deduct(connection, keyAsNumber(message));
          }
        };
    InboxBatchHandler inJdbcBatches =
        (batch, connection) ->
            tables.deductAll(
                connection, batch.stream().map(KafkaInboxScenario::keyAsNumber).toList());
    return List.of(
        NamedContestant.baseline(
            BASELINE_LABEL, measurementOf(plainClientReader(this::applyDeduplicatedBatch))),
        comparedToBaseline(
            "plain threads, a transaction per message, no deduplication",
            plainClientReader(this::applyInSeparateTransactions)),
        comparedToBaseline(
            "Bowline's inbox, a transaction per message",
            inboxReader(inLoop, (c, h) -> c.startBatches(1, h))),
        comparedToBaseline(
            "Bowline's inbox, across keys",
            inboxReader(inLoop, KafkaInboxScenario::startBatchesAcrossKeys)),
        comparedToBaseline(
            "Bowline's inbox, across keys, JDBC batches",
            inboxReader(inJdbcBatches, KafkaInboxScenario::startBatchesAcrossKeys)));
  }

  private static ReliableConsumer startBatchesAcrossKeys(
      ConsumerBuilder consumer, BatchHandler handler) {
    return consumer.startBatchesAcrossKeys(MAX_BATCH_SIZE, handler);
  }

  private static long keyAsNumber(Received message) {
    return Long.parseLong(message.key().orElseThrow());
  }

  private NamedContestant<BenchmarkScenario.Measurer> comparedToBaseline(
      String name, ConsumerStarter reader) {
    return new NamedContestant<>(name, BASELINE_LABEL, measurementOf(reader));
  }

  /** Measures from the first commit, for the given time or to the end of the log. */
  private BenchmarkScenario.Measurer measurementOf(ConsumerStarter reader) {
    return time -> {
      database.execute("truncate seen, bowline_inbox, deduction");
      database.vacuumAndCheckpoint();
      committedCount.reset();
      AutoCloseable reading = reader.open(tables.group() + "-" + nextGroupNumber++);
      try (reading) {
        if (!PreciseWaiter.awaitCondition(
            () -> committedCount.sum() > 0, CHECK_INTERVAL, Patience.limit())) {
          throw new IllegalStateException("No message of " + topic + " took effect");
        }
        ResourceUsageMeter meter = new ResourceUsageMeter();
        long before = committedCount.sum();
        PreciseWaiter.awaitCondition(
            () -> committedCount.sum() >= messageCount, CHECK_INTERVAL, time);
        return new MeasurementResult(Math.max(1, committedCount.sum() - before), meter.read());
      }
    };
  }

  private ConsumerStarter inboxReader(
      InboxBatchHandler work, BiFunction<ConsumerBuilder, BatchHandler, ReliableConsumer> start) {
    return group -> {
      JdbcInbox inbox = JdbcInbox.in(database.dataSource(), group).purgeByHand().open();
      BatchHandler handler = inbox.batchHandler(work);
      ReliableConsumer consumer =
          start.apply(
              kafka.bowline.consumer(topic, group).concurrency(THREADS),
              batch -> {
                handler.handle(batch);
                committedCount.add(batch.size());
              });
      return () -> {
        // Without a pause, closing would first handle all fetched messages.
        consumer.pause();
        consumer.close();
        inbox.close();
        if (inbox.duplicates() > 0) {
          throw new IllegalStateException("Duplicates were counted as effects");
        }
      };
    };
  }

  private void applyInSeparateTransactions(Map<String, Long> numbers) throws SQLException {
    for (long number : numbers.values()) {
      tables.deductInTransaction(number);
      committedCount.increment();
    }
  }

  private void applyDeduplicatedBatch(Map<String, Long> numbers) throws SQLException {
    try (Connection connection = database.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      List<Long> fresh = new ArrayList<>();
      try (PreparedStatement mark = connection.prepareStatement(INSERT_SEEN_IDS_SQL)) {
        mark.setArray(1, connection.createArrayOf("text", numbers.keySet().toArray()));
        try (ResultSet ids = mark.executeQuery()) {
          while (ids.next()) {
            fresh.add(numbers.get(ids.getString(1)));
          }
        }
      }
      tables.deductAll(connection, fresh);
      connection.commit();
    }
    committedCount.add(numbers.size());
  }

  /** A thread for each partition, which commits its offset after each poll. */
  private ConsumerStarter plainClientReader(PolledBatchHandler work) {
    return group -> {
      AtomicBoolean closed = new AtomicBoolean();
      ExecutorService threads = Executors.newFixedThreadPool(THREADS);
      List<Future<?>> readers = new ArrayList<>();
      for (int lane = 0; lane < THREADS; lane++) {
        TopicPartition partition = new TopicPartition(topic, lane);
        readers.add(threads.submit(() -> pollUntilClosed(partition, group, work, closed)));
      }
      threads.shutdown();
      return () -> {
        closed.set(true);
        for (Future<?> reader : readers) {
          reader.get();
        }
      };
    };
  }

  private boolean pollUntilClosed(
      TopicPartition partition, String group, PolledBatchHandler work, AtomicBoolean closed)
      throws SQLException {
    try (KafkaConsumer<String, byte[]> consumer = kafka.openPlainConsumer(group)) {
      consumer.assign(List.of(partition));
      while (!closed.get()) {
        Map<String, Long> numbers = new LinkedHashMap<>();
        consumer
            .poll(POLL_WAIT)
            .forEach(record ->
                numbers.put(
                    partition + "-" + record.offset(),
                    Long.valueOf(Objects.requireNonNull(record.key()))));
        if (!numbers.isEmpty()) {
          work.apply(numbers);
          consumer.commitSync();
        }
      }
      return true;
    }
  }

  @Override
  public void close() {
    database.close();
    kafka.close();
  }
}
