// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static io.bowline.cli.Shell.patient;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Jar;
import io.bowline.cli.KafkaTools;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.TravellingOrders;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The very jar that is handed out, in a process of its own, on a Kafka of one broker. */
final class CommandLineKafkaIT {
  private final String address = Servers.kafka().address();
  private final String topic = "beans-" + UUID.randomUUID();
  private final String dead = topic + ".dead";

  @BeforeEach
  void makeTopics() {
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2));
      bowline.admin().ensure(TopicSpec.of(dead).lanes(2));
    }
  }

  @Test
  @Tag("long")
  void oneBrokerFailsForItsReplicationFactor() {
    Result audit = Jar.run(patient("audit", address, topic, "--json"));
    assertEquals(ExitStatus.PROBLEMS_FOUND, audit.status(), audit.err());
    JsonNode findings = audit.json().get("topics").get(0).get("findings");
    assertTrue(
        StreamSupport.stream(findings.spliterator(), false)
            .anyMatch(finding ->
                finding.get("check").asText().equals("replication-factor")
                    && finding.get("status").asText().equals("FAIL")),
        audit.out());
  }

  @Test
  @Tag("long")
  void aTopicIsPlannedMadeAndThere() {
    String[] ensure = {"ensure", address, topic + "-2", "--dead-letters", dead, "--dry-run"};
    Result plan = Jar.run(patient(ensure));
    assertEquals(ExitStatus.PROBLEMS_FOUND, plan.status(), plan.err());
    assertTrue(plan.out().contains("MISSING"), plan.out());
    Result made = Jar.run(patient("ensure", address, topic + "-2", "--dead-letters", dead));
    assertTrue(made.out().contains("MADE"), made.out() + made.err());
    Result there = Shell.run(patient(ensure));
    assertTrue(there.out().contains("PRESENT"), there.out());
    assertFalse(there.out().contains("MISSING"), there.out());
    assertTrue(Shell.run(patient("audit", address, "--json")).out().contains(topic + "-2"));
  }

  @Test
  void sentMessagesAreCountedAndTailed() {
    Result sent =
        Jar.run(patient("send", address, topic, "100", "--key", "user-7", "--id", "id-1"));
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    assertTrue(sent.out().startsWith("CONFIRMED id id-1 in lane "), sent.out());
    Result misspelled = Jar.run(patient("backlog", address, topic, "service"));
    assertEquals(ExitStatus.PROBLEMS_FOUND, misspelled.status(), misspelled.err());
    assertTrue(misspelled.err().contains("has no members and no committed"), misspelled.err());
    Result tail =
        Jar.run(patient("tail", address, topic, "--count", "1", "--idle", "2m", "--group", "look"));
    assertEquals("user-7\t100", tail.out().strip(), tail.err());
    Result next = Shell.run(patient("send", address, topic, "200", "--key", "user-7"));
    assertEquals(ExitStatus.OK, next.status(), next.err());
    Result backlog = Jar.run(patient("backlog", address, topic, "--most", "0"));
    assertEquals(ExitStatus.PROBLEMS_FOUND, backlog.status(), backlog.err());
    assertTrue(backlog.out().contains("bowline-tail-look  1 "), backlog.out());
  }

  /** The jar has newer libraries than Kafka's client asks for, and drops RocketMQ's copies. */
  @ParameterizedTest
  @ValueSource(strings = {"snappy", "lz4", "zstd"})
  void aCompressedMessageIsRead(String codec) throws Exception {
    String text = "espresso,".repeat(20);
    KafkaTools.sendCompressed(address, topic, codec, text);
    Result tail =
        Jar.run(patient("tail", address, topic, "--count", "1", "--idle", "2m", "--group", "look"));
    assertTrue(tail.out().contains(text), tail::toString);
  }

  @Test
  void groupsAreListedWithTheAgeOfTheirOldestUnreadMessage() {
    Shell.run(patient("send", address, topic, "read", "--key", "user-7"));
    Shell.run(patient("tail", address, topic, "--count", "1", "--idle", "2m", "--group", "age"));
    long before = System.currentTimeMillis();
    Shell.run(patient("send", address, topic, "unread", "--key", "user-7"));
    Result backlog = Shell.run(patient("backlog", address, topic, "--json"));
    double since = (System.currentTimeMillis() - before) / 1_000.0;
    assertEquals("bowline-tail-age", backlog.json().at("/groups/0/group").asText(), backlog.err());
    JsonNode age = backlog.json().at("/groups/0/ageSeconds");
    assertTrue(age.isNumber() && age.asDouble() <= since, backlog.out());
  }

  @Test
  void aMessageIsFoundWhereverItIs() throws Exception {
    try (TravellingOrders orders = new TravellingOrders(address, Servers.postgres().address())) {
      orders.travel().areAllFound();
      List<String> groups = orders.bowline.admin().groups(orders.topic);
      assertFalse(groups.stream().anyMatch(group -> group.startsWith("bowline")), groups::toString);
    }
  }

  @Test
  void aKeyIsSearchedInItsLaneUnlessAllAreAskedFor() throws Exception {
    // Lane 0 is always read: it had every key if the topic began with one partition.
    String key = keyOfFirstLane();
    KafkaTools.send(address, topic, 1, key.getBytes(UTF_8));
    Result own = Shell.run(find("--key=" + key));
    assertEquals(ExitStatus.PROBLEMS_FOUND, own.status(), own::toString);
    Result all = Shell.run(find("--key=" + key, "--all-lanes", "--json"));
    assertEquals("STORED", all.json().at("/places/0/state").asText(), all::toString);
  }

  @Test
  @Tag("long")
  void aKeyIsFoundInEachLaneThatItHadAsItsTopicGrew() {
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      String key = orders.sendWhileGrowing();
      assertEquals(
          List.of("first STORED", "second STORED", "third STORED"),
          TravellingOrders.places(orders.find("--key=" + key, "--json")));
    }
  }

  @Test
  void aSearchByTextReadsTheNewestMessagesOfUnevenLanes() throws Exception {
    long old = System.currentTimeMillis() - 60_000;
    KafkaTools.sendAt(address, topic, 0, old + 1, old + 2, old + 3, old + 7);
    KafkaTools.sendAt(address, topic, 1, old, old + 4, old + 5, old + 6);
    Result found = Shell.run(find("--text=at ", "--last=4", "--bodies", "--json"));
    assertEquals(
        Stream.of(4, 5, 6, 7).map(later -> "at " + (old + later)).toList(),
        found.json().findValuesAsText("body"),
        found::toString);
    assertTrue(found.err().contains("NOT CHECKED: up to 4 older messages"), found::toString);
  }

  @Test
  void aRangeOfTimeIsSoughtAndKeepsALateRecord() throws Exception {
    long noon = Instant.now().minusSeconds(7_200).toEpochMilli();
    long late = noon + 600_000;
    KafkaTools.sendAt(address, topic, 0, noon - 2, noon - 1, noon, noon + 20, noon + 1, late, late);
    // Three records are read. If the others were too, --last would leave some out.
    Result found =
        Shell.run(
            find(
                "--since=" + Instant.ofEpochMilli(noon),
                "--until=" + Instant.ofEpochMilli(noon + 10),
                "--last=3",
                "--bodies",
                "--json"));
    assertEquals(
        List.of("at " + noon, "at " + (noon + 1)),
        found.json().findValuesAsText("body"),
        found::toString);
    assertFalse(found.err().contains("older messages"), found::toString);
  }

  @Test
  void aRangeOfTimeIsIncompleteOnlyIfTheRestExceedsTheLimit() throws Exception {
    long noon = Instant.now().minusSeconds(7_200).toEpochMilli();
    KafkaTools.sendAt(address, topic, 0, noon, noon + 600_000, noon + 1);
    String until = "--until=" + Instant.ofEpochMilli(noon + 10);
    Result cut = Shell.run(find(until, "--last=2", "--json"));
    assertEquals(1, cut.json().get("places").size(), cut::toString);
    assertFalse(cut.json().get("complete").asBoolean(), cut::toString);
    assertTrue(cut.json().get("notes").toString().contains("after the range"), cut::toString);
    assertEquals(ExitStatus.OK, cut.status(), cut::toString);
    Result none = Shell.run(find(until, "--last=2", "--text=at " + (noon + 1)));
    assertTrue(none.err().contains("after the range"), none::toString);
    assertEquals(ExitStatus.PROBLEMS_FOUND, none.status(), none::toString);
    Result whole = Shell.run(find(until, "--json"));
    assertTrue(whole.json().get("complete").asBoolean(), whole::toString);
    assertEquals(2, whole.json().get("places").size(), whole::toString);
    assertEquals(ExitStatus.OK, whole.status(), whole::toString);
  }

  /** Names the dead-letter topic, since the server has those of other tests too. */
  private String[] find(String... options) {
    return patient(
        Stream.concat(
                Stream.of("find", address, topic, "--dead-letters=" + dead), Stream.of(options))
            .toArray(String[]::new));
  }

  private static String keyOfFirstLane() {
    return Stream.iterate("a", one -> one + "a")
        .filter(one -> Lanes.of(one, 2) == 0)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aBinaryKeyIsFoundInTheLaneOfItsBytes() throws Exception {
    byte[] key = {(byte) 0xff, 0};
    String text = "0xff00";
    KafkaTools.send(address, topic, 1 - Lanes.of(text, 2), key);
    Result found = Shell.run(find("--key=" + text));
    assertTrue(found.status() == ExitStatus.OK && found.out().contains("STORED"), found::toString);
  }

  @Test
  @Tag("long")
  void findIsIncompleteIfRetentionHasRemovedUnreadMessagesOrLetters() throws Exception {
    KafkaTools.commit(address, topic, "service", 0);
    KafkaTools.commit(address, dead, "service.replay", 0);
    Map<String, String> failed =
        Map.of(DeadLetterHeaders.TOPIC, topic, DeadLetterHeaders.GROUP, "service");
    String key = keyOfFirstLane();
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer shop = bowline.producer("shop").open()) {
      for (String id : List.of("removed", "kept")) {
        shop.send(Message.to(topic).id(id).key(key).text("1")).join();
        shop.send(Message.to(dead).id(id).key(key).text("1").headers(failed)).join();
      }
    }
    String[] words = find("--key=" + key);
    assertEquals(ExitStatus.OK, Shell.run(words).status());
    for (String expired : List.of(dead, topic)) {
      KafkaTools.deleteBefore(address, expired, 1);
      Result found = Shell.run(words);
      assertEquals(ExitStatus.PROBLEMS_FOUND, found.status(), found::toString);
      assertTrue(found.err().contains("lost in lane 0 of " + expired + ":"), found::toString);
    }
  }

  @Test
  @Tag("long")
  void deadLettersGoBack() {
    Result sent =
        Shell.run(patient("send", address, topic, "100", "--key", "user-7", "--id", "bad-1"));
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    kill();
    Result list = Jar.run(patient("dead-letters", "list", address, dead, "service", "--json"));
    assertEquals("bad-1", list.json().get("letters").get(0).get("id").asText(), list.err());
    Result show = Shell.run(patient("dead-letters", "show", address, dead, "service", "bad-1"));
    assertTrue(show.out().contains("no such bean"), show.out());
    Result replay = Jar.run(patient("dead-letters", "replay", address, dead, "service", "--all"));
    assertEquals(ExitStatus.OK, replay.status(), replay.err());
    assertTrue(replay.out().contains("1 replayed"), replay.out());
    Result left = Shell.run(patient("dead-letters", "list", address, dead, "service", "--json"));
    assertEquals(0, left.json().get("letters").size(), left.out());
  }

  private void kill() {
    try (Bowline bowline = Patience.connect(address);
        var consumer =
            bowline
                .consumer(topic, "service")
                .deadLetters(dead)
                .start(_ -> {
                  throw new Unprocessable("no such bean");
                })) {
      // A consumer that is closed earlier leaves the message to the next one.
      Patience.until(
          consumer + " sent the dead letter",
          () -> bowline.admin().backlog(dead, "service.replay").messages() == 1);
    }
  }

  @Test
  @Tag("long")
  void theTimeoutOfASilentBrokerIsWrittenInWords() throws IOException {
    try (ServerSocket silent =
        new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
      Result away =
          Shell.run("audit", "kafka://127.0.0.1:" + silent.getLocalPort(), "--timeout=1s");
      assertTrue(away.err().contains("within 1 s"), away::toString);
    }
  }

  @Test
  void wrongUsageAndAClosedPortHaveTheirStatus() {
    Result wrong = Jar.run("audit");
    assertEquals(ExitStatus.WRONG_USAGE, wrong.status(), wrong.err());
    assertTrue(wrong.err().contains("bowline audit --help"), wrong.err());
    Result away = Jar.run("audit", "kafka://127.0.0.1:1", topic, "--timeout", "1s");
    assertEquals(ExitStatus.UNREACHABLE, away.status(), away.err());
    assertEquals("", away.out());

    assertFalse(away.err().contains("\tat "), away.err());
    assertEquals(1, away.err().strip().lines().count(), away.err());
  }

  @Test
  void theJarKnowsItsVersionAndAllTransports() {
    assertFalse(Jar.run("--version").out().contains("not run from its jar"));
    for (String scheme : new String[] {"rabbitmq", "amqps", "rocketmq"}) {
      Result away = Jar.run("audit", scheme + "://127.0.0.1:1", topic, "--timeout", "1s");
      assertEquals(ExitStatus.UNREACHABLE, away.status(), away.err());
      assertFalse(away.err().contains("\tat "), away.err());
    }
  }

  @Test
  void theJarHasTheDriversOfItsDatabases() {
    for (String database : new String[] {"postgresql", "mariadb"}) {
      String nowhere = "jdbc:" + database + "://127.0.0.1:1/beans";
      Result away = Jar.run("gaps", nowhere, topic, "service");
      assertEquals(ExitStatus.UNREACHABLE, away.status(), away.err());
    }
  }
}
