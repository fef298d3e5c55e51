// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CommandLineMongoIT {
  private final String name = "cli-" + UUID.randomUUID();
  private final String address =
      Servers.mongoDb().address().replaceFirst("(//[^/?]*)/?[^?]*", "$1/" + name);
  private final MongoClient client = MongoClients.create(address);
  private final MongoOutbox outbox =
      MongoOutbox.in(client, name, "trades").keySequences("trade-service");

  @BeforeEach
  void create() {
    MongoSchema.create(client, name);
  }

  @AfterEach
  void drop() {
    try (client) {
      client.getDatabase(name).drop();
    }
  }

  private static Result says(int status, String text, String... arguments) {
    Result result = Shell.run(Shell.patient(arguments));
    assertEquals(status, result.status(), result::toString);
    assertTrue((result.out() + result.err()).contains(text), result::toString);
    return result;
  }

  private void append(String id) throws Exception {
    outbox.inTransaction(session ->
        outbox.append(session, Message.to("beans").id(id).key("user-7").text("body of " + id)));
  }

  @Test
  void aParkedKeyIsRepaired() throws Exception {
    append("first");
    Stores.parkAll(outbox, "too large");
    append("second");
    String token = outbox.token("beans", "user-7");

    says(ExitStatus.PROBLEMS_FOUND, "There is no outbox", "outbox", "list", address, "traeds");
    says(ExitStatus.PROBLEMS_FOUND, token, "outbox", "list", address, "trades");
    says(ExitStatus.OK, "body of second", "outbox", "show", address, "trades", token);
    says(
        ExitStatus.OK,
        "would be dropped",
        "outbox",
        "drop",
        address,
        "trades",
        token,
        "first",
        "--dry-run");
    says(
        ExitStatus.PROBLEMS_FOUND,
        "has no counter",
        "outbox",
        "drop",
        address,
        "trades",
        token,
        "first",
        "--key-sequences=other");
    says(
        ExitStatus.OK,
        "dropped",
        "outbox",
        "drop",
        address,
        "trades",
        token,
        "first",
        "--key-sequences=trade-service");
    says(ExitStatus.OK, "1 message waits", "outbox", "list", address, "trades");

    says(
        ExitStatus.OK,
        token,
        "outbox",
        "park",
        address,
        "trades",
        "beans",
        "user-7",
        "--reason=repair");
    JsonNode left =
        says(ExitStatus.OK, "second", "outbox", "show", address, "trades", token, "--json").json();
    assertEquals(1, left.at("/messages/0/number").asInt());
    says(ExitStatus.OK, "1 of 1", "outbox", "retry", address, "trades", "--token=" + token);
    assertEquals(List.of(), outbox.parked(1));
  }

  @Test
  void aGapIsListedAndDismissed() {
    Stores.miss(MongoGapStore.in(client, name), "beans", "service", true);
    says(ExitStatus.PROBLEMS_FOUND, "17..19", "gaps", address, "beans", "service");
    says(
        ExitStatus.OK,
        "dismissed",
        "gap",
        "dismiss",
        address,
        "beans",
        "service",
        "--all",
        "--reason=accepted");
    says(ExitStatus.OK, "0 gaps", "gaps", address, "beans", "service");
    says(
        ExitStatus.PROBLEMS_FOUND,
        "lacks the collections",
        "gaps",
        address.replace(name, "misspelled"),
        "beans",
        "service");
  }

  @Test
  void theConsoleShowsGapsAndReleasesAKey() throws Exception {
    String broker = InMemoryBroker.named(name).address();
    try (Bowline bowline = Bowline.connect(broker)) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service"));
    }
    Stores.miss(MongoGapStore.in(client, name), "beans", "service", true);
    MongoOutbox plain = MongoOutbox.in(client, name, "plain");
    plain.inTransaction(
        session -> plain.append(session, Message.to("beans").key("user-7").text("100")));
    Stores.parkAll(plain, "too large");

    try (ConsoleVisit console =
        new ConsoleVisit(Map.of(), broker, "--store=" + address, "--allow-changes")) {
      console.open("/gaps", "17 to 19");
      var key = console.open(console.open("/outbox", "too large").target("/outbox/key"), "100");
      console.confirm(console.submit(key.target("/outbox/retry"), "")).says("The key is released");
      console.open("/outbox", "No relay is running");
      plain.beat("first", Duration.ofHours(1));
      plain.take("first", 3, Duration.ofHours(1));
      console.open("/outbox", "first running 0–2");
    }
    assertEquals(List.of(), plain.parked(1));
  }

  @Test
  void aMoveHoldsTheRelayAndLetsItContinueOnTheNewBroker() throws Exception {
    String from = "identified://old?cluster=old-" + name;
    String to = "identified://new?cluster=new-" + name;
    try (Bowline old = Bowline.connect(from)) {
      old.admin().ensure(TopicSpec.of("beans"));
      append("first");
      OutboxRelay relay = OutboxRelay.of(outbox, old.producer("trade-service")).start();
      try (relay) {
        Patience.until("it is sent", () -> outbox.pending().rows() == 0);
        says(
            ExitStatus.OK,
            "the relays of outbox trades",
            "move",
            from,
            to,
            "beans",
            "--store=" + address,
            "--quiet=100ms");
        append("second");
      }
      assertEquals(1, outbox.pending().rows());
    }
    try (Bowline fresh = Bowline.connect(to)) {
      OutboxRelay relay = OutboxRelay.of(outbox, fresh.producer("trade-service")).start();
      try (relay) {
        Patience.until("it is sent to the new broker", () -> outbox.pending().rows() == 0);
      }
    }
  }

  @Test
  void commandsThatNeedSqlNameWhatIsMissing() {
    says(ExitStatus.WRONG_USAGE, "no tables on MongoDB", "tables", "list", address);
    says(
        ExitStatus.WRONG_USAGE,
        "no retry store on MongoDB",
        "retries",
        "list",
        address,
        "beans",
        "service");
    says(
        ExitStatus.WRONG_USAGE,
        "no scheduled messages on MongoDB",
        "outbox",
        "scheduled",
        address,
        "trades");
    says(
        ExitStatus.WRONG_USAGE,
        "no kept sent messages on MongoDB",
        "gap",
        "resend",
        address,
        "beans",
        "service",
        "--all",
        "--outbox=trades");
    says(
        ExitStatus.WRONG_USAGE,
        "ignore the option tlsCAFile",
        "gaps",
        address + "&tlsCAFile=ca.pem",
        "a",
        "b");
    says(
        ExitStatus.WRONG_USAGE,
        "must name the database",
        "gaps",
        address.replace(name, ""),
        "beans",
        "service");
  }

  @Test
  void aRefusedOrMalformedPasswordIsNotShown() {
    String anonymous = address.replaceFirst("//(.*@)?", "//");
    List<Result> results =
        List.of(
            says(
                ExitStatus.UNREACHABLE,
                "authenticating",
                "outbox",
                "list",
                anonymous.replace("//", "//me:s3cr3t@"),
                "trades"),
            says(
                ExitStatus.WRONG_USAGE,
                "",
                "outbox",
                "list",
                anonymous.replace("//", "//me:s3cr3t@x:y/z@"),
                "trades"),
            new Shell()
                .environment("BOWLINE_STORE_PASSWORD", "s3cr3t@")
                .execute(Shell.patient("outbox", "list", anonymous, "trades", "--store-user=me")));
    assertTrue(results.get(2).err().contains("authenticating"), results::toString);
    assertFalse(results.toString().contains("s3cr3t"), results::toString);
  }
}
