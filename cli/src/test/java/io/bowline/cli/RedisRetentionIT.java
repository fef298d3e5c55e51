// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A dedupe store in Redis follows the retention of a topic on Kafka. */
final class RedisRetentionIT {
  @Test
  void aKeyOutlivesItsMessage() {
    String topic = "orders-" + UUID.randomUUID();
    AtomicBoolean isHandled = new AtomicBoolean();
    try (Bowline bowline = Patience.connect(Servers.kafka().address());
        ReliableProducer producer = bowline.producer("shop").open();
        RedisClient client = RedisClient.create(Servers.redis().address());
        RedisAccess redis = RedisAccess.connect(Servers.redis().address())) {
      TopicStorage storage = TopicStorage.defaults().retention(Duration.ofDays(90));
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1), storage);
      producer.send(Message.to(topic).text("order")).join();
      try (ReliableConsumer consumer =
          bowline
              .consumer(topic, topic)
              .dedupe(RedisDedupeStore.in(redis))
              .start(_ -> isHandled.set(true))) {
        Patience.until("it is handled", isHandled::get, consumer::health);
      }
      RedisCommands<String, String> commands = client.connect().sync();
      String key = commands.keys("bowline:dedupe:{" + topic + "*").getFirst();
      assertEquals(98, Duration.ofMillis(commands.pttl(key)).plusHours(12).toDays());
    }
  }
}
