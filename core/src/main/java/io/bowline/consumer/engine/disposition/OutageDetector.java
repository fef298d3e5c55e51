// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.failure.FailureKind;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.CauseChain;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The default retries, which distinguish a bad message from an outage: a failure counts against its
 * message only while other messages of its type succeed. {@code
 * docs/internals/decisions/default-retries.md} has the reasons. Messages are remembered by their
 * ids, since they leave the memory for a redelivery or the retry store. Thread-safe.
 */
public final class OutageDetector {
  /** How long a message waits without evidence. RabbitMQ's default consumer_timeout is longer. */
  private static final Duration WAIT_LIMIT = Duration.ofMinutes(25);

  /** Failures that end sooner than this are not reported as a wait. */
  private static final long REPORT_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  /** A message whose next call is this much overdue was finished by another member. */
  private static final long FORGET_AFTER_NANOS = Duration.ofHours(1).toNanos();

  /** Further failing messages wait until one of these has ended. */
  static final int MAX_MESSAGES = 10_000;

  private static final int MAX_TYPES = 1_000;

  private final Retry retry;
  private final long twoBackoffsNanos;
  private final LongSupplier nanoClock;
  private final LongSupplier resumedAtNanos;

  /** The least recently failed message is first. */
  private final Map<MessageIdentity, FailingMessage> failingMessages = new LinkedHashMap<>();

  private final Map<String, TypeEvidence> evidenceByType = new BoundedMap<>(MAX_TYPES);

  /** The types whose next success is news. Other successes take no lock. */
  private final Set<String> typesAwaitingSuccess = ConcurrentHashMap.newKeySet();

  /** Numbers the failures, so that a call can be placed among them without a clock. */
  private volatile long lastFailureNumber;

  private final FailureFrequency frequency = new FailureFrequency();
  private volatile boolean hasGivenUpSinceSuccess;

  /**
   * A message that has waited for a minute or more.
   *
   * @param isUnavailable whether its last failure was that of a connection, a lock or a time limit
   * @param isPassedByOthers whether another has succeeded between its last two failures
   * @param followsOtherFailure whether another of its type has failed since the last success, or
   *     one of any type was given up
   * @param messagesBehind how many later messages of its key are in memory
   */
  public record WaitingMessage(
      String id,
      boolean isUnavailable,
      boolean isPassedByOthers,
      boolean followsOtherFailure,
      int messagesBehind) {}

  private record MessageIdentity(String id, Optional<String> key) {
    static MessageIdentity of(Received message) {
      return new MessageIdentity(message.id(), message.key());
    }
  }

  /** The failures of one message that fall under the same rule. */
  private static final class Tally {
    int counted;
    long firstNanos;
  }

  private static final class FailingMessage {
    final TypeEvidence.Failures evidence;
    final long firstFailureNanos;

    /** Apart, so that a proxy's 503 at the end of a long outage does not end the wait at once. */
    final Tally unavailable = new Tally();

    final Tally other = new Tally();
    long lastFailureNanos;

    /** Twice the back-off after its last failure, and at least twice the default's longest. */
    long nextCallWithinNanos;

    /** How it is reported; null once it has no attempt left. */
    @Nullable WaitingMessage waiting;

    FailingMessage(TypeEvidence.Failures evidence, long nowNanos) {
      this.evidence = evidence;
      this.firstFailureNanos = nowNanos;
    }
  }

  /**
   * Creates the detector of one consumer.
   *
   * @param resumedAtNanos when its last pause ended, which begins each wait anew
   */
  public OutageDetector(Retry retry, LongSupplier nanoClock, LongSupplier resumedAtNanos) {
    this.resumedAtNanos = resumedAtNanos;
    this.retry = retry;
    this.twoBackoffsNanos = 2 * SteadyClock.nanos(retry.longest());
    this.nanoClock = nanoClock;
  }

