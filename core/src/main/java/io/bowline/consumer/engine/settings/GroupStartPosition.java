// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import io.bowline.gap.GapStore;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a new group starts, if not at the oldest message.
 *
 * @param time empty for the newest message
 */
public record GroupStartPosition(Optional<Instant> time) {
  private static final Logger log = LoggerFactory.getLogger(GroupStartPosition.class);

  /** How far the start time may lie in the future, to allow for clock skew. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  /**
   * Stores the positions of the group, unless it has some. Call it only before the first join: if a
   * running group loses its positions, it must not skip messages.
   *
   * @param gapStore null without a gap store
   * @return whether the group was new, and has got this position
   */
  public boolean storeInitialPositions(
      Transport transport, SubscriptionSpec spec, @Nullable GapStore gapStore, Instant now) {
    if (time.filter(now.plus(MAX_CLOCK_SKEW)::isBefore).isPresent()) {
      throw new IllegalStateException(
          "Consumer %s of %s is not started: it is to start at %s, which is in the future. Check the time and its zone"
              .formatted(spec.group(), spec.topic(), time.get()));
    }
    if (time.isEmpty() && gapStore != null && hasSavedProgress(gapStore, spec)) {
      log.info(
          "Group {} does not start at the newest message of topic {}: its gap store shows that it"
              + " is not new",
          spec.group(),
          spec.topic());
      return false;
    }
    String where = time.map(Instant::toString).orElse("the newest message");
    GroupStarting starting = TransportCapabilityLookup.groupStarting(transport);
    if (starting.start(spec, time.map(at -> at.isBefore(Instant.EPOCH) ? Instant.EPOCH : at))) {
      log.info(
          "Group {} is new on topic {}, and starts at {}: earlier messages are skipped",
          spec.group(),
          spec.topic(),
          where);
      return true;
    }
    if (starting.isPlacedByEnsure(spec)) {
      log.warn(
          "Group {} of {} does not start at {}: on this broker it receives every message since"
              + " ensure or bowline.topics first named it. Leave the group out there, or remove its"
              + " start position",
          spec.group(),
          spec.topic(),
          where);
    } else {
      log.info(
          "Group {} has a position in topic {}, of earlier members or of ensure, and continues"
              + " there instead of at {}",
          spec.group(),
          spec.topic(),
          where);
    }
    return false;
  }

  /**
   * Whether the gap store shows that the group has read the topic before. A broker may have
   * forgotten a group that was idle, whose backlog must not be skipped.
   */
  private static boolean hasSavedProgress(GapStore gapStore, SubscriptionSpec spec) {
    try {
      return gapStore.read(spec.topic(), spec.group()).values().stream()
          .anyMatch(chains -> !chains.isEmpty());
    } catch (RuntimeException failure) {
      log.warn(
          "The gap store could not say whether group {} has read topic {} before. If the broker has"
              + " no position for it, it starts at the newest message",
          spec.group(),
          spec.topic(),
          failure);
      return false;
    }
  }
}
