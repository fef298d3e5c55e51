// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Codec;
import io.bowline.message.Received;

/** Passes bodies unchanged, both ways. */
public final class BytesCodec implements Codec<byte[]> {
  public static final BytesCodec INSTANCE = new BytesCodec();

  private BytesCodec() {}

  @Override
  public String contentType() {
    return "application/octet-stream";
  }

  @Override
  public byte[] encode(byte[] value) {
    return value;
  }

  @Override
  public byte[] decode(Received message) {
    return message.body();
  }

  @Override
  public String toString() {
    return "Codec of bytes";
  }
}
