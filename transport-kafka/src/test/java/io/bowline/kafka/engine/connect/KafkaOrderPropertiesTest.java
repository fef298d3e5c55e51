// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.send.KafkaSender;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Bowline's producer and the Kafka sender with their real threads, on clients that fail at random.
 * The seed repeats keys and failures, but not the scheduling of the threads.
 */
@ExtendWith(Seed.class)
final class KafkaOrderPropertiesTest {
  private static final int MESSAGES = Boolean.getBoolean("bowline.long") ? 100_000 : 10_000;
  private static final int KEYS = 5;

  private final long seed = Seed.value();
  private final AtomicInteger producers = new AtomicInteger();
  private final Map<String, Set<Integer>> firstStored = new TreeMap<>();

  @Test
  void messagesOfAKeyAreFirstStoredInOrderWhateverTheClientGivesUp() {
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse("kafka://localhost"))
            .confirmTimeout(Patience.limit());
    Random random = new Random(seed);
    Map<String, List<Integer>> sent = new TreeMap<>();
    try (Transport transport =
            new Sending(
                new KafkaSender(
                    this::open,
                    config,
                    LoginRefusalDetector.NONE,
                    _ -> {},
                    null,
                    System::nanoTime));
        ReliableProducer producer =
            new ProducerBuilder(new Connected(transport, config, _ -> {}), "shop")
                .retry(Retry.forever().backoff(Duration.ofNanos(1), Duration.ofMillis(1)))
                .deadline(Patience.limit().multipliedBy(3))
                .open()) {
      List<CompletableFuture<Receipt>> sends = new ArrayList<>();
      for (int i = 0; i < MESSAGES; i++) {
        String key = "k" + random.nextInt(KEYS);
        sent.computeIfAbsent(key, _ -> new ArrayList<>()).add(i);
        sends.add(producer.send(Message.to("orders").key(key).text(Integer.toString(i))));
        if (i >= 500) {
          sends.get(i - 500).join();
        }
      }
      sends.forEach(CompletableFuture::join);
    }
    sent.forEach(
        (key, numbers) -> assertEquals(numbers, stored(key), key + ", -Dbowline.seed=" + seed));
    assertTrue(producers.get() > 1, "no producer was replaced, -Dbowline.seed=" + seed);
  }

  private Producer<byte[], byte[]> open() {
    return FailingProducer.start(seed + producers.incrementAndGet(), this::store);
  }

  private synchronized void store(ProducerRecord<byte[], byte[]> message) {
    if (message.key() != null) { // watermarks have none
      firstStored
          .computeIfAbsent(new String(message.key(), UTF_8), _ -> new LinkedHashSet<>())
          .add(Integer.parseInt(new String(message.value(), UTF_8)));
    }
  }

  private synchronized List<Integer> stored(String key) {
    return List.copyOf(firstStored.getOrDefault(key, Set.of()));
  }

  /** The sending half of the transport, with one lane. */
  private record Sending(KafkaSender sender) implements Transport {
    @Override
    public int lanes(String topic) {
      return 1;
    }

    @Override
    public CompletableFuture<Receipt> send(Outgoing message) {
      return sender.send(message);
    }

    @Override
    public void handOver(Outgoing message, SendCallback callback) {
      sender.handOver(message, callback);
    }

    @Override
    public boolean keepsStrictOrder() {
      return true;
    }

    @Override
    public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public BrokerAdmin admin() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
      sender.close();
    }
  }
}