  /** When a message that waits after this failure is given up, for the log. */
  static String describeWait(Throwable failure) {
    String end =
        FailureKind.of(failure) == FailureKind.UNAVAILABLE
            ? "only if it still fails after %d minutes while other messages of its type succeed"
                .formatted(WAIT_LIMIT.toMinutes())
            : "if it keeps failing while other messages of its type succeed, or after %d minutes"
                .formatted(WAIT_LIMIT.toMinutes());
    return "It becomes a dead letter " + end;
  }

  private static String typeOf(InFlightMessage inFlight) {
    return inFlight.message.type().orElse("");
  }

  void onCallStarted(HandlerInvocation call) {
    call.failureNumberAtStart = lastFailureNumber;
  }

  void onCallSucceeded(HandlerInvocation call) {
    if (lastFailureNumber == 0) {
      return;
    }
    if (!call.handlerSkipped) {
      frequency.countSuccesses(call.size());
      if (hasGivenUpSinceSuccess) {
        hasGivenUpSinceSuccess = false;
      }
    }
    for (InFlightMessage inFlight : call.messages()) {
      if (!inFlight.attempts.hasNoFailureOrDeferral() || inFlight.delivery.attempt() > 1) {
        recordRecovery(inFlight);
      }
      if (!call.handlerSkipped
          && !typesAwaitingSuccess.isEmpty()
          && typesAwaitingSuccess.contains(typeOf(inFlight))) {
        recordSuccess(typeOf(inFlight), call.failureNumberAtStart);
      }
    }
  }

  private synchronized void recordRecovery(InFlightMessage inFlight) {
    FailingMessage message = failingMessages.remove(MessageIdentity.of(inFlight.message));
    if (message != null) {
      evidenceByType.values().forEach(type -> type.recordRecovery(message.evidence));
    }
  }

  private synchronized void recordSuccess(String typeName, long failureNumberAtStart) {
    TypeEvidence type = evidenceByType.get(typeName);
    if (type != null && !type.recordSuccess(failureNumberAtStart)) {
      typesAwaitingSuccess.remove(typeName);
    }
  }

  /** Forgets a message that is given up, so that a replay begins anew. */
  synchronized void forget(InFlightMessage inFlight) {
    if (failingMessages.remove(MessageIdentity.of(inFlight.message)) != null) {
      hasGivenUpSinceSuccess = true;
    }
  }

  /**
   * Records a failed call.
   *
   * @param maxBackoff the longest that the message can now wait for its next call
   * @return empty if the message is given up. Otherwise the number of failures from which its
   *     back-off follows: only the counted ones if this one counts, so that a bad message leaves
   *     soon
   */
  OptionalInt recordFailure(InFlightMessage inFlight, Throwable failure, Duration maxBackoff) {
    // An exception's causes are user code, which must not run under the lock.
    return recordFailure(
        inFlight, FailureKind.of(failure), CauseChain.root(failure).getClass(), maxBackoff);
  }

