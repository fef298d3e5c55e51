// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The commands for scheduled messages, on an H2 in memory. */
final class ScheduledCommandsTest {
  private static final String FUTURE = "2901-01-01T00:00:00Z";

  private final String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "trades").scheduling();

  ScheduledCommandsTest() throws Exception {
    JdbcSchema.of(database).create();
    Message message = Message.to("beans").key("user\u001b7").id("reminder-7");
    outbox.inTransaction(c -> outbox.schedule(c, message, Instant.parse(FUTURE)));
  }

  private Result run(int status, String command, String... more) {
    Result result =
        Shell.run(
            Stream.concat(Stream.of("outbox", command, address, "trades"), Stream.of(more))
                .toArray(String[]::new));
    assertEquals(status, result.status(), result.out() + result.err());
    return result;
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private Instant due() {
    return outbox.scheduled(1).getFirst().due();
  }

  @Test
  void scheduledMessagesAreListed() {
    String table = run(ExitStatus.OK, "scheduled").out();
    assertTrue(table.contains(FUTURE + "  reminder-7  beans"), table);
    assertFalse(table.contains("\u001b"), table);
    JsonNode json = run(ExitStatus.OK, "scheduled", "--json").json();
    assertEquals(1, json.get("scheduled").asLong());
    assertEquals(FUTURE, json.get("messages").get(0).get("due").asText());
  }

  @Test
  void anOverdueMessageAndAnUnknownOutboxAreFindings() throws SQLException {
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, Shell.run("outbox", "scheduled", address, "tardes").status());
    execute("update bowline_outbox_scheduled set due_at = 0, scheduled_at = 0");
    assertTrue(run(ExitStatus.PROBLEMS_FOUND, "scheduled").out().contains("is overdue by"));
  }

  @Test
  void aMessageIsRescheduledToATimeOrByADuration() {
    run(ExitStatus.OK, "reschedule", "reminder-7", "2800-01-31T10:00+01:00");
    assertEquals(Instant.parse("2800-01-31T09:00:00Z"), due());
    run(ExitStatus.OK, "reschedule", "reminder-7", "2d");
    assertEquals(1, Duration.between(Instant.now().plusSeconds(1), due()).toDays());
    run(ExitStatus.OK, "reschedule", "reminder-7", "now");
    assertFalse(due().isAfter(Instant.now()));
    run(ExitStatus.PROBLEMS_FOUND, "reschedule", "reminder-8", "now");
  }

  @Test
  void aMessageIsCancelledOnce() {
    assertTrue(
        run(ExitStatus.OK, "cancel", "reminder-7", "--json").json().get("changed").asBoolean());
    assertEquals(0, outbox.countScheduled(9));
    assertTrue(
        run(ExitStatus.PROBLEMS_FOUND, "cancel", "reminder-7").out().contains("is not scheduled"));
  }

  @Test
  void aChangeIsLoggedAndADryRunMakesNone() {
    try (LoggedChanges log = new LoggedChanges()) {
      run(ExitStatus.OK, "cancel", "reminder-7", "--dry-run", log.by());
      run(ExitStatus.PROBLEMS_FOUND, "cancel", "reminder-8", "--dry-run", log.by());
      run(ExitStatus.OK, "cancel", "reminder-7", log.by());
      assertEquals(
          List.of("scheduled message reminder-7 of outbox trades is cancelled"), log.all());
    }
  }

  @Test
  void aChangeInAMisspelledOutboxSaysSo() {
    Result result = Shell.run("outbox", "cancel", address, "tardes", "reminder-7");
    assertEquals(ExitStatus.PROBLEMS_FOUND, result.status(), result.err());
    assertTrue(result.err().contains("There is no outbox tardes"), result.err());
  }

  @Test
  void wrongArgumentsChangeNothing() {
    for (String when :
        new String[] {
          "soon",
          "2h ago",
          "9:00 UTC",
          "1800000000",
          "2030-01-31T09:00",
          "3000-01-01T00:00Z",
          "999999999d"
        }) {
      run(ExitStatus.WRONG_USAGE, "reschedule", "reminder-7", when);
    }
    run(ExitStatus.WRONG_USAGE, "cancel", " ");
    run(ExitStatus.WRONG_USAGE, "scheduled", "--limit", "-1");
    assertEquals(Instant.parse(FUTURE), due());
  }

  @Test
  void aMissingTableNamesItsScript() throws SQLException {
    execute("drop table bowline_outbox_scheduled");
    assertTrue(run(ExitStatus.PROBLEMS_FOUND, "scheduled").err().contains("scheduled-h2.sql"));
    assertTrue(
        run(ExitStatus.PROBLEMS_FOUND, "cancel", "reminder-7").err().contains("scheduled-h2.sql"));
  }

  @Test
  void anUnreachableDatabaseHasItsExitStatus() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String away = "jdbc:postgresql://127.0.0.1:" + silent.getLocalPort() + "/beans";
      Result result = Shell.run("outbox", "cancel", away, "trades", "m", "--timeout", "1s");
      assertEquals(ExitStatus.UNREACHABLE, result.status(), result.err());
    }
  }
}
