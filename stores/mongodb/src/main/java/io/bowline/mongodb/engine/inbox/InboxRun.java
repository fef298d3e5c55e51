// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import io.bowline.consumer.Postponed;
import io.bowline.engine.CurrentCall;
import io.bowline.engine.InboxVerdict;
import io.bowline.engine.InboxVerdict.Cause;
import io.bowline.engine.InboxVerdict.Phase;
import io.bowline.engine.NeededStore;
import io.bowline.engine.Threads;
import io.bowline.message.Received;
import io.bowline.mongodb.MongoStoreException;
import io.bowline.mongodb.MongoTransactions;
import io.bowline.mongodb.engine.client.Failures;
import io.bowline.mongodb.engine.client.Mongo;
import io.bowline.mongodb.engine.client.Transactions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a handler in the transaction that records its messages. {@link InboxVerdict} decides what
 * happens after a failure. Thread-safe.
 *
 * <p>The records are written first, so that a copy does not reach the handler. But the first
 * operation also fixes the transaction's snapshot, and a handler that takes its time before it
 * writes a busy document would then always conflict. So after a conflict of the handler, the
 * records are written last. If they then show a copy, the transaction is aborted.
 */
public final class InboxRun implements NeededStore {
  private static final Logger log = LoggerFactory.getLogger(InboxRun.class);

  /** How long a consumer's start waits for the check of the database: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final Mongo mongo;
  private final InboxRecords records;
  private final MongoTransactions transactions;
  private final ConflictTimes conflictTimes = new ConflictTimes();
  private final LongAdder duplicateCount = new LongAdder();

  /** How many handlers are running inside their transactions. */
  private final AtomicInteger runningHandlers = new AtomicInteger();

  /** Processes messages that were not processed before. */
  public interface Work {
    void process(List<Received> newMessages, ClientSession session) throws Exception;
  }

  public InboxRun(Mongo mongo, InboxRecords records, MongoTransactions transactions) {
    this.mongo = mongo;
    this.records = records;
    this.transactions = transactions;
  }

  /** Transactions that Bowline begins itself. */
  public static MongoTransactions bowlineManagedTransactions(Mongo mongo, Duration timeout) {
    return work -> {
      try (ClientSession session = mongo.startSession()) {
        Transactions.runAndCommit(
            session,
            timeout,
            same -> {
              work.in(same);
              return true;
            });
      }
    };
  }

  /**
   * Processes those of the messages that were not processed before.
   *
   * @throws Postponed if the database is not available, or another transaction holds a document
   * @throws Exception the handler's
   */
  public void processOnce(List<Received> messages, Work work) throws Exception {
    long begun = System.nanoTime();
    int conflicts = 0;
    int failures = 0;
    List<Received> presumedFresh = List.of();
    while (true) {
      Attempt attempt = new Attempt(messages, work, presumedFresh);
      try {
        attempt.run();
        conflictTimes.remove(messages);
        return;
      } catch (Exception failure) {
        Cause cause = Failures.classify(failure);
        boolean lost = cause == Cause.LOST;
        presumedFresh = lost && attempt.phase == Phase.HANDLER ? attempt.newMessages : List.of();
        if (!lost && attempt.mayHaveHandledDuplicate()) {
          // The handler may have failed because the message was already processed.
          continue;
        }
        if (lost && attempt.isWritingInboxRecords) {
          // Another member is processing the message. If that member was killed, its
          // transaction stays open for a minute.
          throw toPostponed(failure);
        }
        // A conflict fails at once instead of waiting, so only time limits its repetitions.
        failures += lost ? 0 : 1;
        Duration since = Duration.ofNanos(System.nanoTime() - begun);
        Optional<MongoException> aborted = Failures.findServerAbort(failure);
        // An aborted transaction is known not to be committed, and the handler may have caused it.
        Phase phase =
            aborted.isPresent() && attempt.phase == Phase.COMMIT ? Phase.HANDLER : attempt.phase;
        InboxVerdict verdict = InboxVerdict.of(phase, cause, failures, since);
        if (verdict == InboxVerdict.THROW) {
          if (!lost || failure instanceof Postponed) {
            throw aborted.isPresent() ? abortedTransactionError(aborted.get()) : failure;
          }
          failIfConflictsPersist(conflictTimes.addAndGetLongest(messages, since), failure);
        }
        if (verdict != InboxVerdict.AGAIN || !Transactions.backOffUnlessInterrupted(++conflicts)) {
          throw toPostponed(failure);
        }
        log.debug("{} is repeated", messages, failure);
      }
    }
  }

  private Postponed toPostponed(Exception failure) {
    return new Postponed(
        "The transaction of the inbox in %s failed: %s".formatted(mongo, failure.getMessage()),
        failure);
  }

