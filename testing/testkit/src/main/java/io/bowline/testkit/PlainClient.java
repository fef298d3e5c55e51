// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.Set;

/**
 * Uses the broker's own client, to write messages that Bowline would not write, and to read the
 * copies that Bowline makes as others see them. Not thread-safe.
 */
public interface PlainClient extends AutoCloseable {

  /** Parts of a message other than text headers and a body. */
  enum Feature {
    /** A key that is not UTF-8. */
    BINARY_KEY,
    /** No body, which is not the same as an empty one. */
    NO_BODY,
    /** A header that is not text. */
    BINARY_HEADER,
    /** A header without a value. */
    NULL_HEADER,
    /** Two headers of one name. */
    REPEATED_HEADER,
    /** A header whose name Bowline would not write. */
    ODD_HEADER_NAME,
    /** Properties that this broker stores outside the headers. */
    PROPERTIES
  }

  /** The features that messages of this broker can have. */
  Set<Feature> features();

  /** Sends a message with this feature to lane 0, and returns once it is stored. */
  void write(String topic, Feature feature);

  /**
   * Waits for the first message of lane 0 that this group has not received yet.
   *
   * @return key, headers, body and properties as text, without times, positions and the headers
   *     that begin with {@code bowline-}
   */
  String read(String topic, String group);

  @Override
  void close();
}
