// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/**
 * Converts the value of a header to bytes and back, for a retry store. The bytes are an AMQP 0-9-1
 * content header with this one value under an empty name, so they do not depend on the version of
 * the client, and hold each type that it delivers.
 */
public final class AmqpHeaderValueCodec {
  private static final String EMPTY_HEADER_NAME = "";

  private AmqpHeaderValueCodec() {}

  public static byte[] encode(Object value) {
    try {
      return new AMQP.BasicProperties.Builder()
          .headers(Map.of(EMPTY_HEADER_NAME, value))
          .build()
          .toFrame(0, 0)
          .getPayload();
    } catch (IOException e) {
      throw new UncheckedIOException("Encoding the value of an AMQP header failed", e);
    }
  }

  /**
   * Converts the value of a header.
   *
   * @throws IllegalArgumentException if the bytes are no encoded value
   */
  public static Object decode(byte[] encoded) {
    String damaged = "The stored value of an AMQP header is damaged";
    Map<String, Object> headers;
    try {
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(encoded));
      in.readShort(); // skips the AMQP class id
      headers = new AMQP.BasicProperties(in).getHeaders();
    } catch (IOException e) {
      throw new IllegalArgumentException(damaged, e);
    }
    Object value = headers == null ? null : headers.get(EMPTY_HEADER_NAME);
    if (value == null) {
      throw new IllegalArgumentException(damaged);
    }
    return value;
  }
}
