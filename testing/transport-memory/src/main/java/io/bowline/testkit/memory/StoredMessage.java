// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.Message;
import io.bowline.transport.Outgoing;
import java.util.Collections;
import java.util.LinkedHashMap;

/**
 * A stored message.
 *
 * @param storedAtNanos the time at which it was stored, by {@link System#nanoTime}
 * @param storedAtMillis the time at which it was stored, in milliseconds since 1970
 */
record StoredMessage(long offset, Outgoing message, long storedAtNanos, long storedAtMillis) {

  /** Copies the body, so that the stored message cannot be changed. */
  static StoredMessage copyOf(long offset, Outgoing sent) {
    var written = new LinkedHashMap<>(sent.headers());
    if (sent.raw().isPresent() && !sent.copiesTagHeader()) {
      // The original's tag stays a property, so that a copy gets no header that the original
      // lacked.
      written.remove(Message.TAG, sent.raw().get().properties().get("tag"));
    }
    var headers = Collections.unmodifiableMap(written);
    byte[] body = sent.body().clone();
    return new StoredMessage(
        offset,
        new Outgoing(
            sent.messageId(), sent.topic(), sent.lane(), sent.key(), headers, body, sent.raw()),
        System.nanoTime(),
        System.currentTimeMillis());
  }
}
