// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads give single messages to a durable producer, which forwards them to Kafka. */
final class DurableProducerScenario implements BenchmarkScenario {
  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final int threads;

  DurableProducerScenario(int threads) {
    this.threads = threads;
  }

  @Override
  public String title() {
    return "A durable producer, 200 B, " + (threads == 1 ? "one thread" : threads + " threads");
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    String bare = "bare H2, no relay";
    return List.of(
        NamedContestant.baseline(bare, this::measureBareH2),
        new NamedContestant<>("Bowline", bare, time -> measureProducer(true, time)),
        new NamedContestant<>("Bowline, not forced", bare, time -> measureProducer(false, time)));
  }

  private MeasurementResult measureProducer(boolean forced, Duration time) throws Exception {
    String topic = kafka.replaceTopic(OutboxFixture.LANES);
    try (var producer = new DurableSender(topic, forced, () -> Optional.of(kafka.address))) {
      AtomicInteger sent = new AtomicInteger();
      long end = System.nanoTime() + time.toNanos();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      Callable<Boolean> sender =
          () -> {
            do {
              producer.send(OutboxBenchmarkMessages.key(sent.getAndIncrement()));
            } while (System.nanoTime() - end < 0);
            return true;
          };
      ExecutorService senders = Executors.newFixedThreadPool(threads);
      try {
        for (Future<Boolean> result : senders.invokeAll(Collections.nCopies(threads, sender))) {
          result.get();
        }
        producer.awaitDrained();
        return new MeasurementResult(sent.get(), meter.read());
      } finally {
        senders.shutdown();
      }
    }
  }

  /** The upper limit: one thread inserts a row for each sender, commits, and waits for the disk. */
  private MeasurementResult measureBareH2(Duration time) throws Exception {
    Path folder = Files.createTempDirectory("durable");
    try (Connection connection =
            DriverManager.getConnection(
                "jdbc:h2:async:" + folder.resolve("bare") + ";WRITE_DELAY=0;MAX_COMPACT_TIME=0");
        Statement statement = connection.createStatement()) {
      statement.execute("create table message (id bigint primary key, body varbinary)");
      connection.setAutoCommit(false);
      long end = System.nanoTime() + time.toNanos();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      int rows = 0;
      try (PreparedStatement insert =
          connection.prepareStatement("insert into message values (?, ?)")) {
        do {
          for (int i = 0; i < threads; i++) {
            insert.setLong(1, rows++);
            insert.setBytes(2, DurableSender.newBody());
            insert.executeUpdate();
          }
          connection.commit();
          statement.execute("checkpoint sync");
        } while (System.nanoTime() - end < 0);
      }
      return new MeasurementResult(rows, meter.read());
    } finally {
      Files.deleteIfExists(folder.resolve("bare.mv.db"));
      Files.delete(folder);
    }
  }

  @Override
  public void close() {
    kafka.close();
  }
}
