// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.inbox.engine.HandlerBacklog;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex;
import io.bowline.message.Received;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the messages of a backlog in the inbox, many in one query. The answer only lets a
 * handler begin before its message is recorded. The insert still decides whether the message takes
 * effect. Bounded by the messages of the last seconds. Thread-safe.
 */
public final class InboxLookAhead {
  private static final Logger log = LoggerFactory.getLogger(InboxLookAhead.class);

  private static final int MIN_MESSAGES = 8;
  private static final int MAX_MESSAGES = 128;

  /** For how long an answer is used. */
  private static final Duration VALIDITY = Duration.ofSeconds(2);

  /** Stands for a call that is running, whose row no query can see. */
  private static final LookUp IN_CALL = new LookUp();

  private final InboxTransactionRunner runner;
  private final InboxContext inbox;
  private final InboxCommits commits;
  private final FirstStatementHistory history = new FirstStatementHistory();
  private final OverdueOpenings overdue = new OverdueOpenings();
  private final Map<ByteBuffer, LookUp> lookUpsByRowKey = new ConcurrentHashMap<>();

  // These are guarded by this object.
  private long seenIrregularities;
  private @Nullable String seenServer;
  private long pausedUntilNanos = System.nanoTime();

  private static final class LookUp {
    final long startNanos = System.nanoTime();
    volatile boolean isAnswered;

    boolean hasExpired() {
      return !equals(IN_CALL) && System.nanoTime() - startNanos > VALIDITY.toNanos();
    }
  }

  public InboxLookAhead(InboxTransactionRunner runner, InboxCommits commits) {
    this.runner = runner;
    this.inbox = runner.context();
    this.commits = commits;
  }

  /** As {@link InboxTransactionRunner#processOnce}. */
  public void processOnce(Received message, NewMessageHandler work) throws Exception {
    // A transaction of an earlier owner lasts until it has been idle for the handler's timeout.
    HandlerBacklog backlog =
        isPaused() ? null : HandlerCallContext.findBacklog(inbox.handlerTimeout());
    InboxEntry entry = commits.rows().toEntry(message);
    ByteBuffer key = keyOf(entry);
    boolean isCandidate = backlog != null && entry.hasOnePlainId();
    LookUp known = lookUpsByRowKey.get(key);
    if (backlog != null
        && isCandidate
        && (known == null || known.hasExpired())
        && history.suitsLookAhead()) {
      lookUp(entry, backlog);
      isCandidate =
          HandlerCallContext.findBacklog(inbox.handlerTimeout()) != null; // time has passed
    }
    // This uses up the answer, also one that is on its way, so that no copy relies on it.
    known = lookUpsByRowKey.put(key, IN_CALL);
    try {
      boolean isNew =
          known != null && known.isAnswered && !known.hasExpired() && history.suitsLookAhead();
      ProcessingTask task = new ProcessingTask(List.of(message), commits.recorderForCall(), work);
      runner.processOnce(
          task, isCandidate ? new InboxOpening(task, history, overdue, isNew) : null);
    } finally {
      lookUpsByRowKey.remove(key);
    }
  }

  private static ByteBuffer keyOf(InboxEntry entry) {
    return ByteBuffer.wrap(entry.baseIdRowKey());
  }

  /**
   * A duplicate may be the work of another member. After a failure of the database, or on another
   * server, recording may fail. In each case a handler that has begun would be called in vain.
   */
  private synchronized boolean isPaused() {
    long irregularities = inbox.duplicateCount().sum() + inbox.databaseFailureCount().sum();
    String server = commits.lastServer;
    if (irregularities != seenIrregularities
        || (seenServer != null && !seenServer.equals(server))) {
      pausedUntilNanos = System.nanoTime() + inbox.handlerTimeout().toNanos();
    }
    seenIrregularities = irregularities;
    seenServer = server;
    return pausedUntilNanos - System.nanoTime() > 0;
  }

  private void lookUp(InboxEntry own, HandlerBacklog backlog) {
    List<Received> next = backlog.announceNext(MIN_MESSAGES, MAX_MESSAGES, VALIDITY);
    if (next.isEmpty()) {
      return;
    }
    List<InboxEntry> entries = new ArrayList<>(List.of(own));
    next.forEach(message -> entries.add(commits.rows().toEntry(message)));
    LookUp lookUp = new LookUp();
    lookUpsByRowKey.values().removeIf(LookUp::hasExpired);
    entries.forEach(entry -> lookUpsByRowKey.putIfAbsent(keyOf(entry), lookUp));
    try {
      inbox
          .transactions()
          .readOnce(transaction ->
              InboxTimeIndex.read(
                  transaction,
                  "message_key",
                  row -> ByteBuffer.wrap(row.getBytes(1)),
                  entries.stream().map(InboxEntry::baseIdRowLocator).toList()))
          .forEach(recorded -> lookUpsByRowKey.remove(recorded, lookUp));
      lookUp.isAnswered = true;
    } catch (SQLException | RuntimeException failure) {
      log.debug("Messages could not be looked up ahead of their handlers", failure);
      inbox.databaseFailureCount().increment();
    }
  }
}
