// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SecurityProtocolProbeTest {

  /** As a router does that chooses the broker by the server name of a TLS hello. */
  @Test
  void aClosedConnectionIsNoReasonToAdviseAgainstTls() throws IOException {
    try (ServerSocket router = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Thread closing = new Thread(() -> closeAll(router));
      closing.start();
      String host = "127.0.0.1:" + router.getLocalPort();
      assertEquals(Optional.empty(), SecurityProtocolProbe.findProtocolMismatch(host, "SSL"));
    }
  }

  private static void closeAll(ServerSocket router) {
    while (!router.isClosed()) {
      try {
        router.accept().close();
      } catch (IOException _) {
        return;
      }
    }
  }

  @Test
  void theHelloNamesTheServer() throws Exception {
    String hello =
        new String(
            SecurityProtocolProbe.createClientHello("broker-1.example.org", 9092), ISO_8859_1);
    assertTrue(hello.contains("broker-1.example.org"));
  }
}
