// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.Threads;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.OutboxTransactionRunner;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.message.Message;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Writes messages into the file of a durable producer, on a thread that is never interrupted: H2
 * does not support file access in interrupted threads. Messages that are sent during a write are
 * written together by the next one. Thread-safe.
 */
public final class DurableWriter implements AutoCloseable {
  private final H2FileDataSource file;
  private final JdbcTransactionRunner transactions;
  private final JdbcOutbox outbox;
  private final boolean syncsToDisk;
  private final LinkedBlockingQueue<WriteRequest> pendingWrites = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> writerTask;
  private boolean closed;

  /**
   * The messages of one call, and their ids once they are written.
   *
   * @param stopsWriter whether the thread ends after it
   */
  private record WriteRequest(
      List<Message> messages, CompletableFuture<List<String>> writtenIds, boolean stopsWriter) {}

  public DurableWriter(H2FileDataSource file, JdbcOutbox outbox, boolean syncsToDisk) {
    this.file = file;
    this.transactions = new JdbcTransactionRunner(file);
    this.outbox = outbox;
    this.syncsToDisk = syncsToDisk;
    this.writerTask =
        CompletableFuture.runAsync(
            this::runWriteLoop, task -> Threads.start("bowline-durable-writer", task));
  }

  /**
   * Stores all messages or none, and returns their ids. If the caller is interrupted, it still
   * waits for the write, and keeps its interrupt flag.
   */
  public List<String> storeAndAwaitWrite(List<Message> messages) {
    WriteRequest storing = new WriteRequest(messages, new CompletableFuture<>(), false);
    synchronized (this) {
      if (closed) {
        throw storeFailure(messages, new SQLException("The producer is closed", "08003"), false);
      }
      pendingWrites.add(storing);
    }
    try {
      return storing.writtenIds.join(); // an interrupt does not end the wait
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof RuntimeException why) {
        throw why;
      }
      throw new IllegalStateException("Storing messages failed", failure.getCause());
    }
  }

  private void runWriteLoop() {
    List<WriteRequest> together = new ArrayList<>();
    while (together.stream().noneMatch(WriteRequest::stopsWriter)) {
      together.clear();
      try {
        together.add(pendingWrites.take());
      } catch (InterruptedException never) {
        continue;
      }
      pendingWrites.drainTo(together);
      writeBatch(together.stream().filter(one -> !one.stopsWriter).toList());
    }
  }

  private void writeBatch(List<WriteRequest> batch) {
    List<Runnable> committed = new ArrayList<>();
    for (WriteRequest one : batch) {
      try {
        List<String> ids = appendAndCommit(one.messages);
        committed.add(() -> one.writtenIds.complete(ids));
      } catch (RuntimeException | Error failure) {
        one.writtenIds.completeExceptionally(failure);
      }
    }
    if (committed.isEmpty()) {
      return;
    }
    try {
      file.checkpoint(syncsToDisk);
      committed.forEach(Runnable::run);
    } catch (SQLException | RuntimeException | Error failure) {
      batch.forEach(
          one -> one.writtenIds.completeExceptionally(storeFailure(one.messages, failure, true)));
    }
    outbox.wake();
  }

  private List<String> appendAndCommit(List<Message> messages) {
    try {
      return OutboxTransactionRunner.runWithRetries(
          transactions, connection -> outbox.append(connection, messages));
    } catch (SQLException failure) {
      throw storeFailure(messages, failure, false);
    } catch (RuntimeException failure) {
      throw failure;
    } catch (Exception other) {
      throw new IllegalStateException("An append threw an undeclared exception", other);
    }
  }

  private JdbcStoreException storeFailure(
      List<Message> messages, Throwable cause, boolean isOutcomeUnknown) {
    return new JdbcStoreException(
        "Storing %d messages in %s.mv.db %s: is there room on the disk, and is the file intact? H2 says: %s"
            .formatted(
                messages.size(),
                file.path(),
                isOutcomeUnknown ? "may have failed" : "failed, and none was stored",
                cause.getMessage()),
        cause,
        isOutcomeUnknown);
  }

  /** Writes what was accepted before, and ends the thread. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      pendingWrites.add(new WriteRequest(List.of(), new CompletableFuture<>(), true));
    }
    try {
      writerTask.join();
    } catch (CompletionException failure) {
      throw new IllegalStateException("Writing to " + file.path() + " ended", failure.getCause());
    }
  }
}
