// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.outbox.OutboxHealth;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A destination or key of a lane whose messages are not being confirmed.
 *
 * @param messageId the message for which its key waits; null if the whole destination is stalled
 * @param sinceNanos when the messages began to wait, in nanoseconds of a steady clock
 * @param cause the last failure; null if there was no answer
 */
public record RelaySendStall(
    RelayDestination destination,
    @Nullable String messageId,
    long sinceNanos,
    @Nullable String cause) {
  /** After this time without any answer, health reports a destination: 10 s. */
  private static final long REPORT_UNANSWERED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The most stalled topics that the relay's health lists. */
  private static final int MAX_LISTED_TOPICS = 10;

  /** The message of the broker's failure, or else of the failure itself. */
  public static String causeOf(Throwable failure) {
    Throwable source = failure.getCause() instanceof TransportException broker ? broker : failure;
    return source.getMessage() == null ? source.getClass().getName() : source.getMessage();
  }

  /** This stall, or if it has no cause, a copy with the producer's last failure as its cause. */
  public RelaySendStall withCauseFrom(RelayProducer producer) {
    if (cause != null) {
      return this;
    }
    return producer
        .lastFailure(destination.topic(), destination.lane())
        .map(failure -> new RelaySendStall(destination, messageId, sinceNanos, causeOf(failure)))
        .orElse(this);
  }

  /** The reasons for {@link OutboxHealth}: one for each topic. */
  public static List<String> healthProblems(
      Collection<RelaySendStall> stalls, Duration warnAfter, long nowNanos) {
    Map<String, RelaySendStall> worst = new TreeMap<>();
    for (RelaySendStall stall : stalls) {
      if (stall.shouldAppearInHealth(SteadyClock.nanos(warnAfter), nowNanos)) {
        worst.merge(stall.destination.topic(), stall, RelaySendStall::chooseWorse);
      }
    }
    List<String> reasons = new ArrayList<>();
    worst.values().stream()
        .limit(MAX_LISTED_TOPICS)
        .forEach(stall -> reasons.add(stall.describe(nowNanos)));
    if (worst.size() > MAX_LISTED_TOPICS) {
      reasons.add(
          "Messages to " + (worst.size() - MAX_LISTED_TOPICS) + " more topics are not sent");
    }
    return reasons;
  }

  /** Whether health reports this stall; later without a failure, as the send may only be slow. */
  private boolean shouldAppearInHealth(long warnAfterNanos, long nowNanos) {
    return cause == null
        ? nowNanos - sinceNanos > warnAfterNanos
            || destination.nanosWithoutConfirm(nowNanos) > REPORT_UNANSWERED_AFTER_NANOS
        : nowNanos - sinceNanos > RelayDestination.STALLED_AFTER_NANOS;
  }

  private RelaySendStall chooseWorse(RelaySendStall other) {
    if ((cause == null) != (other.cause == null)) {
      return cause == null ? other : this;
    }
    if ((messageId == null) != (other.messageId == null)) {
      return messageId == null ? this : other;
    }
    return sinceNanos - other.sinceNanos <= 0 ? this : other;
  }

  String describe(long nowNanos) {
    String what =
        messageId == null
            ? "Messages to " + destination
            : "Message "
                + LogSafeText.formatName(messageId)
                + " to "
                + destination
                + " and later ones of its key";
    return what
        + " have waited for "
        + TimeUnit.NANOSECONDS.toSeconds(nowNanos - sinceNanos)
        + " s, and are retried until they are confirmed: "
        + (cause == null
            ? "the broker has not stored them. Check that it and this topic are available"
            : cause);
  }
}
