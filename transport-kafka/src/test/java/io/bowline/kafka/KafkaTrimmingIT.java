// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replay or discard deletes the records that nobody needs any more, and no others. */
final class KafkaTrimmingIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final String topic = PlainKafka.name();
  private final String dead = topic + ".dead";
  private final String billing = PlainKafka.name();
  private final String mailing = PlainKafka.name();

  @BeforeEach
  void createTopics() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).deadLetters(dead));
  }

  @AfterEach
  void close() {
    bowline.close();
    kafka.close();
  }

  private void store(String group, String... ids) {
    List<Message> letters =
        Arrays.stream(ids)
            .map(id ->
                Message.to(dead)
                    .id(id)
                    .key("k")
                    .text(id)
                    .header(DeadLetterHeaders.TOPIC, topic)
                    .header(DeadLetterHeaders.GROUP, group))
            .toList();
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      assertTrue(producer.sendAll(letters).join().allConfirmed());
    }
  }

  private void discardAll(String group) {
    assertTrue(bowline.replay(dead, group).all().discard(Patience.limit()).complete());
  }

  /** The bodies that the broker still has. */
  private List<String> stored() {
    List<String> bodies = new ArrayList<>();
    try (var all = bowline.admin().browse(dead).orElseThrow()) {
      while (!all.isAtEnd()) {
        all.next(Duration.ofMillis(100)).forEach(one -> bodies.add(one.asReceived().text()));
      }
    }
    bodies.removeIf(String::isEmpty);
    return bodies;
  }

  private void assertWaiting(String group, long letters) {
    DeadLetterSummary summary = bowline.replay(dead, group).summary(Patience.limit());
    assertEquals(List.of(), summary.losses());
    assertEquals(letters, summary.letters());
  }

  private void expireReplayPosition(String group) {
    PlainKafka.get(kafka.admin.deleteConsumerGroups(List.of(ReplayBuilder.reader(group))).all());
  }

  @Test
  void replayedLettersAreDeletedButNotByADryRun() {
    store(billing, "a", "b");
    bowline.replay(dead, billing).all().dryRun().run(Patience.limit());
    assertEquals(List.of("a", "b"), stored());
    bowline.replay(dead, billing).ids(Set.of("a")).run(Patience.limit());
    assertEquals(Set.of("b"), Set.copyOf(stored()));
    expireReplayPosition(billing);
    assertWaiting(billing, 1);
    discardAll(billing);
    assertEquals(List.of(), stored());
  }

  @Test
  void theLetterOfAGroupThatNeverReplayedStaysWithAllAfterIt() {
    store(billing, "a");
    store(mailing, "x");
    store(billing, "b");
    discardAll(billing);
    assertEquals(List.of("x", "b"), stored());

    expireReplayPosition(billing);
    assertWaiting(billing, 0);
    discardAll(mailing);
    assertEquals(List.of(), stored());
    expireReplayPosition(mailing);
    assertEquals(0, bowline.admin().backlog(dead, ReplayBuilder.reader(mailing)).messages());
  }

  @Test
  void theReplayOfAnotherGroupReportsNoLoss() {
    store(mailing, "x");
    discardAll(mailing);
    store(billing, "a", "b");
    discardAll(billing);
    assertEquals(List.of(), stored());
    store(mailing, "y");
    assertWaiting(mailing, 1);
  }

  /** Letters are marked, instead of the others being written back, only if over 1,000 stay. */
  @Test
  void aMarkedLetterBehindAWaitingOneKeepsItsMark() {
    store(billing, IntStream.range(0, 1_100).mapToObj(i -> "m" + i).toArray(String[]::new));
    bowline.replay(dead, billing).ids(Set.of("m0", "m2")).discard(Patience.limit());
    assertEquals(List.of("m1", "m2"), stored().subList(0, 2));
    assertWaiting(billing, 1_098);
  }

  @Test
  void aRecordOfAnotherProgramStays() {
    store(billing, "a");
    kafka.store(dead, 0, "foreign");
    discardAll(billing);
    assertEquals(List.of("foreign"), stored());
  }

  @Test
  void whatAListenerHasNotReadStays() {
    store(billing, "a", "b");
    kafka.commit(PlainKafka.name(), dead, 1);
    discardAll(billing);
    assertEquals(List.of("b"), stored());
  }

  @Test
  void aListenerThatHasNotCommittedYetKeepsAll() {
    store(billing, "a");
    try (KafkaConsumer<byte[], byte[]> listener = kafka.member(PlainKafka.name())) {
      listener.subscribe(List.of(dead));
      PlainKafka.await(() -> {
        listener.poll(Duration.ofMillis(100));
        return listener.assignment().contains(new TopicPartition(dead, 0));
      });
      discardAll(billing);
    }
    assertEquals(List.of("a"), stored());
  }

  @Test
  void whatAStreamsGroupHasNotReadStays(@TempDir Path state) {
    String archive = PlainKafka.name();
    store(billing, "a");
    List<String> archived = new CopyOnWriteArrayList<>();
    StreamsBuilder job = new StreamsBuilder();
    job.stream(dead, Consumed.with(Serdes.String(), Serdes.String()))
        .foreach((_, text) -> archived.add(String.valueOf(text)));
    StreamsConfig settings =
        new StreamsConfig(
            kafka.settings(
                Map.of(
                    "application.id",
                    archive,
                    "group.protocol",
                    "streams",
                    "state.dir",
                    state.toString())));
    try (KafkaStreams streams = new KafkaStreams(job.build(), settings)) {
      streams.start();
      PlainKafka.await(() -> archived.contains("a"));
    }

    store(billing, "b");
    discardAll(billing);

    assertEquals(List.of("b"), stored());
    assertTrue(bowline.admin().groups(dead).contains(archive));
  }

  @Test
  void aShareGroupKeepsAll() {
    try (var member =
        new KafkaShareConsumer<>(
            kafka.settings(Map.of("group.id", PlainKafka.name())),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      member.subscribe(List.of(dead));
      // It begins at the end of the topic, at some time after it has joined.
      PlainKafka.await(() -> {
        store(billing, "read");
        return !member.poll(Duration.ofSeconds(1)).isEmpty();
      });
    }

    store(billing, "unread");
    discardAll(billing);

    assertTrue(stored().contains("unread"));
  }

  /** Listeners skip the copy that a replay writes back, so they need the original. */
  @Test
  void aListenerThatStartsLaterGetsALetterThatStillWaits() {
    store(billing, "a", "b");
    bowline.replay(dead, billing).ids(Set.of("a")).discard(Patience.limit());
    assertWaiting(billing, 1);
    store(billing, "last");

    List<String> seen = new CopyOnWriteArrayList<>();
    bowline.consumer(dead, PlainKafka.name()).start(letter -> seen.add(letter.text()));
    PlainKafka.await(() -> seen.contains("last"));
    assertEquals(List.of("b", "last"), seen);
  }

  @Test
  void aTopicWhoseRetentionTheUserHasSetIsNotTrimmed() {
    kafka.set(dead, "retention.ms", Long.toString(Duration.ofDays(30).toMillis()));
    store(billing, "a");
    discardAll(billing);
    assertEquals(List.of("a"), stored());
  }
}
