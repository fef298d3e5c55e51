// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static io.bowline.cli.console.ConsoleSearchTest.way;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The console's search of a table that is too large to be read whole. It uses PostgreSQL, because
 * on a busy machine H2 takes longer for these rows than a statement may.
 */
final class ConsoleLargeTableIT {
  private final String schema = "large_" + UUID.randomUUID().toString().replace("-", "");
  private final String store = Servers.postgres().address() + "&currentSchema=" + schema;
  private final String broker = InMemoryBroker.named(schema).address();
  private final TravellingOrders orders;
  private final ConsoleVisit console;

  ConsoleLargeTableIT() throws SQLException {
    execute("create schema " + schema);
    orders = new TravellingOrders(broker, store);
    console = new ConsoleVisit(Map.of(), Shell.patient(broker, "--store", store));
  }

  @AfterEach
  void close() throws SQLException {
    console.close();
    orders.close();
    execute("drop schema " + schema + " cascade");
  }

  @Test
  void aLargeTableIsSearchedForTheExactSpellingAndTheResultSaysSo() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(orders.database, "trades");
    outbox.inTransaction(one -> outbox.append(one, Message.to("filler").key("k").text("08-15")));
    execute(
        "insert into bowline_outbox (outbox, lane, line_key, key_number, topic, key_name,"
            + " message_id, message, appended_at) select outbox, lane, line_key, key_number,"
            + " topic, key_name, message_id, message, appended_at"
            + " from bowline_outbox, generate_series(1, 50000)");
    Message order = Message.to(orders.topic).key("ille").id("m-1").text("{\"for\":\"Müller\"}");
    outbox.inTransaction(one -> outbox.append(one, order));
    for (String term :
        List.of("m-1", "ille", "Müller", "\"for\": \"Müller\"")) { // "ille" is in each filler too
      assertEquals(List.of("in the outbox"), way(console.search(term)), term);
    }
    console
        .search("müller")
        .says("Not checked other matches in outboxes", "Not found in what was checked");

    orders.send("anna", "47-11");
    orders.rejectKey("nobody", orders.dead);
    assertEquals(List.of("at the broker", "acknowledged"), way(console.search("anna")));
    assertFalse(console.search("47-11").says("1 message found").text().contains("Not checked"));
    console.search("08-15", "&topic=" + orders.topic).says("only the first exact matches");
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(store);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
