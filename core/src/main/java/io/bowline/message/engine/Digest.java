// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.zip.CRC32C;

/**
 * Computes digests of the bodies of a topic: CRC-32C of the body, exclusive-or CRC-32C of the
 * topic's name in UTF-8. It reveals bodies that were changed and messages that were copied from
 * another topic, but does not protect against deliberate changes. Immutable and thread-safe.
 */
public final class Digest {
  private final long topicCrc;

  /** Digests for bodies of this topic. */
  public Digest(String topic) {
    this.topicCrc = crc(topic.getBytes(UTF_8));
  }

  /** The digest of this body, from 0 to 2³² - 1. */
  public long of(byte[] body) {
    return crc(body) ^ topicCrc;
  }

  /** The part of a digest that stands for the topic, if it is the digest of this body. */
  public static long extractTopicCrc(long digest, byte[] body) {
    return digest ^ crc(body);
  }

  /** Whether the CRC that was extracted from a digest is that of this topic. */
  public static boolean matchesTopic(String topic, long topicCrc) {
    return crc(topic.getBytes(UTF_8)) == topicCrc;
  }

  private static long crc(byte[] bytes) {
    CRC32C crc = new CRC32C(); // the JIT avoids this allocation, since it does not escape
    crc.update(bytes, 0, bytes.length);
    return crc.getValue();
  }
}