  /**
   * Fails a message whose write conflicts have lasted too long. Where a SQL database would wait for
   * a lock, the message waits and keeps its attempts. But the server ends every transaction within
   * one and a half times its lifetime, so a conflict that lasts for twice that time is not one with
   * a transaction that a killed process has left open.
   */
  private void failIfConflictsPersist(Duration conflictDuration, Exception failure) {
    if (conflictDuration.compareTo(mongo.queryTransactionLifetimeLimit().multipliedBy(2)) > 0) {
      throw new MongoStoreException(
          "A handler has had write conflicts for %d s, longer than a transaction can live in %s. Probably it writes a document both in the transaction of the inbox and outside it, as with REQUIRES_NEW: write it in only one of them"
              .formatted(conflictDuration.toSeconds(), mongo),
          Failures.findMongoException(failure).orElseThrow());
    }
  }

  private MongoStoreException abortedTransactionError(MongoException aborted) {
    return new MongoStoreException(
        Failures.explainAbort("The transaction of the inbox in " + mongo), aborted);
  }

  /** One attempt to record and handle messages in a transaction. For one thread. */
  private final class Attempt {
    private final List<Received> messages;
    private final Work work;
    private final List<Received> messagesToHandleBeforeRecording;
    private Phase phase = Phase.BEFORE;
    private List<Received> newMessages = List.of();
    private boolean isWritingInboxRecords;

    /**
     * @param messagesToHandleBeforeRecording the messages to handle before they are recorded; empty
     *     to record first
     */
    Attempt(List<Received> messages, Work work, List<Received> messagesToHandleBeforeRecording) {
      this.messages = messages;
      this.work = work;
      this.messagesToHandleBeforeRecording = messagesToHandleBeforeRecording;
    }

    /** Whether the handler may have been given a message that another member has processed. */
    boolean mayHaveHandledDuplicate() {
      try {
        return !messagesToHandleBeforeRecording.isEmpty()
            && (phase != Phase.HANDLER || records.isAnyRecorded(messagesToHandleBeforeRecording));
      } catch (MongoException unknown) {
        log.debug("The records of {} could not be read", messagesToHandleBeforeRecording, unknown);
        return true;
      }
    }

    void run() throws Exception {
      mongo.checkSetupIfDue();
      transactions.run(
          session -> Transactions.runInOpenTransaction(session, this::recordAndHandle));
      duplicateCount.add((long) messages.size() - newMessages.size());
      if (newMessages.isEmpty()) {
        CurrentCall.recordHandlerSkipped();
      }
    }

    private boolean recordAndHandle(ClientSession session) throws Exception {
      phase = Phase.BEFORE;
      mongo.requireMajorityWriteConcern(session, "No message is processed by the inbox");
      newMessages =
          messagesToHandleBeforeRecording.isEmpty()
              ? recordMessages(session)
              : messagesToHandleBeforeRecording;
      if (!newMessages.isEmpty()) {
        phase = Phase.HANDLER;
        runningHandlers.incrementAndGet();
        try {
          work.process(newMessages, session);
        } finally {
          runningHandlers.decrementAndGet();
        }
      }
      phase = Phase.COMMIT;
      if (!messagesToHandleBeforeRecording.isEmpty()
          && !recordMessages(session).equals(newMessages)) {
        throw new IllegalStateException("Another member has processed one of " + messages);
      }
      return true;
    }

    private List<Received> recordMessages(ClientSession session) {
      isWritingInboxRecords = true;
      List<Received> recorded = records.recordAndReturnNewMessages(session, messages);
      isWritingInboxRecords = false;
      return recorded;
    }
  }

  /** How many duplicates were received. */
  public long duplicateCount() {
    return duplicateCount.sum();
  }

  @Override
  public String name() {
    return "database";
  }

  @Override
  public void probe() {
    mongo.runOperation("Asking for the time", mongo::queryNowMillis);
  }

  /**
   * Checks the server and the collections. If the database does not answer in time, the check is
   * left to the first message.
   */
  @Override
  public void checkAtStart() {
    Mongo.Refusal refusal =
        Threads.runCheckWithTimeout(
                "bowline-database-check", START_CHECK_TIMEOUT, this::findUnusableSetup)
            .orElse(null);
    if (refusal != null) {
      throw new IllegalStateException("The inbox is not started. " + refusal.getMessage(), refusal);
    }
  }

  private Optional<Mongo.Refusal> findUnusableSetup() {
    try {
      mongo.checkSetupIfDue();
      return Optional.empty();
    } catch (Mongo.Refusal refusal) {
      return Optional.of(refusal);
    }
  }

  /**
   * Whether a database outage could explain why the consumer makes no progress. That is so only
   * while no handler runs. Calls that only wait for the database count as running for the consumer,
   * but not here.
   */
  @Override
  public boolean couldOutageExplain(Standstill standstill) {
    return runningHandlers.get() == 0;
  }
}
