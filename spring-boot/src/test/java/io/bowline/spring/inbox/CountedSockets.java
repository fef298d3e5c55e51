// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import com.mysql.cj.conf.PropertySet;
import com.mysql.cj.protocol.StandardSocketFactory;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/**
 * Sockets for the drivers of PostgreSQL and MariaDB that count the round trips of each thread. A
 * round trip is a read that follows a write, since a driver may flush each statement of a batch.
 */
public final class CountedSockets extends SocketFactory {
  /** The end of a JDBC address of PostgreSQL that uses them. */
  public static final String IN_ADDRESS =
      "&sslmode=disable&socketFactory=" + CountedSockets.class.getName();

  private static final ThreadLocal<AtomicInteger> ROUND_TRIPS =
      ThreadLocal.withInitial(AtomicInteger::new);

  /** Those of this thread so far. */
  public static int roundTrips() {
    return ROUND_TRIPS.get().get();
  }

  /** The sockets for MySQL's driver, which has an interface of its own. */
  public static final class OfMysql extends StandardSocketFactory {
    @Override
    protected Socket createSocket(PropertySet settings) {
      return new CountingSocket();
    }
  }

  private static final class CountingSocket extends Socket {
    private volatile boolean hasAsked;

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
          hasAsked = true;
          out.write(bytes, from, length);
        }
      };
    }

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
          ROUND_TRIPS.get().addAndGet(hasAsked ? 1 : 0);
          hasAsked = false;
          return in.read(bytes, from, length);
        }
      };
    }
  }

  @Override
  public Socket createSocket() {
    return new CountingSocket();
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
