// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the space in a durable producer's file reusable, in short steps. Not thread-safe.
 *
 * <p>H2 writes each commit as a chunk of pages, and reuses a chunk only when its retention is over
 * and none of its pages is live. One key's counter can thus hold a chunk for ever. A step copies
 * such pages into an ordinary new commit. H2 puts that into the first gap that fits, and cuts off
 * the free end of the file.
 */
final class FileCompactor {
  private static final Logger log = LoggerFactory.getLogger(FileCompactor.class);

  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);

  /** A failed write makes H2 close the file, while smaller writes may still fit. */
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(30);

  /** Sends wait during a step, so steps take at most a fifth of the time. */
  private static final int PAUSE_PER_STEP_TIME = 4;

  static final long MIN_FILE_BYTES = 2 << 20;
  private static final int MIN_FILL_PERCENT = 50;

  /** Below this fill of all chunks, some are obsolete and wait to be freed. */
  private static final int OBSOLETE_CHUNKS_FILL_PERCENT = 40;

  /**
   * H2 counts compressed bytes, which say little about the work. So a step's size doubles while
   * copying takes less than half of this time, and is halved if it takes more than this.
   */
  private static final Duration MAX_COPY_TIME = Duration.ofMillis(300);

  private static final int MIN_STEP_BYTES = 64 << 10;

  /** H2 copies a chunk whole or not at all, so a step has to be able to hold a large one. */
  private static final int MAX_STEP_BYTES = 16 << 20;

  private static final int CLOSING_STEP_BYTES = 4 << 20;

  private static final String SELECT_FILL_RATES =
      "select setting_name, setting_value from information_schema.settings"
          + " where setting_name like 'info.%FILL_RATE%'";

  private final H2FileDataSource file;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private long nextStepNanos = System.nanoTime();
  private int stepBytes = MIN_STEP_BYTES;

  /**
   * How full the file is, in percent.
   *
   * @param ofFile the share of the file that chunks take
   * @param ofAllChunks the share of live pages in the chunks
   * @param ofOldChunks their share in the chunks that have any, and are old enough to be copied
   */
  private record FillRates(int ofFile, int ofAllChunks, int ofOldChunks) {
    boolean isSparse() {
      return Math.min(ofFile, ofOldChunks) < MIN_FILL_PERCENT;
    }
  }

  FileCompactor(H2FileDataSource file) {
    this.file = file;
  }

  long nanosUntilDue() {
    return nextStepNanos - System.nanoTime();
  }

  /** Runs a step if it is due. A failure is logged, and the step is repeated later. */
  void compactIfDue() {
    if (nanosUntilDue() > 0) {
      return;
    }
    long pauseNanos = MIN_PAUSE.toNanos();
    if (file.sizeBytes() >= MIN_FILE_BYTES) {
      try (Connection connection = file.getConnection()) {
        long begun = System.nanoTime();
        runStep(connection);
        pauseNanos = Math.max(pauseNanos, (System.nanoTime() - begun) * PAUSE_PER_STEP_TIME);
      } catch (SQLException | RuntimeException | Error failure) {
        pauseNanos = PAUSE_AFTER_FAILURE.toNanos();
        throttledLog.warn(
            "Compacting {}.mv.db failed, and is repeated in {} s: is there room on the disk? H2"
                + " says: {}",
            file.path(),
            PAUSE_AFTER_FAILURE.toSeconds(),
            H2FileDataSource.describeFailure(failure));
      }
    }
    nextStepNanos = System.nanoTime() + pauseNanos;
  }

  private void runStep(Connection connection) throws SQLException {
    H2Store store = file.store().orElse(null);
    if (store == null) {
      return;
    }
    FillRates fill = readFillRates(connection);
    boolean isSparse = fill.isSparse();
    long begun = System.nanoTime();
    long copyNanos = 0;
    if (isSparse && store.copyLivePages(stepBytes)) {
      log.debug("Compacting {}.mv.db at {}", file.path(), fill);
      file.checkpoint(connection, false);
      copyNanos = System.nanoTime() - begun;
      // Even if sends are not forced, the copies must be on disk before H2 overwrites old messages.
      file.checkpoint(connection, true);
      log.debug("Compacted {}.mv.db, which has {} bytes", file.path(), file.sizeBytes());
    } else if (fill.ofFile < MIN_FILL_PERCENT || fill.ofAllChunks < OBSOLETE_CHUNKS_FILL_PERCENT) {
      store.markChanged(); // H2 frees chunks only during a commit, and the producer may be idle
      file.checkpoint(connection, false);
    }
    if (!isSparse || copyNanos > MAX_COPY_TIME.toNanos()) {
      stepBytes = Math.max(MIN_STEP_BYTES, stepBytes / 2);
    } else if (copyNanos < MAX_COPY_TIME.toNanos() / 2) {
      stepBytes = Math.min(MAX_STEP_BYTES, stepBytes * 2);
    }
  }

  /**
   * Runs one large step in a file that is being closed, when no send waits for it. A short run has
   * time for only one of the small steps.
   */
  static void runClosingStep(Connection connection, H2Store store) throws SQLException {
    if (readFillRates(connection).isSparse() && store.copyLivePages(CLOSING_STEP_BYTES)) {
      JdbcCalls.execute(connection, "checkpoint sync");
    }
  }

  /** Reads the fill rates. One that this version of H2 does not report counts as 0. */
  private static FillRates readFillRates(Connection connection) throws SQLException {
    Map<String, Integer> rates = new HashMap<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(SELECT_FILL_RATES)) {
      while (rows.next()) {
        rates.put(rows.getString(1), rows.getInt(2));
      }
    }
    return new FillRates(
        rates.getOrDefault("info.FILL_RATE", 0),
        rates.getOrDefault("info.CHUNKS_FILL_RATE", 0),
        rates.getOrDefault("info.CHUNKS_FILL_RATE_RW", 0));
  }
}
