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
 * message; the sockets of this class keep the bytes until the batch ends. If another thread
 * flushes, for example a heartbeat, the bytes are written then. Begun and ended by one thread; its
 * sockets are thread-safe.
 */
public final class SocketWriteBatcher {
  /** The size of a socket's write buffer. A full buffer is written before the batch ends. */
  private static final int BUFFER_BYTES = 64 << 10;

  private volatile @Nullable Thread batchingThread;
  private @Nullable BatchingOutputStream unflushedStream;
  private final AtomicLong writtenBytes = new AtomicLong();

  /**
   * The bytes that the batching sockets have accepted; stays 0 with TLS, which uses other sockets.
   */
  public long writtenBytes() {
    return writtenBytes.get();
  }

  public void begin() {
    batchingThread = Thread.currentThread();
  }

  /** Writes the buffer. May block as long as the socket does. */
  public void endAndFlush() throws IOException {
    batchingThread = null;
    BatchingOutputStream stream = unflushedStream;
    unflushedStream = null;
    if (stream != null) {
      stream.flush();
    }
  }

  /** Creates plain sockets whose writes are batched. */
  SocketFactory socketFactory() {
    return new BatchingSocketFactory();
  }

  private final class BatchingSocketFactory extends SocketFactory {
    @Override
    public Socket createSocket() {
      return new BatchingSocket();
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw connectedSocketError();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
      throw connectedSocketError();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw connectedSocketError();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
      throw connectedSocketError();
    }

    /**
     * Only unconnected sockets are supported, since the client configures a socket before it
     * connects it.
     */
    private UnsupportedOperationException connectedSocketError() {
      return new UnsupportedOperationException("Makes sockets that are not connected");
    }
  }

  private final class BatchingSocket extends Socket {
    @Override
    public OutputStream getOutputStream() throws IOException {
      return new BatchingOutputStream(super.getOutputStream());
    }
  }

  private final class BatchingOutputStream extends OutputStream {
    private final OutputStream out;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int bufferedBytes;

    BatchingOutputStream(OutputStream out) {
      this.out = out;
    }

    @Override
    public synchronized void write(int byteValue) throws IOException {
      ensureRoom(1);
      buffer[bufferedBytes++] = (byte) byteValue;
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int count) throws IOException {
      ensureRoom(count);
      if (count > buffer.length) {
        out.write(bytes, offset, count);
        writtenBytes.addAndGet(count);
      } else {
        System.arraycopy(bytes, offset, buffer, bufferedBytes, count);
        bufferedBytes += count;
      }
    }

    @Override
    public void flush() throws IOException {
      if (Thread.currentThread() == batchingThread) {
        unflushedStream = this;
      } else {
        writeBuffer();
      }
    }

    private void ensureRoom(int count) throws IOException {
      if (count > buffer.length - bufferedBytes) {
        writeBuffer();
      }
    }

    private synchronized void writeBuffer() throws IOException {
      int count = bufferedBytes;
      bufferedBytes = 0; // reset even if the write fails, which ends the connection
      if (count > 0) {
        out.write(buffer, 0, count);
        writtenBytes.addAndGet(count);
      }
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }
}
