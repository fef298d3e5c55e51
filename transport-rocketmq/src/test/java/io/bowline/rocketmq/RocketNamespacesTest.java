// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The option namespace is judged by what the proxy does with it. */
final class RocketNamespacesTest {
  @Test
  void aNamespaceThatTheProxyRespectsIsAccepted() throws IOException {
    try (FakeProxy fake = new FakeProxy()) {
      fake.hasOnlyNamespace("live");
      fake.holdsReceivesOf("broker-a");
      try (Bowline bowline =
          Bowline.at("rocketmq://127.0.0.1:" + fake.port() + "?namesrv=none&namespace=live")
              .connectTimeout(Patience.connect())
              .connect()) {
        Health health = bowline.consumer("orders", "billing").start(_ -> {}).health();
        fake.holdsReceivesOf("");
        assertEquals(List.of(), health.reasons());
      }
    }
  }
}
