// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.engine.CauseChain;
import java.time.DateTimeException;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What an exception suggests about its cause, for the default retries and the circuit breaker. */
public enum FailureKind {
  /** A connection, a lock or a time limit has failed, so the message is probably fine. */
  UNAVAILABLE,

  /** A programming error, or data that the database refuses. */
  BUG,

  /** A programming error by the JDK's intent, but often thrown for a status such as 503 too. */
  ILLEGAL_STATE,

  OTHER;

  /** Most clients name their exceptions alike, and core can load none of their classes. */
  private static final Pattern UNAVAILABLE_NAME =
      Pattern.compile(".*(Timeout|Connect|Connection|Socket|Unavailable)Exception");

  private static final Set<String> UNAVAILABLE_CLASSES =
      Set.of(
          "java.io.InterruptedIOException",
          "java.net.UnknownHostException",
          "java.nio.channels.ClosedChannelException",
          "java.nio.channels.UnresolvedAddressException",
          "java.sql.SQLRecoverableException",
          "java.sql.SQLTransientException",
          "jakarta.persistence.PessimisticLockException",
          "org.springframework.dao.PessimisticLockingFailureException");

  /** Connections, rollbacks, resources, locks, and an operator's intervention. */
  private static final Pattern UNAVAILABLE_SQL_STATE = Pattern.compile("(08|40|53|55|57).*");

  /** Invalid data, and violated constraints. */
  private static final Pattern BUG_SQL_STATE = Pattern.compile("(22|23).*");

  private static final List<Class<? extends Throwable>> PROGRAMMING_ERRORS =
      List.of(
          NullPointerException.class,
          IllegalArgumentException.class,
          IllegalStateException.class,
          ClassCastException.class,
          IndexOutOfBoundsException.class,
          ArithmeticException.class,
          UnsupportedOperationException.class,
          NoSuchElementException.class,
          DateTimeException.class,
          AssertionError.class,
          StackOverflowError.class);

  /** The kind of a failure, with its causes. */
  public static FailureKind of(Throwable failure) {
    List<Throwable> causes = CauseChain.of(failure);
    if (causes.stream().anyMatch(FailureKind::isUnavailable)) {
      return UNAVAILABLE;
    }
    if (causes.stream().anyMatch(cause -> hasSqlState(cause, BUG_SQL_STATE))) {
      return BUG;
    }
    if (!causes.stream().allMatch(FailureKind::isProgrammingError)) {
      return OTHER;
    }
    return CauseChain.root(failure) instanceof IllegalStateException ? ILLEGAL_STATE : BUG;
  }

  private static boolean isUnavailable(Throwable cause) {
    return hasSqlState(cause, UNAVAILABLE_SQL_STATE)
        || classNamesOf(cause)
            .anyMatch(name ->
                UNAVAILABLE_CLASSES.contains(name) || UNAVAILABLE_NAME.matcher(name).matches());
  }

  private static boolean isProgrammingError(Throwable cause) {
    return cause.getClass().getName().startsWith("java.")
        && PROGRAMMING_ERRORS.stream().anyMatch(known -> known.isInstance(cause));
  }

  private static Stream<String> classNamesOf(Throwable cause) {
    return Stream.<Class<?>>iterate(
            cause.getClass(), type -> type != Object.class, Class::getSuperclass)
        .map(Class::getName);
  }

  /** By reflection, since core does not require the module {@code java.sql}. */
  private static boolean hasSqlState(Throwable cause, Pattern states) {
    if (classNamesOf(cause).noneMatch("java.sql.SQLException"::equals)) {
      return false;
    }
    try {
      Object state = Class.forName("java.sql.SQLException").getMethod("getSQLState").invoke(cause);
      return states.matcher(String.valueOf(state)).matches();
    } catch (ReflectiveOperationException _) {
      return false;
    }
  }
}
