// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.TwoTeams.Broker;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** The receiver prints a command, and the sender runs it with its own database alone. */
final class RepairBetweenTeamsIT {
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final List<AutoCloseable> opened = new CopyOnWriteArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable one : opened.reversed()) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  private ReliableConsumer startBilling(TwoTeams teams, UnaryOperator<ConsumerBuilder> settings) {
    JdbcInbox inbox = open(JdbcInbox.in(teams.billingTables, teams.group).open());
    return settings
        .apply(teams.billing.consumer(teams.topic, teams.group).deadLetters(teams.topic + "-dead"))
        .start(
            inbox.handler((order, _) -> {
              calls.add(order.id());
              if (order.id().startsWith("bad")) {
                throw new Unprocessable("a bug");
              }
            }));
  }

  private static Message order(TwoTeams teams, String id) {
    return Message.to(teams.topic).key(TwoTeams.keyOf(0)).id(id).tag("placed").text(id);
  }

  private static void send(TwoTeams teams, List<Message> orders) throws Exception {
    for (Message order : orders) {
      teams.outbox.inTransaction(connection -> teams.outbox.append(connection, order));
    }
    Patience.until("the outbox is empty", () -> teams.outbox.pending(1).rows() == 0);
  }

  /** Sends an order to each lane, which shows the losses before it. */
  private void sendToAllLanes(TwoTeams teams, String kind) throws Exception {
    List<Message> orders =
        IntStream.range(0, TwoTeams.LANES)
            .mapToObj(lane -> order(teams, kind + lane).key(TwoTeams.keyOf(lane)))
            .toList();
    send(teams, orders);
    Patience.until(
        "they are handled",
        () -> calls.containsAll(List.of(kind + 0, kind + 1, kind + 2, kind + 3)));
  }

  /** Returns the running member that has reported the loss. */
  private ReliableConsumer lose(
      TwoTeams teams, UnaryOperator<ConsumerBuilder> settings, List<Message> lost)
      throws Exception {
    teams.plain.admin().ensure(teams.spec());
    ReliableConsumer member = startBilling(teams, settings);
    teams.startRelay();
    sendToAllLanes(teams, "before");
    member.close();
    send(teams, lost);
    teams.lose(teams.topic, teams.group, lost.size());
    ReliableConsumer restarted = startBilling(teams, settings);
    sendToAllLanes(teams, "after");
    Patience.until(
        "the loss is reported",
        () ->
            JdbcGapStore.in(teams.billingTables).gaps(teams.topic, teams.group).stream()
                    .filter(gap -> gap.state() == Gap.State.GAP)
                    .mapToLong(gap -> gap.to() - gap.from() + 1)
                    .sum()
                == lost.size());
    calls.clear();
    return restarted;
  }

  private void lose(TwoTeams teams, String... ids) throws Exception {
    lose(teams, same -> same, Stream.of(ids).map(id -> order(teams, id)).toList());
  }

  private static void assertRefused(Result result, String cause) {
    assertEquals(ExitStatus.PROBLEMS_FOUND, result.status(), result::toString);
    assertTrue(result.err().contains(cause), result::toString);
  }

  @ParameterizedTest
  @EnumSource
  void theCommandRunTwiceRepairsOneGroupOnceAndClosesItsGap(Broker broker) throws Exception {
    TwoTeams teams = open(new TwoTeams(broker));
    ReliableConsumer member =
        lose(teams, same -> same, List.of(order(teams, "lost"), order(teams, "bad")));
    List<String> mailed = new CopyOnWriteArrayList<>();
    teams
        .billing
        .consumer(teams.topic, teams.group + "-mail")
        .fromNewest()
        .start(order -> mailed.add(order.id()));
    String command = teams.readRepairCommand();

    for (int run = 0; run < 2; run++) {
      Result result = teams.runAsShop(command);
      assertEquals(ExitStatus.OK, result.status(), result::toString);
      assertTrue(result.out().startsWith("2 messages are resent"), result::toString);
      Patience.until("the gap is closed", () -> teams.gaps(teams.group).isEmpty());
    }

    send(teams, List.of(order(teams, "last")));
    Patience.until("all is read", () -> calls.contains("last") && mailed.contains("last"));
    assertEquals(List.of("lost", "bad", "bad", "last"), calls); // a dead letter is no effect
    assertEquals(List.of("last"), mailed);
    Patience.until("the member has closed it too", () -> member.gaps().isEmpty());
  }

  @Test
  void theLogAndTheConsoleHaveTheCommandToo() throws Exception {
    Logger log =
        (Logger) LoggerFactory.getLogger("io.bowline.consumer.engine.reconcile.RepairCommandLog");
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
    opened.add(() -> log.detachAppender(logged));
    TwoTeams teams = open(new TwoTeams(Broker.KAFKA));
    lose(teams, "lost");

    // The expiry differs if a full hour passes meanwhile.
    String command = teams.readRepairCommand().replaceFirst("--expires.*", "--expires=");
    Patience.until(
        "it is logged",
        () -> logged.list.stream().anyMatch(line -> line.getFormattedMessage().contains(command)),
        () -> logged.list);
    open(new ConsoleVisit(
            Map.of(), Broker.KAFKA.address(), "--store", teams.billingTables.getJdbcUrl()))
        .open("/gaps", command);
  }

  @Test
  void aCopyClosesItsNumberIfItIsFilteredOrComesInAnotherLane() throws Exception {
    TwoTeams teams = open(new TwoTeams(Broker.KAFKA));
    Stream<Message> keyless =
        IntStream.range(0, 8)
            .mapToObj(n -> Message.to(teams.topic).id("no key" + n).tag("placed").text(""));
    lose(
        teams,
        billing -> billing.tags("placed").gapStore(JdbcGapStore.in(teams.billingTables)),
        Stream.concat(Stream.of(order(teams, "other").tag("viewed")), keyless).toList());

    assertEquals(ExitStatus.OK, teams.runAsShop(teams.readRepairCommand()).status());

    Patience.until("the gaps are closed", () -> teams.gaps(teams.group).isEmpty());
    assertEquals(8, calls.size(), calls::toString);
  }

  /** As after a member of 2.0.0 has handled the first copy, which closes nothing. */
  @Test
  void aCopyThatTheInboxSkipsClosesItsNumber() throws Exception {
    TwoTeams teams = open(new TwoTeams(Broker.KAFKA));
    lose(teams, "lost");
    send(teams, List.of(order(teams, "lost")));
    Patience.until("it is applied under another number", () -> calls.contains("lost"));

    assertEquals(ExitStatus.OK, teams.runAsShop(teams.readRepairCommand()).status());

    Patience.until("the gap is closed", () -> teams.gaps(teams.group).isEmpty());
    assertEquals(List.of("lost"), calls);
  }

  /** One lane has more gaps than a chain keeps apart, and than one command names. */
  @Test
  @Tag("long")
  void aScatteredLossIsRepairedWholeAlsoIfCopiesAreLost() throws Exception {
    TwoTeams teams = open(new TwoTeams(Broker.RABBITMQ));
    teams.plain.admin().ensure(teams.spec());
    ReliableConsumer member = startBilling(teams, same -> same);
    teams.startRelay();
    sendToAllLanes(teams, "before");
    member.close();
    calls.clear();
    List<String> ids = IntStream.range(0, 800).mapToObj(n -> "order" + n).toList();
    send(teams, ids.stream().map(id -> order(teams, id)).toList());
    loseFromFirstLane(teams, ids.size(), position -> position % 2 == 0);
    member = startBilling(teams, same -> same);
    sendToAllLanes(teams, "after");
    awaitReportedGaps(teams, 256);
    member.close();

    List<String> commands = teams.readRepairCommands();
    assertEquals(2, commands.size());
    int copies = 0;
    for (String command : commands) {
      copies += teams.runAsShop(command + " --json").json().path("resent").asInt();
    }
    loseFromFirstLane(teams, copies, position -> position == 2);
    startBilling(teams, same -> same);
    awaitReportedGaps(teams, 2);
    String ofCopies = teams.readRepairCommand();
    assertTrue(ofCopies.contains("--source=" + teams.group + ".replay"), ofCopies);
    teams.readRepairCommands().forEach(teams::runAsShop);

    Patience.until("the gaps are closed", () -> teams.gaps(teams.group).isEmpty());
    assertEquals(
        ids.stream().sorted().toList(),
        calls.stream().filter(id -> id.startsWith("order")).sorted().toList());
  }

  private static void awaitReportedGaps(TwoTeams teams, int count) {
    Patience.until(
        count + " gaps are reported",
        () -> {
          List<String> gaps = teams.gaps(teams.group);
          return gaps.size() == count && gaps.stream().allMatch(gap -> gap.endsWith("GAP"));
        },
        () -> teams.gaps(teams.group));
  }

  /** Of the messages in a queue of RabbitMQ, removes some and returns the others in their order. */
  private static void loseFromFirstLane(TwoTeams teams, int messages, IntPredicate isLost)
      throws Exception {
    ConnectionFactory broker = new ConnectionFactory();
    broker.setUri(Broker.RABBITMQ.address().replaceFirst("rabbitmq(.*)\\?.*", "amqp$1"));
    try (var connection = broker.newConnection()) {
      Channel channel = connection.createChannel();
      String queue = teams.topic + "." + teams.group + ".0";
      List<Long> tags = new CopyOnWriteArrayList<>();
      channel.basicQos(messages);
      channel.basicConsume(
          queue, false, (_, one) -> tags.add(one.getEnvelope().getDeliveryTag()), _ -> {});
      Patience.until("all are delivered", () -> tags.size() == messages);
      for (int position = 0; position < messages; position++) {
        if (isLost.test(position)) {
          channel.basicAck(tags.get(position), false);
        }
      }
      channel.close();
    }
  }

  @Test
  void aWrongCommandIsRefusedWithItsCauseAndSendsNothing() throws Exception {
    TwoTeams teams = open(new TwoTeams(Broker.KAFKA));
    lose(teams, "gone", "kept");
    String command = teams.readRepairCommand();
    TwoTeams others = open(new TwoTeams(Broker.KAFKA));
    others.plain.admin().ensure(others.spec());
    others.startRelay();
    assertRefused(others.runAsShop(command), "keeps messages of topic");
    send(others, List.of(order(teams, "of another outbox")));
    Patience.until("it is handled", () -> calls.remove("of another outbox"));

    assertRefused(teams.runAsShop(command.replace(teams.topic, others.topic)), "another topic");
    assertRefused(
        teams.runAsShop(command.replace(teams.group, "shipping")), "another topic, group");
    assertRefused(others.runAsShop(command), "from another database");
    assertRefused(
        teams.runAsShop(command.replace("\"$BROKER\"", Broker.RABBITMQ.address())),
        "is another one than");
    assertRefused(
        teams.runAsShop(command.replaceFirst("--inbox-since=\\S+", "--inbox-since=now")),
        "a second time");
    assertRefused(
        teams.runAsShop(command.replaceFirst("--expires=\\S+", "--expires=1m")), "has expired");
    Result cut = teams.runAsShop(command.replaceFirst(":0:\\S+", ":0:"));
    assertEquals(ExitStatus.WRONG_USAGE, cut.status(), cut::toString);
    deleteCopy(teams, "gone");
    assertRefused(teams.runAsShop(command), "add --partial");
    assertTrue(teams.runAsShop(command + " --partial --dry-run").out().contains("1 message would"));
    send(teams, List.of(order(teams, "last")));
    Patience.until("all is read", () -> calls.contains("last"));
    assertEquals(List.of("last"), calls);

    assertRefused(teams.runAsShop(command + " --partial"), "copies have expired");
    send(teams, List.of(order(teams, "end")));
    Patience.until("all is read", () -> calls.contains("end"));
    assertEquals(List.of("last", "kept", "end"), calls);
    assertFalse(teams.gaps(teams.group).isEmpty());
  }

  private static void deleteCopy(TwoTeams teams, String id) throws SQLException {
    try (Connection connection = teams.shopTables.getConnection();
        Statement statement = connection.createStatement()) {
      assertEquals(
          1,
          statement.executeUpdate(
              "delete from bowline_outbox_sent where message_id = '" + id + "'"));
    }
  }

  @Test
  void aGroupWithoutAnInboxGetsNoCommand() throws Exception {
    TwoTeams teams = open(new TwoTeams(Broker.KAFKA));
    teams.plain.admin().ensure(teams.spec());
    teams.startRelay();
    ConsumerBuilder billing =
        teams
            .billing
            .consumer(teams.topic, teams.group)
            .gapStore(JdbcGapStore.in(teams.billingTables));
    ReliableConsumer member = billing.start(order -> calls.add(order.id()));
    sendToAllLanes(teams, "before");
    member.close();
    teams.send("lost", 0);
    teams.lose(teams.topic, teams.group, 1);
    billing.start(order -> calls.add(order.id()));
    sendToAllLanes(teams, "after");
    Patience.until("it is reported", () -> teams.gaps(teams.group).equals(List.of("0:2-2 GAP")));

    Result gaps = Shell.run("gaps", teams.billingTables.getJdbcUrl(), teams.topic, teams.group);
    assertEquals(ExitStatus.PROBLEMS_FOUND, gaps.status(), gaps::toString);
    assertFalse(gaps.out().contains("bowline repair"), gaps::toString);
  }
}
