// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Assigns keys to lanes by Kafka's own rule, so that other Kafka clients use the same partitions.
 */
public final class Lanes {
  private static final int MURMUR_MULTIPLIER = 0x5bd1e995;
  private static final int MURMUR_SEED = 0x9747b28c;

  private Lanes() {}

  /** The lane of a key, from 0 to {@code lanes - 1}: {@code murmur2(UTF-8 of key) mod lanes}. */
  public static int of(String key, int lanes) {
    for (int i = 0; i < key.length(); i++) {
      if (key.charAt(i) >= 0x80) {
        return of(key.getBytes(UTF_8), lanes);
      }
    }
    return (murmur2(key) & 0x7fffffff) % lanes;
  }

  /** The lane of a binary key, from 0 to {@code lanes - 1}. */
  public static int of(byte[] key, int lanes) {
    return (murmur2(key) & 0x7fffffff) % lanes;
  }

  /** MurmurHash 2 with the seed of Kafka's default partitioner. */
  static int murmur2(byte[] data) {
    int length = data.length;
    int hash = MURMUR_SEED ^ length;
    int whole = length & ~3;
    for (int i = 0; i < whole; i += 4) {
      int word =
          (data[i] & 0xff)
              | ((data[i + 1] & 0xff) << 8)
              | ((data[i + 2] & 0xff) << 16)
              | ((data[i + 3] & 0xff) << 24);
      hash = mixWord(hash, word);
    }
    int rest = 0;
    for (int i = length - 1; i >= whole; i--) {
      rest = (rest << 8) | (data[i] & 0xff);
    }
    return finalizeHash(hash, rest, length);
  }

  /** The hash of ASCII text, without an array for each message. */
  private static int murmur2(String ascii) {
    int length = ascii.length();
    int hash = MURMUR_SEED ^ length;
    int whole = length & ~3;
    for (int i = 0; i < whole; i += 4) {
      int word =
          ascii.charAt(i)
              | (ascii.charAt(i + 1) << 8)
              | (ascii.charAt(i + 2) << 16)
              | (ascii.charAt(i + 3) << 24);
      hash = mixWord(hash, word);
    }
    int rest = 0;
    for (int i = length - 1; i >= whole; i--) {
      rest = (rest << 8) | ascii.charAt(i);
    }
    return finalizeHash(hash, rest, length);
  }

  private static int mixWord(int hash, int word) {
    int mixed = word * MURMUR_MULTIPLIER;
    mixed ^= mixed >>> 24;
    return (hash * MURMUR_MULTIPLIER) ^ (mixed * MURMUR_MULTIPLIER);
  }

  private static int finalizeHash(int hash, int tailBytes, int length) {
    int ended = (length & 3) == 0 ? hash : (hash ^ tailBytes) * MURMUR_MULTIPLIER;
    ended = (ended ^ (ended >>> 13)) * MURMUR_MULTIPLIER;
    return ended ^ (ended >>> 15);
  }
}
