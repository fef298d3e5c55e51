// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** Arguments and results of scripts. */
final class LuaValueCodec {
  private LuaValueCodec() {}

  /** Encodes arguments: bytes as they are, texts and numbers as UTF-8. */
  static byte[][] encodeArguments(Object[] arguments) {
    byte[][] encoded = new byte[arguments.length][];
    Arrays.setAll(
        encoded,
        i ->
            arguments[i] instanceof byte[] bytes ? bytes : arguments[i].toString().getBytes(UTF_8));
    return encoded;
  }

  /**
   * Reads a number that a script returned, as a number or, if Lua cannot represent it exactly, as
   * text.
   */
  static long toLong(Object result) {
    return result instanceof byte[] text
        ? Long.parseLong(new String(text, UTF_8))
        : ((Long) result).longValue();
  }
}
