// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.Threads;
import io.bowline.engine.store.InboxFailureAction;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.engine.store.UnitOfWorkSlot;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import io.bowline.mongodb.MongoStoreException;
import io.bowline.mongodb.MongoTransactions;
import io.bowline.mongodb.engine.client.JoinableSession;
import io.bowline.mongodb.engine.client.MongoFailureClassifier;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.mongodb.engine.client.MongoTransactionRunner;
import io.bowline.producer.engine.caller.HandlerSends;
import io.bowline.producer.engine.caller.UncommittedSends;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a handler in the transaction that records its messages. {@link InboxFailureAction} decides
 * what happens after a failure. Thread-safe.
 *
 * <p>The records are written first, so that a copy does not reach the handler. But the first
 * operation also fixes the transaction's snapshot, and a handler that takes its time before it
 * writes a busy document would then always conflict. So after a conflict of the handler, the
 * records are written last. If they then show a copy, the transaction is aborted.
 */
public final class MongoInboxTransactionRunner implements RequiredStore {
  private static final Logger log = LoggerFactory.getLogger(MongoInboxTransactionRunner.class);

  /** How long a consumer's start waits for the check of the database: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final MongoStoreDatabase mongo;
  private final InboxDocuments records;
  private final MongoTransactions transactions;
  private final ConflictDurationTracker conflictDurations = new ConflictDurationTracker();
  private final LongAdder duplicateCount = new LongAdder();

  /** How many handlers are running inside their transactions. */
  private final AtomicInteger runningHandlers = new AtomicInteger();

  /** Processes messages that were not processed before. */
  public interface NewMessageHandler {
    void process(List<Received> newMessages, ClientSession session) throws Exception;
  }

  public MongoInboxTransactionRunner(
      MongoStoreDatabase mongo, InboxDocuments records, MongoTransactions transactions) {
    this.mongo = mongo;
    this.records = records;
    this.transactions = transactions;
  }

