// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import java.time.Duration;

/**
 * The capability of a subscription that commits one position for each lane, and can save commits
 * where a redelivery does no harm. Confined to the polling thread.
 */
public interface CommitPostponing {
  /**
   * Lets a commit wait for this long after the previous one, while messages keep being accepted.
   * Once none has been accepted for the usual interval, the commit is sent.
   */
  void postponeCommitsUpTo(Duration maxInterval);

  /** Keeps the usual interval until a commit covers the message that was accepted last. */
  void commitLastAcceptedPromptly();
}
