// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Combines many messages of one thread into one write to the socket. The client flushes after each
 * message; its own sockets keep the bytes until the run ends. If another thread flushes, for
 * example a heartbeat, the bytes are written then. Begun and ended by one thread; its sockets are
 * thread-safe.
 */
public final class WriteBatch {
  /** The size of a socket's write buffer. A full buffer is written before the batch ends. */
  private static final int BUFFER = 64 << 10;

  private volatile @Nullable Thread writer;
  private @Nullable RunStream unflushed;
  private final AtomicLong written = new AtomicLong();

  /**
   * The bytes that the batching sockets have accepted; stays 0 with TLS, which uses other sockets.
   */
  public long written() {
    return written.get();
  }

  public void begin() {
    writer = Thread.currentThread();
  }

  /** Writes the buffer. May block as long as the socket does. */
  public void end() throws IOException {
    writer = null;
    RunStream stream = unflushed;
    unflushed = null;
    if (stream != null) {
      stream.flush();
    }
  }

  /** Creates plain sockets whose writes are batched. */
  SocketFactory sockets() {
    return new RunSockets();
  }

  private final class RunSockets extends SocketFactory {
    @Override
    public Socket createSocket() {
      return new RunSocket();
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw onlyUnconnected();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
      throw onlyUnconnected();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw onlyUnconnected();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
      throw onlyUnconnected();
    }

    /**
     * Only unconnected sockets are supported, since the client configures a socket before it
     * connects it.
     */
    private UnsupportedOperationException onlyUnconnected() {
      return new UnsupportedOperationException("Makes sockets that are not connected");
    }
  }

  private final class RunSocket extends Socket {
    @Override
    public OutputStream getOutputStream() throws IOException {
      return new RunStream(super.getOutputStream());
    }
  }

  private final class RunStream extends OutputStream {
    private final OutputStream out;
    private final byte[] kept = new byte[BUFFER];
    private int length;

    RunStream(OutputStream out) {
      this.out = out;
    }

    @Override
    public synchronized void write(int one) throws IOException {
      room(1);
      kept[length++] = (byte) one;
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int count) throws IOException {
      room(count);
      if (count > kept.length) {
        out.write(bytes, offset, count);
        written.addAndGet(count);
      } else {
        System.arraycopy(bytes, offset, kept, length, count);
        length += count;
      }
    }

    @Override
    public void flush() throws IOException {
      if (Thread.currentThread() == writer) {
        unflushed = this;
      } else {
        writeKept();
      }
    }

    private void room(int count) throws IOException {
      if (count > kept.length - length) {
        writeKept();
      }
    }

    private synchronized void writeKept() throws IOException {
      int count = length;
      length = 0; // reset even if the write fails, which ends the connection
      if (count > 0) {
        out.write(kept, 0, count);
        written.addAndGet(count);
      }
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }
}
