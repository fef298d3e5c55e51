// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/** An outbox table with one poller, which keeps no order after a failure. */
class HandWrittenOrders implements Orders, AutoCloseable {
  private static final int BATCH = 500;
  private static final int PAUSE_MILLIS = 40;
  private static final String TAKE =
      "delete from unsent where id in (select id from unsent order by id limit "
          + BATCH
          + " for update skip locked) returning key_name, body";

  private final JdbcTemplate jdbc;
  private final JsonMapper json;
  private final KafkaAnnouncements kafka;
  private final TransactionTemplate transactions;
  private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> polling;

  HandWrittenOrders(
      JdbcTemplate jdbc,
      JsonMapper json,
      KafkaAnnouncements kafka,
      TransactionTemplate transactions) {
    this.jdbc = jdbc;
    this.json = json;
    this.kafka = kafka;
    this.transactions = transactions;
    polling = poller.scheduleWithFixedDelay(this::drain, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    order.insert(jdbc);
    jdbc.update(
        "insert into unsent (key_name, body) values (?, ?)",
        order.customer(),
        json.writeValueAsBytes(order));
  }

  private void drain() {
    int sent = BATCH;
    while (sent == BATCH) {
      sent = Objects.requireNonNull(transactions.execute(status -> sendBatch()));
    }
  }

  private int sendBatch() {
    List<CompletableFuture<?>> sends =
        jdbc.query(TAKE, (row, at) -> kafka.send(row.getString(1), row.getBytes(2)));
    sends.forEach(CompletableFuture::join);
    return sends.size();
  }

  @Override
  public void close() {
    polling.cancel(false);
    poller.shutdown();
  }
}
