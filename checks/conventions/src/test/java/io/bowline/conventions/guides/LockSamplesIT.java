// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.lock.FencedOff;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** The two races in which a holder that reads before it passes the fence loses an update. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class LockSamplesIT {
  @AutoClose private final HikariDataSource pool;

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final SampleDatabase.Kind kind;
  private final JdbcTemplate sql;

  LockSamplesIT(SampleDatabase.Kind kind) throws SQLException {
    this.kind = kind;
    pool = SampleDatabase.create(kind).openPool(5);
    sql = new JdbcTemplate(pool);
  }

  @Test
  void theNextHolderSeesWhatIsCommittedAfterTheLockWasReleased() throws Exception {
    try (LockSamples samples = new LockSamples(pool, pool, () -> {});
        Connection first = pool.getConnection();
        Connection second = pool.getConnection()) {
      first.setAutoCommit(false);
      second.setAutoCommit(false);
      samples.addInTransaction(first);
      Future<?> next =
          threads.submit(() -> {
            samples.addInTransaction(second);
            second.commit();
            return null;
          });
      Patience.until("the next holder waits at the fence", this::isFenceBeingPassed);
      first.commit();
      next.get();
    }

    assertEquals(2, SampleDatabase.readBalance(sql, "anna"));
  }

  private boolean isFenceBeingPassed() {
    String query =
        kind == SampleDatabase.Kind.POSTGRESQL
            ? "select query from pg_stat_activity where wait_event_type = 'Lock'"
            : "select info from information_schema.processlist where db = database()";
    return sql.queryForList(query).toString().contains("bowline_fence");
  }

  @Test
  void aHolderWhoseLeaseHasEndedIsRefusedOnceTheNextHasRead() throws Exception {
    PausedAfterRead firstPause = new PausedAfterRead();
    PausedAfterRead secondPause = new PausedAfterRead();
    try (LockSamples first = new LockSamples(pool, pool, firstPause);
        LockSamples second = new LockSamples(pool, pool, secondPause)) {
      Future<?> late = startAndAwaitRead(first, firstPause);
      sql.update("update bowline_lock set owner = '', free_at = 0");
      Future<?> next = startAndAwaitRead(second, secondPause);

      firstPause.resumed.release();
      Throwable refusal = assertThrows(ExecutionException.class, late::get).getCause();
      secondPause.resumed.release();
      next.get();

      assertTrue(
          assertInstanceOf(FencedOff.class, refusal).toString().contains("take the lock again"));
      first.addOutsideTransaction();
    }

    assertEquals(2, SampleDatabase.readBalance(sql, "anna"));
  }

  private Future<?> startAndAwaitRead(LockSamples samples, PausedAfterRead pause) {
    Future<?> addition =
        threads.submit(() -> {
          samples.addOutsideTransaction();
          return null;
        });
    Patience.until("it has read", pause.resumed::hasQueuedThreads, () -> addition);
    return addition;
  }

  private static final class PausedAfterRead implements Runnable {
    final Semaphore resumed = new Semaphore(0);

    @Override
    public void run() {
      resumed.acquireUninterruptibly();
      resumed.release();
    }
  }
}
