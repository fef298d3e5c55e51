// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The verdicts of messages that have become dead letters. */
final class ReconcileLettersIT {
  /** Takes the waiting letters from the broker, without a record in any database. */
  static void loseLetters(Shop shop, int count) {
    AtomicInteger taken = new AtomicInteger();
    String reader = TopicSpec.replayGroup(shop.group);
    ReliableConsumer thief =
        shop.bowline.consumer(shop.deadLetters(), reader).start(_ -> taken.incrementAndGet());
    Patience.until("the letters are taken", () -> taken.get() >= count);
    thief.close(Patience.limit());
  }

  private static void startRepairedBilling(Shop shop) {
    shop.start(
        shop.billing().deadLetters(shop.deadLetters()),
        shop.inbox.handler((order, connection) ->
            TestDatabase.run(connection, "insert into invoice values (?)", order.text())));
  }

  static void lostLetterIsResentFromItsCopy(Shop shop) {
    shop.startBilling().bill("a").send("bad-kept", "bad-purged").bill("b");
    shop.expect(OK, Map.of("applied", 2, "setAside", 2));

    loseLetters(shop, 2);
    shop.stopBilling().expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 2));
    shop.sender.run("delete from bowline_outbox_sent where message_id in ('a', 'bad-purged')");
    shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 2));
    shop.expectResend(2);

    startRepairedBilling(shop);
    shop.awaitInvoices("bad-kept", "bad-purged");
    assertEquals(List.of("a", "b", "bad-kept", "bad-purged"), shop.invoices());
  }

  @ParameterizedTest
  @EnumSource
  void aLetterThatTheBrokerHasLostIsResentFromItsCopy(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      lostLetterIsResentFromItsCopy(shop);
    }
  }

  @Test
  void aReplayedLetterIsOnItsWayUntilTheBrokerLosesIt() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().send("bad").bill("a").stopBilling();
      assertEquals(
          1,
          shop.bowline
              .replay(shop.deadLetters(), shop.group)
              .all()
              .run(Patience.limit())
              .replayed());
      shop.expect(OK, Map.of("applied", 1, "onItsWay", 1));

      shop.lose("b");

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 2));
    }
  }

  @Test
  void aReplayedLetterThatTheGroupNowFiltersIsNotMissing() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().send("bad").bill("a");
      shop.startBilling(member -> member.filter(order -> !order.id().equals("bad")));

      shop.bowline.replay(shop.deadLetters(), shop.group).all().run(Patience.limit());

      shop.bill("b").expect(OK, Map.of("applied", 2, "discarded", 1));
    }
  }

  @Test
  void aDiscardedLetterIsNeverResent() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().send("bad").bill("a");

      shop.bowline.replay(shop.deadLetters(), shop.group).all().discard(Patience.limit());

      shop.expect(OK, Map.of("applied", 1, "discarded", 1));
      shop.expectResend(0, "--include-passed");
    }
  }

  @Test
  void aLetterThatAListenerWithAnInboxHasHandledIsNeverMissing() {
    try (Shop shop = Shop.inMemory(POSTGRESQL);
        JdbcInbox failures = JdbcInbox.in(shop.receiver.pool, "failures").open()) {
      AtomicInteger handled = new AtomicInteger();
      ReliableConsumer listener =
          shop.bowline
              .consumer(shop.deadLetters(), "failures")
              .gapStore(JdbcGapStore.in(shop.receiver.pool))
              .start(failures.handler((_, _) -> handled.incrementAndGet()));
      shop.startBilling().send("bad").bill("a");
      Patience.until("the letter is handled", () -> handled.get() == 1);
      shop.awaitRecordOf("failures");
      listener.close(Patience.limit());

      loseLetters(shop, 1);

      shop.expect(OK, Map.of("applied", 1, "setAside", 1));
      Result ofListener =
          Shell.run(
              "reconcile",
              shop.brokerAddress,
              shop.receiver.address,
              shop.deadLetters(),
              "failures");
      assertEquals(OK, ofListener.status(), ofListener::toString);
      assertHas(ofListener.out(), "it reads dead letters");
    }
  }

  @Test
  void aLetterThatAnotherListenerMayHaveHandledIsPassed() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      AtomicInteger handled = new AtomicInteger();
      shop.bowline.consumer(shop.deadLetters(), "failures").start(_ -> handled.incrementAndGet());
      shop.startBilling().send("bad").bill("a");
      Patience.until("the letter is handled", () -> handled.get() == 1);

      loseLetters(shop, 1);

      shop.expect(INCONCLUSIVE, Map.of("applied", 1, "passed", 1));
    }
  }
}