  /** Transactions that Bowline begins itself. */
  public static MongoTransactions bowlineManagedTransactions(
      MongoStoreDatabase mongo, Duration timeout) {
    return work -> {
      try (ClientSession session = mongo.startSession()) {
        MongoTransactionRunner.runAndCommit(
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
  public void processOnce(List<Received> messages, NewMessageHandler work) throws Exception {
    UncommittedSends.runAttempts(() -> {
      runAttempts(messages, work);
      return true;
    });
  }

  private void runAttempts(List<Received> messages, NewMessageHandler work) throws Exception {
    long begun = System.nanoTime();
    int conflicts = 0;
    int failures = 0;
    List<Received> presumedFresh = List.of();
    while (true) {
      TransactionAttempt attempt = new TransactionAttempt(messages, work, presumedFresh);
      try {
        attempt.run();
        conflictDurations.remove(messages);
        return;
      } catch (Exception failure) {
        if (attempt.isWritingInboxRecords && failure instanceof Unprocessable) {
          throw failure;
        }
        DatabaseFailureKind cause = MongoFailureClassifier.classify(failure);
        boolean lost = cause == DatabaseFailureKind.CONFLICT;
        presumedFresh =
            lost && attempt.phase == TransactionPhase.HANDLER ? attempt.newMessages : List.of();
        if (!lost && attempt.mayHaveHandledDuplicate()) {
          // The handler may have failed because the message was already processed.
          continue;
        }
        if (lost && attempt.isWritingInboxRecords) {
          // Another member is processing the message. If that member was killed, its
          // transaction stays open for a minute.
          HandlerCallContext.recordPossibleLockWait();
          throw toPostponed(failure);
        }
        // A conflict fails at once instead of waiting, so only time limits its repetitions.
        failures += lost ? 0 : 1;
        Duration since = Duration.ofNanos(System.nanoTime() - begun);
        Optional<MongoException> aborted = MongoFailureClassifier.findServerAbort(failure);
        // An aborted transaction is known not to be committed, and the handler may have caused it.
        TransactionPhase phase =
            aborted.isPresent() && attempt.phase == TransactionPhase.COMMIT
                ? TransactionPhase.HANDLER
                : attempt.phase;
        InboxFailureAction verdict = InboxFailureAction.of(phase, cause, failures, since);
        if (verdict == InboxFailureAction.THROW) {
          if (!lost || failure instanceof Postponed) {
            throw aborted.isPresent() ? abortedTransactionError(aborted.get()) : failure;
          }
          failIfConflictsPersist(conflictDurations.addAndGetLongest(messages, since), failure);
        }
        if (verdict != InboxFailureAction.REPEAT
            || !MongoTransactionRunner.backOffUnlessInterrupted(++conflicts)) {
          if (!lost) {
            HandlerCallContext.recordDatabaseFailure(
                MongoFailureClassifier.describeWithoutMessage(failure));
          }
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
          MongoFailureClassifier.findMongoException(failure).orElseThrow());
    }
  }

  private MongoStoreException abortedTransactionError(MongoException aborted) {
    return new MongoStoreException(
        MongoFailureClassifier.explainAbort("The transaction of the inbox in " + mongo), aborted);
  }

  /** One attempt to record and handle messages in a transaction. For one thread. */
  private final class TransactionAttempt {
    private final List<Received> messages;
    private final NewMessageHandler work;
    private final List<Received> messagesToHandleBeforeRecording;
    private TransactionPhase phase = TransactionPhase.BEFORE_HANDLER;
    private List<Received> newMessages = List.of();
    private boolean isWritingInboxRecords;

    /**
     * @param messagesToHandleBeforeRecording the messages to handle before they are recorded; empty
     *     to record first
     */
    TransactionAttempt(
        List<Received> messages,
        NewMessageHandler work,
        List<Received> messagesToHandleBeforeRecording) {
      this.messages = messages;
      this.work = work;
      this.messagesToHandleBeforeRecording = messagesToHandleBeforeRecording;
    }

    /** Whether the handler might have been given a message that another member has processed. */
    boolean mayHaveHandledDuplicate() {
      try {
        return !messagesToHandleBeforeRecording.isEmpty()
            && (phase != TransactionPhase.HANDLER
                || records.isAnyRecorded(messagesToHandleBeforeRecording));
      } catch (MongoException unknown) {
        log.debug("The records of {} could not be read", messagesToHandleBeforeRecording, unknown);
        return true;
      }
    }

    void run() throws Exception {
      mongo.checkSetupIfDue();
      Optional<UnitOfWork> enclosing = UnitOfWork.current();
      UnitOfWorkSlot.run(slot -> {
        transactions.run(session -> {
          UnitOfWork unit =
              slot.begin(UnitOfWork.current().filter(one -> !enclosing.equals(Optional.of(one))));
          MongoTransactionRunner.runInOpenTransaction(session, same -> recordAndHandle(same, unit));
          phase = TransactionPhase.HANDLER; // a refusal or a failed send is the handler's
          if (unit.hasStagedWork()) {
            mongo.verifyNotAborted(session, MongoStoreCollection.INBOX);
          }
          slot.prepareCommit();
          phase = TransactionPhase.COMMIT;
        });
        return true;
      });
      duplicateCount.add((long) messages.size() - newMessages.size());
      if (newMessages.isEmpty()) {
        HandlerCallContext.recordHandlerSkipped();
      }
    }

    private boolean recordAndHandle(ClientSession session, UnitOfWork unit) throws Exception {
      phase = TransactionPhase.BEFORE_HANDLER;
      mongo.requireMajorityWriteConcern(session, "No message is processed by the inbox");
      newMessages =
          messagesToHandleBeforeRecording.isEmpty()
              ? recordMessages(session)
              : messagesToHandleBeforeRecording;
      if (!newMessages.isEmpty()) {
        phase = TransactionPhase.HANDLER;
        runningHandlers.incrementAndGet();
        try {
          unit.run(
              new JoinableSession(mongo, session),
              () -> {
                work.process(newMessages, session);
                return true;
              });
          HandlerSends.awaitCurrent();
        } finally {
          runningHandlers.decrementAndGet();
          newMessages.forEach(Received::restoreBody);
        }
      }
      phase = TransactionPhase.COMMIT;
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
    MongoStoreDatabase.Refusal refusal =
        Threads.runCheckWithTimeout(
                "bowline-database-check", START_CHECK_TIMEOUT, this::findUnusableSetup)
            .orElse(null);
    if (refusal != null) {
      throw new IllegalStateException("The inbox is not started. " + refusal.getMessage(), refusal);
    }
  }

  private Optional<MongoStoreDatabase.Refusal> findUnusableSetup() {
    try {
      mongo.checkSetupIfDue();
      return Optional.empty();
    } catch (MongoStoreDatabase.Refusal refusal) {
      return Optional.of(refusal);
    }
  }

  /**
   * Whether a database outage could explain why the consumer makes no progress. That is so only
   * while no handler runs. Calls that only wait for the database count as running for the consumer,
   * but not here.
   */
  @Override
  public boolean couldOutageExplainStall(StalledConsumerState standstill) {
    return runningHandlers.get() == 0;
  }
}
