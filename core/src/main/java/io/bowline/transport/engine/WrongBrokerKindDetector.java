// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Recognises a broker of another kind behind an address, for the error of a client that only sees
 * silence or a closed connection there. Sends no secret.
 */
public final class WrongBrokerKindDetector {
  private static final int PROBE_TIMEOUT_MILLIS = 1_000;
  private static final int RESPONSE_PREFIX_BYTES = 8;

  /** The start of every AMQP connection. */
  private static final byte[] AMQP_PROTOCOL_HEADER = "AMQP\0\0\u0009\u0001".getBytes(US_ASCII);

  private static final byte AMQP_METHOD_FRAME_TYPE = 1;
  private static final byte HTTP2_SETTINGS_FRAME_TYPE = 4;

  /** The key of the request ApiVersions, which Kafka answers without a login. */
  private static final short KAFKA_API_VERSIONS_KEY = 18;

  private static final int CORRELATION_ID = 0x626f776c;

  private WrongBrokerKindDetector() {}

  /**
   * What to change, if the first host of this address belongs to another kind of broker. Only that
   * one is asked, and only if it has a port: each silent host would take two seconds more.
   */
  public static Optional<String> probeForAddressHint(BrokerAddress address) {
    String host = address.hosts(0).getFirst();
    int colon = host.lastIndexOf(':');
    int port = Integer.parseInt(host.substring(colon + 1));
    String name = host.substring(0, colon).replace("[", "").replace("]", "");
    String scheme = port == 0 ? "" : detectScheme(new InetSocketAddress(name, port));
    return scheme.isEmpty() || scheme.equals(Transports.system(address))
        ? Optional.empty()
        : Optional.of(
            "%s is a %s port: use the address %s://%s".formatted(host, scheme, scheme, host));
  }

  private static String detectScheme(InetSocketAddress endpoint) {
    ByteBuffer amqp = sendProbe(endpoint, AMQP_PROTOCOL_HEADER);
    if (amqp.remaining() > 0 && amqp.get(0) == AMQP_METHOD_FRAME_TYPE) {
      return "rabbitmq";
    }
    ByteBuffer question = ByteBuffer.allocate(14);
    question.putInt(10).putShort(KAFKA_API_VERSIONS_KEY).putShort((short) 0).putInt(CORRELATION_ID);
    question.putShort((short) -1);
    ByteBuffer kafka = sendProbe(endpoint, question.array());
    if (kafka.remaining() == RESPONSE_PREFIX_BYTES && kafka.getInt(4) == CORRELATION_ID) {
      return "kafka";
    }
    // A RocketMQ proxy does not answer the eight bytes of the AMQP probe, so it is recognised
    // by its HTTP/2 answer to the Kafka probe.
    boolean http2 =
        kafka.remaining() > 3 && kafka.get(0) == 0 && kafka.get(3) == HTTP2_SETTINGS_FRAME_TYPE;
    return http2 ? "rocketmq" : "";
  }

  /** Sends a request, and returns the first bytes of the response; none if there is no response. */
  private static ByteBuffer sendProbe(InetSocketAddress endpoint, byte[] request) {
    ByteBuffer answer = ByteBuffer.allocate(RESPONSE_PREFIX_BYTES);
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(PROBE_TIMEOUT_MILLIS);
      socket.connect(endpoint, PROBE_TIMEOUT_MILLIS);
      socket.getOutputStream().write(request);
      InputStream in = socket.getInputStream();
      for (int next = in.read(); next >= 0; next = in.read()) {
        answer.put((byte) next);
        if (!answer.hasRemaining()) {
          break;
        }
      }
    } catch (IOException _) {
      return answer.flip();
    }
    return answer.flip();
  }
}
