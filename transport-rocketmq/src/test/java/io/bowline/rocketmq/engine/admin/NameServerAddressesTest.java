// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

final class NameServerAddressesTest {
  @Test
  void onlyAHostWithSeveralAddressesIsReplacedByTheOneThatListens() throws IOException {
    InetAddress listening = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    InetAddress closed = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
    try (ServerSocket server = new ServerSocket(0, 5, listening)) {
      String port = ":" + server.getLocalPort();
      assertEquals(
          "127.0.0.1" + port + ";single" + port + ";portless",
          NameServerAddresses.chooseReachable(
              "dual" + port + ";single" + port + ";portless",
              host ->
                  host.equals("dual")
                      ? new InetAddress[] {closed, listening}
                      : new InetAddress[] {listening}));
    }
  }
}
