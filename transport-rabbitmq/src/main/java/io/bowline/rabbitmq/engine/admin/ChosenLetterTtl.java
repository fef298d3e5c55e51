// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.admin;

import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether the user lets dead letters expire. A policy's TTL may be a default of the broker,
 * unless the group's own queues have no policy, which could hide that default. A TTL with a
 * dead-letter exchange deletes nothing. Pure.
 */
final class ChosenLetterTtl {
  private static final String TTL_SETTING = "message-ttl";

  private ChosenLetterTtl() {}

  /** The longest TTL of the letters' queues; empty unless one was chosen for each of them. */
  static Optional<Duration> find(List<RabbitQueueInfo> ofLetters, List<RabbitQueueInfo> ofGroup) {
    List<Duration> chosen =
        ofLetters.stream().flatMap(queue -> findOfQueue(queue, ofGroup).stream()).toList();
    return chosen.size() < ofLetters.size() || ofGroup.isEmpty()
        ? Optional.empty()
        : chosen.stream().max(Comparator.naturalOrder());
  }

  private static Optional<Duration> findOfQueue(
      RabbitQueueInfo queue, List<RabbitQueueInfo> ofGroup) {
    if (queue.effectiveSetting("dead-letter-exchange").isPresent()) {
      return Optional.empty();
    }
    return Stream.concat(
            Stream.ofNullable(queue.arguments().get("x-" + TTL_SETTING)),
            Stream.ofNullable(queue.policy().get(TTL_SETTING))
                .filter(_ -> ofGroup.stream().allMatch(own -> own.policy().isEmpty())))
        .filter(Number.class::isInstance)
        .map(millis -> Duration.ofMillis(((Number) millis).longValue()))
        .min(Comparator.naturalOrder());
  }
}
