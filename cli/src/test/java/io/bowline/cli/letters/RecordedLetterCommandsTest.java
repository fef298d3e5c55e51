// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The command line and the console change a recorded letter only together with its record. */
final class RecordedLetterCommandsTest {
  private final InMemoryBroker broker = InMemoryBroker.named("recorded-" + UUID.randomUUID());
  private final String store = TravellingOrders.h2();
  private final DataSource database =
      new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());

  RecordedLetterCommandsTest() {
    JdbcSchema.of(database).create();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open();
        Bowline bowline = Bowline.connect(broker.address())) {
      TopicSpec orders = TopicSpec.of("orders").groups("billing").deadLetters("dead");
      bowline.admin().ensure(orders);
      bowline.producer("shop").open().send(Message.to("orders").id("a").text("bad")).join();
      bowline
          .consumer(orders, "billing")
          .start(
              inbox.handler((_, _) -> {
                throw new Unprocessable("no account");
              }));
      Patience.until("it is a dead letter", () -> broker.unaccepted("orders", "billing") == 0);
    }
  }

  private Shell.Result run(String command, String... further) {
    return new Shell()
        .input("good")
        .execute(
            Shell.patient(
                Stream.concat(
                        Stream.of("dead-letters", command, broker.address(), "dead", "billing"),
                        Stream.of(further))
                    .toArray(String[]::new)));
  }

  private String read(String column) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select " + column + " from bowline_inbox_letter")) {
      assertTrue(row.next());
      return row.getString(1);
    }
  }

  @Test
  void aDiscardNeedsTheStore() throws SQLException {
    Shell.Result refused = run("discard", "--all");
    assertTrue(refused.status() == 1 && refused.err().contains("--store"), refused::toString);
    assertEquals("RECORDED", read("state"));

    assertEquals(0, run("discard", "--all", "--store", store).status());
    assertEquals("discarded", read("state"));
  }

  /** H2 numbers its sessions. */
  @Test
  void aDiscardLogsInOnce() throws SQLException {
    long before = Long.parseLong(read("session_id()"));
    assertEquals(0, run("discard", "--all", "--store", store).status());
    assertEquals(1, Long.parseLong(read("session_id()")) - before - 1);
  }

  @Test
  void aCorrectionNeedsTheStore() throws SQLException {
    String hasNewBody = "position('676f6f64' in rawtohex(message)) > 0";
    Shell.Result refused = run("correct", "a", "-");
    assertTrue(refused.status() == 1 && refused.err().contains("--store"), refused::toString);
    assertEquals("FALSE", read(hasNewBody));

    assertEquals(0, run("correct", "a", "-", "--store", store).status());
    assertEquals("TRUE", read(hasNewBody));
  }

  @Test
  void theConsoleDiscardsOnlyWithTheStore() throws SQLException {
    String discard = "/dead-letters/discard?topic=dead&group=billing";
    try (ConsoleVisit console = new ConsoleVisit(Map.of(), broker.address(), "--allow-changes")) {
      console.submit(discard, "").says("Nothing to change", "--store");
    }
    try (ConsoleVisit console =
        new ConsoleVisit(Map.of(), broker.address(), "--allow-changes", "--store", store)) {
      console.confirm(console.submit(discard, "")).says("1 message discarded");
    }
    assertEquals("discarded", read("state"));
  }
}
