// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/** Sockets for PostgreSQL's driver that count the round trips of each thread. */
public final class CountedSockets extends SocketFactory {
  /** The end of a JDBC address that uses them. */
  public static final String IN_ADDRESS =
      "&sslmode=disable&socketFactory=" + CountedSockets.class.getName();

  private static final ThreadLocal<AtomicInteger> ROUND_TRIPS =
      ThreadLocal.withInitial(AtomicInteger::new);

  /** Those of this thread so far. */
  public static int roundTrips() {
    return ROUND_TRIPS.get().get();
  }

  @Override
  public Socket createSocket() {
    return new Socket() {
      @Override
      public OutputStream getOutputStream() throws IOException {
        return new FilterOutputStream(super.getOutputStream()) {
          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            out.write(bytes, from, length);
          }

          /** The driver flushes when it begins to wait for an answer. */
          @Override
          public void flush() throws IOException {
            ROUND_TRIPS.get().incrementAndGet();
            out.flush();
          }
        };
      }
    };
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
