// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.KafkaTools;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Base64;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Proofs on real servers that keep their promises, or that cannot be checked. */
final class ProveIT {
  private final Path folder;

  ProveIT(@TempDir Path folder) {
    this.folder = folder;
  }

  /** Returns the id of the run. */
  private String proveClean(BrokerServer broker, BrokerServer database) throws Exception {
    String other = "bowline-prove-other-" + UUID.randomUUID();
    try (RunningProof proof =
            new RunningProof(
                folder,
                broker.address(),
                "--lanes=2",
                "--rate=50",
                "--patience=" + Patience.limit().toSeconds() + "s",
                "--store=" + database.address());
        Bowline bowline = Patience.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of(other).lanes(1).groups(other));
      proof.awaitMore(1, "HANDLED");
      Patience.until(
          "a message has failed for good",
          () -> !proof.messages("POISON").isEmpty(),
          proof::output);
      proof.awaitMore(20, "sender-2 CONFIRMED");
      assertTrue(hasTables(database, proof));
      proof.pressCtrlC();
      JsonNode report = proof.report(ExitStatus.OK);
      JsonNode counts = report.get("counts");
      assertEquals(
          Set.copyOf(proof.messages("HANDLED")).size(),
          counts.get("effects").asInt(),
          proof::output);
      assertTrue(counts.get("deadLetters").asInt() > 0, proof::output);
      assertFalse(proof.output().contains("is restarted"), proof::output);
      assertEquals("KEPT", RunningProof.state(report, CheckedGuarantee.STORED));
      assertFalse(report.get("audit").isEmpty());
      assertTrue(
          report.at("/versions/broker").asText().matches(".*\\d"),
          report.get("versions")::toString);
      assertEquals("[]", report.get("leftBehind").toString());
      assertFalse(hasTables(database, proof));
      Patience.until(
          "its topics are gone", () -> !bowline.admin().topics().toString().contains(proof.id()));
      assertTrue(bowline.admin().topics().contains(other));
      return proof.id();
    }
  }

  private static boolean hasTables(BrokerServer database, RunningProof proof) throws SQLException {
    try (Connection connection = DriverManager.getConnection(database.address());
        ResultSet tables =
            connection.getMetaData().getTables(null, null, "%" + proof.id() + "%", null)) {
      return tables.next();
    }
  }

  @Test
  void ctrlCEndsWithAVerdictAndLeavesNothingOnKafka() throws Exception {
    String id = proveClean(Servers.kafka(), Servers.postgres());
    assertFalse(KafkaTools.groups(Servers.kafka().address()).toString().contains(id));
  }

  @Test
  @Tag("long")
  void nothingIsLeftOnRabbitMq() throws Exception {
    String id = proveClean(Servers.rabbitmq(), Servers.mariaDb());
    URI definitions =
        URI.create(
            BrokerAddress.parse(Servers.rabbitmq().address()).query().get("management")
                + "/api/definitions");
    HttpRequest request =
        HttpRequest.newBuilder(definitions)
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
            .build();
    String left =
        HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
    assertTrue(left.contains("bowline-prove-other") && !left.contains(id), left);
  }

  @Test
  @Tag("long")
  void nothingIsLeftOnRocketMq() throws Exception {
    proveClean(Servers.rocketmq(), Servers.postgres());
  }

  @Test
  @Tag("long")
  void messagesThatWaitInTheRetryStoreAreNotLostButInconclusive() throws Exception {
    String database = Servers.postgres().address();
    try (RunningProof proof =
            new RunningProof(
                folder,
                Servers.kafka().address(),
                "--store=" + database,
                "--patience=10s",
                "--keys=2",
                "--rate=20");
        Connection connection = DriverManager.getConnection(database);
        Statement statement = connection.createStatement()) {
      proof.awaitMore(1, "HANDLED");
      statement.execute(
          "alter table prove_" + proof.id() + "_bowline_effect add check (message < 0) not valid");
      proof.awaitMore(40, "CONFIRMED");
      proof.pressCtrlC();
      JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
      assertEquals(Set.of("KEPT"), Set.copyOf(report.findValuesAsText("state")));
      assertTrue(report.at("/counts/waiting").asInt() > 0, proof::output);
      assertTrue(proof.output().contains("had not recovered"), proof::output);
    }
  }

  @Test
  @Tag("long")
  void aSizeLimitThatRemovesMessagesOfTheLateGroupIsNamed() throws Exception {
    try (LocalRabbit broker = LocalRabbit.startNewest()) {
      broker.control("set_policy", "short", "late\\.\\d+$", "{\"max-length\":5}");
      try (RunningProof proof =
          new RunningProof(folder, broker.address(), "--lanes=1", "--rate=50")) {
        proof.awaitMore(100, "HANDLED");
        proof.pressCtrlC();
        JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
        assertEquals("UNCHECKED", RunningProof.state(report, CheckedGuarantee.STORED));
        assertTrue(report.get("unchecked").toString().contains("max-length"), proof::output);
      }
    }
  }

  @Test
  void aDatabaseThatDoesNotExistIsNamedAndNothingIsCreated() throws Exception {
    String database = Servers.postgres().address().replaceFirst("/\\w+\\?", "/misspelled?");
    try (RunningProof proof =
            new RunningProof(folder, Servers.kafka().address(), "--store=" + database);
        Bowline bowline = Patience.connect(Servers.kafka().address())) {
      JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
      assertTrue(report.get("incomplete").toString().contains("misspelled"), proof::output);
      assertEquals("[]", report.get("leftBehind").toString());
      assertFalse(bowline.admin().topics().contains(proof.topic()));
    }
  }

  @Test
  @Tag("long")
  void aLedgerThatCannotGrowEndsTheRunWithAReport() throws Exception {
    try (RunningProof proof = new RunningProof(folder, Servers.rabbitmq().address())) {
      proof.awaitMore(50, "HANDLED");
      RunningProof.run("prlimit", "--fsize=1", "--pid=" + proof.child("member-1").pid());
      JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
      assertTrue(report.get("incomplete").toString().contains("Free space"), proof::output);
      assertTrue(report.at("/counts/waiting").asInt() > 0, proof::output);
      assertEquals("[]", report.get("leftBehind").toString());
    }
  }

  @Test
  @Tag("long")
  void aBrokerThatStaysAwayIsInconclusive() throws Exception {
    try (LocalRabbit broker = LocalRabbit.startNewest();
        RunningProof proof =
            new RunningProof(folder, broker.address(), "--patience=2s", "--timeout=10s")) {
      proof.awaitMore(50, "HANDLED");
      broker.kill();
      proof.pressCtrlC();
      JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
      assertTrue(
          report.get("incomplete").toString().contains("The broker could not be read"),
          proof::output);
      assertTrue(report.get("leftBehind").toString().contains(proof.topic()), proof::output);
      assertTrue(report.at("/counts/effects").asInt() >= 50, proof::output);
    }
  }

  @Test
  @Tag("long")
  void aMissingRightIsNamedAndTheTablesAreRemoved() throws Exception {
    try (LocalRabbit broker =
            LocalRabbit.startNewest(
                LocalRabbitSetup.plain()
                    .setting("default_permissions.configure = ^shop")
                    .setting("default_permissions.read = .*")
                    .setting("default_permissions.write = .*"));
        RunningProof proof =
            new RunningProof(folder, broker.address(), "--store=" + Servers.postgres().address())) {
      JsonNode report = proof.report(ExitStatus.INCONCLUSIVE);
      assertTrue(
          report.get("incomplete").toString().contains("must be allowed to create"), proof::output);
      assertEquals("[]", report.get("leftBehind").toString());
      assertFalse(hasTables(Servers.postgres(), proof));
    }
  }
}
