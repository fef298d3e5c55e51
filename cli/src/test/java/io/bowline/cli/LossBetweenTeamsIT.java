// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.transport.engine.WatermarkTopics.nameFor;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.TwoTeams.Broker;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.WatermarkLedger.ComparedSource;
import io.bowline.message.Message;
import io.bowline.message.Watermark;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group notices a loss by the watermarks of a relay whose database it cannot read. */
final class LossBetweenTeamsIT {
  /** Longer than two checks and the longest wait for a late message. */
  private static final Duration UNTIL_ANY_ALARM = Duration.ofSeconds(20);

  @ParameterizedTest
  @EnumSource
  void theLastAMiddleAndAFirstMessageAndAWholeLaneAreReportedAfterARestart(Broker broker)
      throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      startComparing(teams);

      OutboxRelay relay = teams.startRelay();
      ReliableConsumer member = teams.startMember(teams.group);
      teams.awaitHandled(teams.send("order", 0, 1));
      member.close();
      teams.send("lost", 0, 1, 2, 3, 3);
      teams.lose(teams.topic, teams.group, 5);
      teams.send("order", 1, 2);
      relay.close();
      teams.lose(nameFor(teams.topic), nameFor(teams.group), 1);

      teams.startRelay();
      member = teams.startMember(teams.group);

