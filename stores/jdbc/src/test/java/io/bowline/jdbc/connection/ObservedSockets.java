// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/**
 * Sockets for the drivers of PostgreSQL and MariaDB that count the round trips of each thread, and
 * can lose an answer.
 */
public final class ObservedSockets extends SocketFactory {
  /** The end of a JDBC address that uses them. */
  static final String IN_ADDRESS =
      "&sslmode=disable&socketFactory=" + ObservedSockets.class.getName();

  private static final ThreadLocal<AtomicInteger> ROUND_TRIPS =
      ThreadLocal.withInitial(AtomicInteger::new);
  private static final ThreadLocal<String> UNANSWERED_TEXT = new ThreadLocal<>();

  /** Those of this thread so far. */
  static int roundTrips() {
    return ROUND_TRIPS.get().get();
  }

  /** Breaks the connection when it answers this thread's next request with this text. */
  static void loseAnswerTo(String text) {
    UNANSWERED_TEXT.set(text);
  }

  static boolean hasLostAnswer() {
    return UNANSWERED_TEXT.get() == null;
  }

  private static final class ObservedSocket extends Socket {
    private volatile boolean hasAsked;
    private volatile boolean losesAnswer;

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
          hasAsked = true;
          String text = UNANSWERED_TEXT.get();
          if (text != null
              && new String(bytes, from, length, StandardCharsets.ISO_8859_1).contains(text)) {
            UNANSWERED_TEXT.remove();
            losesAnswer = true;
          }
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
          int count = in.read(bytes, from, length);
          if (losesAnswer) {
            in.close();
            throw new IOException("The answer was lost");
          }
          return count;
        }
      };
    }
  }

  @Override
  public Socket createSocket() {
    return new ObservedSocket();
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
