// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Chooses among the addresses of a name server's host, of which RocketMQ tries only the first. */
final class NameServerAddresses {
  private static final int CONNECT_TIMEOUT_MILLIS = 1000;

  /** Looks up all addresses of a host. */
  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private NameServerAddresses() {}

  /**
   * Replaces each host that has several addresses by one that accepts a connection, if any does.
   *
   * @param servers {@code host:port}, separated by semicolons
   */
  static String chooseReachable(String servers, Resolver resolver) {
    return Stream.of(servers.split(";"))
        .map(server -> chooseAddress(server, resolver))
        .collect(Collectors.joining(";"));
  }

  private static String chooseAddress(String server, Resolver resolver) {
    int colon = server.lastIndexOf(':');
    try {
      int port = Integer.parseInt(server.substring(colon + 1));
      InetAddress[] addresses =
          colon < 1 ? new InetAddress[0] : resolver.resolve(server.substring(0, colon));
      return Stream.of(addresses)
          .filter(one -> addresses.length > 1 && accepts(new InetSocketAddress(one, port)))
          .findFirst()
          .map(one -> one.getHostAddress() + ":" + port)
          .orElse(server);
    } catch (UnknownHostException | IllegalArgumentException _) {
      return server;
    }
  }

  private static boolean accepts(InetSocketAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(address, CONNECT_TIMEOUT_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
