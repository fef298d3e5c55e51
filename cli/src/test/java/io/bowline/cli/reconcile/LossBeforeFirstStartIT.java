// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.ConsumerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A service counts the orders from before its first start that it has never received. */
final class LossBeforeFirstStartIT {
  private static final String GAUGE = "missing.earlier";

  @ParameterizedTest
  @EnumSource
  void theyAreCountedUntilTheyTakeEffectOrAreDismissed(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.lose("a", "b", "c").awaitLaterMillisecond();
      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, same -> same)) {
        check.awaitGauge(GAUGE, 3);
        assertEquals(0, check.gauge("missing"));

        shop.sender.run("delete from bowline_outbox_sent where message_id = 'a'");
        check.awaitChecks();
        assertEquals(3, check.gauge(GAUGE));

        shop.bowline.producer("operator").open().send(shop.order("b")).join();
        check.awaitGauge(GAUGE, 2);

        Result dismissal =
            Shell.run(
                "gap",
                "dismiss-messages",
                shop.receiver.address,
                shop.topic,
                shop.group,
                "--all",
                "--reason=not needed");
        assertEquals(OK, dismissal.status(), dismissal::toString);
        check.awaitChecks();
        assertEquals(0, check.gauge(GAUGE));
      }
    }
  }

  @Test
  void aGroupWhoseStartWasChosenLacksNone() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.lose("a").awaitLaterMillisecond();
      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, ConsumerBuilder::fromNewest)) {
        check.awaitChecks();
        assertEquals(0, check.gauge(GAUGE));
      }
    }
  }
}
