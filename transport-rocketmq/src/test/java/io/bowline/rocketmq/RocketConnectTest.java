// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.transport.Credentials;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Connecting waits for a proxy that does not listen yet, as it does on the other brokers. */
final class RocketConnectTest {
  private static Duration failToConnect(Duration timeout) {
    Bowline.Builder nowhere = Bowline.at("rocketmq://127.0.0.1:1").connectTimeout(timeout);
    long begun = System.nanoTime();
    TransportException failure = assertThrows(TransportException.class, nowhere::connect);
    assertEquals(Verdict.UNKNOWN, failure.verdict(), failure::getMessage);
    return Duration.ofNanos(System.nanoTime() - begun);
  }

  /** The client refuses the name before it looks it up. */
  @Test
  void anUnderscoreInTheHostIsNamed() {
    TransportException failure =
        assertThrows(
            TransportException.class,
            () -> Patience.connect("rocketmq://my_proxy.localhost:1?ssl=false"));
    assertEquals(Verdict.REFUSED, failure.verdict(), failure::getMessage);
    assertTrue(failure.toString().contains("underscore"), failure::toString);
  }

  @Test
  void aLineBreakAfterASecretKeyIsNamed() throws IOException {
    try (FakeProxy fake = new FakeProxy()) {
      fake.fails(Status.UNAUTHENTICATED.asRuntimeException(), "QueryRoute", "Heartbeat");
      Bowline.Builder builder =
          Bowline.at("rocketmq://127.0.0.1:" + fake.port())
              .connectTimeout(Patience.connect())
              .credentials(() -> Credentials.of("key", "s3cret\n"));
      String failure = assertThrows(TransportException.class, builder::connect).toString();
      assertTrue(failure.contains("line break at the end of the password"), failure);
    }
  }

  @Test
  void aRefusedConnectionIsTriedAgainUntilTheConnectTimeout() {
    failToConnect(Duration.ofMillis(100)); // loads the client's classes, which can take seconds

    Duration waited = failToConnect(Duration.ofSeconds(2));

    assertFalse(waited.compareTo(Duration.ofSeconds(1)) < 0, waited::toString);
  }

  @Test
  void aConsumerNeedsANameServerOrTheDecisionAgainstOne() throws IOException {
    try (FakeProxy fake = new FakeProxy()) {
      String address = "rocketmq://127.0.0.1:" + fake.port();
      try (Bowline undecided = Patience.connect(address);
          Bowline decided = Patience.connect(address + "?namesrv=none")) {
        TransportException refused =
            assertThrows(
                TransportException.class,
                () -> undecided.consumer("orders", "billing").start(_ -> {}));
        assertTrue(refused.toString().contains("namesrv=none"), refused::toString);
        decided.consumer("orders", "billing").start(_ -> {}).close();
      }
    }
  }
}
