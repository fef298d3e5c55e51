// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.SocketFactory;

/** Sockets for MariaDB's driver that stand for a proxy with a fault in compound statements. */
public final class FaultySockets extends SocketFactory {
  enum Fault {
    NONE,
    /** The server gets a syntax error, as from a firewall. */
    REFUSAL,
    /** The connection breaks once the server has answered. */
    LOST_ANSWER
  }

  static final AtomicReference<Fault> FAULT = new AtomicReference<>(Fault.NONE);
  static final AtomicInteger COMPOUND_STATEMENTS = new AtomicInteger();

  private static final class FaultySocket extends Socket {
    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
          String request = new String(bytes, from, length, ISO_8859_1);
          Fault fault = Fault.NONE;
          if (request.contains("not atomic")) {
            fault = FAULT.get();
            COMPOUND_STATEMENTS.incrementAndGet();
          }
          out.write(
              (fault == Fault.REFUSAL ? request.replace("not atomic", "not atomix") : request)
                  .getBytes(ISO_8859_1));
          if (fault == Fault.LOST_ANSWER && getInputStream().read() >= 0) {
            FaultySocket.this.close();
          }
        }
      };
    }
  }

  @Override
  public Socket createSocket() {
    return new FaultySocket();
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
    throw new UnsupportedOperationException();
  }
}
