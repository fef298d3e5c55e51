// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelayBuilder;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The limits and the relay in {@code bowline.outbox.*}.
 *
 * @param keepSent How long sent messages are kept, so that they can be sent again. 0 keeps nothing,
 *     and a time that you set has no limit on size. Default: 3d, within about 2 GB.
 * @param maxPending Most messages that may wait before an append fails. Default: 1000000.
 * @param warnWhenFull Whether an append beyond max-pending is accepted with a warning.
 * @param parallelKeys Accepts that the outbox keeps only the order of each key. A service that
 *     keeps the order of lanes, such as a ported one, must set it.
 * @param immediateAppends Whether an append locks its key at once, and not at the commit. That can
 *     cause deadlocks; flush JPA before each append. Default: false.
 * @param relay The relay, which sends the messages.
 */
@ConfigurationProperties("bowline.outbox")
public record OutboxProperties(
    @Nullable Duration keepSent,
    @Nullable Long maxPending,
    @DefaultValue("false") boolean warnWhenFull,
    @DefaultValue("false") boolean parallelKeys,
    @Nullable Boolean immediateAppends,
    @DefaultValue Relay relay) {
  /**
   * The relay.
   *
   * @param enabled Whether this instance runs a relay. If not, another instance must run one.
   * @param threads Number of parts of the outbox that are processed at once. A thread takes a
   *     connection to the database only to park a key, release a part or delete rows. Default: 4.
   * @param lease How long the share of a crashed relay stays reserved, from 1s to 30s. Default:
   *     10s.
   * @param backoff Wait after a failed send; it doubles with each failure.
   * @param maxBackoff Longest wait after failed sends.
   * @param warnAfter Age of a waiting message at which health is DEGRADED. Default: 1m.
   * @param publishWatermarks Whether to publish the confirmed numbers beside each topic, so that
   *     groups notice the loss of a lane's last messages.
   */
  record Relay(
      @DefaultValue("true") boolean enabled,
      @Nullable Integer threads,
      @Nullable Duration lease,
      @DefaultValue("50ms") Duration backoff,
      @DefaultValue("5s") Duration maxBackoff,
      @Nullable Duration warnAfter,
      @DefaultValue("true") boolean publishWatermarks) {}

  public boolean isRelayEnabled() {
    return relay.enabled;
  }

  /** Whether this instance needs the tables of sent messages. */
  public boolean keepsSent() {
    return relay.enabled && !Duration.ZERO.equals(keepSent);
  }

  /** The age at which a waiting message is reported. */
  public Duration warnAfter() {
    return Optional.ofNullable(relay.warnAfter).orElse(OutboxRelayBuilder.DEFAULT_WARN_AFTER);
  }

  /** The outbox with these settings. */
  public JdbcOutbox applyTo(JdbcOutbox outbox) {
    JdbcOutbox set = keepSent == null ? outbox : outbox.keepSent(keepSent);
    set = maxPending == null ? set : set.maxPending(maxPending);
    return warnWhenFull ? set.warnWhenFull() : set;
  }

  public OutboxRelayBuilder applyTo(OutboxRelayBuilder builder) {
    Optional.ofNullable(relay.threads).ifPresent(builder::threads);
    Optional.ofNullable(relay.lease).ifPresent(builder::lease);
    Optional.ofNullable(relay.warnAfter).ifPresent(builder::warnAfter);
    return builder
        .backoff(relay.backoff, relay.maxBackoff)
        .publishWatermarks(relay.publishWatermarks);
  }

  /** Fails for a service that expects the order of lanes from its outbox. */
  public void requireKeyOrderSuffices(boolean expectsOrderPerLane) {
    if (expectsOrderPerLane && !parallelKeys) {
      throw new IllegalStateException(
          "bowline.ported or bowline.producer.order-per-lane keeps the order of all sends to a"
              + " lane, but the outbox keeps only the order of each key. Give messages that depend"
              + " on each other the same key, and set bowline.outbox.parallel-keys=true");
    }
  }
}
