// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.servers.BrokerServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks that local servers cannot be reached from other machines. Reads the listening TCP sockets
 * from Linux's {@code /proc}, and opens no connection.
 */
public final class ListeningSockets {
  private static final Path SOCKET_TABLES = Path.of("/proc/self/net");
  private static final String TCP_STATE_LISTEN = "0A";
  private static final Pattern PORT_IN_ADDRESS = Pattern.compile(":(\\d+)(?:[/?#,]|$)");

  private ListeningSockets() {}

  /**
   * Fails the test if this server, or any other process that this JVM started, listens on an
   * address that is not a loopback address. Skips the test if the server is not a child process, or
   * the system is not Linux.
   */
  public static void assertLoopbackOnly(BrokerServer server) {
    assumeTrue(server.origin().startsWith("local process"), server.origin());
    assertLoopbackOnly(server.address(), ProcessHandle.current().descendants());
  }

  /**
   * Checks that the given processes, and whatever listens on the port of the address, listen only
   * on loopback addresses. Fails too if nothing listens on that port.
   */
  public static void assertLoopbackOnly(String address, Stream<ProcessHandle> processes) {
    assumeTrue(Files.isDirectory(SOCKET_TABLES), "only Linux has " + SOCKET_TABLES);
    Matcher found = PORT_IN_ADDRESS.matcher(address);
    assertTrue(found.find(), "The server's address has no port");
    int port = Integer.parseInt(found.group(1));
    Set<String> open = new HashSet<>();
    processes.forEach(process -> open.addAll(openFiles(process)));
    // Sockets are matched by the port too: root in a container may not see the files of a
    // server's own user.
    List<InetSocketAddress> listening =
        readListeningSockets().stream()
            .filter(each ->
                open.contains(each.descriptorLinkTarget()) || each.address().getPort() == port)
            .map(ListeningSocket::address)
            .toList();
    assertTrue(
        listening.stream().anyMatch(each -> each.getPort() == port),
        "Nothing listens on the server's port " + port);
    assertEquals(
        List.of(),
        listening.stream().filter(each -> !each.getAddress().isLoopbackAddress()).toList(),
        "Reachable from other machines, among " + listening);
  }

  /**
   * A listening socket.
   *
   * @param descriptorLinkTarget its name among the open files of a process
   */
  record ListeningSocket(InetSocketAddress address, String descriptorLinkTarget) {}

  private static List<ListeningSocket> readListeningSockets() {
    List<ListeningSocket> all = new ArrayList<>();
    for (Path table : List.of(SOCKET_TABLES.resolve("tcp"), SOCKET_TABLES.resolve("tcp6"))) {
      try {
        all.addAll(Files.exists(table) ? parseProcNetTable(Files.readAllLines(table)) : List.of());
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot read " + table, e);
      }
    }
    return all;
  }

  /** The listening sockets in the lines of a table; proc_net(5) describes the columns. */
  static List<ListeningSocket> parseProcNetTable(List<String> table) {
    return table.stream()
        .map(line -> line.strip().split("\\s+", -1))
        .filter(columns -> columns[3].equals(TCP_STATE_LISTEN))
        .map(
            columns -> new ListeningSocket(parseAddress(columns[1]), "socket:[" + columns[9] + "]"))
        .toList();
  }

  /** Reads {@code 0100007F:1F90}: words of 32 bits in the processor's byte order, and the port. */
  private static InetSocketAddress parseAddress(String text) {
    int colon = text.indexOf(':');
    ByteBuffer bytes = ByteBuffer.wrap(new byte[colon / 2]).order(ByteOrder.nativeOrder());
    for (int word = 0; word < colon; word += 8) {
      bytes.putInt(Integer.parseUnsignedInt(text.substring(word, word + 8), 16));
    }
    try {
      return new InetSocketAddress(
          InetAddress.getByAddress(bytes.array()), Integer.parseInt(text.substring(colon + 1), 16));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("Not the address of a socket: " + text, e);
    }
  }

  /**
   * Lists the open files of a process; empty if it has ended, or its files are hidden from this
   * user.
   */
  private static List<String> openFiles(ProcessHandle process) {
    try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
      return files.flatMap(ListeningSockets::readLinkTarget).toList();
    } catch (IOException | UncheckedIOException _) {
      return List.of();
    }
  }

  private static Stream<String> readLinkTarget(Path link) {
    try {
      return Stream.of(Files.readSymbolicLink(link).toString());
    } catch (IOException _) {
      return Stream.empty();
    }
  }
}
