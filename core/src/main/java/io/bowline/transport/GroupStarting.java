// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Internal;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A {@linkplain Transport#capability capability} of a transport that can choose where a new group
 * starts. Without it, a consumer with {@code fromNewest()} or {@code from(time)} is refused.
 * Thread-safe.
 */
public interface GroupStarting {
  /**
   * Gives a new group its position in all lanes of a topic, before its first member subscribes. A
   * group with a position in any lane is left as it is, so lanes that are added later are read from
   * their oldest message. Calls at the same time must skip nothing that is sent after the first of
   * them has returned.
   *
   * @param time the group starts with the first message of each lane from this time on, which is
   *     not before 1970; if empty, after the newest message
   * @return whether the group was new
   * @throws TransportException REFUSED if the broker cannot start a group there, or the topic does
   *     not exist; UNKNOWN if the broker did not answer
   */
  boolean start(SubscriptionSpec spec, Optional<Instant> time);

  /**
   * Whether {@code ensure} on this connection has named the group, and so has given it a position
   * that {@link #start} cannot change. A consumer then warns that its start has no effect. Does not
   * wait. The default is false.
   */
  default boolean isPlacedByEnsure(SubscriptionSpec spec) {
    return false;
  }

  /**
   * How long ago {@code ensure} on this connection created the topic with this group. Only the
   * first call gets an answer, since the group may have had a member afterwards. Does not wait.
   *
   * @hidden for reconciliation
   */
  @Internal
  default Optional<Duration> takeAgeOfCreatedGroup(SubscriptionSpec spec) {
    return Optional.empty();
  }

  /**
   * Whether a topic keeps its messages whatever groups exist, so that a new group can read earlier
   * ones. False for a broker that has only a queue for each group. Does not wait. The default is
   * true.
   */
  default boolean keepsEarlierMessages() {
    return true;
  }

  /**
   * Lets a broker that {@linkplain #keepsEarlierMessages keeps no earlier messages} keep those that
   * are sent from now on, for a group that cannot subscribe yet. By default it does nothing.
   *
   * @throws TransportException as {@link #start}
   */
  default void keepMessagesFor(SubscriptionSpec spec) {}
}
