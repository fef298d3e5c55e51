// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Checks whether a database serves clients, without its driver. */
public enum DatabaseReadinessProbe {
  /**
   * The start of a PostgreSQL connection: length, version 3.0, user and database postgres. The
   * answer starts with R if the server is ready.
   */
  POSTGRES("\0\0\0\51\0\3\0\0user\0postgres\0database\0postgres\0\0", 0, 'R'),
  /**
   * The probe for MariaDB, which sends no request. A ready server greets with a header of four
   * bytes and then the protocol version 10.
   */
  MARIADB("", 4, '\n'),
  /**
   * The probe for Redis, which sends PING and expects a positive answer. Redis answers with an
   * error while it loads its data.
   */
  REDIS("PING\r\n", 0, '+'),
  /**
   * ZooKeeper returns its version; before it is ready it answers "This ZooKeeper instance is not
   * …".
   */
  ZOOKEEPER("srvr", 0, 'Z');

  private static final int TIMEOUT_MILLIS = 1_000;

  private final String request;
  private final int readyByteOffset;
  private final char expectedReadyByte;

  DatabaseReadinessProbe(String request, int readyByteOffset, char expectedReadyByte) {
    this.request = request;
    this.readyByteOffset = readyByteOffset;
    this.expectedReadyByte = expectedReadyByte;
  }

  /** Whether a server answers within a second that it is ready. */
  public boolean isReady(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      byte[] said = socket.getInputStream().readNBytes(readyByteOffset + 1);
      return said.length > readyByteOffset && said[readyByteOffset] == expectedReadyByte;
    } catch (IOException _) {
      return false;
    }
  }
}
