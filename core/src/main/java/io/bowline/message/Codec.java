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
   * Returns the message with this value as its body; {@link Message#body(Object, Codec)} calls it.
   * By default the body is {@link #encode encoded}, and header {@value #CONTENT_TYPE} set. Override
   * it to use the message's topic, key and headers, or to write headers, also {@linkplain
   * Message#binaryHeader binary} ones.
   *
   * @throws IllegalArgumentException if the value cannot be written
   */
  default Message write(T value, Message message) {
    return message.header(CONTENT_TYPE, contentType()).body(encode(value));
  }

  /**
   * Converts a message's body to a value; its {@linkplain Received#originalTopic topic} and its
   * headers, also {@linkplain Received#binaryHeader binary} ones, may describe the format.
   *
   * @throws Undecodable if the body can never be read. Any other exception, for example because a
   *     schema registry does not answer, is an ordinary failure: the message is retried
   */
  T decode(Received message);

  /** Text in UTF-8, {@code text/plain;charset=utf-8}; a body that is not UTF-8 is undecodable. */
  static Codec<String> text() {
    return TextCodec.UTF_8_TEXT;
  }

  /** The bytes as they are, {@code application/octet-stream}. */
  static Codec<byte[]> bytes() {
    return BytesCodec.INSTANCE;
  }
}
