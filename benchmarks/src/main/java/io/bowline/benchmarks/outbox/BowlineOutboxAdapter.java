// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** One relay of Bowline with default settings. */
final class BowlineOutboxAdapter implements OutboxUnderTest {
  private static final int APPENDS_PER_TRANSACTION = 500;
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final String ANY_PENDING_ROW_SQL = "select 1 from bowline_outbox limit 1";

  private final OutboxFixture fixture;
  private final String topic;
  private final int keyCount;
  private final Bowline bowline;
  private final JdbcOutbox outbox;
  private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
  private @Nullable OutboxRelay relay;

  BowlineOutboxAdapter(OutboxFixture fixture, DelayedConnections route, String topic, int keyCount)
      throws SQLException {
    this.fixture = fixture;
    this.topic = topic;
    this.keyCount = keyCount;
    fixture.database.execute("truncate bowline_outbox");
    outbox = JdbcOutbox.in(route.pool, topic);
    // Each turn has a new topic, and a connection gives large batches only to its first 32
    // partitions.
    bowline = route.connect();
  }

  @Override
  public void fill(int messages) throws Exception {
    JdbcOutbox near = JdbcOutbox.in(fixture.database.dataSource(), outbox.name());
    // Creates the outbox lanes before the measurement.
    near.beat("earlier", Duration.ofSeconds(1));
    near.leave("earlier");
    for (int from = 0; from < messages; from += APPENDS_PER_TRANSACTION) {
      List<Message> some = new ArrayList<>();
      for (int number = from;
          number < Math.min(messages, from + APPENDS_PER_TRANSACTION);
          number++) {
        some.add(
            OutboxBenchmarkMessages.message(topic, number)
                .key(OutboxBenchmarkMessages.key(number, keyCount)));
      }
      near.inTransaction(connection -> near.append(connection, some));
    }
  }

  @Override
  public void drain(int messages) throws Exception {
    relay = OutboxRelay.of(outbox, bowline.producer(topic)).metrics(metrics).start();
    while (metrics.get("bowline.outbox.sent").counter().count() < messages) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
    while (fixture.database.queryNumber(ANY_PENDING_ROW_SQL) > 0) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
  }

  @Override
  public void close() {
    if (relay != null) {
      relay.close();
    }
    bowline.close();
  }
}
