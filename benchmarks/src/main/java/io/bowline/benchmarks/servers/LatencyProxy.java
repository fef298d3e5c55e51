// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A proxy that adds network latency to a local server, and counts requests. Unlike the testkit's
 * {@code FaultProxy}, it has many packets on their way at once, as a network has. Thread-safe.
 */
public final class LatencyProxy implements AutoCloseable {
  /** The name of the proxy's threads, by which measurements leave them out. */
  public static final String PROXY_THREAD_NAME = "distance";

  private static final Pattern LOCAL_HOST_AND_PORT =
      Pattern.compile("(127\\.0\\.0\\.1|localhost):(\\d+)");
  private static final int PACKET_BYTES = 256 << 10;
  private static final int MAX_PACKETS = 4_096;

  /**
   * How many bytes at the start of a Kafka response are searched for the broker's advertised
   * address.
   */
  private static final int ADDRESS_SEARCH_BYTES = 8 << 10;

  private record Packet(long dueAtNanos, byte[] bytes) {}

  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong roundTrips = new AtomicLong();
  private final AtomicLong statements = new AtomicLong();
  private final String proxyAddress;
  private final boolean isPostgres;
  private final boolean isMariaDb;
  private final boolean isKafka;
  private final int serverPort;
  private volatile long oneWayNanos;
  private volatile Consumer<byte[]> responseEditor = _ -> {};

  /**
   * Starts a proxy.
   *
   * @param server the address of Kafka, RabbitMQ or a database on this machine
   */
  public LatencyProxy(String server, Duration roundTrip) throws IOException {
    Matcher host = LOCAL_HOST_AND_PORT.matcher(server);
    if (!host.find()) {
      throw new IllegalArgumentException("A round trip can only be added to a local server");
    }
    listener = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());
    serverPort = Integer.parseInt(host.group(2));
    proxyAddress = host.replaceFirst("$1:" + listener.getLocalPort());
    isKafka = server.startsWith("kafka");
    isPostgres = server.startsWith("jdbc:postgresql");
    isMariaDb = server.startsWith("jdbc:mariadb");
    oneWayNanos = roundTrip.toNanos() / 2;
    startDaemonThread(this::acceptAll);
  }

  /** Changes the added round trip, also for the connections that are open. */
  public void setRoundTrip(Duration roundTrip) {
    oneWayNanos = roundTrip.toNanos() / 2;
  }

  /** Whether a server is on this machine, which this proxy requires. */
  public static boolean isLocal(String server) {
    return LOCAL_HOST_AND_PORT.matcher(server).find();
  }

  /** The server's address, by way of this proxy. */
  public String address() {
    return proxyAddress;
  }

  /**
   * Replaces a text in the server's responses, such as the address of a broker that a name server
   * announces.
   *
   * @throws IllegalArgumentException unless both have the same length
   */
  public void replaceInResponses(String text, String replacement) {
    if (text.length() != replacement.length()) {
      throw new IllegalArgumentException(
          "%s cannot be replaced by %s, which has another length: repeat the run"
              .formatted(text, replacement));
    }
    responseEditor =
        response -> {
          String edited = new String(response, ISO_8859_1).replace(text, replacement);
          System.arraycopy(edited.getBytes(ISO_8859_1), 0, response, 0, response.length);
        };
  }

  /** How often a client has written after a response; pipelined requests count once. */
  public long roundTrips() {
    return roundTrips.get();
  }

  /** How many SQL statements clients have sent to the database, with each begin and commit. */
  public long statements() {
    return statements.get();
  }

  private void acceptAll() throws IOException {
    while (!listener.isClosed()) {
      Socket client = listener.accept();
      Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
      AtomicBoolean answered = new AtomicBoolean(true);
      PostgresStatementCounter statementCounter = new PostgresStatementCounter(statements);
      MariaDbCommandCounter commandCounter = new MariaDbCommandCounter(statements);
      startForwarding(
          client,
          server,
          request -> {
            roundTrips.addAndGet(answered.getAndSet(false) ? 1 : 0);
            if (isPostgres) {
              statementCounter.countIn(request);
            } else if (isMariaDb) {
              commandCounter.countIn(request);
            }
          });
      startForwarding(
          server,
          client,
          response -> {
            answered.set(true);
            if (isKafka) {
              advertiseProxy(response);
            }
            responseEditor.accept(response);
          });
    }
  }

  private void startForwarding(Socket from, Socket to, Consumer<byte[]> inspect)
      throws IOException {
    sockets.add(to);
    to.setTcpNoDelay(true);
    BlockingQueue<Packet> packets = new LinkedBlockingQueue<>(MAX_PACKETS);
    startDaemonThread(() -> readIntoQueue(from, packets, inspect));
    startDaemonThread(() -> writeWhenDue(packets, to));
  }

  private void readIntoQueue(Socket from, BlockingQueue<Packet> packets, Consumer<byte[]> inspect)
      throws IOException, InterruptedException {
    try {
      InputStream in = from.getInputStream();
      byte[] buffer = new byte[PACKET_BYTES];
      for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
        Packet packet = new Packet(System.nanoTime() + oneWayNanos, Arrays.copyOf(buffer, read));
        inspect.accept(packet.bytes);
        packets.put(packet);
      }
    } finally {
      packets.put(new Packet(0, new byte[0]));
    }
  }

  private void writeWhenDue(BlockingQueue<Packet> packets, Socket to)
      throws IOException, InterruptedException {
    try (to) {
      for (Packet next = packets.take(); next.bytes.length > 0; next = packets.take()) {
        while (next.dueAtNanos - System.nanoTime() > 0) {
          LockSupport.parkNanos(next.dueAtNanos - System.nanoTime());
        }
        to.getOutputStream().write(next.bytes);
      }
    } finally {
      sockets.remove(to);
    }
  }

  /**
   * Replaces the broker's advertised port in a Kafka response by the proxy's, or clients would
   * bypass the proxy.
   */
  private void advertiseProxy(byte[] bytes) {
    ByteBuffer response = ByteBuffer.wrap(bytes);
    for (int at = 4; at + 4 <= Math.min(response.limit(), ADDRESS_SEARCH_BYTES); at++) {
      if (response.getInt(at) == serverPort
          && Set.of(".0.1", "host").contains(new String(bytes, at - 4, 4, US_ASCII))) {
        response.putInt(at, listener.getLocalPort());
      }
    }
  }

  private interface Loop {
    void run() throws IOException, InterruptedException;
  }

  private static void startDaemonThread(Loop loop) {
    Thread thread =
        new Thread(
            () -> {
              try {
                loop.run();
              } catch (IOException | InterruptedException _) {
                // Each loop ends with its socket.
              }
            },
            PROXY_THREAD_NAME);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
