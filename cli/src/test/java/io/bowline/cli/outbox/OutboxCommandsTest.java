// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.Stores;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Parked;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The commands that list, park and retry the keys of an outbox, on an H2 in memory. */
final class OutboxCommandsTest {
  private final String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));

  @Test
  void parkedMessagesAreListedAndSentAgain() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    Result list = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, list.status(), list.err());
    assertEquals(2, list.json().get("messages").asLong());
    JsonNode parked = list.json().get("keys").get(0);
    assertEquals("user-7", parked.get("key").asText());
    assertEquals("too large", parked.get("reason").asText());
    String token = parked.get("token").asText();
    Result retry = Shell.run("outbox", "retry", address, "trades", "--token", token);
    assertEquals(ExitStatus.OK, retry.status(), retry.err());
    assertEquals(ExitStatus.OK, Shell.run("outbox", "list", address, "trades").status());
    Result again = Shell.run("outbox", "retry", address, "trades", "--token", token, "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, again.status(), again.err());
    assertFalse(again.json().get("tokens").get(token).asBoolean());
  }

  /** A misspelled name must not pass for an outbox in which nothing waits. */
  @Test
  void anOutboxOfWhichNothingIsKnownIsAFinding() {
    JdbcSchema.of(database).create();
    Result list = Shell.run("outbox", "list", address, "tardes");
    assertEquals(ExitStatus.PROBLEMS_FOUND, list.status(), list.err());
    assertTrue(list.out().contains("tardes"), list.out());
    Result json = Shell.run("outbox", "list", address, "tardes", "--json");
    assertFalse(json.json().get("known").asBoolean(), json.out());
    JdbcOutbox.in(database, "trades").beat("relay", Duration.ofMinutes(1));
    Result idle = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals(ExitStatus.OK, idle.status(), idle.err());
    assertTrue(idle.json().get("known").asBoolean(), idle.out());
  }

  @Test
  void aKeyIsParkedByHand() {
    JdbcSchema.of(database).create();
    String[] park = {"outbox", "park", address, "trades", "beans", "user-7", "--reason", "fixed"};
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(park).status(), "the outbox is unknown");
    assertEquals(
        ExitStatus.PROBLEMS_FOUND,
        Shell.run("outbox", "retry", address, "trades", "--all").status());
    JdbcOutbox.in(database, "trades").beat("relay", Duration.ofMinutes(1));
    assertEquals(ExitStatus.OK, Shell.run(park).status());
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(park).status());
    Result list = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals("fixed", list.json().get("keys").get(0).get("reason").asText());
  }

  @Test
  void allThatIsParkedIsSentAgain() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    Result retry = Shell.run("outbox", "retry", address, "trades", "--all");
    assertEquals(ExitStatus.OK, retry.status(), retry.err());
    assertEquals(0, JdbcOutbox.in(database, "trades").pending().parked());
  }

  /** A command logs in for each transaction, and H2 numbers its sessions. */
  @Test
  void manyKeysAreSentAgainInFewTransactions() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades").keySequences("trade");
    List<Message> messages =
        IntStream.range(0, 100).mapToObj(at -> Message.to("beans").key("user-" + at)).toList();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    JdbcTransactionRunner sql = new JdbcTransactionRunner(database);
    long sessionsBefore =
        sql.run(
            "Parking",
            t -> {
              t.update(
                  "insert into bowline_outbox_parked select outbox, line_key, lane, topic,"
                      + " key_name, message_id, 'refused', 1 from bowline_outbox");
              t.update("update bowline_outbox set lane = -1 - lane");
              return t.queryLong("select session_id()");
            });

    Result retry = Shell.run("outbox", "retry", address, "trades", "--all");

    long sessions = nextSessionId() - sessionsBefore;
    assertTrue(retry.out().contains("100 of 100"), retry::toString);
    assertTrue(sessions < 10, sessions + " logins");
    assertEquals(0, outbox.pending().parked());
  }

  @Test
  void aKeyThatWasParkedByHandIsReleasedOnlyByItsToken() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
    Stores.parkOne(outbox);
    Shell.run("outbox", "park", address, "trades", "beans", "user-8", "--reason", "fraud");
    Result all = Shell.run("outbox", "retry", address, "trades", "--all");
    assertEquals(List.of("user-8"), outbox.parked(9).stream().map(Parked::key).toList());
    String token = outbox.parked(9).getFirst().token();
    assertTrue(all.err().contains("--token " + token), all.err());
    Shell.run("outbox", "retry", address, "trades", "--token", token, "--dry-run");
    assertEquals(1, outbox.pending().parked());
    Shell.run("outbox", "retry", address, "trades", "--token", token);
    assertEquals(0, outbox.pending().parked());
  }

  @Test
  void theListSaysHowLongAKeyHasBeenParked() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("update bowline_outbox_parked set parked_at = parked_at - 7200000");
    }
    Result list = Shell.run("outbox", "list", address, "trades");
    assertTrue(list.out().contains("is parked, the first for 2h"), list.out());
  }

  @Test
  void anAmbiguousOrMisspelledSourceOfNumbersIsRefused() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades").keySequences("shop");
    Stores.parkOne(outbox);
    Stores.parkOne(JdbcOutbox.in(database, "other").keySequences("web"));
    String token = outbox.parked(1).getFirst().token();
    String error = Shell.run("outbox", "retry", address, "trades", "--token", token).err();
    assertTrue(error.contains("shop, web") && error.contains("--key-sequences"), error);
    String[] retry = {"outbox", "retry", address, "trades", "--all", "--key-sequences", "shpo"};
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(retry).status());
    assertEquals(1, outbox.pending().parked());
    retry[6] = "shop";
    assertEquals(ExitStatus.OK, Shell.run(retry).status());
  }

  @Test
  void aDryRunNeedsNoSourceWhereTheRealRunNeedsNone() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades").keySequences("shop");
    Stores.parkOne(outbox);
    Stores.parkOne(JdbcOutbox.in(database, "other").keySequences("web"));

    Result dry = Shell.run("outbox", "retry", address, "trades", "--all", "--dry-run");

    assertTrue(dry.out().contains("1 of 1"), dry::toString);
    assertEquals(1, outbox.pending().parked());
    assertTrue(Shell.run("outbox", "retry", address, "trades", "--all").out().contains("1 of 1"));
    assertEquals(0, outbox.pending().parked());
  }

  @Test
  void aResendToOneGroupNeitherLogsInNorQueriesForEachMessage() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
    List<Message> messages =
        IntStream.range(0, 50).mapToObj(at -> Message.to("beans").key("user-" + at)).toList();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    String broker = InMemoryBroker.named("resend-" + UUID.randomUUID()).address();
    try (Bowline bowline = Bowline.connect(broker)) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("audit"));
      bowline.consumer("beans", "audit").start(_ -> {});
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      Patience.until("all are sent", () -> outbox.pending().rows() == 0);
    }
    JdbcTransactionRunner sql = new JdbcTransactionRunner(database);
    sql.run("Counting", t -> t.update("set query_statistics true"));
    long sessionsBefore = nextSessionId();

    Result resend =
        Shell.run(
            "outbox",
            "resend",
            address,
            "trades",
            "beans",
            "--since=1h",
            "--group=audit",
            "--broker=" + broker);

    long sessions = nextSessionId() - sessionsBefore;
    assertTrue(resend.out().contains("50 messages are resent"), resend::toString);
    assertTrue(sessions < 20, sessions + " logins");
    long queries =
        sql.run(
            "Counting",
            t ->
                t.queryLong(
                    "select sum(execution_count) from information_schema.query_statistics where"
                        + " sql_statement like '%from bowline_outbox_sent%'"));
    assertTrue(queries > 0 && queries < 20, queries + " queries");
  }

  private long nextSessionId() {
    return new JdbcTransactionRunner(database)
        .run("Counting", t -> t.queryLong("select session_id()"));
  }

  @Test
  void aMissingTableIsExplained() {
    Result missing = Shell.run("outbox", "list", address, "trades");
    assertEquals(ExitStatus.PROBLEMS_FOUND, missing.status(), missing.err());
    assertTrue(missing.err().contains("bowline_outbox"), missing.err());
    assertFalse(missing.err().contains("\tat "), missing.err());
  }
}
