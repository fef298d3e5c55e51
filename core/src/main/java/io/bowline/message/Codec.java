// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.message.engine.BytesCodec;
import io.bowline.message.engine.TextCodec;

/**
 * Converts values of one type to bodies and back.
 *
 * <p>{@code Message.to("orders").body(order, codec)} writes a value, {@code received.body(codec)}
 * reads it. A codec must be thread-safe. Its {@code toString} names the type, for errors and logs.
 *
 * @param <T> the type of the values, without null
 */
public interface Codec<T> {

  /** The header with the media type of the body: {@value}. */
  String CONTENT_TYPE = "content-type";

  /** The media type of the bodies: the value of header {@value #CONTENT_TYPE}. */
  String contentType();

  /**
   * Converts a value to a body.
   *
   * @throws IllegalArgumentException if the value cannot be written
   */
  byte[] encode(T value);

  /**
   * Converts a message's body to a value; headers may describe the format.
   *
   * @throws Undecodable if the body can never be read. Any other exception, for example because a
   *     schema registry does not answer, is an ordinary failure: the message is retried
   */
  T decode(Received message);

  /** Text in UTF-8, {@code text/plain;charset=utf-8}; a body that is not UTF-8 is undecodable. */
  static Codec<String> text() {
    return TextCodec.UTF_8_TEXT;
  }

  /** The bytes as they are, {@code application/octet-stream}; the arrays are not copied. */
  static Codec<byte[]> bytes() {
    return BytesCodec.AS_THEY_ARE;
  }
}