      List<String> lost = List.of("0:2-2 GAP", "1:2-2 GAP", "2:1-1 GAP", "3:1-2 GAP");
      Patience.until(
          "each loss is reported",
          () -> teams.gaps(teams.group).equals(lost),
          () -> teams.gaps(teams.group));
      member.close();
      ReliableConsumer restarted = teams.startMember(teams.group);
      Patience.until("a restarted member shows the gaps", () -> restarted.gaps().size() == 4);
    }
  }

  @Test
  @Tag("long")
  void onRabbitTheRightsOfTheManualSufficeWithoutManagement() throws Exception {
    try (TwoTeams teams =
        new TwoTeams(
            Broker.RABBITMQ,
            names ->
                rabbitLogin(
                    "^(bowline-watermarks-)?%s([.]lanes|[.]lane-[0-9]+)?$".formatted(names.topic()),
                    "^$"),
            names -> {
              String checks =
                  "^(bowline-watermarks-%1$s([.]|$)|%1$s[.]%2$s[.])"
                      .formatted(names.topic(), names.group());
              return rabbitLogin(
                  checks + "|^%s-dead([.]lanes|[.]lane-[0-9]+)?$".formatted(names.topic()),
                  checks + "|^%s(-dead)?([.]|$)".formatted(names.topic()));
            })) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      teams.send("lost", 0);
      teams.lose(teams.topic, teams.group, 1);
      relay.close();
      teams.startMember(teams.group);

      Patience.until(
          "the loss is reported", () -> teams.gaps(teams.group).equals(List.of("0:1-1 GAP")));
    }
  }

  @Test
  void onRabbitMessagesFlowWithTheRightsOfTheLastRelease() throws Exception {
    Function<TwoTeams.Names, String> login =
        names -> rabbitLogin("^" + names.topic(), "^" + names.topic());
    try (TwoTeams teams = new TwoTeams(Broker.RABBITMQ, login, login)) {
      teams.plain.admin().ensure(teams.spec());
      teams.startMember(teams.group);
      for (int run = 0; run < 2; run++) {
        OutboxRelay relay = teams.startRelay();
        teams.awaitHandled(teams.send("order", 0, 1));
        assertEquals(OutboxHealth.Status.UP, relay.health().status());
        relay.close();
      }
      assertEquals(0, teams.confirmed(teams.group));
    }
  }

  /** The address of a new user who may configure nothing. */
  private static String rabbitLogin(String write, String read) {
    String user = "team" + UUID.randomUUID();
    putToManagement("users/" + user, "{\"password\":\"secret\",\"tags\":\"\"}");
    putToManagement(
        "permissions/%2F/" + user,
        "{\"configure\":\"^$\",\"write\":\"%s\",\"read\":\"%s\"}".formatted(write, read));
    return Broker.RABBITMQ.address().replace("guest:guest", user + ":secret");
  }

  private static void putToManagement(String path, String json) {
    String api = Servers.rabbitmq().address().replaceFirst(".*management=([^&]*).*", "$1/api/");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(api + path))
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      assertEquals(
          201,
          client.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode());
    }
  }

  /** A steady stream keeps the backlog above zero, so the proof is its age or a probe. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void theLastMessageOfAnEndedRunIsReportedInALaneThatIsNeverEmpty(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      teams.send("lost", 0);
      teams.lose(teams.topic, teams.group, 1);
      relay.close();
      try (ReliableProducer direct = teams.shop.producer("other").open()) {
        Runnable send =
            () -> direct.send(Message.to(teams.topic).key(TwoTeams.keyOf(0)).text("busy")).join();
        send.run();
        teams.startMember(teams.group);
        Patience.until(
            "the loss is reported",
            () -> {
              send.run();
              return !teams.reported.isEmpty();
            });
      }
      assertEquals(List.of("shop"), teams.reported.stream().map(Gap::source).toList());
    }
  }

  /** Lets the group read a first watermark, and waits until new runs are compared whole. */
  private static void startComparing(TwoTeams teams) throws Exception {
    teams.plain.admin().ensure(teams.spec());
    ReliableConsumer member = teams.startMember(teams.group);
    OutboxRelay relay = teams.startRelay();
    teams.awaitHandled(teams.send("order", 0));
    relay.close();
    Patience.until("the shop is compared", () -> teams.confirmed(teams.group) == 1);
    Patience.until(
        "the margin for clocks has passed",
        () ->
            teams.ledger(teams.group).readComparedSources().stream()
                .anyMatch(one -> one.since().isBefore(Instant.now())));
    member.close();
  }

  @Test
  void aPausedMemberThatHoldsTheLastMessageRaisesNothing() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.RABBITMQ)) {
      startComparing(teams);
      ReliableConsumer member = teams.startMember(teams.group);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      member.pause();
      teams.send("order", 0); // a running poll may still take this one
      List<String> waiting = teams.send("order", 0, 1);
      relay.close();
      Patience.until("the watermark is read", () -> teams.confirmed(teams.group) == 5);

      assertNoAlarm(teams, Duration.ofSeconds(3));
      member.resume();
      teams.awaitHandled(waiting);
      member.close();
      assertEquals(List.of(), teams.gaps(teams.group));
    }
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void restartsABacklogAPauseDeadLettersAndANewGroupRaiseNothing(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      List<String> sent = new ArrayList<>(teams.send("backlog", 0, 1, 2, 3, 0, 1, 2, 3));
      relay.close();
      ReliableConsumer first = teams.startMember(teams.group);
      for (int round = 0; round < 3; round++) {
        relay = teams.startRelay();
        ReliableConsumer second = teams.startMember(teams.group);
        sent.addAll(teams.send("order", 0, 1, 2, 3, 0, 1, 2, 3));
        sent.addAll(teams.send("bad", round));
        first.close();
        first = second;
        relay.close();
      }
      teams.awaitHandled(sent);

      String newGroup = teams.group + "-new";
      teams.startMember(newGroup);
      teams.billing.admin().ensure(teams.spec().groups(teams.group, newGroup));
      first.pause();
      relay = teams.startRelay();
      sent.addAll(teams.send("order", 0, 1, 3));
      relay.close();
      teams.startRelay();
      Patience.until(
          "both groups have read all watermarks",
          () ->
              teams.confirmed(teams.group) == sent.size() + 1
                  && teams.confirmed(newGroup) == sent.size() + 1);
      assertNoAlarm(teams, UNTIL_ANY_ALARM);
      first.resume();
      teams.awaitHandled(sent);
      assertNoAlarm(teams, UNTIL_ANY_ALARM);
      assertEquals(List.of(), teams.gaps(newGroup));
    }
  }

  private static void assertNoAlarm(TwoTeams teams, Duration time) {
    assertFalse(
        Patience.holdsWithin(
            time, () -> !teams.reported.isEmpty() || !teams.gaps(teams.group).isEmpty()),
        () -> teams.reported + " " + teams.gaps(teams.group));
  }

  @Test
  void aRecordThatIsNoWatermarkIsSkipped() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.billing.admin().ensure(teams.spec());
      for (String header :
          List.of("", "3;t=" + teams.topic + ";r=x", "3;t=other;r=other,1,0:1-9")) {
        Map<String, String> headers = Map.of(Watermark.HEADER, header);
        Outgoing bad = new Outgoing("id", nameFor(teams.topic), 0, null, headers, new byte[0]);
        Patience.until(
            "it is stored",
            () -> teams.plain.send(bad).handle((receipt, _) -> receipt != null).join());
      }
      startComparing(teams);

      assertEquals(
          List.of("shop"),
          teams.ledger(teams.group).readComparedSources().stream()
              .map(ComparedSource::source)
              .toList());
      List<String> listed = teams.billing.admin().topics();
      assertTrue(listed.contains(teams.topic) && !listed.contains(nameFor(teams.topic)));
    }
  }

  @Test
  void withoutTheTopicOfWatermarksMessagesFlowAndNothingIsCreated() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      for (String topic : List.of(teams.topic, teams.topic + "-dead")) {
        teams
            .billing
            .admin()
            .provide(TopicSpec.of(topic).lanes(TwoTeams.LANES), Provisioning.Mode.MAKE);
      }
      teams.startMember(teams.group);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      relay.close();

      assertThrows(TransportException.class, () -> teams.plain.lanes(nameFor(teams.topic)));
      assertEquals(Set.of(), teams.reported);
    }
  }

  @Test
  @Tag("long")
  void aRelayWithTheSettingOffPublishesNothing() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.billing.admin().ensure(teams.spec());
      OutboxRelay relay = teams.startRelay(false);
      teams.send("order", 0);
      relay.close();

      assertEquals(0, teams.billing.admin().backlog(nameFor(teams.topic), "reader").messages());
    }
  }
}
