// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

final class FailureKindTest {
  private static final class CacheConnectionException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private static void assertKind(FailureKind kind, Throwable... failures) {
    for (Throwable failure : failures) {
      assertEquals(kind, FailureKind.of(failure), failure::toString);
    }
  }

  @Test
  void connectionsLocksAndTimeLimitsAreFoundAmongTheCauses() {
    assertKind(
        FailureKind.UNAVAILABLE,
        new IllegalArgumentException(new ConnectException()),
        new NoRouteToHostException(),
        new UncheckedIOException(new HttpTimeoutException("no answer")),
        new UnresolvedAddressException(),
        new CacheConnectionException(),
        new RuntimeException(new SQLException("lock timeout", "55P03")));
  }

  @Test
  void errorsOfTheProgramAndDataThatTheDatabaseRefusesAreBugs() {
    assertKind(
        FailureKind.BUG,
        new NullPointerException(),
        new NumberFormatException(),
        new IllegalStateException(new ArithmeticException()),
        new RuntimeException(new SQLException("duplicate key", "23505")));
  }

  @Test
  void whatAClientMayThrowForAStatusIsNoBug() {
    assertKind(FailureKind.ILLEGAL_STATE, new IllegalStateException("503"));
    assertKind(
        FailureKind.OTHER,
        new IOException("503"),
        new IllegalArgumentException(new IOException("503")),
        new SQLException("no state"));
  }
}
