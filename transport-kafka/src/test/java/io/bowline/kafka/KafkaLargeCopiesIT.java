// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a topic with the default limit of 1 MiB has delivered can be copied. */
final class KafkaLargeCopiesIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final String topic = PlainKafka.name();
  private final String dead = topic + ".dead";
  private final List<Received> received = new CopyOnWriteArrayList<>();

  @BeforeEach
  void create() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).deadLetters(dead));
  }

  @AfterEach
  void close() {
    bowline.close();
    kafka.close();
  }

  @Test
  void aCompressedMessageIsDeadLetteredAndReplayedWhole() {
    byte[] body = "{\"row\":12345}".repeat(160_000).getBytes(UTF_8);
    store("gzip", body);
    try (ReliableConsumer consumer = failTheFirst()) {
      awaitDeadLetter();
      assertEquals(1, bowline.replay(dead, topic).all().limit(1).run(Patience.limit()).replayed());
      Patience.until("it arrives again", () -> received.size() == 2, consumer::health);
    }
    assertArrayEquals(body, received.get(1).body());
  }

  /** The repetitions are further apart than gzip looks. */
  @Test
  void aMessageThatOnlyZstdCompressesIsDeadLettered() {
    byte[] part = random(100_000);
    byte[] body = new byte[20 * part.length];
    for (int at = 0; at < body.length; at += part.length) {
      System.arraycopy(part, 0, body, at, part.length);
    }
    store("zstd", body);
    deadLetter();
  }

  @Test
  void aMessageJustBelowTheLimitIsDeadLetteredWithItsHeaders() {
    store("none", random((1 << 20) - 100));
    deadLetter();
  }

  @Test
  void aCopyThatCannotBeStoredNamesTheLimitToRaise() {
    store("none", random(10));
    deadLetter();
    Message copy = Message.copyOf(received.getFirst(), topic).body(random(1_100_000));
    try (ReliableProducer producer = bowline.producer("copier").open()) {
      var send = producer.send(copy);
      var next = producer.send(Message.copyOf(received.getFirst(), topic));
      String why = String.valueOf(assertThrows(CompletionException.class, send::join).getMessage());
      assertTrue(why.contains("--topic " + topic + " --add-config max.message.bytes=1165536"), why);
      assertEquals("1", next.join().position());
    }
  }

  private void deadLetter() {
    ReliableConsumer consumer = failTheFirst();
    awaitDeadLetter();
    consumer.close();
  }

  private ReliableConsumer failTheFirst() {
    return bowline
        .consumer(topic, topic)
        .deadLetters(dead)
        .start(message -> {
          received.add(message);
          if (received.size() == 1) {
            throw new Unprocessable("the report is invalid");
          }
        });
  }

  private void awaitDeadLetter() {
    Patience.until("the dead letter is stored", () -> kafka.end(dead, 0) > 0);
  }

  private void store(String codec, byte[] body) {
    try (var producer =
        kafka.producer(Map.of("compression.type", codec, "max.request.size", 5_000_000))) {
      PlainKafka.write(producer, new ProducerRecord<>(topic, 0, new byte[] {'k'}, body));
    }
  }

  private static byte[] random(int bytes) {
    byte[] body = new byte[bytes];
    new Random(1).nextBytes(body);
    return body;
  }
}
