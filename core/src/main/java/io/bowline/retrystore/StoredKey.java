// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import java.time.Instant;
import java.util.Optional;

/**
 * A key with messages in a {@link RetryStore}, at one moment.
 *
 * @param key empty for a message without a key, which waits alone and is never parked
 * @param lane the lane that its messages came by
 * @param messages how many messages it has
 * @param messageId the id of the first one
 * @param attempts how many attempts of the first one have failed
 * @param since when the first one was stored
 * @param due when it is tried next; empty if it is parked. While it is running, when its lease ends
 * @param running whether a member is handling it
 * @param reason the class and the text of the first message's last failure and of its root cause;
 *     empty if there was none
 */
public record StoredKey(
    Optional<String> key,
    int lane,
    long messages,
    String messageId,
    int attempts,
    Instant since,
    Optional<Instant> due,
    boolean running,
    String reason) {

  /** Whether the key waits for an operator. */
  public boolean isParked() {
    return due.isEmpty();
  }
}
