// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.cli.Shell.patient;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell.Result;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.find.TopicFingerprint;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class CommandLineRocketIT {
  private final String address = Servers.rocketmq().address();
  private final String topic = "beans-" + UUID.randomUUID();

  /** Its admin client is one of the jar's parts that nothing else needs. */
  @Test
  void theJarMakesAuditsSendsAndCounts() {
    Result made = Jar.run(patient("ensure", address, topic, "--group", "service"));
    assertEquals(ExitStatus.OK, made.status(), made.err());
    Result audit = Jar.run(patient("audit", address, topic, "--group", "service"));
    assertEquals(ExitStatus.PROBLEMS_FOUND, audit.status(), audit.err());
    assertTrue(audit.out().contains("FAIL         CRITICAL replication"), audit.out());
    assertTrue(audit.out().contains("LOCAL_SYNC"), audit.out());
    Result sent = Jar.run(patient("send", address, topic, "100", "--key", "user-7"));
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    Result tail = Jar.run(patient("tail", address, topic, "--count", "1", "--idle", "2m"));
    assertEquals("user-7\t100", tail.out().strip(), tail.err());
    Result backlog = Jar.run(patient("backlog", address, topic, "service", "--json"));
    assertEquals(1, backlog.json().get("groups").get(0).get("messages").asLong(), backlog.err());
  }

  @Test
  void theConsoleFindsNoFaultWithATopicWithoutAGroup() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      String unread = orders.topic + "-unread";
      orders.bowline.admin().ensure(TopicSpec.of(unread).lanes(1));
      orders.send("anna", "a");
      try (ConsoleVisit console = orders.openConsole(unread)) {
        String page = console.search("größe").says("1 message found").text();
        assertFalse(page.contains("Not checked"), page);
      }
    }
  }

  @Test
  void aMessageIsFoundWhereverItIs() throws Exception {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.travel().areAllFound();
      Result newest = orders.find("--text=Größe", "--last=1", "--json");
      List<String> places = TravellingOrders.places(newest);
      assertTrue(
          places.contains("new WAITING") && !places.contains("paid APPLIED"), newest::toString);
      assertTrue(newest.err().contains("older messages"), newest::toString);
      orders.onlyARangeOfTimeIsFound();
    }
  }

  @Test
  void findReadsASecondDeadLetterTopic() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.aLetterInASecondTopicIsFound();
    }
  }

  @Test
  void theConsoleFindsALetterAsItIsShown() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.aLetterIsFoundAsItIsShown();
    }
  }

  @Test
  void settledLettersDoNotMakeTheirTopicLookChanged() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.send("anna", "a");
      orders.rejectKey("anna", orders.dead);
      orders.bowline.replay(orders.dead, orders.billing).all().discard(Patience.limit());
      TopicFingerprint read;
      try (BacklogCursor letters = browseLetters(orders)) {
        read = new TopicFingerprint(letters);
        while (!letters.isAtEnd()) {
          letters.next(Patience.limit()).forEach(letter -> read.add(letter.asReceived()));
        }
      }
      try (BacklogCursor letters = browseLetters(orders)) {
        assertTrue(read.matches(letters));
      }
      orders.send("anna", "b");
      orders.rejectKey("anna", orders.dead);
      try (BacklogCursor letters = browseLetters(orders)) {
        assertFalse(read.matches(letters));
      }
    }
  }

  private static BacklogCursor browseLetters(TravellingOrders orders) {
    BacklogCursor cursor =
        orders.bowline.admin().browse(orders.dead, orders.billing + ".replay").orElseThrow();
    cursor.rewind(null);
    return cursor;
  }
}
