// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.Stores;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands that change parked messages and gaps, on an H2 in memory. */
final class RepairCommandsTest {
  private static final Duration LEASE = Duration.ofMinutes(10);

  private final String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));
  private final JdbcOutbox outbox =
      JdbcOutbox.in(database, "trades").keySequences("trade-service").keepSent(Duration.ofDays(1));
  private final GapStore gaps = JdbcGapStore.in(database);
  private final LoggedChanges log = new LoggedChanges();

  @BeforeEach
  void createTables() {
    JdbcSchema.of(database).create();
  }

  @AfterEach
  void close() {
    log.close();
  }

  /** The resends of this class go through the outbox, and so need no broker. */
  private Result run(String command, String typed) {
    String arguments = command.endsWith("resend") ? typed.strip() + " --all-groups" : typed;
    return Shell.run(
        Stream.of(command.split(" "), new String[] {address, log.by()}, arguments.split(" "))
            .flatMap(Stream::of)
            .toArray(String[]::new));
  }

  private Parked park() throws Exception {
    Stores.parkOne(outbox);
    return outbox.parked(1).getFirst();
  }

  private static String named(Parked key) {
    return "trades %s %s --key-sequences trade-service".formatted(key.token(), key.messageId());
  }

  /** Does what a relay does, and returns the messages. */
  private List<Message> relay() {
    List<LaneLease> leases = outbox.take("relay", outbox.lanes(), LEASE);
    Stream.Builder<Message> sent = Stream.builder();
    for (LaneLease lease : leases) {
      List<OutboxRow> rows = readLane(outbox, lease, 100, 1_000);
      rows.forEach(row -> sent.add(row.message()));
      deleteRows(outbox, lease, rows);
    }
    outbox.leave("relay");
    return sent.build().filter(message -> message.key().equals(Optional.of("user-7"))).toList();
  }

  @Test
  void theMessagesOfAParkedKeyAreShown() throws Exception {
    Parked key = park();
    outbox.inTransaction(
        connection -> outbox.append(connection, Message.to("beans").key("user-7").text("a\rb")));
    Result page = Shell.run("outbox", "show", address, "trades", key.token());
    assertTrue(page.out().contains("too large") && page.out().contains("a\\x0db"), page.out());
    JsonNode json =
        Shell.run("outbox", "show", address, "trades", key.token(), "--limit=1", "--json").json();
    assertEquals("100", json.at("/messages/0/body").asText());
    assertFalse(json.get("complete").asBoolean());
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, Shell.run("outbox", "show", address, "trades", "00").status());
  }

  @Test
  void aRefusedMessageIsDroppedOnceAndLogged() throws Exception {
    Parked key = park();
    assertEquals(ExitStatus.OK, run("outbox drop", named(key) + " --dry-run").status());
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, run("outbox drop", "trades " + key.token() + " other").status());
    assertEquals(List.of(), log.all());
    Result drop = run("outbox drop", named(key));
    assertEquals(ExitStatus.OK, drop.status(), drop.err());
    assertEquals(ExitStatus.PROBLEMS_FOUND, run("outbox drop", named(key)).status());
    assertEquals(List.of(), relay());
    assertEquals(List.of("dropped message " + key.messageId() + " of outbox trades"), log.all());
  }

  @Test
  void aRefusedMessageIsCorrectedAndSent() throws Exception {
    String correct = "outbox correct %s %s --file - --header a=b".formatted(address, named(park()));
    assertEquals(
        ExitStatus.WRONG_USAGE, Shell.run(correct.split(" ")).status(), "the input is empty");
    new Shell().input("dry").execute((correct + " --dry-run").split(" "));
    assertEquals(List.of(), relay());
    Result done = new Shell().input("7").execute(correct.split(" "));
    assertEquals(ExitStatus.OK, done.status(), done.err());
    Message sent = relay().getFirst();
    assertEquals('7', sent.body()[0]);
    assertEquals(Map.of("a", "b"), sent.headers());
  }

  @Test
  void gapsAreDismissedByIdOrAllAtOnce() {
    Stores.miss(gaps, "beans", "service", true);
    Gap.Chain chain = new Gap.Chain("beans", "service", Gap.Cause.RETENTION.source(), 20, 0);
    gaps.saveLoss(new Gap(chain, 1, 50, List.of(), Instant.now(), Gap.State.GAP));
    String id =
        Shell.run("gaps", address, "beans", "service", "--json")
            .json()
            .at("/missing/0/id")
            .asText();
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, run("gap dismiss", "beans srevice --all --reason r").status());
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, run("gap dismiss", "beans service --id 0 --reason r").status());
    assertEquals(
        ExitStatus.OK, run("gap dismiss", "beans service --all --reason r --dry-run").status());
    assertEquals(2, gaps.gaps("beans", "service").size());
    Result one = run("gap dismiss", "beans service --reason r --id " + id);
    assertEquals(ExitStatus.OK, one.status(), one.err());
    assertEquals(List.of(chain), gaps.gaps("beans", "service").stream().map(Gap::chain).toList());
    assertEquals(ExitStatus.OK, run("gap dismiss", "beans service --all --reason r").status());
    assertEquals(ExitStatus.OK, Shell.run("gaps", address, "beans", "service").status());
    assertEquals(2, log.all().size());
  }

  @Test
  void aGapIsResentIfItNamesAllItsMessages() throws Exception {
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(7, message)));
    outbox.beat("relay", LEASE);
    assertEquals(7, relay().size());
    String resend = "beans service --all --outbox trades --key-sequences trade-service";
    Stores.miss(gaps, "beans", "service", true);
    assertEquals(ExitStatus.PROBLEMS_FOUND, run("gap resend", resend).status(), "it names 2 of 3");
    Stores.miss(gaps, "beans", "service", true, 6);
    Result dry = run("gap resend", resend + " --dry-run --outbox-store " + address);
    assertTrue(dry.out().contains("3 messages would be sent again"), dry.toString());
    assertEquals(List.of(), relay());
    assertEquals(ExitStatus.OK, run("gap resend", resend).status());
    assertEquals(3, relay().size());
    assertEquals(1, log.all().size());

    assertTrue(Shell.run("gaps", address, "beans", "service").out().contains("was resent at"));
    assertTrue(run("gap resend", resend).out().contains("add --again"));
    assertEquals(List.of(), relay(), "a second operator sends nothing");
    assertEquals(ExitStatus.OK, run("gap resend", resend + " --again").status());
    assertEquals(3, relay().size());
  }

  @Test
  void aResendSaysWhatToDoAboutMessagesThatAreNoLongerKept() throws Exception {
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(5, message)));
    outbox.beat("relay", LEASE);
    assertEquals(5, relay().size());
    Stores.miss(gaps, "beans", "service", true, 6);

    Result partly =
        run("gap resend", "beans service --all --outbox trades --key-sequences trade-service");

    assertEquals(ExitStatus.PROBLEMS_FOUND, partly.status());
    assertEquals(2, relay().size());
    assertTrue(
        partly.out().matches("(?s).*not kept: .*user-7.*apply the missing effects by hand.*"),
        partly::toString);
  }

  @Test
  void aGapWithoutKeysIsResentByTimeExceptWhatTheInboxHas() throws Exception {
    Message order = Message.to("beans").key("user-7").text("1");
    process(order.id("done"));
    List<Message> all = new ArrayList<>(Stream.of("done", "a", "b", "c").map(order::id).toList());
    all.add(Message.to("other").key("user-7").id("of another topic"));
    all.add(Message.to("other").key("user-7").id("a"));
    outbox.inTransaction(connection -> outbox.append(connection, all));
    outbox.beat("relay", LEASE);
    assertEquals(6, relay().size());
    Stores.missWithoutKeys(gaps, "beans", "service");
    assertTrue(Shell.run("gaps", address, "beans", "service").err().contains("--since"));

    String resend = "beans service --all --outbox trades --key-sequences trade-service";
    Result refused = run("gap resend", resend);
    assertTrue(
        refused.status() == ExitStatus.PROBLEMS_FOUND && refused.out().contains("--since"),
        refused::toString);
    Result early = run("gap resend", resend + " --since 2h --until 1h");
    assertTrue(
        early.status() == ExitStatus.PROBLEMS_FOUND && early.out().contains("More were lost"),
        early::toString);
    assertTrue(early.out().contains("apply the missing effects by hand"), early::toString);
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, run("gap resend", resend + "-typo --since 1h").status());
    assertEquals(ExitStatus.WRONG_USAGE, run("gap resend", resend + " --until 1h").status());
    assertTrue(run("gap resend", resend + " --since 1h --dry-run").out().contains("3 messages"));
    assertEquals(List.of(), relay());

    assertEquals(ExitStatus.OK, run("gap resend", resend + " --since 1h").status());
    assertEquals(
        List.of("a", "b", "c"), relay().stream().map(sent -> sent.id().orElseThrow()).toList());
    assertEquals(1, log.all().size());
  }

  private void sendToTwoTopicsUnderTheSameIds() throws Exception {
    List<Message> all = new ArrayList<>();
    for (String topic : List.of("other", "beans")) {
      Stream.of("c", "a", "b")
          .map(Message.to(topic).key("user-7").text(topic)::id)
          .forEach(all::add);
    }
    outbox.inTransaction(connection -> outbox.append(connection, all));
    outbox.beat("relay", LEASE);
    assertEquals(6, relay().size());
  }

  @Test
  void anOutboxResendsTheKeptMessagesOfOneTopicInTheirOrder() throws Exception {
    sendToTwoTopicsUnderTheSameIds();

    Result dry = run("outbox resend", "trades beans --since 1h --dry-run");
    assertTrue(dry.out().startsWith("3 messages would be resent"), dry::toString);
    assertTrue(dry.err().contains("may be purged already"), dry::toString);
    assertEquals(List.of(), relay());
    assertEquals(List.of(), log.all());

    Result done = run("outbox resend", "trades beans --since 1h --json");
    assertEquals(ExitStatus.OK, done.status(), done::toString);
    assertEquals(3, done.json().get("resent").asInt());
    assertEquals(
        List.of("beans c", "beans a", "beans b"),
        relay().stream().map(sent -> sent.topic() + " " + sent.id().orElseThrow()).toList());
    assertEquals(1, log.all().size());
  }

  @ParameterizedTest
  @CsvSource({
    "trade beans --since 1h, 1, There is no outbox trade",
    "trades bean --since 1h, 1, has kept no message of topic bean",
    "trades beans --since 2h --until 1h, 1, has kept no message of topic beans",
    "trades beans --since 1h --until 2h, 2, --until must be later",
    "trades beans --since 2020-01-01, 2, zone",
    "trades beans, 2, --since"
  })
  void aResendOfAnOutboxWithWrongArgumentsChangesNothing(String arguments, int status, String error)
      throws Exception {
    sendToTwoTopicsUnderTheSameIds();

    Result result = run("outbox resend", arguments);

    assertEquals(status, result.status(), result::toString);
    assertTrue(result.err().contains(error), result::toString);
    assertEquals(List.of(), relay());
  }

  @ParameterizedTest
  @CsvSource({
    "outbox, trades beans --since=1h, either --group GROUP",
    "outbox, trades beans --since=1h --group=a --all-groups, either --group GROUP",
    "outbox, trades beans --since=1h --group=a, add --broker",
    "gap, beans service --all --outbox=trades, add --broker"
  })
  void aResendThatDoesNotSayWhoGetsItIsRefused(String command, String arguments, String error)
      throws Exception {
    sendToTwoTopicsUnderTheSameIds();

    Result result = Shell.run((command + " resend " + address + " " + arguments).split(" "));

    assertEquals(ExitStatus.WRONG_USAGE, result.status(), result::toString);
    assertTrue(result.err().contains(error), result::toString);
    assertEquals(List.of(), relay());
  }

  @ParameterizedTest
  @CsvSource({"0, ''", "0, --since=1h", "5, ''", "6, ''"})
  void aResendFromAnOutboxThatHasKeptNothingSaysSo(long lastKeyNumber, String option)
      throws Exception {
    park();
    if (lastKeyNumber == 0) {
      Stores.missWithoutKeys(gaps, "beans", "service");
    } else {
      Stores.miss(gaps, "beans", "service", true, lastKeyNumber);
    }
    Result refused = run("gap resend", "beans service --all --outbox trades " + option);
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status());
    assertTrue(refused.out().contains("has kept no sent messages"), refused::toString);
    assertTrue(refused.out().contains("apply the missing effects by hand"), refused::toString);
    assertFalse(refused.out().contains("--since"), refused::toString);
  }

  @ParameterizedTest
  @CsvSource({"true, ''", "false, --since=1h"})
  void aResendFromTheWrongOutboxNamesTheRightOne(boolean namesKeys, String option)
      throws Exception {
    JdbcOutbox.in(database, "other").beat("relay", LEASE);
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(7, message)));
    outbox.beat("relay", LEASE);
    assertEquals(7, relay().size());
    if (namesKeys) {
      Stores.miss(gaps, "beans", "service", true, 6);
    } else {
      Stores.missWithoutKeys(gaps, "beans", "service");
    }

    Result refused = run("gap resend", "beans service --all --outbox other " + option);

    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status());
    assertTrue(refused.out().contains("--outbox trades"), refused::toString);
    assertFalse(refused.out().contains("by hand"), refused::toString);
    assertEquals(List.of(), relay());
    assertEquals(
        ExitStatus.OK, run("gap resend", "beans service --all --outbox trades " + option).status());
  }

  /** The search is only advice, so its failure must not keep the next gaps from being resent. */
  @Test
  void aLoginThatMayNotSearchOtherOutboxesGetsTheResultOfEachGap() throws Exception {
    outbox.beat("relay", LEASE);
    Stores.miss(gaps, "beans", "service", true, 6);
    try (Connection connection = database.getConnection();
        Statement owner = connection.createStatement()) {
      owner.execute("create user clerk password 'clerk'");
      owner.execute("grant all on bowline_gap_lane, bowline_gap_chain to clerk");
    }
    String limited = address.replace("DB_CLOSE_DELAY=-1", "USER=clerk;PASSWORD=clerk");

    Result result =
        Shell.run(
            "gap resend %s beans service --all --outbox trades --outbox-store %s --dry-run --all-groups"
                .formatted(limited, address)
                .split(" "));

    assertEquals(ExitStatus.PROBLEMS_FOUND, result.status(), result::toString);
    assertTrue(result.out().contains("1 gap"), result::toString);
    assertTrue(result.out().contains("Another outbox may have"), result::toString);
  }

  /** Parks a key of outbox saas, as the database of the tenant north has it. */
  private JdbcOutbox parkForNorth() throws Exception {
    JdbcOutbox north = JdbcOutbox.in(database, "saas").keySequences("saas-north").scheduling();
    Stores.parkOne(north);
    return north;
  }

  @ParameterizedTest
  @CsvSource({
    "outbox list, saas/north, 2 messages wait in outbox saas/north",
    "outbox show, saas/north TOKEN, too large",
    "outbox retry, saas/north --all, 1 of 1",
    "outbox retry, saas --all, 1 of 1",
    "outbox retry, saas --all --key-sequences saas-north, 1 of 1",
    "outbox drop, saas/north TOKEN ID, is dropped",
    "outbox correct, saas/north TOKEN ID --header a=b, is corrected",
    "outbox park, saas/north beans user-7 --reason r, was parked before",
    "outbox scheduled, saas/north, 1 message is scheduled",
    "outbox reschedule, saas/north later now, is due at",
    "outbox cancel, saas/north later, is cancelled"
  })
  void aCommandTakesTheNameThatAnAlertShows(String command, String arguments, String answer)
      throws Exception {
    JdbcOutbox north = parkForNorth();
    Instant due = Instant.now().plus(Duration.ofDays(1));
    north.inTransaction(
        connection -> north.schedule(connection, Message.to("beans").id("later"), due));
    Parked key = north.parked(1).getFirst();
    String typed = arguments.replace("TOKEN", key.token()).replace("ID", key.messageId());
    Result result = Shell.run((command + " " + address + " " + typed).split(" "));
    assertTrue(result.out().contains(answer), result::toString);
  }

  @Test
  void theTenantChoosesAmongTheSourcesThatCountAKey() throws Exception {
    Stores.parkOne(JdbcOutbox.in(database, "earlier").keySequences("saas"));
    JdbcOutbox north = parkForNorth();
    Parked key = north.parked(1).getFirst();
    Result drop = run("outbox drop", "saas/north " + key.token() + " " + key.messageId());
    assertEquals(ExitStatus.OK, drop.status(), drop::toString);

    north.inTransaction(connection -> north.append(connection, Message.to("beans").key("user-7")));
    run("outbox park", "saas/north beans user-7 --reason r");
    assertEquals(1, north.parkedRows(key.token(), 1, 1_000).getFirst().number());
  }

  @Test
  void theDatabaseOfAnotherTenantIsNotChanged() throws Exception {
    JdbcOutbox north = parkForNorth();
    Result refused = run("outbox retry", "saas/south --all");
    assertTrue(refused.err().contains("not look like the database of south"), refused::toString);
    assertEquals(1, north.pending().parked());
  }

  @Test
  void anOutboxWithASlashInItsOwnNameComesFirst() throws Exception {
    JdbcOutbox north = parkForNorth();
    JdbcOutbox whole = JdbcOutbox.in(database, "saas/north");
    Stores.parkOne(whole);
    assertEquals(ExitStatus.OK, run("outbox retry", "saas/north --all").status());
    assertEquals(0, whole.pending().parked());
    assertEquals(1, north.pending().parked());
  }

  @Test
  void theSentMessagesOfATenantAreResentOnlyForItsOwnGaps() throws Exception {
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(7, message)));
    assertEquals(7, relay().size());
    parkForNorth();
    Stores.miss(gaps, "beans", "service", true, 6);
    Result other = run("gap resend", "beans service --all --outbox trades/north");
    assertTrue(other.out().contains("Its source is trade-service"), other::toString);
    // The source trade-service is that of a tenant named service.
    assertEquals(
        ExitStatus.OK, run("gap resend", "beans service --all --outbox trades/service").status());
    assertEquals(3, relay().size());
  }

  private void process(Message message) {
    InMemoryBroker broker = InMemoryBroker.named("repair-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address());
        JdbcInbox inbox = JdbcInbox.in(database, "service").open()) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service"));
      bowline.producer("trade-service").open().send(message).join();
      try (ReliableConsumer _ =
          bowline.consumer("beans", "service").start(inbox.handler((_, _) -> {}))) {
        Patience.until("it is processed", () -> broker.unaccepted("beans", "service") == 0);
      }
    }
  }
}
