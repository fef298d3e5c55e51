// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys to which a sender has appended, so that its direct sends can wait for those messages.
 * Keys share a fixed number of slots, which only decide whether the database is asked. Thread-safe.
 */
public final class AppendedKeys {
  private static final Logger log = LoggerFactory.getLogger(AppendedKeys.class);

  private static final Duration CHECK_DELAY = Duration.ofSeconds(2);
  private static final int SLOTS = 16_384;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** How much later than a row behind it the first row may have got its time. */
  private static final Duration CLOCK_MARGIN = Duration.ofSeconds(1);

  /** Parked rows have negative lanes. */
  private static final String ROWS_OF_KEY =
      " from bowline_outbox where outbox = ? and (lane = ? or lane < 0) and line_key = ?";

  private final JdbcTransactionRunner transactions;
  private final String outbox;
  private final AtomicBoolean isCheckScheduled = new AtomicBoolean();
  private final long createdNanos = System.nanoTime();
  private final AtomicLongArray lastCommitBySlot = new AtomicLongArray(SLOTS);

  /** All that was committed up to this time has left the outbox. */
  private final AtomicLong sentUpTo = new AtomicLong();

  public AppendedKeys(DataSource database, String outbox) {
    this.transactions = new JdbcTransactionRunner(database);
    this.outbox = outbox;
  }

  public static int slotOf(Message message) {
    return Math.floorMod(Objects.hash(message.topic(), message.key()), SLOTS);
  }

  private long nowNanos() {
    return System.nanoTime() - createdNanos;
  }

  /** Call it after the commit of an append. */
  public void recordCommit(int slot) {
    lastCommitBySlot.accumulateAndGet(slot, nowNanos(), Math::max);
    if (isCheckScheduled.compareAndSet(false, true)) {
      Threads.start("bowline-outbox-order-" + outbox, this::advanceAfterDelay);
    }
  }

  /** Without this, a direct send would need the database long after the last append. */
  private void advanceAfterDelay() {
    try {
      Threads.pause(Machine.REAL, CHECK_DELAY);
      isCheckScheduled.set(false);
      transactions.run("Finding the first row of outbox " + outbox, this::advanceSentUpTo);
    } catch (InterruptedException | RuntimeException failure) {
      log.debug("It is unknown which messages have left outbox {}", outbox, failure);
    }
  }

  /** Whether the outbox may still have an appended message of this message's key. */
  public boolean mayHaveEarlierMessages(Message message) {
    return message.key().isPresent() && lastCommitBySlot.get(slotOf(message)) > sentUpTo.get();
  }

  /**
   * Waits until the messages that the outbox has now for this message's key have left it. The
   * queries have their own thread, since the wait for a connection can exceed the timeout.
   */
  public void awaitEarlierMessages(Message message, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!mayHaveEarlierMessages(message)) {
      return;
    }
    CompletableFuture<Void> sent = new CompletableFuture<>();
    Threads.start("bowline-outbox-order-" + outbox, () -> pollUntilSent(message, sent));
    try {
      sent.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } finally {
      sent.cancel(false);
    }
  }

  private void pollUntilSent(Message message, CompletableFuture<Void> sent) {
    String operation = "Finding the messages of a key in outbox " + outbox;
    try {
      long lastId =
          transactions.run(
              operation,
              transaction -> {
                advanceSentUpTo(transaction);
                return findRow(transaction, "max", message);
              });
      for (long firstId = lastId; firstId != 0 && firstId <= lastId && !sent.isDone(); ) {
        Threads.pause(Machine.REAL, POLL_INTERVAL);
        firstId = transactions.run(operation, transaction -> findRow(transaction, "min", message));
      }
      sent.complete(null);
    } catch (InterruptedException | RuntimeException failure) {
      sent.completeExceptionally(failure);
    }
  }

  /** Returns 0 if the key has no row. */
  private long findRow(Transaction transaction, String minOrMax, Message message)
      throws SQLException {
    return transaction.queryLong(
        "select coalesce(" + minOrMax + "(id), 0)" + ROWS_OF_KEY,
        outbox,
        OutboxMessages.lane(message),
        OutboxMessages.keyDigest(message));
  }

  private long advanceSentUpTo(Transaction transaction) throws SQLException {
    long beganNanos = nowNanos();
    String firstRow = "select %s - appended_at from bowline_outbox where outbox = ? order by id";
    Duration ageOfFirstRow =
        transaction
            .queryFirst(
                transaction
                    .dialect()
                    .withLimit(firstRow.formatted(transaction.dialect().nowMillisSql()), "1"),
                row -> Duration.ofMillis(Math.max(0, row.getLong(1))).plus(CLOCK_MARGIN),
                outbox)
            .orElse(Duration.ZERO);
    return sentUpTo.accumulateAndGet(beganNanos - ageOfFirstRow.toNanos(), Math::max);
  }
}
