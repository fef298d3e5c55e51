// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.client;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.MongoException;
import com.mongodb.MongoNodeIsRecoveringException;
import com.mongodb.MongoNotPrimaryException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import io.bowline.engine.CauseChain;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import java.util.Optional;
import java.util.Set;

/** What the failures of the driver mean. Pure. */
public final class MongoFailureClassifier {
  private static final int NO_SUCH_TRANSACTION_CODE = 251;

  /**
   * The error codes for a write conflict, a lock that was not granted, and a collection newer than
   * the snapshot.
   */
  private static final Set<Integer> CONFLICT_CODES = Set.of(112, 24, 246);

  /** The error codes for a full disk and for blocked writes. */
  private static final Set<Integer> UNABLE_TO_WRITE_CODES = Set.of(14_031, 371);

  private MongoFailureClassifier() {}

  /** Finds the first exception of the driver among a failure and its causes. */
  public static Optional<MongoException> findMongoException(Throwable failure) {
    return CauseChain.find(failure, MongoException.class);
  }

  public static DatabaseFailureKind classify(Throwable failure) {
    MongoException mongo = findMongoException(failure).orElse(null);
    if (mongo == null) {
      return DatabaseFailureKind.OTHER;
    }
    if (CONFLICT_CODES.contains(mongo.getCode())) {
      return DatabaseFailureKind.CONFLICT;
    }
    if (UNABLE_TO_WRITE_CODES.contains(mongo.getCode())) {
      return DatabaseFailureKind.UNABLE_TO_WRITE;
    }
    boolean broken =
        isTransient(mongo)
            || isCommitResultUnknown(mongo)
            || mongo instanceof MongoSocketException
            || mongo instanceof MongoTimeoutException
            || mongo instanceof MongoNotPrimaryException
            || mongo instanceof MongoNodeIsRecoveringException;
    return broken ? DatabaseFailureKind.CONNECTION_BROKEN : DatabaseFailureKind.OTHER;
  }

  /**
   * The failure of the driver, if it says that the server has aborted the transaction earlier: in a
   * failover, at its time limit, or after a failed write.
   */
  public static Optional<MongoException> findServerAbort(Throwable failure) {
    return findMongoException(failure).filter(mongo -> mongo.getCode() == NO_SUCH_TRANSACTION_CODE);
  }

  /** Names a failure by its class and code. Its message is left out, since it may quote data. */
  public static String describeWithoutMessage(Throwable failure) {
    MongoException cause = findMongoException(failure).orElse(null);
    if (cause == null) {
      return failure.getClass().getName();
    }
    int code =
        cause instanceof MongoBulkWriteException bulk && !bulk.getWriteErrors().isEmpty()
            ? bulk.getWriteErrors().getFirst().getCode()
            : cause.getCode();
    return cause.getClass().getName() + (code > 0 ? ", error code " + code : "");
  }

  /** Says why the server aborts a transaction, which its error does not. */
  public static String explainAbort(String transactionDescription) {
    return transactionDescription
        + " was aborted by the server. That happens after every failed write, such as one with a"
        + " duplicate key, even if the exception is caught: use an upsert instead. It also happens"
        + " after transactionLifetimeLimitSeconds, for example if a write without the session waits"
        + " for a document that the transaction has written";
  }

  /** Whether an operation names an index that does not exist. */
  static boolean isMissingIndex(MongoException failure) {
    return String.valueOf(failure.getMessage()).contains("hint provided does not correspond");
  }

  /** Whether nothing was committed, and the whole transaction may be repeated. */
  static boolean isTransient(Throwable failure) {
    return findMongoException(failure)
        .filter(mongo -> mongo.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL))
        .isPresent();
  }

  static boolean isCommitResultUnknown(MongoException failure) {
    return failure.hasErrorLabel(MongoException.UNKNOWN_TRANSACTION_COMMIT_RESULT_LABEL);
  }
}
