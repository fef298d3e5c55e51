// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Without the management API, a service asks its own member what a queue of RabbitMQ holds. */
@Tag("long")
final class LastMessagesOnRabbitMqIT {
  private final String address = Broker.RABBITMQ.address().replaceFirst("\\?.*", "");

  @Test
  void lostLastOrdersAreMissingAlsoAfterASecondMemberHasJoined() {
    try (Shop shop = Shop.on(address, POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b", "c");
      try (OwnCheck check = new OwnCheck(shop, address, same -> same)) {
        check.awaitGauge("missing", 2);

        shop.startBilling();
        check.awaitChecks();
        assertEquals(2, check.gauge("missing"));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOrderThatAMemberHoldsIsNotMissing(boolean isAnotherMember) {
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(address, database, database)) {
      shop.open(1).startBilling().bill("a").stopBilling();
      if (isAnotherMember) {
        shop.billing().start(shop.invoicing()).pause();
      }
      try (OwnCheck check = new OwnCheck(shop, address, same -> same)) {
        check.member.pause();
        shop.send("late");
        check.awaitChecks();
        assertEquals(0, check.gauge("missing"));
      }
    }
  }
}
