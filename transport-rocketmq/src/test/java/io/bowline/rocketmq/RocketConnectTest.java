// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Connecting waits for a proxy that does not listen yet, as it does on the other brokers. */
final class RocketConnectTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private static Duration failToConnect() {
    TransportConfig nowhere =
        TransportConfig.of(BrokerAddress.parse("rocketmq://127.0.0.1:1")).connectTimeout(TIMEOUT);
    long begun = System.nanoTime();
    TransportException failure =
        assertThrows(TransportException.class, () -> new RocketTransportProvider().open(nowhere));
    assertEquals(Verdict.UNKNOWN, failure.verdict(), failure::getMessage);
    return Duration.ofNanos(System.nanoTime() - begun);
  }

  @Test
  void aRefusedConnectionIsTriedAgainUntilTheConnectTimeout() {
    failToConnect(); // loads the client's classes, which alone can take that long

    Duration waited = failToConnect();

    assertFalse(waited.compareTo(TIMEOUT) < 0, waited::toString);
  }
}
