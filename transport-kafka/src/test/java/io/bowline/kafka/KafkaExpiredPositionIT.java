// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Dead letters stay replayed or discarded after Kafka has deleted the group that read them. */
final class KafkaExpiredPositionIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final String topic = PlainKafka.name();
  private final String dead = topic + ".dead";
  private final String group = PlainKafka.name();
  private final String reader = ReplayBuilder.reader(group);

  @BeforeEach
  void createTopics() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    // A retention of its own keeps the topic from being trimmed.
    bowline
        .admin()
        .ensure(TopicSpec.of(dead).lanes(1), TopicStorage.defaults().retention(Duration.ofDays(7)));
  }

  @AfterEach
  void close() {
    bowline.close();
    kafka.close();
  }

  private void store(String of, String... ids) {
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      for (String id : ids) {
        producer
            .send(
                Message.to(dead)
                    .id(id)
                    .key(id)
                    .text(id)
                    .header(DeadLetterHeaders.TOPIC, topic)
                    .header(DeadLetterHeaders.GROUP, of))
            .join();
      }
    }
  }

  private ReplayBuilder letters() {
    return bowline.replay(dead, group);
  }

  /** As after {@code offsets.retention.minutes}. */
  private void expire() {
    PlainKafka.get(kafka.admin.deleteConsumerGroups(List.of(reader)).all());
  }

  private List<String> listed(ReplayBuilder letters) {
    List<String> ids = new ArrayList<>();
    assertTrue(letters.read(Patience.limit(), letter -> ids.add(letter.text())).complete());
    return ids;
  }

  private long backlog() {
    return bowline.admin().backlog(dead, reader).messages();
  }

  @Test
  void discardedAndReplayedLettersDoNotReturn() {
    store(group, "a", "b", "c");
    assertEquals(1, letters().ids(Set.of("a")).discard(Patience.limit()).discarded());
    assertEquals(1, letters().ids(Set.of("c")).run(Patience.limit()).replayed());
    store(group, "d");
    expire();

    assertEquals(List.of("b", "d"), listed(letters()));
    assertEquals(2, letters().summary(Patience.limit()).letters());
    assertEquals(2, letters().all().dryRun().run(Patience.limit()).replayed());
    assertEquals(null, kafka.committed(reader, dead, 0), "looking changes nothing");
    assertEquals(2, letters().all().run(Patience.limit()).replayed());
    assertEquals(3, kafka.end(topic, 0));
    assertEquals(0, backlog());

    expire();
    DeadLetterSummary none = letters().summary(Patience.limit());
    assertTrue(none.complete() && none.letters() == 0, none::toString);
    assertEquals(0, letters().all().run(Patience.limit()).replayed());
    assertEquals(0, backlog());
  }

  /** Version 1.0.0 left only the commit. */
  @Test
  void aRunThatSelectsNothingRecordsThePositionOfAnEarlierVersion() {
    store(group, "a", "b", "c");
    kafka.commit(reader, dead, 2);
    assertEquals(0, letters().ids(Set.of("none")).discard(Patience.limit()).discarded());
    expire();
    assertEquals(List.of("c"), listed(letters()));
  }

  @Test
  void groupsThatShareATopicKeepTheirOwnLettersAndWriteNoFurtherMarks() {
    String other = PlainKafka.name();
    store(other, "x");
    store(group, "a");
    letters().all().discard(Patience.limit());
    assertEquals(List.of("x"), listed(bowline.replay(dead, other)));
    bowline.replay(dead, other).all().discard(Patience.limit());
    long end = kafka.end(dead, 0);
    letters().all().discard(Patience.limit());
    assertEquals(end, kafka.end(dead, 0));
  }

  /** The mirror began later, so its second letter is where the discarded one was. */
  @Test
  void aMirroredMarkHidesNothing() {
    store(group, "a", "b");
    kafka.commit(reader, dead, 1);
    letters().ids(Set.of("none")).discard(Patience.limit());
    String mirror = PlainKafka.name();
    bowline.admin().ensure(TopicSpec.of(mirror).lanes(1));
    try (var from = kafka.consumer();
        var to = kafka.producer(Map.of())) {
      TopicPartition lane = new TopicPartition(dead, 0);
      from.assign(List.of(lane));
      from.seek(lane, 1);
      PlainKafka.await(() -> {
        for (var one : from.poll(Duration.ofMillis(100))) {
          PlainKafka.write(
              to, new ProducerRecord<>(mirror, 0, one.key(), one.value(), one.headers()));
        }
        return from.position(lane) == 3;
      });
    }
    assertEquals(List.of("b"), listed(bowline.replay(mirror, group)));
  }

  @Test
  void aPositionThatCannotBeRecordedIsReported() {
    store(group, "a");
    kafka.set(dead, "cleanup.policy", "compact"); // refuses records without a key
    DiscardReport report = letters().all().discard(Patience.limit());
    assertEquals(1, report.discarded());
    assertTrue(String.valueOf(report.trouble()).contains("will return"), report::toString);
  }
}
