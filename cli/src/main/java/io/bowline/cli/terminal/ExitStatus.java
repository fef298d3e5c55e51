// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import com.mongodb.MongoClientException;
import com.mongodb.MongoNodeIsRecoveringException;
import com.mongodb.MongoNotPrimaryException;
import com.mongodb.MongoSocketException;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.mongodb.MongoStoreException;
import io.bowline.redis.RedisStoreException;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The exit statuses, for scripts. They are stable. */
public final class ExitStatus {
  /** The exit status of a command that succeeded and found no problem. */
  public static final int OK = 0;

  /** The exit status of a command that found a problem, was refused, or did not do everything. */
  public static final int PROBLEMS_FOUND = 1;

  /** Invalid arguments; nothing was done. */
  public static final int WRONG_USAGE = 2;

  /** The broker or store was unavailable, refused the login or did not answer. */
  public static final int UNREACHABLE = 3;

  /**
   * {@code bowline prove} found no broken guarantee, {@code bowline move} no failed check, or
   * {@code bowline reconcile} nothing missing, but not everything could be checked.
   */
  public static final int INCONCLUSIVE = 4;

  private ExitStatus() {}

  public static int of(boolean fine) {
    return fine ? OK : PROBLEMS_FOUND;
  }

  public static int of(Throwable failure) {
    boolean away =
        failure instanceof Unreachable
            || failure instanceof RedisStoreException
            || (failure instanceof TransportException broker && broker.verdict() != Verdict.REFUSED)
            || (failure instanceof JdbcStoreException && isSqlConnectionFailure(failure.getCause()))
            || isMongoConnectionFailure(
                failure instanceof MongoStoreException ? failure.getCause() : failure)
            || (failure instanceof SQLException && isSqlConnectionFailure(failure));
    return away ? UNREACHABLE : PROBLEMS_FOUND;
  }

  /**
   * Whether a failure concerns the connection to MongoDB. The client's own failures include
   * timeouts and a refused login.
   */
  private static boolean isMongoConnectionFailure(@Nullable Throwable failure) {
    return failure instanceof MongoClientException
        || failure instanceof MongoSocketException
        || failure instanceof MongoNotPrimaryException
        || failure instanceof MongoNodeIsRecoveringException;
  }

  /**
   * Whether a failure counts as an unreachable database: its SQL state is missing, or begins with
   * 08 (connection failure) or 28 (refused login).
   */
  private static boolean isSqlConnectionFailure(@Nullable Throwable failure) {
    String state = failure instanceof SQLException sql ? sql.getSQLState() : null;
    return state == null || state.startsWith("08") || state.startsWith("28");
  }
}
