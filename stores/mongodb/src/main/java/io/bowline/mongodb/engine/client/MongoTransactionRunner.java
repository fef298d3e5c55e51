// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.client;

import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import io.bowline.engine.ConflictBackOff;
import io.bowline.engine.store.TransactionScope;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs transactions with majority concern. MongoDB aborts the second of two transactions that write
 * the same document, instead of letting it wait, so conflicts are usual.
 */
public final class MongoTransactionRunner {
  private static final Logger log = LoggerFactory.getLogger(MongoTransactionRunner.class);

  /** How often a commit is tried while its result stays unknown. */
  private static final int MAX_COMMIT_ATTEMPTS = 3;

  /**
   * Work is given up after the server has aborted its transaction this often, which is more than a
   * failover causes.
   */
  private static final int MAX_SERVER_ABORTS = 5;

  /** The work of one transaction. */
  public interface TransactionWork<T, E extends Exception> {
    T runIn(ClientSession session) throws E;
  }

  private MongoTransactionRunner() {}

  /**
   * Runs work and commits it. If the server aborts the transaction, the work is repeated within the
   * given time.
   */
  public static <T, E extends Exception> T runWithRetries(
      ClientSession session, Duration timeLimit, TransactionWork<T, E> work) throws E {
    long begun = System.nanoTime();
    int aborts = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        return runAndCommit(session, timeLimit, work);
      } catch (RuntimeException failure) {
        MongoException aborted = MongoFailureClassifier.findServerAbort(failure).orElse(null);
        if (aborted != null && ++aborts == MAX_SERVER_ABORTS) {
          MongoException explained =
              new MongoException(
                  aborted.getCode(),
                  MongoFailureClassifier.explainAbort("The transaction"),
                  aborted);
          // Removes the label for transient errors, which comes from the cause: a caller that
          // saw it would repeat the transaction without end.
          explained.removeLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
          throw explained;
        }
        if (!MongoFailureClassifier.isTransient(failure)
            || System.nanoTime() - begun > timeLimit.toNanos()
            || !backOffUnlessInterrupted(attempt)) {
          throw failure;
        }
      }
    }
  }

  /** Runs work and commits it, or aborts it if it throws. */
  public static <T, E extends Exception> T runAndCommit(
      ClientSession session, Duration timeout, TransactionWork<T, E> work) throws E {
    return TransactionScope.run(() -> startRunAndCommit(session, timeout, work));
  }

  private static <T, E extends Exception> T startRunAndCommit(
      ClientSession session, Duration timeout, TransactionWork<T, E> work) throws E {
    session.startTransaction(
        TransactionOptions.builder()
            .readPreference(ReadPreference.primary())
            .readConcern(ReadConcern.SNAPSHOT)
            .writeConcern(WriteConcern.MAJORITY)
            .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .build());
    T result;
    try {
      result = runInOpenTransaction(session, work);
    } catch (Throwable failure) {
      abortQuietly(session);
      throw failure;
    }
    commitWithRetries(session);
    return result;
  }

  /**
   * Runs work in the open transaction of a session.
   *
   * @throws IllegalStateException if the work has ended it
   */
  public static <T, E extends Exception> T runInOpenTransaction(
      ClientSession session, TransactionWork<T, E> work) throws E {
    long number = session.getServerSession().getTransactionNumber();
    T result = work.runIn(session);
    if (!session.hasActiveTransaction()
        || session.getServerSession().getTransactionNumber() != number) {
      throw new IllegalStateException(
          "The code in one of Bowline's transactions has committed or aborted it, so its writes may"
              + " not be atomic. Leave that to Bowline: return to commit, and throw to abort");
    }
    return result;
  }

  private static void abortQuietly(ClientSession session) {
    try {
      if (session.hasActiveTransaction()) {
        session.abortTransaction();
      }
    } catch (MongoException alsoFailed) {
      log.debug("A transaction could not be aborted, which the server does by itself", alsoFailed);
    }
  }

  /**
   * Gives a timeout to the open transaction of a session, before its first operation. The server
   * knows nothing of that transaction yet, so beginning it again costs no request.
   */
  public static void restartWithTimeout(ClientSession session, Duration timeout) {
    TransactionOptions given = session.getTransactionOptions();
    session.abortTransaction();
    session.startTransaction(
        TransactionOptions.merge(
            TransactionOptions.builder().timeout(timeout.toMillis(), TimeUnit.MILLISECONDS).build(),
            given));
  }

  /**
   * Returns a view of a session that retries unanswered commits. It is for a manager that gives up
   * a commit without an answer. The transaction may then stay open for a minute, and its message
   * would wait for it.
   */
  public static ClientSession withCommitRetries(ClientSession session) {
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("commitTransaction")) {
            commitWithRetries(session);
            return null;
          }
          try {
            return method.invoke(session, arguments);
          } catch (InvocationTargetException failure) {
            throw failure.getTargetException();
          }
        };
    return (ClientSession)
        Proxy.newProxyInstance(
            ClientSession.class.getClassLoader(), new Class<?>[] {ClientSession.class}, calls);
  }

  private static void commitWithRetries(ClientSession session) {
    for (int attempt = 1; ; attempt++) {
      try {
        session.commitTransaction();
        return;
      } catch (MongoException failure) {
        if (attempt == MAX_COMMIT_ATTEMPTS
            || !MongoFailureClassifier.isCommitResultUnknown(failure)) {
          throw failure;
        }
      }
    }
  }

  /** Waits for a random, growing time after a conflict; false if the thread is interrupted. */
  public static boolean backOffUnlessInterrupted(int conflictCount) {
    ConflictBackOff.pauseAfter(conflictCount);
    return !Thread.currentThread().isInterrupted();
  }
}
