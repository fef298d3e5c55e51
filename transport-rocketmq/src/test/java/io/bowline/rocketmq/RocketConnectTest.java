// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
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

  @Test
  void aRefusedConnectionIsTriedAgainUntilTheConnectTimeout() {
    failToConnect(Duration.ofMillis(100)); // loads the client's classes, which can take seconds

    Duration waited = failToConnect(Duration.ofSeconds(2));

    assertFalse(waited.compareTo(Duration.ofSeconds(1)) < 0, waited::toString);
  }
}
