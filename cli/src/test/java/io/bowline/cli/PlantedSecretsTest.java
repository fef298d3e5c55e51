// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** A token in a header, a card number in a body and a password, in each place that is read. */
@Isolated // it reads the whole log
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PlantedSecretsTest {
  private static final String TOKEN = "madeUpBearerToken";
  private static final String CARD = "4539148803436467";
  private static final String PASSWORD = "madeUpPassword";

  private static final List<String> WITHOUT_BODIES =
      List.of(
          "audit BROKER TOPIC",
          "topics BROKER",
          "backlog BROKER TOPIC",
          "find BROKER TOPIC --store STORE --key anna",
          "find BROKER TOPIC --store STORE --text Bearer --headers",
          "reconcile BROKER STORE TOPIC GROUP --outbox kept",
          "gaps STORE TOPIC GROUP",
          "dead-letters summary BROKER DEAD GROUP",
          "dead-letters list BROKER DEAD GROUP",
          "outbox list STORE shop",
          "outbox scheduled STORE shop",
          "retries summary STORE TOPIC",
          "retries list STORE TOPIC mailing",
          "retries show STORE TOPIC mailing --key anna",
          "tables list STORE");

  private static final List<String> WITH_BODIES =
      List.of(
          "tail BROKER TOPIC --count 1 --full",
          "find BROKER TOPIC --store STORE --text Bearer --headers --bodies",
          "find BROKER TOPIC --store STORE --text Bearer --headers --bodies --pretty",
          "dead-letters show BROKER DEAD GROUP order-1",
          "outbox show STORE shop PARKED",
          "retries show STORE TOPIC mailing --key anna --bodies");

  private final String broker = InMemoryBroker.named("planted-" + UUID.randomUUID()).address();
  private final TravellingOrders orders =
      new TravellingOrders(broker, TravellingOrders.h2() + ";USER=me;PASSWORD=" + PASSWORD);
  private final Logger bowlineLog = (Logger) LoggerFactory.getLogger("io.bowline");
  private final Level usualLevel = bowlineLog.getLevel();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private String parkedKey;

  @BeforeAll
  void plant() throws Exception {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    bowlineLog.addAppender(log);
    bowlineLog.setAdditive(false);
    bowlineLog.setLevel(Level.TRACE);
    Message order =
        Message.to(orders.topic)
            .key("anna")
            .header("Authorization", "Bearer " + TOKEN)
            .text("{\"card\":\"" + CARD + "\"}");
    sendAndKeep(order.id("order-1"));
    orders.rejectKey("anna", orders.dead);
    orders.moveToRetryStore("mailing");
    JdbcOutbox outbox = JdbcOutbox.in(orders.database, "shop").scheduling();
    outbox.inTransaction(connection -> outbox.append(connection, order));
    outbox.inTransaction(
        connection -> outbox.schedule(connection, order, Instant.now().plusSeconds(86_400)));
    Stores.parkAll(outbox, "too large");
    parkedKey = outbox.parked(1).getFirst().token();
    Stores.miss(JdbcGapStore.in(orders.database), orders.topic, orders.billing, true);
    try (Connection connection = orders.database.getConnection();
        PreparedStatement insert =
            connection.prepareStatement(
                "insert into bowline_inbox (message_key, group_key, topic, group_name, message_id,"
                    + " done_at) values (x'00', ?, ?, '', 'earlier', 1)")) {
      insert.setBytes(1, RowKeyDigest.of(orders.billing, 2));
      insert.setString(2, orders.topic);
      insert.executeUpdate(); // only a group with an inbox can be reconciled
    }
  }

  private void sendAndKeep(Message order) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(orders.database, "kept").keepSent(Duration.ofDays(1));
    outbox.inTransaction(connection -> outbox.append(connection, order));
    try (var _ = OutboxRelay.of(outbox, orders.bowline.producer("shop")).start()) {
      Patience.until("it is sent", () -> outbox.pending().rows() == 0);
    }
  }

  @AfterAll
  void restoreLog() {
    orders.close();
    bowlineLog.setLevel(usualLevel);
    bowlineLog.setAdditive(true);
    bowlineLog.detachAppender(log);
  }

  @ParameterizedTest
  @FieldSource("WITHOUT_BODIES")
  void aCommandThatIsNotAskedForBodiesShowsNoSecret(String command) {
    assertShows(Set.of(), command);
  }

  @ParameterizedTest
  @FieldSource("WITH_BODIES")
  void aCommandThatIsAskedForBodiesHidesCredentials(String command) {
    assertShows(Set.of(CARD), command);
  }

  @ParameterizedTest
  @FieldSource("WITH_BODIES")
  void credentialsAreShownOnRequest(String command) {
    assertShows(Set.of(CARD, TOKEN), command + " --show-credentials");
  }

  @Test
  void aRefusedLoginShowsNoPassword() {
    Result refused = Shell.run("outbox", "list", orders.store + "2", "shop");
    assertEquals(ExitStatus.UNREACHABLE, refused.status(), refused::toString);
    assertEquals(Set.of(), secretsIn(refused + logged()));
  }

  @Test
  void theConsoleHidesCredentials() {
    try (ConsoleVisit console = orders.openConsole()) {
      assertEquals(Set.of(CARD), secretsIn(console.search("Bearer").text()));
    }
    assertEquals(Set.of(), secretsIn(logged()));
  }

  @Test
  void everyCommandThatOnlyReadsIsSearched() {
    PrintWriter none = new PrintWriter(Writer.nullWriter());
    CommandLine all =
        Main.commandLine(Terminal.of(none, none, InputStream.nullInputStream(), false, Map.of()));
    Set<String> unsearched =
        leavesOf(all)
            .map(CommandLine::getCommandSpec)
            .filter(command -> command.findOption("--dry-run") == null)
            .map(command -> command.qualifiedName().replace("bowline ", ""))
            .filter(name ->
                Stream.concat(WITHOUT_BODIES.stream(), WITH_BODIES.stream())
                    .noneMatch(line -> line.startsWith(name + " ")))
            .collect(Collectors.toSet());
    assertEquals(
        Set.of("console", "prove", "send", "help", "generate-completion", "tables grants"),
        unsearched);
  }

  private static Stream<CommandLine> leavesOf(CommandLine command) {
    return command.getSubcommands().isEmpty()
        ? Stream.of(command)
        : command.getSubcommands().values().stream().flatMap(PlantedSecretsTest::leavesOf);
  }

  private void assertShows(Set<String> expected, String command) {
    Map<String, String> values =
        Map.of(
            "BROKER", broker,
            "STORE", orders.store,
            "TOPIC", orders.topic,
            "GROUP", orders.billing,
            "DEAD", orders.dead,
            "PARKED", parkedKey);
    for (String line : List.of(command, command + " --json")) {
      Result result =
          Shell.run(
              Stream.of(line.split(" "))
                  .map(word -> values.getOrDefault(word, word))
                  .toArray(String[]::new));
      assertNotEquals("", result.out(), result::toString);
      assertEquals(expected, secretsIn(result.out()), result::toString);
      assertEquals(Set.of(), secretsIn(result.err()), result::toString);
      assertEquals(Set.of(), secretsIn(logged()), this::logged);
    }
  }

  private String logged() {
    assertFalse(log.list.isEmpty(), "the log is captured");
    return log.list.stream()
        .map(line ->
            line.getFormattedMessage() + ThrowableProxyUtil.asString(line.getThrowableProxy()))
        .collect(Collectors.joining("\n"));
  }

  private static Set<String> secretsIn(String text) {
    return Stream.of(TOKEN, CARD, PASSWORD)
        .filter(secret -> spellingsOf(secret).stream().anyMatch(text::contains))
        .collect(Collectors.toSet());
  }

  /** Base64 has three spellings, by where the secret begins in a group of three bytes. */
  private static List<String> spellingsOf(String secret) {
    String hex = HexFormat.of().formatHex(secret.getBytes(UTF_8));
    List<String> all = new ArrayList<>(List.of(secret, hex, hex.toUpperCase(Locale.ROOT)));
    for (int skipped = 0; skipped < 3; skipped++) {
      byte[] wholeGroups = secret.substring(skipped, skipped + 12).getBytes(UTF_8);
      all.add(Base64.getEncoder().encodeToString(wholeGroups));
    }
    return all;
  }
}
