// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Address;
import io.bowline.rabbitmq.SentLedger;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bursts that need longer than every timeout, over a link without a fault. */
@Tag("long")
final class RabbitSlowLinkIT {
  private static final Duration CONFIRM = Duration.ofSeconds(10);

  /** The proxy forwards at most 64 KiB in this time: 256 KiB a second. */
  private static final Duration SLOW = Duration.ofMillis(250);

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final Address broker = RabbitSettings.of(env.config()).hosts().getFirst();
  private final FaultProxy link = FaultProxy.to(broker.getHost(), broker.getPort());

  @AfterEach
  void close() {
    link.forward();
    env.close();
    link.close();
  }

  @Test
  void aBurstThatTakesLongerThanTheConfirmTimeoutIsConfirmedAndStoredOnce() {
    env.ensure(1);
    SentLedger ledger = new SentLedger(open(Map.of()));
    link.latency(SLOW);
    for (int i = 0; i < 450; i++) {
      ledger.add(sized(0, 8 << 10));
    }
    assertStoredOnce(ledger, 1, 450);
  }

  /** More than the socket's buffers hold, so that writes block and requests wait behind them. */
  @Test
  void heartbeatsAndNewChannelsMayWaitBehindMessages() {
    env.ensure(8);
    Map<String, String> hasty = Map.of("heartbeat", "4", "channel.rpc.timeout", "5000");
    SentLedger ledger = new SentLedger(open(hasty));
    link.latency(SLOW);
    for (int i = 0; i < 1_200; i++) {
      ledger.add(sized(i % 7, 8 << 10));
    }
    link.awaitToServer(1 << 20, Patience.limit());
    ledger.add(sized(7, 1));
    assertStoredOnce(ledger, 8, 1_201);
  }

  @Test
  void oneMessageMayTakeLongerThanTheTimeouts() {
    env.ensure(1);
    Duration confirm = Duration.ofSeconds(30);
    Transport far = open(Map.of(), confirm);
    SentLedger ledger = new SentLedger(far);
    link.latency(Duration.ofMillis(150));
    ledger.add(sized(0, 16 << 20));
    ledger.add(sized(0, 1));
    assertStoredOnce(ledger, 1, 2);
  }

  private void assertStoredOnce(SentLedger ledger, int lanes, int sends) {
    assertEquals(Map.of(), ledger.failures());
    assertEquals(2, link.connections(), "one for publishing, one for consuming");
    env.awaitStored(sends + 1, env.topic(), lanes); // with the first one
  }

  private Transport open(Map<String, String> properties) {
    return open(properties, CONFIRM);
  }

  private Transport open(Map<String, String> properties, Duration confirm) {
    TransportConfig config = Patience.config("rabbitmq://127.0.0.1:" + link.port());
    Transport far = env.open(config.confirmTimeout(confirm).properties(properties));
    far.lanes(env.topic());
    RabbitEnvironment.result(far.send(sized(0, 1)));
    return far;
  }

  private Outgoing sized(int lane, int bytes) {
    return new Outgoing(
        UUID.randomUUID().toString(), env.topic(), lane, null, Map.of(), new byte[bytes]);
  }
}
