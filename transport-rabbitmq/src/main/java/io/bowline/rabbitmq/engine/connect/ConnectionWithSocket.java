// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.net.Socket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection with its socket. Closing the socket is the only way to end a connection while a
 * thread is blocked in a write, because the client's close waits for that thread. Thread-safe.
 *
 * @param connection the client's
 * @param socket its socket, or null if unknown
 * @param host the address that answered, as {@code host:port}
 */
public record ConnectionWithSocket(Connection connection, @Nullable Socket socket, String host) {
  private static final Logger log = LoggerFactory.getLogger(ConnectionWithSocket.class);

  /**
   * Ends the connection at once, without notifying the broker. Messages in flight may be stored or
   * not.
   */
  void closeSocket() {
    Socket end = socket;
    if (end == null) {
      return;
    }
    try {
      // Without a linger of zero, closing a TLS socket waits for the writing thread.
      end.setSoLinger(true, 0);
      end.close();
    } catch (IOException e) {
      log.debug("Cutting the connection to {} failed", host, e);
    }
  }
}
