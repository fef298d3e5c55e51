// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resumes keys that were parked because the broker had no route for a tag, as when a sender is
 * deployed before the service that binds its new tag. For one thread at a time.
 *
 * <p>All keys that wait for one route are parked with the same reason. Each round unparks one of
 * them as a probe, and the relay of its lane sends it as usual. If the broker refuses it, that key
 * is parked again with a later time. So a round that finds no later time unparks the others. If the
 * route is still missing, because the probe had not been sent yet, the keys are merely parked
 * again.
 */
public final class UnroutableKeyRetrier {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /**
   * How the parking reason begins if the broker had no route for a key's message. The prefix is
   * stored, so it must not change.
   */
  private static final String NO_ROUTE_REASON_PREFIX = "No route ";

  /** The most routes that one round probes: those that were refused longest ago. */
  private static final int ROUTES_PER_ROUND = 100;

  /** The most routes whose last probe is remembered. */
  private static final int ROUTES_REMEMBERED = 10_000;

  /** The most keys that one query lists. */
  private static final int KEYS_PER_QUERY = 1_000;

  private final String outboxLabel;
  private final OutboxStore store;
  private final BooleanSupplier mayContinue;

  /**
   * For each missing route, by its parking reason: when the key that was last retried to test the
   * route had been parked.
   */
  private final Map<String, Instant> probeParkedAtByReason = new BoundedMap<>(ROUTES_REMEMBERED);

  /**
   * @param mayContinue a round ends early once this is false
   */
  public UnroutableKeyRetrier(String outboxLabel, OutboxStore store, BooleanSupplier mayContinue) {
    this.outboxLabel = outboxLabel;
    this.store = store;
    this.mayContinue = mayContinue;
  }

  /**
   * The reason for an unroutable message. The hash keeps routes apart in a store that shortens
   * reasons or ignores their case.
   */
  static String noRouteReason(Message message) {
    String tag = message.tag().orElse("");
    return NO_ROUTE_REASON_PREFIX
        + "%08x: no queue of topic %s is bound for %s. The key resumes by itself once one is"
            .formatted(
                Objects.hash(message.topic(), tag),
                message.topic(),
                tag.isEmpty()
                    ? "messages without a tag"
                    : "the tag '" + LogSafeText.formatName(tag) + "'");
  }

  /** Probes missing routes, and resumes the keys of those whose last probe was not refused. */
  public void retryUnroutableParkedKeys() {
    for (Parked newest : store.parkedFor(NO_ROUTE_REASON_PREFIX, 1, ROUTES_PER_ROUND)) {
      Instant probe = probeParkedAtByReason.put(newest.reason(), newest.since());
      if (probe == null || newest.since().isAfter(probe)) {
        unparkIfUnchanged(newest);
      } else {
        unparkKeys(newest.reason(), probe);
      }
    }
  }

  private void unparkKeys(String reason, Instant probeParkedAt) {
    log.info(
        "Outbox {} unparks the keys with this reason, since a probe was not refused: {}",
        outboxLabel,
        LogSafeText.formatText(reason));
    boolean progress = true;
    while (progress) {
      List<Parked> keys = store.parkedFor(reason, KEYS_PER_QUERY, KEYS_PER_QUERY);
      if (keys.stream().anyMatch(key -> key.since().isAfter(probeParkedAt))) {
        return;
      }
      progress = false;
      for (Parked key : keys) {
        progress |= unparkIfUnchanged(key);
      }
    }
  }

  /** Unparks a key, unless it has changed since it was listed, as when an operator parked it. */
  private boolean unparkIfUnchanged(Parked key) {
    return mayContinue.getAsBoolean()
        && store.findParked(key.token()).equals(Optional.of(key))
        && store.unpark(key.token());
  }
}
