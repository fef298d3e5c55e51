// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.engine.servers.ListeningSockets.ListeningSocket;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.FreePorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteOrder;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListeningSocketsTest {

  @Test
  void listeningSocketsAreReadWithTheirAddresses() {
    assumeTrue(ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    String table =
        """
          sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
           0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 11 1
           1: 00000000:1F91 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 12 1
           2: 0100007F:1F90 0100007F:C350 01 00000000:00000000 00:00000000 00000000     0        0 13 1
           3: 0000000000000000FFFF00000100007F:1F92 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 14 1
           4: 00000000000000000000000000000000:1F93 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 15 1
        """;

    assertEquals(
        List.of(
            new ListeningSocket(new InetSocketAddress(loopback, 8080), "socket:[11]"),
            new ListeningSocket(new InetSocketAddress("0.0.0.0", 8081), "socket:[12]"),
            new ListeningSocket(new InetSocketAddress(loopback, 8082), "socket:[14]"),
            new ListeningSocket(new InetSocketAddress("::", 8083), "socket:[15]")),
        ListeningSockets.parseProcNetTable(table.lines().toList()));
  }

  @Test
  void aFaultProxyListensOnLoopbackOnly() {
    List<Integer> ports = FreePorts.take(2);
    try (FaultProxy proxy = FaultProxy.on(ports.get(0), "127.0.0.1", ports.get(1))) {
      ListeningSockets.assertLoopbackOnly("127.0.0.1:" + proxy.port(), Stream.empty());
    }
  }
}
