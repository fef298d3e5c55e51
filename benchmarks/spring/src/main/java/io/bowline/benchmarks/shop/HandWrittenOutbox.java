// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/**
 * An outbox table with a poller. Messages of a key can overtake each other: in concurrent
 * transactions, and with a second instance.
 */
final class HandWrittenOutbox implements AutoCloseable {
  private static final int BATCH_SIZE = 500;
  private static final int POLL_INTERVAL_MILLIS = 40;
  private static final String APPEND_SQL = "insert into unsent (key_name, body) values (?, ?)";
  private static final String TAKE_BATCH_SQL =
      "delete from unsent where id in (select id from unsent order by id limit "
          + BATCH_SIZE
          + " for update skip locked) returning key_name, body";

  /** Locks nothing, since at REPEATABLE READ a lock of the table's end would hold up appends. */
  private static final String READ_BATCH_SQL =
      "select id, key_name, body from unsent order by id limit " + BATCH_SIZE;

  private final boolean onMariaDb;
  private final JdbcTemplate jdbc;
  private final JsonMapper json;
  private final SpringKafkaOrderSender kafka;
  private final TransactionTemplate transactions;
  private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> pollTask;

  HandWrittenOutbox(
      JdbcTemplate jdbc,
      JsonMapper json,
      SpringKafkaOrderSender kafka,
      TransactionTemplate transactions,
      @Value("${shop.mariadb}") boolean onMariaDb) {
    this.onMariaDb = onMariaDb;
    this.jdbc = jdbc;
    this.json = json;
    this.kafka = kafka;
    this.transactions = transactions;
    pollTask =
        poller.scheduleWithFixedDelay(
            this::drainOutbox, 0, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Inserts the order's message in the current transaction. */
  void append(PlacedOrder order) {
    jdbc.update(APPEND_SQL, order.customer(), json.writeValueAsBytes(order));
  }

  private void drainOutbox() {
    int sent = BATCH_SIZE;
    while (sent == BATCH_SIZE) {
      sent =
          Objects.requireNonNull(
              transactions.execute(_ -> onMariaDb ? sendBatchOfMariaDb() : sendBatch()));
    }
  }

  private int sendBatch() {
    List<CompletableFuture<?>> sends =
        jdbc.query(TAKE_BATCH_SQL, (row, _) -> kafka.send(row.getString(1), row.getBytes(2)));
    sends.forEach(CompletableFuture::join);
    return sends.size();
  }

  private int sendBatchOfMariaDb() {
    List<Object[]> ids = new ArrayList<>();
    jdbc.query(
            READ_BATCH_SQL,
            (row, _) -> {
              ids.add(new Object[] {row.getLong(1)});
              return kafka.send(row.getString(2), row.getBytes(3));
            })
        .forEach(CompletableFuture::join);
    if (!ids.isEmpty()) {
      jdbc.batchUpdate("delete from unsent where id = ?", ids);
    }
    return ids.size();
  }

  @Override
  public void close() {
    pollTask.cancel(false);
    poller.shutdown();
  }
}
