// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The checks of a service's groups do not depend on each other. */
final class StalledCheckIT {
  @Test
  void aSenderThatHangsHoldsUpNoOtherGroup() {
    CountDownLatch hangs = new CountDownLatch(1);
    CountDownLatch ends = new CountDownLatch(1);
    DataSource sender =
        (DataSource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, _) ->
                    switch (method.getName()) {
                      case "hashCode" -> System.identityHashCode(proxy);
                      case "equals", "isWrapperFor" -> false;
                      case "toString" -> "a database that hangs";
                      default -> {
                        hangs.countDown();
                        ends.await();
                        throw new SQLException("no answer");
                      }
                    });
    try (Shop stalled = Shop.inMemory(POSTGRESQL);
        Shop other = Shop.inMemory(POSTGRESQL);
        JdbcInbox inbox =
            JdbcInbox.in(stalled.receiver.pool, stalled.group)
                .reconcileEvery(Duration.ofMillis(200))
                .reconcileWith(sender)
                .open()) {
      stalled.start(stalled.billing(), Shop.invoicing(inbox));
      Patience.until("the check hangs", () -> hangs.getCount() == 0);

      other.startBilling().bill("a").lose("b");
      try (OwnCheck check = new OwnCheck(other, other.brokerAddress, same -> same)) {
        check.awaitGauge("missing", 1);
      }
    } finally {
      ends.countDown();
    }
  }
}
