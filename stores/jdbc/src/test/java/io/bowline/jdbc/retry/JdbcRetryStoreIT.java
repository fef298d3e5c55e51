// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.retry;

import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.KitDatabases;
import io.bowline.retrystore.RetryStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.RetryStoreConformance;
import io.bowline.testkit.engine.broker.CallInterceptor;
import java.lang.reflect.InvocationTargetException;
import java.sql.SQLTimeoutException;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Keys that wait in a database. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
final class JdbcRetryStoreIT extends RetryStoreConformance {
  private final KitDatabases kind;
  private final DataSource database;

  JdbcRetryStoreIT(KitDatabases kind) {
    this.kind = kind;
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected RetryStore open() {
    RetryStore store = JdbcRetryStore.in(database);
    CallInterceptor patient = (_, call) -> despiteTimeouts(call);
    return kind == KitDatabases.H2 ? patient.wrap(RetryStore.class, store) : store;
  }

  /**
   * On a busy machine H2 holds the locks of the kit's largest call for longer than the 5 s that the
   * store waits. A call that timed out was rolled back; a deadlock is another exception.
   */
  private static Object despiteTimeouts(CallInterceptor.Invocation call) throws Throwable {
    long end = System.nanoTime() + Patience.limit().toNanos();
    while (true) {
      try {
        return call.proceed();
      } catch (InvocationTargetException failure) {
        boolean timedOut =
            failure.getCause() instanceof JdbcStoreException ofStore
                && ofStore.getCause() instanceof SQLTimeoutException;
        if (!timedOut || System.nanoTime() - end > 0) {
          throw failure;
        }
      }
    }
  }
}
