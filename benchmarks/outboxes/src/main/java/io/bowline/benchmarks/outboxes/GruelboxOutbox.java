// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outboxes;

import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Persistor;
import com.gruelbox.transactionoutbox.Submitter;
import com.gruelbox.transactionoutbox.ThreadLocalContextTransactionManager;
import com.gruelbox.transactionoutbox.TransactionManager;
import com.gruelbox.transactionoutbox.TransactionOutbox;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The transaction outbox of gruelbox, flushed by 16 threads; this version keeps no order. */
public final class GruelboxOutbox implements AutoCloseable {
  private static final int THREADS = 16;
  private static final int SENDS_PER_TRANSACTION = 500;
  private static final int FLUSH_BATCH_SIZE = 4_096;
  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(30);
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final HikariDataSource pool;
  private final BlockingKafkaSender sender;
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final ThreadLocalContextTransactionManager transactions;
  private final TransactionOutbox outbox;
  private volatile boolean draining;

  /** Opens the outbox with the settings hosts, topic and database. */
  public GruelboxOutbox(Map<String, String> settings) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(settings.getOrDefault("database", ""));
    // The driver must be named, because this module has its own class loader.
    config.setDriverClassName("org.postgresql.Driver");
    config.setMaximumPoolSize(THREADS + 1);
    this.pool = new HikariDataSource(config);
    this.sender = new BlockingKafkaSender(settings);
    this.transactions = TransactionManager.fromDataSource(pool);
    Submitter pooled = Submitter.withExecutor(threads);
    this.outbox =
        TransactionOutbox.builder()
            .transactionManager(transactions)
            .persistor(Persistor.forDialect(Dialect.POSTGRESQL_9))
            .instantiator(Instantiator.using(type -> sender))
            .attemptFrequency(RETRY_INTERVAL)
            .flushBatchSize(FLUSH_BATCH_SIZE)
            .submitter(
                (entry, work) -> {
                  if (draining) {
                    pooled.submit(entry, work);
                  }
                })
            .build();
  }

  /** Schedules this many sends without starting them. */
  public void fill(int messages) throws SQLException {
    executeSql("truncate txno_outbox");
    for (int from = 0; from < messages; from += SENDS_PER_TRANSACTION) {
      int begin = from;
      int end = Math.min(messages, from + SENDS_PER_TRANSACTION);
      transactions.inTransaction(
          () -> {
            for (int number = begin; number < end; number++) {
              outbox.schedule(Sending.class).send(BlockingKafkaSender.key(number), sender.body());
            }
          });
    }
    // Makes all rows due.
    executeSql("update txno_outbox set nextattempttime = now() - interval '1 hour'");
  }

  /** Sends all messages, and returns when none is left. */
  public void drain(int messages) throws SQLException {
    draining = true;
    while (outbox.flush()) {
      Thread.onSpinWait();
    }
    while (sender.confirmedCount() < messages || hasPendingRows()) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
  }

  private boolean hasPendingRows() throws SQLException {
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement();
        var row = statement.executeQuery("select 1 from txno_outbox limit 1")) {
      return row.next();
    }
  }

  private void executeSql(String sql) throws SQLException {
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    sender.close();
    pool.close();
  }
}
