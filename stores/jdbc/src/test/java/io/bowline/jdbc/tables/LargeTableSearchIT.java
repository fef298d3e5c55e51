// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.find.JdbcMessageSearch.ExactMatches;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.jdbc.retry.RetryFixture;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.testkit.engine.store.RelayCalls;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The search by which the console reads a table that is too large for a scan. */
final class LargeTableSearchIT {
  @ParameterizedTest
  @EnumSource
  void namedMessagesComeBeforeThoseThatContainTheTerm(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").scheduling();
    for (Message message :
        List.of(
            Message.to("a").id("by-text").text("for anna"),
            Message.to("a").id("other").text("for Anna"),
            Message.to("b").id("by-key").key("anna"),
            Message.to("unwanted").id("of-another-topic").key("anna"),
            Message.to("c").id("anna"))) {
      outbox.inTransaction(connection -> outbox.append(connection, message));
      outbox.inTransaction(connection -> outbox.schedule(connection, message, Instant.EPOCH));
    }
    for (MessagePlace table : List.of(MessagePlace.OUTBOX, MessagePlace.SCHEDULED)) {
      assertEquals(List.of("by-key", "anna", "by-text"), findIds(database, table), table::name);
      assertEquals(
          ExactMatches.NOT_SEARCHED,
          JdbcMessageSearch.findExactlyIfLarge(database, table, 5, "anna", _ -> true, _ -> {}));
    }
    JdbcOutbox keeping = outbox.keepSent(Duration.ofDays(1));
    for (LaneLease lease : keeping.take("relay", keeping.lanes(), Duration.ofMinutes(5))) {
      RelayCalls.deleteRows(keeping, lease, RelayCalls.readLane(keeping, lease, 100, 1_000));
    }
    List<String> kept = findIds(database, MessagePlace.KEPT);
    assertEquals("anna", kept.getFirst());
    assertEquals(List.of("anna", "by-key", "by-text"), kept.stream().sorted().toList());
    assertEquals(
        Optional.of(List.of("by-key")),
        JdbcMessageSearch.in(database, "b")
            .search(
                MessagePlace.KEPT,
                new JdbcMessageSearch.Query(List.of(), "anna", null, 9),
                match -> match.found().id()));
    new RetryFixture(database, "a")
        .append(
            RetryFixture.messages("anna", RetryFixture.PARKED, "by-key"),
            RetryFixture.messages("bob", RetryFixture.PARKED, "other", "anna"));
    assertEquals(
        List.of("anna", "by-key"),
        findIds(database, MessagePlace.RETRYING).stream().sorted().toList());
  }

  private static List<String> findIds(DataSource database, MessagePlace table) {
    List<String> ids = new ArrayList<>();
    assertEquals(
        table == MessagePlace.RETRYING || table == MessagePlace.KEPT
            ? ExactMatches.SOME
            : ExactMatches.ALL,
        JdbcMessageSearch.findExactlyIfLarge(
            database,
            table,
            1,
            "anna",
            topic -> !topic.equals("unwanted"),
            match -> ids.add(match.found().id())));
    return ids;
  }
}
