// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.message.Received;
import java.util.function.Predicate;

/**
 * Protects dead letters on a broker that copies each message into the queues that exist when it is
 * sent, as RabbitMQ does. A confirm proves there that some queue has the message, but not that the
 * group that needs it has. Brokers that keep one log for all groups need none of this.
 *
 * <p>A {@linkplain Transport#capability capability} of a transport. Thread-safe; each call may wait
 * for the broker.
 */
public interface LetterQueues {
  /**
   * From now on, this transport confirms a dead letter of a group only if the {@linkplain
   * TopicSpec#replayGroup replay of that group} can read it. Creates what is missing for that.
   *
   * @param topic the topic of the dead letters
   * @throws TransportException REFUSED if something is missing and cannot be created; UNKNOWN if
   *     the broker did not answer
   */
  void keepLetters(String topic, String group);

  /**
   * From now on, this transport confirms a message of a group's replay only if it reaches that
   * group. A replay calls it before its first message to each topic.
   *
   * @param topic the topic in which the group received the originals
   * @throws TransportException REFUSED if the group has no queue there; UNKNOWN if the broker did
   *     not answer
   */
  void routeReplays(String topic, String group);

  /**
   * Returns a test for the letters of other groups that one replay of this group reads. It is true
   * if the other group may have no copy of its own. The replay then writes the letter back instead
   * of removing it, and the transport has arranged that the new copy is kept.
   *
   * @param topic the topic of the dead letters
   * @return a test for one thread, which throws a {@link TransportException} if it cannot decide
   */
  Predicate<Received> lastCopies(String topic, String group);

  /**
   * Whether a consumer may read from the same queue as this group's replay, so that a letter that
   * is written back is that consumer's only copy. Does not wait.
   *
   * @param topic the topic of the dead letters
   */
  default boolean mayShareQueue(String topic, String group) {
    return false;
  }

  /**
   * From now on, what a look at this group's letters writes back reaches only the queues from which
   * it reads them. A look calls it first, if the broker {@linkplain DryRunning#mayDropUnsettled may
   * drop} those that it returns.
   *
   * @param topic the topic of the dead letters
   * @throws TransportException REFUSED if that is not possible; UNKNOWN if the broker did not
   *     answer
   */
  default void routeWriteBacks(String topic, String group) {}
}
