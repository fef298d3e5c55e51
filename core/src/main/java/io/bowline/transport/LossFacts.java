// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;

/**
 * A {@linkplain Subscription#capability capability} of a subscription that knows when a missing
 * message number is no loss. Without it, the defaults of these methods apply. Confined to the
 * polling thread.
 */
public interface LossFacts {
  /**
   * If lanes are shared: whether another member receives messages of a lane only after everything
   * delivered to this one was acknowledged or taken away from it, and then starts with the latter,
   * in order. Then losses can be detected with a store that all members use. This may become known
   * only by what arrives: it is asked after each poll that returned deliveries, and once false it
   * stays false.
   */
  default boolean deliversInTurns() {
    return false;
  }

  /**
   * Whether the broker removes messages that later ones of their key have replaced, as on a
   * compacted topic of Kafka. Missing numbers are no loss then, and are not reported. It is asked
   * after each poll and must not wait. It is true before the first delivery that follows a removed
   * message, and may change.
   */
  default boolean isCompacted() {
    return false;
  }

  /**
   * Whether the broker leaves out messages by their tags, for the {@link SubscriptionSpec#tags
   * filter} of this member or of an earlier one. Numbers are not checked then. Never changes; false
   * by default.
   */
  default boolean isFiltered() {
    return false;
  }

  /**
   * The longest time by which the broker may deliver a message after later ones of its lane, for
   * example because a lost member held it. After this time, a missing number is reported as lost.
   * Positive, and never changes. The default is 5 s. If it is too long, alarms are late; if too
   * short, there are false alarms.
   */
  default Duration maxLateness() {
    return Subscription.USUAL_LATENESS;
  }
}
