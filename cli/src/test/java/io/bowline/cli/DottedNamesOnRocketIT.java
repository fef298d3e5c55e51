// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** RocketMQ lists {@code orders.dead} as {@code orders--dead}, and an operator may type either. */
final class DottedNamesOnRocketIT {
  private final String address = Servers.rocketmq().address() + "&await=1s";
  private final String store = TravellingOrders.h2();
  private final String topic = "orders" + UUID.randomUUID() + ".eu";
  private final String dead = topic + ".dead";
  private final String billing = topic + ".billing";
  private final String shipping = topic + ".shipping";
  private final List<String> billed = new CopyOnWriteArrayList<>();
  private final List<String> shipped = new CopyOnWriteArrayList<>();
  private final AtomicBoolean billingIsBroken = new AtomicBoolean(true);

  @Test
  void deadLettersAreFoundAndReplayedWithoutDoublingAnEffect() {
    DataSource database =
        new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    try (JdbcInbox bills = JdbcInbox.in(database, billing).open();
        JdbcInbox parcels = JdbcInbox.in(database, shipping).open();
        Bowline bowline = Patience.connect(address)) {
      startShop(bowline, bills, parcels);
      Patience.until(
          "both are dead letters", () -> backlog(bowline, dead, billing + ".replay") == 2);
      awaitAllAcknowledged(bowline);

      for (String spelling : List.of(topic, dashed(topic))) {
        Shell.Result found =
            Shell.run(
                Shell.patient(
                    "find", address, spelling, "--id=order-1", "--store", store, "--json"));
        assertEquals(
            List.of(
                "order-1 ACKNOWLEDGED",
                "order-1 DEAD_LETTER",
                "order-1 ACKNOWLEDGED",
                "order-1 APPLIED"),
            TravellingOrders.places(found),
            found::toString);
      }

      billingIsBroken.set(false);
      Shell.Result replay =
          Shell.run(
              Shell.patient(
                  "dead-letters",
                  "replay",
                  address,
                  dashed(dead),
                  dashed(billing),
                  "--id=order-1",
                  "--all-groups"));
      assertEquals(0, replay.status(), replay::toString);
      replayTheRestInTheConsole();
      Patience.until("both are billed", () -> billed.size() == 2);
      awaitAllAcknowledged(bowline);
    }
    assertEquals(List.of("order-1", "order-2"), billed.stream().sorted().toList());
    assertEquals(List.of("order-1", "order-2"), shipped.stream().sorted().toList());
  }

  private void startShop(Bowline bowline, JdbcInbox bills, JdbcInbox parcels) {
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(billing, shipping).deadLetters(dead);
    bowline.admin().ensure(spec);
    try (ReliableProducer shop = bowline.producer("shop").open()) {
      for (String id : List.of("order-1", "order-2")) {
        shop.send(Message.to(topic).key(id).id(id).text(id)).join();
      }
    }
    bowline.consumer(spec, shipping).start(parcels.handler((order, _) -> shipped.add(order.id())));
    bowline
        .consumer(spec, billing)
        .start(
            bills.handler((order, _) -> {
              if (billingIsBroken.get()) {
                throw new Unprocessable("a bug");
              }
              billed.add(order.id());
            }));
  }

  private void replayTheRestInTheConsole() {
    try (ConsoleVisit console =
        new ConsoleVisit(Map.of(), Shell.patient(address, "--store", store, "--allow-changes"))) {
      console.open("/dead-letters", dead);
      console.search("order-2", "&topic=" + dashed(topic)).says("Open the letter");
      Answer causes =
          console.open("/dead-letters/causes?topic=" + dead + "&group=" + billing, "a bug");
      console
          .confirm(console.submit(causes.target("/dead-letters/replay"), ""))
          .says("1 message replayed");
    }
  }

  private void awaitAllAcknowledged(Bowline bowline) {
    Patience.until(
        "all is acknowledged",
        () -> backlog(bowline, topic, billing) + backlog(bowline, topic, shipping) == 0);
  }

  private static long backlog(Bowline bowline, String topic, String group) {
    return bowline.admin().backlog(topic, group).messages();
  }

  private static String dashed(String name) {
    return name.replace(".", "--");
  }
}
