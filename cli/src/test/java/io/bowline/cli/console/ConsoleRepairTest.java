// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The console shows and repairs lost messages by the verdicts of the repair engine. */
final class ConsoleRepairTest {
  private final InMemoryBroker broker = InMemoryBroker.named("repair-" + UUID.randomUUID());
  private final String store = TravellingOrders.h2();
  private final LostOrders orders = new LostOrders(broker.address(), store);
  private final ConsoleVisit console =
      new ConsoleVisit(
          Map.of(), Shell.patient(broker.address(), "--store", store, "--allow-changes"));

  ConsoleRepairTest() throws Exception {}

  @AfterEach
  void close() {
    console.close();
    orders.close();
  }

  @Test
  void aGapOfTwoGroupsIsRepairedForEachAlone() throws Exception {
    Answer gaps = console.open("/gaps").says("lost 2 messages", "2 missing", "missing anna lost-1");
    String ofBilling = gaps.target("/gaps/repair");
    Answer first =
        console
            .submit(ofBilling, "")
            .says("Resend 2 messages?", "Only group " + orders.billing, "newer messages: [anna]");
    assertFalse(orders.handled(orders.billing).contains("lost-1"));
    console.submit(ofBilling.replace("repair", "close"), "").says("Not all messages of the gap");

    console.confirm(first).says("2 messages sent again");
    Patience.until("billing has them", () -> orders.handled(orders.billing).size() == 4);
    Patience.until(
        "loyalty has saved that it skipped the copies",
        () ->
            JdbcGapStore.in(orders.database).read(orders.topic, orders.loyalty).values().stream()
                .flatMap(List::stream)
                .anyMatch(chain -> chain.source().equals(orders.billing + ".replay")));
    assertTrue(orders.hasGap(orders.loyalty));
    Answer rest = console.open("/", "Gaps 1 ");
    assertFalse(orders.handled(orders.loyalty).contains("lost-1"), rest::text);

    console.confirm(console.submit(ofBilling.replace(orders.billing, orders.loyalty), ""));
    console.open("/", "Gaps 0 ");
    console
        .search("order lost-1")
        .says("a copy for group " + orders.billing, "a copy for group " + orders.loyalty);
    orders.assertEachGroupHasEveryOrderOnce();
  }

  @Test
  void aGapThatWasRepairedElsewhereIsGreenAndNotResentAgain() {
    String ofBilling = console.open("/gaps").target("/gaps/repair");
    Answer stale = console.submit(ofBilling, "").says("Resend 2 messages?");
    for (String id : List.of("lost-1", "lost-2")) {
      Shell.Result sent =
          Shell.run(
              Shell.patient(
                  "send", broker.address(), orders.topic, "--key=anna", "--id=" + id, "order"));
      assertEquals(0, sent.status(), sent::toString);
    }

    Answer green = console.open("/gaps", "repaired 2 messages", "2 applied");
    console.open("/", "Gaps 0 ");
    console.confirm(stale).says("0 messages sent again", "so it is closed");
    assertFalse(orders.hasGap(orders.billing));

    String ofLoyalty = green.target("/gaps/close").replace(orders.billing, orders.loyalty);
    console.confirm(console.submit(ofLoyalty, "")).says("The gap is closed");
    assertFalse(orders.hasGap(orders.loyalty));
  }

  @Test
  void theSearchFindsAKeptMessageAndSaysWhichGroupsMissIt() {
    assertEquals(1, broker.lose(orders.topic, one -> one.messageId().equals("lost-1")));

    Answer found =
        console
            .search("order lost-1")
            .says(orders.billing + " missing", orders.loyalty + " missing");
    assertEquals(
        List.of("sent", "missing", "missing", "outcome unknown"), ConsoleSearchTest.way(found));
    assertFalse(ConsoleSearchTest.way(console.search("before")).contains("missing"));

    Shell.Result listed =
        Shell.run(
            Shell.patient("find", broker.address(), orders.topic, "--id=lost-1", "--store", store));
    assertTrue(listed.out().contains("KEPT") && listed.out().contains("MISSING"), listed::toString);
  }
}