  private synchronized OptionalInt recordFailure(
      InFlightMessage inFlight, FailureKind kind, Class<?> cause, Duration maxBackoff) {
    OptionalInt allFailures = OptionalInt.of(inFlight.attempts.usedAttempts());
    long now = nanoClock.getAsLong();
    long number = lastFailureNumber + 1;
    lastFailureNumber = number;
    FailingMessage message = findOrAddMessage(inFlight, number, now);
    if (message == null) {
      return allFailures;
    }
    TypeEvidence.Failures evidence = message.evidence;
    boolean othersSucceed = evidence.doOthersSucceed();
    boolean isPassedByOthers = evidence.hasSuccessAfterLast();
    evidence.recordFailure(number, cause);
    boolean isUnavailable = kind == FailureKind.UNAVAILABLE;
    if (isUnavailable) {
      // This time does not count for other failures, since a proxy's 503 may begin the outage too.
      message.other.firstNanos += now - message.lastFailureNanos;
    }
    message.lastFailureNanos = now;
    message.nextCallWithinNanos =
        2 * Math.max(SteadyClock.nanos(maxBackoff), Retry.DEFAULT_LONGEST.toNanos());
    Tally tally = isUnavailable ? message.unavailable : message.other;
    if (tally.counted == 0) {
      tally.firstNanos = now;
    }
    boolean counts =
        tally.counted == 0
            || othersSucceed
            || (evidence.standsOut() && frequency.isLow() && message.unavailable.counted == 0)
            || (kind == FailureKind.BUG && !evidence.haveSeveralFailed());
    tally.counted += counts ? 1 : 0;
    boolean hasNoAttemptLeft = !retry.allowsAfter(tally.counted);
    boolean hasWaitedLong =
        now - Math.max(tally.firstNanos, resumedAtNanos.getAsLong()) >= WAIT_LIMIT.toNanos();
    boolean isGivenUp =
        isUnavailable
            ? hasNoAttemptLeft && hasWaitedLong && othersSucceed
            : hasNoAttemptLeft || hasWaitedLong;
    // Without a dead-letter topic, a message that is given up for its age goes on waiting.
    message.waiting =
        isGivenUp && hasNoAttemptLeft
            ? null
            : new WaitingMessage(
                inFlight.message.id(),
                isUnavailable,
                isPassedByOthers,
                evidence.haveSeveralFailed() || hasGivenUpSinceSuccess,
                inFlight.messagesBehindAtFailure);
    if (isGivenUp) {
      return OptionalInt.empty();
    }
    return counts && tally.counted > 1 ? OptionalInt.of(tally.counted) : allFailures;
  }

  /** Makes the message the most recently failed one. Returns null if there is no room for it. */
  private @Nullable FailingMessage findOrAddMessage(
      InFlightMessage inFlight, long failureNumber, long nowNanos) {
    forgetOverdueMessages(nowNanos);
    TypeEvidence type = evidenceByType.computeIfAbsent(typeOf(inFlight), _ -> new TypeEvidence());
    typesAwaitingSuccess.add(typeOf(inFlight));
    if (typesAwaitingSuccess.size() > MAX_TYPES) {
      typesAwaitingSuccess.retainAll(evidenceByType.keySet());
    }
    MessageIdentity identity = MessageIdentity.of(inFlight.message);
    FailingMessage message = failingMessages.remove(identity);
    if (message == null) {
      if (failingMessages.size() >= MAX_MESSAGES) {
        return null;
      }
      frequency.countFailingMessage();
      message = new FailingMessage(type.addFailingMessage(failureNumber), nowNanos);
    }
    failingMessages.put(identity, message);
    return message;
  }

  private void forgetOverdueMessages(long nowNanos) {
    Iterator<FailingMessage> oldest = failingMessages.values().iterator();
    while (oldest.hasNext()
        && nowNanos - oldest.next().lastFailureNanos - twoBackoffsNanos > FORGET_AFTER_NANOS) {
      oldest.remove();
    }
  }

  /** The messages that have waited for a minute or more. */
  public synchronized List<WaitingMessage> findWaitingMessages() {
    long now = nanoClock.getAsLong();
    return failingMessages.values().stream()
        .filter(message -> isReported(message, now))
        .flatMap(message -> Stream.ofNullable(message.waiting))
        .toList();
  }

  private static boolean isReported(FailingMessage message, long nowNanos) {
    if (nowNanos - message.lastFailureNanos - message.nextCallWithinNanos > REPORT_AFTER_NANOS) {
      return false;
    }
    // Another member may have finished it since its last failure here, but hardly while no call
    // of its type succeeds.
    long seenAtNanos =
        message.evidence.hasSuccessAfterFirst() ? message.lastFailureNanos : nowNanos;
    return seenAtNanos - message.firstFailureNanos >= REPORT_AFTER_NANOS;
  }
}
