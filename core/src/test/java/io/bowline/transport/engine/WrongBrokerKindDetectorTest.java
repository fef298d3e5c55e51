// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.transport.BrokerAddress;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Another kind of broker behind an address is recognised by its answers. */
final class WrongBrokerKindDetectorTest {
  /** How a RocketMQ proxy answers: HTTP/2 settings, once it has more than 8 bytes. */
  private static final byte[] SETTINGS = {0, 0, 18, 4, 0, 0, 0, 0, 0, 0, 3};

  private static void answer(ServerSocket server) {
    try {
      while (true) {
        try (Socket socket = server.accept()) {
          InputStream in = socket.getInputStream();
          if (in.readNBytes(9).length == 9) {
            socket.getOutputStream().write(SETTINGS);
          }
        }
      }
    } catch (IOException _) {
      // the test is over
    }
  }

  @Test
  void aRocketMqProxyThatWaitsForMoreIsRecognised() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Thread proxy = new Thread(() -> answer(server));
      proxy.start();
      String host = "127.0.0.1:" + server.getLocalPort();
      assertEquals(
          Optional.of("%s is a rocketmq port: use the address rocketmq://%<s".formatted(host)),
          WrongBrokerKindDetector.probeForAddressHint(BrokerAddress.parse("kafka://" + host)));
    }
  }
}
