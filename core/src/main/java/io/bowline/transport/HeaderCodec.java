// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * A {@linkplain Transport#capability capability} of a transport that delivers {@linkplain
 * io.bowline.message.RawMessage.Header raw headers} whose values are neither text nor bytes.
 * Without it, a retry store keeps such values as text. Thread-safe; it needs no connection.
 */
public interface HeaderCodec {
  /** Encodes a value for a store. The result must stay readable in later versions. */
  byte[] encode(Object value);

  /** Reverses {@link #encode}. */
  Object decode(byte[] encoded);
}
