// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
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

  private final ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger count = new AtomicInteger();

  DeclarationCounter(int brokerPort) throws IOException {
    var unused = threads.submit(() -> acceptUntilClosed(brokerPort));
  }

  String address() {
    return "rabbitmq://guest:guest@127.0.0.1:" + port.getLocalPort();
  }

  int countDuring(Runnable task) {
    int before = count.get();
    task.run();
    return count.get() - before;
  }

  private boolean acceptUntilClosed(int brokerPort) throws IOException {
    while (!port.isClosed()) {
      Socket client = port.accept();
      Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort);
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);
      var unusedRequests = threads.submit(() -> forwardRequests(client, broker));
      var unusedAnswers = threads.submit(() -> forwardAnswers(broker, client));
    }
    return true;
  }

  private static long forwardAnswers(Socket broker, Socket client) throws IOException {
    try (client) {
      return broker.getInputStream().transferTo(client.getOutputStream());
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
