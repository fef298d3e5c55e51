// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcSentLog;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The purges that belong to no consumer or relay show a backlog in their metrics. */
final class PurgeLagTest {
  private static final int ROWS = 2_000;

  private final DataSource database = TestDatabases.H2.empty();
  private final MeterRegistry meters = new SimpleMeterRegistry();

  PurgeLagTest() throws SQLException {
    JdbcSchema.of(database).create();
  }

  @Test
  void locksReportTheirLag() {
    JdbcLockLeases locks = JdbcLockLeases.in(database, "beans");
    locks.bindTo(meters);
    new JdbcTransactionRunner(database)
        .run(
            "A test",
            t ->
                t.update(
                    "insert into bowline_lock select secure_rand(16), '', '', 1, x"
                        + " from system_range(1, ?)",
                    ROWS));
    assertLagsWhenStopped(
        meters.get("bowline.lock.purge.lag").tag("realm", "beans").gauge(),
        "bowline_lock",
        "lock_key",
        "free_at = " + ROWS,
        () -> locks.take("anna", "one", Duration.ofHours(1)));
  }

  @Test
  void aProducerReportsTheLagOfItsSentLog() {
    SentChain chain = new SentChain("beans", 0, "shop", 1);
    JdbcSentLog.in(database)
        .add(
            LongStream.rangeClosed(1, ROWS)
                .mapToObj(number -> new SentMark(chain, number, Instant.ofEpochSecond(number)))
                .toList());
    JdbcSentLog log = JdbcSentLog.in(database);
    try (Bowline bowline = Bowline.at("memory://" + UUID.randomUUID()).metrics(meters).connect()) {
      var _ = bowline.producer("shop").sentLog(log, Duration.ofHours(1)).open();
      assertLagsWhenStopped(
          meters.get("bowline.producer.purge.lag").gauge(),
          "bowline_sent_mark",
          "chain_key, marked",
          "last_number = " + (ROWS - 10),
          () -> log.add(List.of(new SentMark(chain, ROWS + 1, Instant.now()))));
    }
  }

  /** A foreign key refuses the deletion of one row, so the purge stops before its last page. */
  private void assertLagsWhenStopped(
      Gauge lag, String table, String key, String row, Runnable use) {
    assertEquals("seconds", lag.getId().getBaseUnit());
    assertEquals(0, lag.value());
    run("create table pinned as select %s from %s where %s".formatted(key, table, row));
    run("alter table pinned add foreign key (%1$s) references %2$s (%1$s)".formatted(key, table));
    for (int i = 0; i < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; i++) {
      use.run();
    }
    Patience.until("it is behind", () -> lag.value() > 0);
  }

  private void run(String sql) {
    new JdbcTransactionRunner(database).run("A test", transaction -> transaction.update(sql));
  }
}
