// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.durable.FileSnapshot.Search;
import io.bowline.jdbc.engine.durable.WaitingRowScanner.WaitingRow;
import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the readable messages of a damaged file into a new one. Not thread-safe. */
public final class FileSalvager {
  private static final Logger log = LoggerFactory.getLogger(DurableProducer.class);

  private static final int MAX_BATCH_MESSAGES = 1_000;
  private static final int MAX_BATCH_BYTES = 1 << 20;

  /** How far it goes back for a readable commit. Each attempt searches the whole file. */
  private static final int MAX_SKIPPED_COMMITS = 64;

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final List<WaitingRow> batch = new ArrayList<>();
  private long batchBytes;
  private long copied;

  private FileSalvager(H2FileDataSource target, String outboxName) {
    this.transactions = new JdbcTransactionRunner(target);
    this.outboxName = outboxName;
  }

  /** Returns how many messages it copied. Both paths are given without {@code .mv.db}. */
  public static long salvage(Path damagedPath, Path newPath, String outboxName) {
    Path damaged = Path.of(damagedPath + ".mv.db").toAbsolutePath();
    if (!Files.isRegularFile(damaged) || Files.exists(Path.of(newPath + ".mv.db"))) {
      throw new IllegalArgumentException(
          "Nothing was salvaged: the file %s must exist, and %s.mv.db must not"
              .formatted(damaged, newPath));
    }
    if (H2FileDataSource.isOpen(damagedPath)) {
      throw new IllegalStateException(
          "Nothing was salvaged: the file " + damaged + " is open. Close its producer first");
    }
    H2FileDataSource target = new H2FileDataSource(newPath, H2FileDataSource.DRIVER_CLASS_NAME);
    try (target;
        FileSnapshot snapshot = openReadableCommit(damaged)) {
      JdbcSchema.of(target).create();
      FileSalvager salvager = new FileSalvager(target, outboxName);
      WaitingRowScanner scanner = new WaitingRowScanner(snapshot);
      scanner.scan(salvager::add);
      salvager.writeBatch();
      log.warn(
          "Copied {} of the {} messages that waited in {} at its commit {} to {}.mv.db. The others,"
              + " and those of any later commit, are lost",
          salvager.copied,
          scanner.rows(),
          damaged,
          snapshot.commit(),
          newPath);
      return salvager.copied;
    } catch (RuntimeException failure) {
      throw new JdbcStoreException(
          "Salvaging %s failed, and left it unchanged: %s. Delete %s.mv.db before another attempt"
              .formatted(damaged, H2FileDataSource.describeFailure(failure), newPath),
          failure,
          false);
    }
  }

  /**
   * Opens the newest commit in which the table can be found. An earlier one without rows would only
   * suggest that nothing waited.
   */
  private static FileSnapshot openReadableCommit(Path file) {
    for (int skipped = 0; ; skipped++) {
      FileSnapshot snapshot = null;
      try {
        snapshot = new FileSnapshot(file, Search.NEWEST, skipped);
        WaitingRowScanner scanner = new WaitingRowScanner(snapshot);
        scanner.scan(_ -> {});
        if (skipped == 0 || scanner.rows() > 0) {
          return snapshot;
        }
        snapshot.close();
        break;
      } catch (RuntimeException | AssertionError failure) {
        if (snapshot != null) {
          snapshot.close();
        }
        if (skipped == MAX_SKIPPED_COMMITS || FileDamageDetector.isCausedByMachine(failure)) {
          throw failure;
        }
      }
    }
    throw new IllegalStateException(
        "Its last commits are unreadable, and the one before them has no messages");
  }

  private void add(WaitingRow row) {
    batch.add(row);
    batchBytes += row.message().body().length;
    if (batch.size() == MAX_BATCH_MESSAGES || batchBytes >= MAX_BATCH_BYTES) {
      writeBatch();
    }
  }

  private void writeBatch() {
    copied +=
        transactions.run(
            "Storing salvaged messages",
            transaction -> {
              OutboxRowInserter inserter = new OutboxRowInserter(transaction, outboxName);
              for (WaitingRow row : batch) {
                inserter.insertWithNumber(row.message(), row.keyNumber());
              }
              return batch.size();
            });
    batch.clear();
    batchBytes = 0;
  }
}
