// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A burst over a faultless link of 256 KiB/s, which needs twice the confirm timeout. */
@Tag("long")
final class KafkaSlowLinkIT {
  private static final int LANES = 16;
  private static final int MESSAGES = 2_000;

  private final String topic = PlainKafka.name();
  private final byte[] body = new byte[8 << 10];

  @Test
  void eachMessageIsConfirmedAndCrossesTheLinkOnce() {
    Optional<Proxied> proxied = Servers.kafka().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    Proxied link = proxied.orElseThrow();
    try (Transport transport = Transports.open(Patience.config(link.address()));
        PlainKafka kafka = new PlainKafka(Servers.kafka().address())) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(LANES));
      assertEquals(LANES, transport.lanes(topic));
      long before = link.proxy().toServer();
      link.proxy().bandwidth(256 << 10);
      List<CompletableFuture<Receipt>> sends =
          IntStream.range(0, MESSAGES)
              .mapToObj(i -> new Outgoing("m" + i, topic, i % LANES, "k", Map.of(), body))
              .map(transport::send)
              .toList();
      sends.forEach(CompletableFuture::join);
      long carried = link.proxy().toServer() - before;
      assertEquals(MESSAGES, IntStream.range(0, LANES).mapToLong(i -> kafka.end(topic, i)).sum());
      assertTrue(carried < 1.03 * MESSAGES * body.length, "the link carried " + carried);
    } finally {
      link.proxy().forward();
    }
  }

  /** Full batches of all lanes then need more than twice the time limit of a request. */
  @Test
  void sendsAreConfirmedAfterAFastLinkBecomesTooSlowForTheirBatches() {
    Optional<Proxied> proxied = Servers.kafka().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    Proxied link = proxied.orElseThrow();
    try (Bowline bowline = Patience.connect(link.address());
        ReliableProducer producer =
            bowline.producer("shop").deadline(Duration.ofMinutes(4)).open()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(8));
      link.proxy().latency(Duration.ofMillis(25)); // so that much is in flight
      burst(producer, 40_000).forEach(CompletableFuture::join);
      link.proxy().bandwidth(30 << 10);

      burst(producer, 1_500).forEach(CompletableFuture::join);
    } finally {
      link.proxy().forward();
    }
  }

  private List<CompletableFuture<Receipt>> burst(ReliableProducer producer, int messages) {
    Message message = Message.to(topic).body(new byte[1 << 10]);
    return IntStream.range(0, messages).mapToObj(i -> producer.send(message.key("k" + i))).toList();
  }
}
