// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** A port in front of RabbitMQ that counts the requests to find, declare and bind. */
final class DeclarationCounter implements AutoCloseable {
  private static final int PROTOCOL_HEADER_BYTES = 8;
  private static final int FRAME_HEADER_BYTES = 7;
  private static final int METHOD_FRAME = 1;

  /** The classes and methods of exchange.declare, queue.declare and queue.bind. */
  private static final Set<Integer> COUNTED = Set.of(40 << 16 | 10, 50 << 16 | 10, 50 << 16 | 20);

  private static final int DECLARE_QUEUE = 50 << 16 | 10;

  private final ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger count = new AtomicInteger();

  private final Map<List<Object>, String> topicsOfUnansweredDeclarations = new HashMap<>();
  private final AtomicInteger mostTopicsAtOnce = new AtomicInteger();

  DeclarationCounter(int brokerPort) throws IOException {
    var _ = threads.submit(() -> acceptUntilClosed(brokerPort));
  }

  String address() {
    return "rabbitmq://guest:guest@127.0.0.1:" + port.getLocalPort();
  }

  int countDuring(Runnable task) {
    int before = count.get();
    task.run();
    return count.get() - before;
  }

  /** The most topics whose queues were being declared at one time, not counting look-ups. */
  int mostTopicsAtOnce() {
    return mostTopicsAtOnce.get();
  }

  private synchronized void onRequest(Socket client, short channel, ByteBuffer method) {
    if (method.getInt() != DECLARE_QUEUE) {
      return;
    }
    method.getShort(); // reserved
    byte[] queue = new byte[Byte.toUnsignedInt(method.get())];
    method.get(queue);
    boolean isPassive = (method.get() & 1) != 0;
    if (!isPassive) {
      String topic = new String(queue, UTF_8).replaceFirst("(\\.[^.]+){2}$", "");
      topicsOfUnansweredDeclarations.put(List.of(client, channel), topic);
      mostTopicsAtOnce.accumulateAndGet(
          Set.copyOf(topicsOfUnansweredDeclarations.values()).size(), Math::max);
    }
  }

  private synchronized void onAnswer(Socket client, short channel) {
    topicsOfUnansweredDeclarations.remove(List.of(client, channel));
  }

  private boolean acceptUntilClosed(int brokerPort) throws IOException {
    while (!port.isClosed()) {
      Socket client = port.accept();
      Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort);
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);
      var _ = threads.submit(() -> forwardRequests(client, broker));
      var _ = threads.submit(() -> forwardAnswers(broker, client));
    }
    return true;
  }

  private boolean forwardAnswers(Socket broker, Socket client) throws IOException {
    try (client) {
      DataInputStream in = new DataInputStream(broker.getInputStream());
      OutputStream out = client.getOutputStream();
      for (byte[] header = new byte[FRAME_HEADER_BYTES]; !broker.isClosed(); ) {
        in.readFully(header);
        byte[] rest = in.readNBytes(ByteBuffer.wrap(header).getInt(3) + 1);
        onAnswer(client, ByteBuffer.wrap(header).getShort(1));
        out.write(header);
        out.write(rest);
      }
      return true;
    }
  }

  private boolean forwardRequests(Socket client, Socket broker) throws IOException {
    try (broker) {
      DataInputStream in = new DataInputStream(client.getInputStream());
      OutputStream out = broker.getOutputStream();
      out.write(in.readNBytes(PROTOCOL_HEADER_BYTES));
      for (byte[] header = new byte[FRAME_HEADER_BYTES]; !client.isClosed(); ) {
        in.readFully(header);
        byte[] rest = in.readNBytes(ByteBuffer.wrap(header).getInt(3) + 1);
        if (header[0] == METHOD_FRAME && COUNTED.contains(ByteBuffer.wrap(rest).getInt())) {
          count.incrementAndGet();
          onRequest(client, ByteBuffer.wrap(header).getShort(1), ByteBuffer.wrap(rest));
        }
        out.write(header);
        out.write(rest);
      }
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    port.close();
    threads.shutdownNow();
  }
}
