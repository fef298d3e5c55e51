// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out why an open port does not answer: whether it uses TLS while the clients do not, or the
 * reverse, or requires a login. Kafka's clients only see closed connections in these cases, and
 * retry until their time limit. Sends no secret.
 */
public final class SecurityProtocolProbe {
  private static final Logger LOG = LoggerFactory.getLogger(SecurityProtocolProbe.class);
  private static final int SOCKET_TIMEOUT_MILLIS = 3_000;
  private static final int TLS_ALERT = 0x15;
  private static final int TLS_HANDSHAKE = 0x16;
  private static final short SASL_HANDSHAKE_API_KEY = 17;
  private static final short UNSUPPORTED_MECHANISM_ERROR = 33;

  /** Returned instead of an error code if the answer does not come from a Kafka broker. */
  private static final short NOT_A_BROKER = Short.MIN_VALUE;

  private final InetSocketAddress endpoint;

  private SecurityProtocolProbe(InetSocketAddress endpoint) {
    this.endpoint = endpoint;
  }

  /**
   * What is wrong with this {@code security.protocol} for an address; empty if nothing was found.
   *
   * @param host with its port
   */
  public static Optional<String> findProtocolMismatch(String host, String protocol) {
    try {
      return forHost(host).findProtocolMismatch(protocol).map(why -> host + " " + why);
    } catch (IOException | GeneralSecurityException e) {
      LOG.debug("Found no reason why {} does not answer", host, e);
      return Optional.empty();
    }
  }

  /** Whether something accepts connections at a host with its port. */
  public static boolean isListening(String host) {
    try {
      connectTo(host).close();
      return true;
    } catch (IOException e) {
      LOG.debug("{} accepts no connection", host, e);
      return false;
    }
  }

  /** Connects to a host with its port; the connect and each read have a short timeout. */
  static Socket connectTo(String host) throws IOException {
    return forHost(host).openSocket();
  }

  private static SecurityProtocolProbe forHost(String host) {
    int colon = host.lastIndexOf(':');
    String name = host.substring(0, colon).replace("[", "").replace("]", "");
    int port = Integer.parseInt(host.substring(colon + 1));
    return new SecurityProtocolProbe(new InetSocketAddress(name, port));
  }

  private Optional<String> findProtocolMismatch(String protocol)
      throws IOException, GeneralSecurityException {
    boolean tls = speaksTls();
    if (protocol.endsWith("SSL")) {
      // A closed connection proves nothing, but an answer without TLS does.
      return tls || probePlaintextSaslError() == NOT_A_BROKER
          ? Optional.empty()
          : Optional.of(
              "does not speak TLS: set security.protocol to PLAINTEXT or SASL_PLAINTEXT, or use"
                  + " the broker's port for TLS");
    }
    if (tls) {
      return Optional.of("speaks TLS: set security.protocol to SSL or SASL_SSL");
    }
    if (protocol.equals("PLAINTEXT") && probePlaintextSaslError() == UNSUPPORTED_MECHANISM_ERROR) {
      return Optional.of(
          "asks for a login: set security.protocol to SASL_PLAINTEXT, sasl.mechanism and"
              + " sasl.jaas.config");
    }
    return Optional.empty();
  }

  private Socket openSocket() throws IOException {
    Socket socket = new Socket();
    try {
      socket.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
      socket.connect(endpoint, SOCKET_TIMEOUT_MILLIS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * The first message of a TLS client. It contains the server name, as that of Kafka's client does,
   * because routers that select by that name would close the connection otherwise.
   */
  static byte[] createClientHello(String name, int port)
      throws IOException, GeneralSecurityException {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine(name, port);
    engine.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    return Arrays.copyOf(hello.array(), hello.position());
  }

  /**
   * Whether the port uses TLS, which it does if it answers a TLS client hello with a handshake or
   * an alert.
   */
  private boolean speaksTls() throws IOException, GeneralSecurityException {
    try (Socket socket = openSocket()) {
      socket
          .getOutputStream()
          .write(createClientHello(endpoint.getHostString(), endpoint.getPort()));
      int first = readFirstByte(socket);
      return first == TLS_ALERT || first == TLS_HANDSHAKE;
    }
  }

  /** The first byte; -1 if the connection ends before it, orderly or not. */
  private static int readFirstByte(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketException _) {
      return -1;
    }
  }

  /**
   * Requests, without TLS, a login mechanism that does not exist.
   *
   * @return the error code of the broker, which differs if it needs no login; {@link #NOT_A_BROKER}
   *     if the answer does not come from a broker
   */
  private short probePlaintextSaslError() throws IOException {
    byte[] client = "bowline".getBytes(UTF_8);
    try (Socket socket = openSocket()) {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      ByteBuffer request = ByteBuffer.allocate(4 + 2 + 2 + 4 + 2 + client.length + 2 + 1);
      request.putInt(request.capacity() - 4);
      request.putShort(SASL_HANDSHAKE_API_KEY).putShort((short) 1).putInt(1);
      request.putShort((short) client.length).put(client);
      request.putShort((short) 1).put((byte) '?');
      out.write(request.array());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int size = in.readInt();
      int correlation = in.readInt();
      return size >= 6 && correlation == 1 ? in.readShort() : NOT_A_BROKER;
    } catch (EOFException | SocketException _) {
      return NOT_A_BROKER;
    }
  }
}
