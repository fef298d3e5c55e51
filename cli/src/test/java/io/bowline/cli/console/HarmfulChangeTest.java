// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Stores;
import io.bowline.cli.StoringGroup;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Both faces refuse a change that would do harm, and say when one has not helped. */
final class HarmfulChangeTest {
  private static final String RESEND =
      "gap resend STORE beans service --all --outbox trades --broker BROKER";

  private final Incident incident = new Incident();

  @AfterEach
  void close() {
    incident.close();
  }

  private static void assertSays(Shell.Result result, String part) {
    assertTrue((result.out() + result.err()).contains(part), result::toString);
  }

  @Test
  void ofSeveralConfirmedResendsOnlyOneSends() throws Exception {
    incident.loseThreeMessages(7);
    try (ConsoleVisit console = incident.openConsole()) {
      String resend = console.open("/gaps").target("/gaps/resend");
      List<Answer> plans =
          Stream.generate(() -> console.submit(resend, "outbox=0:trades")).limit(4).toList();

      List<String> results = runTogether(plans, plan -> console.confirm(plan).text());

      assertEquals(List.of("m4 order 4", "m5 order 5", "m6 order 6"), incident.stored("beans"));
      assertEquals(
          3,
          results.stream()
              .filter(one -> one.contains("Nothing was changed") && one.contains("Another resend"))
              .count(),
          results::toString);
    }
  }

  @Test
  void ofSeveralCommandsOnlyOneResends() throws Exception {
    incident.loseThreeMessages(7);
    List<Shell.Result> results = runTogether(Collections.nCopies(4, RESEND), incident::run);
    assertEquals(
        List.of("m4 order 4", "m5 order 5", "m6 order 6"),
        incident.stored("beans"),
        results::toString);
  }

  private static <T, R> List<R> runTogether(List<T> inputs, Function<T, R> step) {
    return inputs.stream().gather(Gatherers.mapConcurrent(inputs.size(), step)).toList();
  }

  @Test
  void aResendOfAPartOfAGapIsNotRepeatedUnasked() throws Exception {
    incident.loseThreeMessages(5);
    assertSays(incident.run(RESEND), "2 messages are sent again");

    Shell.Result second = incident.run(RESEND);

    assertEquals(List.of("m4 order 4", "m5 order 5"), incident.stored("beans"));
    assertEquals(ExitStatus.PROBLEMS_FOUND, second.status());
    assertSays(second, "not all of it");
    assertSays(incident.run(RESEND + " --again"), "2 messages are sent again");
  }

  @Test
  void aResendThatLackedARightCanBeRepeated() throws Exception {
    incident.loseThreeMessages(7);
    try (Connection connection = incident.database.getConnection();
        Statement owner = connection.createStatement()) {
      owner.execute("create user clerk password 'clerk'");
      owner.execute("grant select, update, delete on schema public to clerk");
      owner.execute("grant insert on bowline_gap_lane, bowline_gap_chain to clerk");
    }
    String limited = incident.store.replace("DB_CLOSE_DELAY=-1", "USER=clerk;PASSWORD=clerk");
    String resend = "gap resend STORE beans service --all --outbox trades --all-groups";

    assertSays(incident.run(resend.replace("STORE", limited)), "bowline_outbox");
    assertEquals(0, incident.outbox.pending().rows());
    incident.succeed(resend);
    assertEquals(3, incident.outbox.pending().rows());
  }

  @Test
  void aSecondConfirmationIsRefused() {
    incident.send(Incident.deadLetter("a", "anna"));
    try (ConsoleVisit console = incident.openConsole()) {
      Answer plan = console.submit("/dead-letters/replay?topic=dead&group=service", "");
      assertFalse(console.confirm(plan).says("1 message replayed").text().contains("refused"));
      incident.send(Incident.deadLetter("a", "anna"));

      console.confirm(plan).says("the second confirmation is refused");
      assertEquals(List.of("a body of a"), incident.stored("beans"));
    }
  }

  @Test
  void aRetriedKeyThatIsParkedAgainIsNotCalledDone() {
    try (StoringGroup group = new StoringGroup(incident.store).store("anna", "bad");
        ConsoleVisit console = incident.openConsole()) {
      Answer result =
          console.confirm(
              console.submit("/keys/retry?group=billing&key=anna&topic=" + group.topic, ""));
      assertFalse(result.says("Parked again", "no such").text().contains("Done"), result::text);

      String retry = "retries retry STORE %s billing --key=anna".formatted(group.topic);
      assertSays(incident.succeed(retry), "Key anna is parked again");
      group.repaired = true;
      assertSays(incident.succeed(retry), "The group has finished");
    }
  }

  @Test
  void theCommandSaysThatAnOutboxHasParkedAKeyAgain() throws Exception {
    JdbcOutbox outbox = incident.outbox;
    incident.broker.limitMessages(50_000);
    Message large = Message.to("beans").key("anna").text("x".repeat(100_000));
    outbox.inTransaction(connection -> outbox.append(connection, large));
    try (Bowline bowline = Bowline.connect(incident.broker.address());
        var _ = OutboxRelay.of(outbox, bowline.producer("trade-service")).start()) {
      Patience.until("the key is parked", () -> outbox.pending().parked() == 1);
      assertSays(incident.succeed("outbox retry STORE trades --all"), "Key anna is parked again");
    }
  }

  @Test
  void eachFaceAdvisesItsOwnInputForTheSourceOfKeyNumbers() throws Exception {
    Stores.parkOne(incident.outbox);
    try (ConsoleVisit console = incident.openConsole()) {
      Answer key = console.open(console.open("/outbox").target("/outbox/key"));
      Answer refusal = console.submit(key.target("/outbox/retry"), "source=other");
      assertFalse(refusal.says("has no counter").text().contains("--key-sequences"), refusal::text);
    }
    assertSays(
        incident.run("outbox retry STORE trades --all --key-sequences other"),
        "leave out --key-sequences");
  }

  @Test
  void thePlanOfAReplayNamesTheKeysWithNewerMessages() throws Exception {
    incident.keepAsSent(
        List.of(
            Message.to("beans").id("a").key("anna").text("placed"),
            Message.to("beans").id("b").key("bert").text("placed"),
            Message.to("beans").id("c").key("anna").text("cancelled")));
    incident.send(Incident.deadLetter("a", "anna"), Incident.deadLetter("b", "bert"));
    String warning = "1 key has had newer messages, whose effects a replay can undo: [anna]";
    try (ConsoleVisit console = incident.openConsole()) {
      console
          .submit("/dead-letters/replay?topic=dead&group=service", "")
          .says("Replay 2 messages?", warning);
    }
    String replay = "dead-letters replay BROKER dead service --all";
    assertSays(incident.succeed(replay + " --dry-run"), "It is not known for 2 dead letters");
    assertSays(incident.succeed(replay + " --dry-run --store STORE"), warning);

    Shell.Result done = incident.succeed(replay + " --outbox-store STORE --json");
    assertEquals("[\"anna\"]", done.json().get("keysWithNewerMessages").toString());
    assertEquals(List.of("a body of a", "b body of b"), incident.stored("beans"));
  }
}
