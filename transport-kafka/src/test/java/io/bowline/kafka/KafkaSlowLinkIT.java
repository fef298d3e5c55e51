// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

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

/** Bursts over a faultless, slow link, which need twice the confirm timeout. */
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

  /** Full batches of all lanes need twice the time limit of a request, and small ones a quarter. */
  @Test
  void aBurstThatWasStuckInLargeBatchesIsConfirmedInSmallOnes() {
    Optional<Proxied> proxied = Servers.kafka().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    Proxied link = proxied.orElseThrow();
    try (Transport transport =
        Transports.open(Patience.config(link.address()).confirmTimeout(Duration.ofSeconds(20)))) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(8));
      assertEquals(8, transport.lanes(topic));
      assertTrue(confirms(transport, 8));
      link.proxy().bandwidth(50 << 10);

      assertFalse(confirms(transport, 2_500), "the large batches were not stuck");
      Patience.until("all lanes move again", () -> confirms(transport, 8));
      assertTrue(confirms(transport, 1_000));
    } finally {
      link.proxy().forward();
    }
  }

  private boolean confirms(Transport transport, int messages) {
    return CompletableFuture.allOf(
            IntStream.range(0, messages)
                .mapToObj(
                    i -> new Outgoing("m" + i, topic, i % 8, "k", Map.of(), new byte[1 << 10]))
                .map(transport::send)
                .toArray(CompletableFuture<?>[]::new))
        .handle((_, failure) -> failure == null)
        .join();
  }
}
