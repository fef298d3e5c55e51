// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.KafkaTools;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaCluster;
import io.bowline.testkit.servers.Servers;
import io.bowline.testkit.servers.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages are really lost, and the proof must name them. */
@Tag("long")
final class BrokenProofIT {
  private final Path folder;

  BrokenProofIT(@TempDir Path folder) {
    this.folder = folder;
  }

  private static void assertLost(RunningProof proof, String message) throws IOException {
    proof.awaitMore(50, "HANDLED");
    proof.pressCtrlC();
    assertEquals("BROKEN", proof.report(ExitStatus.PROBLEMS_FOUND).at("/checks/0/state").asText());
    List<String> lost =
        Pattern.compile("Message (\\d+) .* stored nowhere")
            .matcher(proof.file("contradictions.txt"))
            .results()
            .map(found -> found.group(1))
            .toList();
    assertTrue(lost.contains(message), proof::output);
    assertEquals(proof.messages("GAP").isEmpty(), proof.output().contains("reported no gap"));
    assertTrue(Collections.disjoint(lost, Set.copyOf(proof.messages("HANDLED"))));
    assertTrue(proof.file("report.html").contains("Message " + lost.getFirst() + " of key-"));
  }

  /** The members had handled this message, so only the late group can miss it. */
  private static void assertNotStored(RunningProof proof, String message) throws IOException {
    proof.pressCtrlC();
    JsonNode report = proof.report(ExitStatus.PROBLEMS_FOUND);
    assertEquals("BROKEN", RunningProof.state(report, CheckedGuarantee.STORED));
    assertEquals("KEPT", RunningProof.state(report, CheckedGuarantee.GAPS_REAL), proof::output);
    assertTrue(
        Pattern.compile("Message " + message + " .* the late group did not find it")
            .matcher(proof.file("contradictions.txt"))
            .find(),
        proof::output);
  }

  @Test
  void aKafkaWhoseFilesAreDeletedBehindTheMembersIsBroken() throws Exception {
    try (LocalKafka kafka = LocalKafka.startNew();
        RunningProof proof =
            new RunningProof(folder, kafka.address(), "--lanes=1", "--rate=20", "--patience=10s")) {
      String handled = proof.awaitMore(60, "HANDLED");
      Path partition = KafkaTools.folder(kafka.address(), proof.topic());
      kafka.kill();
      try (Stream<Path> files = Files.list(partition)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
      }
      kafka.start();
      proof.awaitMore(60, "HANDLED");
      assertNotStored(proof, handled);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"rabbitmq", "rocketmq"})
  void aMessageThatIsTakenFromTheLateGroupIsBroken(String kind) throws Exception {
    String address = (kind.equals("rabbitmq") ? Servers.rabbitmq() : Servers.rocketmq()).address();
    try (RunningProof proof = new RunningProof(folder, address, "--lanes=1", "--rate=20");
        Bowline bowline = Patience.connect(address)) {
      String handled = proof.awaitMore(1, "HANDLED");
      Set<String> taken = ConcurrentHashMap.newKeySet();
      ReliableConsumer other =
          bowline
              .consumer(proof.topic(), proof.topic() + "-late")
              .start(message -> taken.add(message.id()));
      try (other) {
        Patience.until(
            "it is taken, and more",
            () -> taken.contains("message-" + handled) && taken.size() > 60);
      }
      assertNotStored(proof, handled);
    }
  }

  @Test
  void aTransportThatConfirmsEarlyLosesTheSendsOfAKilledSender() throws Exception {
    try (LocalKafka kafka = LocalKafka.startNew();
        RunningProof proof =
            new RunningProof(
                folder,
                kafka.address().replace("kafka:", "early:") + "?at=send",
                "--patience=5s")) {
      proof.awaitMore(50, "HANDLED");
      proof.awaitMore(50, "sender-1 CONFIRMED");
      kafka.kill();
      String unsent = proof.awaitMore(10, "sender-1 CONFIRMED");
      proof.kill("sender-1");
      kafka.start();
      assertLost(proof, unsent);
    }
  }

  @Test
  void aTransportThatAcknowledgesEarlyLosesTheMessagesOfAKilledMember() throws Exception {
    String kafka = Servers.kafka().address();
    String database = Servers.postgres().address();
    try (RunningProof proof =
            new RunningProof(
                folder,
                kafka.replace("kafka:", "early:") + "?at=poll",
                "--patience=5s",
                "--lanes=1",
                "--rate=20",
                "--store=" + database);
        Connection connection = DriverManager.getConnection(database);
        Statement statement = connection.createStatement()) {
      proof.awaitMore(60, "HANDLED");
      connection.setAutoCommit(false);
      statement.execute("lock table prove_" + proof.id() + "_bowline_effect");
      String blocked = proof.awaitMore(10, "sender-1 CONFIRMED");
      int end = proof.messages("INTENDED").size();
      KafkaTools.awaitCommit(kafka, proof.topic() + "-group", end);
      proof.kill("member-1");
      connection.rollback();
      assertLost(proof, blocked);
    }
  }

  @Test
  void anUncleanElectionLosesWhatOnlyTheOldLeaderHad() throws Exception {
    try (LocalKafkaCluster cluster =
            LocalKafkaCluster.startNew(Map.of("unclean.leader.election.interval.ms", "1000"));
        RunningProof proof =
            new RunningProof(
                folder, cluster.address(), "--lanes=1", "--rate=50", "--patience=20s")) {
      proof.awaitMore(50, "HANDLED");
      String topic = proof.topic();
      KafkaTools.makeUnsafe(cluster.address(), topic, 1, 2);
      cluster.kill(2);
      KafkaTools.awaitInSync(cluster.address(), topic, 1);

      long member = proof.child("member-1").pid();
      Signals.stop(member);
      proof.awaitMore(50, "CONFIRMED"); // answers the fetch that the member has left open
      String unread = proof.awaitMore(50, "INTENDED");
      Patience.until("it is confirmed", () -> proof.messages("CONFIRMED").contains(unread));

      cluster.kill(1);
      cluster.start(2);
      cluster.awaitReady(2);
      KafkaTools.awaitInSync(cluster.address(), topic, 2);
      Signals.resume(member);
      assertLost(proof, unread);
    }
  }
}
