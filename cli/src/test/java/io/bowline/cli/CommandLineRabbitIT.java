// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.cli.Shell.patient;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLConnection;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class CommandLineRabbitIT {
  private final String address = Servers.rabbitmq().address();
  private final String topic = "beans-" + UUID.randomUUID();

  @BeforeEach
  void makeTopic() {
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("service"));
    }
  }

  @Test
  void theJarSendsAndCounts() {
    Result sent = Jar.run(patient("send", address, topic, "100", "--key", "user-7"));
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    Result backlog = Jar.run(patient("backlog", address, topic, "service", "--json"));
    assertEquals(1, backlog.json().get("groups").get(0).get("messages").asLong(), backlog.err());
    Result within = Shell.run(patient("backlog", address, topic, "service", "--most", "5"));
    assertEquals(ExitStatus.OK, within.status(), within.err());
    assertTrue(
        within.err().contains("NOT CHECKED: whether group service has more than 5"), within.err());
  }

  @Test
  void findSaysThatItCannotSeeWaitingMessages() throws Exception {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      String group = "--group=" + orders.billing;
      String dead = "--dead-letters=" + orders.dead;
      assertTrue(
          orders.find("--id=paid", group, dead, "--json").json().get("complete").asBoolean());
      Result paid = orders.travel().find("--id=paid", group, dead, "--json");
      assertEquals(List.of("paid APPLIED"), TravellingOrders.places(paid));
      assertEquals(ExitStatus.PROBLEMS_FOUND, paid.status());
      assertTrue(
          paid.err().contains("2 messages wait") && paid.err().contains("--join"), paid.err());
      Result letter = orders.find("--id=bad-kept", group, dead, "--join", "--json");
      assertEquals(
          List.of("bad-kept DEAD_LETTER"), TravellingOrders.places(letter), letter::toString);
    }
  }

  @Test
  void findReadsASecondDeadLetterTopic() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.aLetterInASecondTopicIsFound("--join");
    }
  }

  @Test
  void theConsoleFindsNoFaultWithATopicWithoutAGroup() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      String unread = "unread-" + UUID.randomUUID();
      orders.bowline.admin().ensure(TopicSpec.of(unread).lanes(1));
      try (ConsoleVisit console = orders.openConsole(unread)) {
        console.search("größe", "&topic=" + unread).says("Not found No message");
        orders.send("anna", "a");
        orders.rejectKey("anna", orders.dead);
        orders.send("anna", "b");
        String warnings =
            console
                .search("größe")
                .says("Not checked", "group " + orders.billing, "dead letters of " + orders.billing)
                .text()
                .replaceFirst("What was checked.*", "");
        assertFalse(warnings.contains(unread), warnings);
      }
    }
  }

  @Test
  void aTopicWithoutAGroupIsCheckedOnlyIfNoMessageCanWait() throws Exception {
    String unread = topic + "-unread";
    String dead = "--dead-letters=" + unread + "-letters";
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(unread));
      bowline.admin().ensure(TopicSpec.of(unread + "-letters").groups("removed.replay"));
    }
    RabbitTools.declareTopicExchange(address, topic + "-foreign");
    assertTrue(isSearchComplete(address, unread, dead));
    assertFalse(isSearchComplete(address, topic + "-misspelled", dead));
    assertFalse(isSearchComplete(address, topic + "-foreign", dead));
    assertFalse(isSearchComplete(address.replaceFirst("[?].*", ""), unread, dead));
    Shell.run(patient("send", address, unread + "-letters", "a letter of a removed group"));
    assertFalse(isSearchComplete(address, unread, dead));
  }

  private static boolean isSearchComplete(String broker, String topic, String deadLetters) {
    String store = TravellingOrders.h2();
    JdbcSchema.of(
            new StoreConnector(store, Optional.empty(), Optional.empty(), Patience.connect())
                .database())
        .create();
    return Shell.run(
            patient("find", broker, topic, "--text=a", deadLetters, "--store", store, "--json"))
        .json()
        .get("complete")
        .asBoolean();
  }

  @Test
  void findDoesNotCallAQueueWithoutALeaderEmpty() {
    try (LocalRabbit server = LocalRabbit.startNewest();
        TravellingOrders orders = new TravellingOrders(server.address(), TravellingOrders.h2())) {
      assertTrue(orders.find("--id=a", "--json").json().get("complete").asBoolean());
      orders.send("anna", "a");
      Patience.until(
          "the leader has reported the message",
          () -> reportedQueues(server).contains("\"messages\":1"));
      server.control(
          "eval",
          "[ra:stop_server(quorum_queues, amqqueue:get_pid(Q)) || Q <- rabbit_amqqueue:list()].");
      Result found = orders.find("--id=a", "--json");
      assertTrue(found.err().contains("may have no leader"), found::toString);
    }
  }

  private static String reportedQueues(LocalRabbit server) {
    try {
      URLConnection api = server.management().resolve("/api/queues").toURL().openConnection();
      api.setRequestProperty(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)));
      api.setRequestProperty("Accept", "application/json");
      try (InputStream answer = api.getInputStream()) {
        return new String(answer.readAllBytes(), UTF_8);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The password of this user is guest. */
  @Test
  void thePasswordIsTakenFromTheEnvironment() {
    String named = address.replaceFirst("guest:guest@", "guest@");
    Shell shell = new Shell().environment(Terminal.BROKER_PASSWORD_VARIABLE, "guest");
    Result right = shell.execute("backlog", named, topic, "service");
    assertEquals(ExitStatus.OK, right.status(), right.err());
    Result wrong =
        new Shell()
            .environment(Terminal.BROKER_PASSWORD_VARIABLE, "s3/cret@")
            .execute("backlog", named, topic, "service");
    assertEquals(ExitStatus.UNREACHABLE, wrong.status(), wrong.err());
    assertTrue(!wrong.err().contains("s3"), wrong.err());
  }

  @Test
  void theQueuesOfATailGo() {
    CompletableFuture<Result> tail =
        CompletableFuture.supplyAsync(() ->
            Shell.run(
                patient(
                    "tail",
                    address,
                    topic,
                    "--group",
                    "look",
                    "--count",
                    "1",
                    "--property",
                    "queues.expire=5000")));
    try (Bowline bowline = Patience.connect(address)) {
      Patience.until("the group is there", () -> isThere(bowline));
      Shell.run(patient("send", address, topic, "100", "--key", "user-7"));
      assertEquals("user-7\t100", tail.join().out().strip());
      Patience.until("it is gone", () -> !isThere(bowline));
    }
  }

  private boolean isThere(Bowline bowline) {
    try {
      return bowline.admin().backlog(topic, "bowline-tail-look").messages() >= 0;
    } catch (TransportException _) {
      return false;
    }
  }

  @Test
  void aTailTakesNoUnroutedMessagesOfAForeignExchangeUnlessAskedTo() throws Exception {
    String exchange = topic + "-foreign";
    RabbitTools.declareTopicExchange(address, exchange);
    Result refused = Shell.run(patient("tail", address, exchange, "--idle", "1s"));
    assertTrue(refused.err().contains("add --bind"), refused.err());
    Result bound = Shell.run(patient("tail", address, exchange, "--idle", "1s", "--bind"));
    assertTrue(bound.err().contains("Nothing arrived"), bound.err());
  }

  @Test
  void aTailOfATopicWithoutAGroupLetsNoSendBeConfirmed() {
    String unread = topic + "-unread";
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(unread).lanes(1));
    }
    Result refused = Shell.run(patient("tail", address, unread, "--idle", "1s", "--bind"));
    assertTrue(refused.err().contains("has no group"), refused.err());
    Result blind = Shell.run(patient("tail", address.split("[?]", -1)[0], unread, "--idle", "1s"));
    assertTrue(blind.err().contains("management"), blind.err());
    assertNotEquals(ExitStatus.OK, Shell.run(patient("send", address, unread, "100")).status());
  }

  @Test
  void theConsoleFindsALetterAsItIsShown() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.aLetterIsFoundAsItIsShown();
    }
  }
}
