// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** {@code bowline tables}, on an H2 and a broker in memory. */
final class TablesCommandsTest {
  private static final List<String> ALL =
      List.of(
          "bowline_inbox new 1",
          "bowline_inbox old 1",
          "bowline_dedupe old 1",
          "bowline_outbox_sent shop 1");

  private final String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));
  private final String broker = "memory://" + UUID.randomUUID();
  @AutoClose private final Bowline bowline = Bowline.connect(broker);

  TablesCommandsTest() throws SQLException {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("beans").groups("old", "new"));
    long now = System.currentTimeMillis();
    long old = now - Duration.ofDays(20).toMillis();
    String key = "secure_rand(16)";
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      String inbox =
          "insert into bowline_inbox (message_key, group_key, topic, group_name, message_id,"
              + " done_at) values (%1$s, %1$s, 'beans', '%2$s', 'm', %3$d)";
      statement.execute(inbox.formatted(key, "old", old));
      statement.execute(inbox.formatted(key, "new", now));
      statement.execute(
          "insert into bowline_dedupe values (%s, 'beans', 'old', 'm', 't', 1, %d)"
              .formatted(key, old));
      statement.execute(
          ("insert into bowline_outbox_sent (outbox, lane, line_key, key_number, topic, key_name,"
                  + " message_id, message, appended_at, sent_at)"
                  + " values ('shop', 0, %1$s, 0, 'beans', 'k', 'm', %1$s, 1, %2$d)")
              .formatted(key, old));
    }
  }

  private List<String> listed() {
    List<String> all = new ArrayList<>();
    for (JsonNode table : Shell.run("tables", "list", address, "--json").json().get("tables")) {
      for (JsonNode rows : table.get("owners")) {
        all.add(
            "%s %s %s"
                .formatted(
                    table.get("table").asText(), rows.get("owner").asText(), rows.get("rows")));
      }
    }
    return all;
  }

  private Result removeGroup(String... arguments) {
    Stream<String> command =
        Stream.of("tables", "remove-group", "--store", address, broker, "beans");
    return Shell.run(Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
  }

  private void assertRefused(Result result, String why) {
    assertEquals(ExitStatus.PROBLEMS_FOUND, result.status(), result::toString);
    assertTrue(result.err().contains(why), result::toString);
    assertEquals(ALL, listed());
  }

  private void assertRemoved(Result result, String... gone) {
    assertEquals(ExitStatus.OK, result.status(), result::toString);
    assertEquals(ALL.stream().filter(rows -> !List.of(gone).contains(rows)).toList(), listed());
  }

  @Test
  void aRemovedGroupIsNoLongerReconciled() {
    for (String group : List.of("old", "new")) {
      HandlerStores.of(JdbcInbox.in(database, group).purgeByHand().open().handler((_, _) -> {}))
          .ledger()
          .orElseThrow()
          .recordGroup("beans", group, null, Duration.ZERO);
    }

    removeGroup("old");

    assertEquals(
        List.of(new JdbcRepair.GroupOfTopic("beans", "new")), JdbcRepair.findGroups(database));
  }

  @Test
  void aRetiredGroupIsRemovedButNotByADryRun() {
    Result dry = removeGroup("old", "--dry-run");
    assertRemoved(dry);
    assertTrue(dry.out().contains("Would remove 1 row of group old of beans"), dry::toString);
    Result removed = removeGroup("old");
    assertRemoved(removed, "bowline_inbox old 1", "bowline_dedupe old 1");
    assertTrue(removed.err().contains("retry store and gap store"), removed::toString);
    assertEquals(ExitStatus.PROBLEMS_FOUND, removeGroup("old").status());
  }

  @Test
  void aGroupWithARecentRowIsRefused() {
    assertRefused(removeGroup("new", "--unused"), "within the last 15d");
  }

  @Test
  void ofARunningGroupOnlyANamedStoreThatIsStatedToBeUnusedIsRemoved() {
    var _ = bowline.consumer("beans", "old").start(_ -> {});
    Patience.until(
        "it has joined", () -> bowline.admin().hasMembers("beans", "old").value().orElseThrow());
    assertRefused(removeGroup("old"), "has a running consumer");
    assertRefused(removeGroup("old", "--unused"), "has a running consumer");
    assertRefused(removeGroup("old", "--table", "bowline_dedupe"), "has a running consumer");
    assertRemoved(
        removeGroup("old", "--table", "bowline_dedupe", "--unused"), "bowline_dedupe old 1");
  }

  @Test
  void aBrokerThatDoesNotKnowTheTopicProvesNothing() {
    assertRefused(
        Shell.run("tables", "remove-group", "--store", address, broker + "-other", "beans", "old"),
        "is unknown");
  }

  @Test
  void keptMessagesAreRemovedUnlessARelayMayKeepThem() {
    JdbcOutbox.in(database, "shop").beat("relay", Duration.ofHours(1));
    assertRefused(Shell.run("tables", "remove-sent", address, "shop"), "has a running relay");
    assertRemoved(Shell.run("tables", "remove-sent", address, "shop", "--unused", "--dry-run"));
    assertRemoved(
        Shell.run("tables", "remove-sent", address, "shop", "--unused"),
        "bowline_outbox_sent shop 1");
  }

  @Test
  void aDatabaseWithoutAnOutboxHasNoKeptMessages() {
    String empty = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    Result result = Shell.run("tables", "remove-sent", empty, "shop");
    assertEquals(ExitStatus.PROBLEMS_FOUND, result.status(), result::toString);
    assertTrue(result.out().startsWith("No row of outbox shop is found"), result::toString);
  }

  @Test
  void theListNamesEmptyTablesToo() {
    Result list = Shell.run("tables", "list", address);
    assertEquals(ExitStatus.OK, list.status(), list::toString);
    assertTrue(list.out().contains("bowline_retry_message"), list::toString);
  }

  @Test
  void grantsAreForTheNamedAccountsAndScripts() {
    Result grants =
        Shell.run(
            "tables", "grants", "--service", "'shop'@'%'", "--operator", "ops", "--only", "inbox");

    List<String> lines = grants.out().lines().toList();
    assertTrue(
        lines.contains("grant select, insert, update, delete on bowline_inbox to 'shop'@'%';"),
        grants::toString);
    assertTrue(lines.contains("grant select on bowline_inbox to ops;"), grants::toString);
    assertTrue(lines.stream().noneMatch(line -> line.contains("bowline_outbox")), grants::toString);
  }

  @Test
  void grantsNeedAValidAccount() {
    assertTrue(Shell.run("tables", "grants").err().contains("--service"));
    assertTrue(
        Shell.run("tables", "grants", "--service", "a; drop")
            .err()
            .contains("no name of an account"));
    assertTrue(
        Shell.run("tables", "grants", "--viewer", "v", "--only", "inbx")
            .err()
            .contains("name some of"));
  }
}
