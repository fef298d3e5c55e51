// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A Lua script, which Redis runs completely or not at all.
 *
 * @param text its source
 * @param digest its SHA-1, by which Redis finds a script that it has run before
 */
record LuaScript(String text, String digest) {
  /**
   * The common beginning of scripts with leases: reads Redis's clock into {@code now}, in
   * milliseconds, and finds leases that were taken before the clock was set back, because they end
   * later than their length from now. The length is false or nil if commit 8379868 wrote the lease.
   */
  static final String CLOCK_PRELUDE =
      """
      local time = redis.call('TIME')
      local now = tonumber(time[1]) * 1000 + math.floor(tonumber(time[2]) / 1000)
      local function endsTooLate(ends, length)
        return length and tonumber(ends) > now + tonumber(length)
      end
      """;

  static LuaScript of(String text) {
    try {
      byte[] sha1 = MessageDigest.getInstance("SHA-1").digest(text.getBytes(UTF_8));
      return new LuaScript(text, HexFormat.of().formatHex(sha1));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java has SHA-1", e);
    }
  }
}
