// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Starts and closes the Redis processes of a cluster or sentinel set-up, and sends them
 * administrative commands. Not thread-safe.
 */
final class RedisNodeLauncher implements AutoCloseable {
  private final List<BrokerServer> startedNodes = new ArrayList<>();

  /** Starts a server that serves a new replica without delay. */
  BrokerServer start(String... settings) {
    List<String> all = new ArrayList<>(List.of("--repl-diskless-sync-delay", "0"));
    all.addAll(List.of(settings));
    return registerForClosing(LocalRedis.startNew(all.toArray(String[]::new)));
  }

  BrokerServer registerForClosing(BrokerServer node) {
    startedNodes.add(node);
    return node;
  }

  static int port(BrokerServer node) {
    return URI.create(node.address()).getPort();
  }

  static String formatHostsAndPorts(List<BrokerServer> nodes) {
    return nodes.stream().map(node -> "127.0.0.1:" + port(node)).collect(Collectors.joining(","));
  }

  /** Repeats a command until its answer contains a text. */
  static void repeatUntilAnswerHas(BrokerServer node, String command, String expected) {
    Patience.until(
        node.address() + " answers " + command + " with " + expected,
        () -> sendCommand(node, command).contains(expected),
        () -> sendCommand(node, command));
  }

  /** Waits until a replica has all that its primary has confirmed so far. */
  static void awaitReplicated(BrokerServer primary, BrokerServer replica) {
    repeatUntilAnswerHas(replica, "INFO replication", "master_link_status:up");
    long written = readReplicationOffset(primary);
    Patience.until("the replica has all writes", () -> readReplicationOffset(replica) >= written);
  }

  private static long readReplicationOffset(BrokerServer node) {
    return Long.parseLong(
        sendCommand(node, "INFO replication")
            .replaceFirst("(?s).*master_repl_offset:(\\d+).*", "$1"));
  }

  /** Sends a command whose answer is a status, an error or one text. */
  static String sendCommand(BrokerServer node, String command) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port(node))) {
      socket.setSoTimeout((int) Patience.limit().toMillis());
      socket.getOutputStream().write((command + "\r\n").getBytes(UTF_8));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      StringBuilder line = new StringBuilder();
      for (byte next = in.readByte(); next != '\n'; next = in.readByte()) {
        line.append((char) next);
      }
      String first = line.toString().strip();
      return first.startsWith("$")
          ? new String(in.readNBytes(Integer.parseInt(first.substring(1))), UTF_8)
          : first;
    } catch (SocketException | EOFException closed) {
      return "-" + closed; // a sentinel disconnects the clients of a server whose role it changes
    } catch (IOException e) {
      throw new UncheckedIOException(command + " at " + node.address() + " failed", e);
    }
  }

  @Override
  public void close() {
    startedNodes.forEach(BrokerServer::close);
  }
}
