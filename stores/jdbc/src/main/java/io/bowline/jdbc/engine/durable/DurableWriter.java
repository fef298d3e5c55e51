// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.Threads;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes messages into the file of a durable producer, on a thread that is never interrupted: H2
 * does not support file access in interrupted threads. Messages that are sent during a write are
 * committed together by the next one. Between writes, the thread compacts the file. Thread-safe.
 */
public final class DurableWriter implements AutoCloseable {
  /** The most messages of calls that share a commit. A larger call is committed alone. */
  private static final int MAX_GROUP_MESSAGES = 1_000;

  /** The most bytes in the bodies of calls that share a commit. */
  private static final int MAX_GROUP_BYTES = 1 << 20;

  /** The longest wait after a commit for its callers to send again: 1 ms. */
  private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final H2FileDataSource file;
  private final FileCompactor compactor;
  private final JdbcOutbox outbox;
  private final boolean syncsToDisk;
  private final LinkedBlockingDeque<WriteRequest> pendingWrites = new LinkedBlockingDeque<>();
  private final CompletableFuture<Void> writerTask;
  private boolean closed;

  /** How many calls were in the last commit or waited for it. Only the writing thread uses it. */
  private int concurrentCalls;

  /**
   * The messages of one call, and their ids once they are written.
   *
   * @param stopsWriter whether the thread ends after it
   */
  private record WriteRequest(
      List<Message> messages, CompletableFuture<List<String>> writtenIds, boolean stopsWriter) {
    long bodyBytes() {
      return messages.stream().mapToLong(message -> message.body().length).sum();
    }
  }

  public DurableWriter(H2FileDataSource file, JdbcOutbox outbox, boolean syncsToDisk) {
    this.file = file;
    this.compactor = new FileCompactor(file);
    this.outbox = outbox;
    this.syncsToDisk = syncsToDisk;
    if (syncsToDisk) {
      file.shortenRetention();
    } else {
      file.stopForcing();
    }
    this.writerTask =
        CompletableFuture.runAsync(
            this::runWriteLoop, task -> Threads.start("bowline-durable-writer", task));
  }

  /**
   * Stores all messages or none, and returns their ids. If the caller is interrupted, it still
   * waits for the write, and keeps its interrupt flag.
   */
  public List<String> storeAndAwaitWrite(List<Message> messages) {
    // An invalid message would fail its whole group, whose calls are then committed one by one.
    messages.forEach(message -> OutboxMessages.requireStorable(outbox.name(), message));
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
    long lingerEndNanos = System.nanoTime();
    while (true) {
      WriteRequest first = pollCall(compactor.nanosUntilDue());
      if (first != null) {
        if (first.stopsWriter) {
          return;
        }
        List<WriteRequest> group = takeGroup(first, lingerEndNanos);
        long begun = System.nanoTime();
        writeGroup(group);
        long ended = System.nanoTime();
        lingerEndNanos = ended + Math.min(MAX_LINGER_NANOS, (ended - begun) / 2);
      }
      compactor.compactIfDue();
    }
  }

  private @Nullable WriteRequest pollCall(long timeoutNanos) {
    try {
      return pendingWrites.poll(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      return null;
    }
  }

  /**
   * Takes the calls that fit into one commit with the first. It waits briefly for the callers of
   * the last commit, since busy threads would otherwise form two groups that alternate.
   */
  private List<WriteRequest> takeGroup(WriteRequest first, long lingerEndNanos) {
    List<WriteRequest> group = new ArrayList<>(List.of(first));
    long messages = first.messages.size();
    long bytes = first.bodyBytes();
    while (true) {
      WriteRequest next =
          pollCall(group.size() < concurrentCalls ? lingerEndNanos - System.nanoTime() : 0);
      if (next == null) {
        return group;
      }
      messages += next.messages.size();
      bytes += next.bodyBytes();
      if (next.stopsWriter || messages > MAX_GROUP_MESSAGES || bytes > MAX_GROUP_BYTES) {
        pendingWrites.addFirst(next);
        return group;
      }
      group.add(next);
    }
  }

  /** Commits calls together. If their append fails, each call gets a transaction of its own. */
  private void writeGroup(List<WriteRequest> group) {
    boolean connected = false;
    try (Connection connection = file.getConnection()) {
      connected = true;
      commitAndComplete(connection, group, appendOrRollBack(connection, group));
    } catch (SQLException | RuntimeException | Error failure) {
      for (WriteRequest call : group) {
        if (connected && group.size() > 1 && !call.writtenIds.isDone()) {
          writeGroup(List.of(call));
        } else {
          call.writtenIds.completeExceptionally(
              failure instanceof SQLException
                  ? storeFailure(call.messages, failure, false)
                  : failure);
        }
      }
    }
  }

  private List<String> appendOrRollBack(Connection connection, List<WriteRequest> group)
      throws SQLException {
    connection.setAutoCommit(false);
    try {
      return outbox.append(
          connection, group.stream().flatMap(call -> call.messages.stream()).toList());
    } catch (SQLException | RuntimeException | Error failure) {
      try {
        connection.rollback();
        connection.setAutoCommit(true);
      } catch (SQLException alsoFailed) {
        failure.addSuppressed(alsoFailed); // the data source discards such a connection
      }
      throw failure;
    }
  }

  /** Gives each call its result. A failed commit is not repeated, since it may be in the file. */
  private void commitAndComplete(
      Connection connection, List<WriteRequest> group, List<String> ids) {
    try {
      connection.commit();
      connection.setAutoCommit(true);
      file.checkpoint(connection, syncsToDisk);
      concurrentCalls = group.size() + pendingWrites.size();
      int from = 0;
      for (WriteRequest call : group) {
        call.writtenIds.complete(List.copyOf(ids.subList(from, from + call.messages.size())));
        from += call.messages.size();
      }
    } catch (SQLException | RuntimeException | Error failure) {
      group.forEach(call ->
          call.writtenIds.completeExceptionally(storeFailure(call.messages, failure, true)));
    }
    outbox.wake();
  }

  private JdbcStoreException storeFailure(
      List<Message> messages, Throwable cause, boolean isOutcomeUnknown) {
    return new JdbcStoreException(
        "Storing %d messages in %s.mv.db %s: is there room on the disk, and is the file intact? H2 says: %s"
            .formatted(
                messages.size(),
                file.path(),
                isOutcomeUnknown ? "may have failed" : "failed, and none was stored",
                H2FileDataSource.describeFailure(cause)),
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
