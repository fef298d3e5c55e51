// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.failure.FailureKind;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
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

  /** What ends the wait sooner, for the log and for health. */
  static final String ADVICE =
      "If a dependency is down, repair it, and the messages continue in their order. To give up"
          + " sooner, throw Unprocessable, or set retry.attempts (retry in plain Java)";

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

  private final Map<String, TypeHistory> historyByType = new BoundedMap<>(MAX_TYPES);

  /** The types whose next success is news. Other successes take no lock. */
  private final Set<String> typesAwaitingSuccess = ConcurrentHashMap.newKeySet();

  /** Numbers the failures, so that a call can be placed among them without a clock. */
  private volatile long lastFailureNumber;

  private record MessageIdentity(String id, Optional<String> key) {
    static MessageIdentity of(Received message) {
      return new MessageIdentity(message.id(), message.key());
    }
  }

  /** The calls of one type since its last success. */
  private static final class TypeHistory {
    /** The last failure before the start of a successful call. */
    long failureNumberBeforeSuccess;

    long lastFailureNumber;
    @Nullable MessageIdentity firstToFail;
    boolean severalHaveFailed;
    boolean newMessageHasFailed;
  }

  /** The failures of one message that fall under the same rule. */
  private static final class Tally {
    int counted;
    long firstNanos;
  }

  private static final class FailingMessage {
    final TypeHistory type;
    final long firstFailureNumber;
    final long firstFailureNanos;

    /** Apart, so that a proxy's 503 at the end of a long outage does not end the wait at once. */
    final Tally unavailable = new Tally();

    final Tally other = new Tally();
    long lastFailureNumber;
    long lastFailureNanos;

    /** Twice the back-off after its last failure, and at least twice the default's longest. */
    long nextCallWithinNanos;

    boolean othersSucceed;

    /** Whether one has succeeded between its last two failures, so that traffic still flows. */
    boolean isPassedByOthers;

    boolean waits;

    FailingMessage(TypeHistory type, long failureNumber, long nowNanos) {
      this.type = type;
      this.firstFailureNumber = failureNumber;
      this.lastFailureNumber = failureNumber;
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
    for (InFlightMessage inFlight : call.messages()) {
      if (!inFlight.attempts.hasNoFailureOrDeferral() || inFlight.delivery.attempt() > 1) {
        forget(inFlight);
      }
      if (!call.handlerSkipped
          && !typesAwaitingSuccess.isEmpty()
          && typesAwaitingSuccess.contains(typeOf(inFlight))) {
        recordSuccess(typeOf(inFlight), call.failureNumberAtStart);
      }
    }
  }

  private synchronized void recordSuccess(String typeName, long failureNumberAtStart) {
    TypeHistory type = historyByType.get(typeName);
    if (type == null) {
      return;
    }
    type.failureNumberBeforeSuccess =
        Math.max(type.failureNumberBeforeSuccess, failureNumberAtStart);
    // A call that began before a failure does not show that the dependency still works.
    if (failureNumberAtStart >= type.lastFailureNumber) {
      typesAwaitingSuccess.remove(typeName);
    }
    type.firstToFail = null;
    type.severalHaveFailed = false;
    type.newMessageHasFailed = false;
  }

  /** Forgets a message that has succeeded or is given up, so that a replay begins anew. */
  synchronized void forget(InFlightMessage inFlight) {
    failingMessages.remove(MessageIdentity.of(inFlight.message));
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
    return recordFailure(inFlight, FailureKind.of(failure), maxBackoff);
  }

  private synchronized OptionalInt recordFailure(
      InFlightMessage inFlight, FailureKind kind, Duration maxBackoff) {
    MessageIdentity identity = MessageIdentity.of(inFlight.message);
    OptionalInt allFailures = OptionalInt.of(inFlight.attempts.usedAttempts());
    long now = nanoClock.getAsLong();
    long number = lastFailureNumber + 1;
    lastFailureNumber = number;
    forgetOverdueMessages(now);
    TypeHistory type = historyAwaitingSuccess(typeOf(inFlight));
    type.lastFailureNumber = number;
    if (type.firstToFail == null) {
      type.firstToFail = identity;
    }
    type.severalHaveFailed |= !identity.equals(type.firstToFail);

    FailingMessage message = failingMessages.remove(identity);
    if (message == null) {
      if (failingMessages.size() >= MAX_MESSAGES) {
        return allFailures;
      }
      type.newMessageHasFailed = true;
      message = new FailingMessage(type, number, now);
    }
    failingMessages.put(identity, message);
    message.othersSucceed = doOthersSucceed(message, type);
    message.isPassedByOthers = type.failureNumberBeforeSuccess >= message.lastFailureNumber;
    message.lastFailureNumber = number;
    if (kind == FailureKind.UNAVAILABLE) {
      // This time does not count for other failures, since a proxy's 503 may begin the outage too.
      message.other.firstNanos += now - message.lastFailureNanos;
    }
    message.lastFailureNanos = now;
    message.nextCallWithinNanos =
        2 * Math.max(SteadyClock.nanos(maxBackoff), Retry.DEFAULT_LONGEST.toNanos());
    Tally tally = kind == FailureKind.UNAVAILABLE ? message.unavailable : message.other;
    if (tally.counted == 0) {
      tally.firstNanos = now;
    }
    boolean counts =
        tally.counted == 0
            || message.othersSucceed
            || (kind == FailureKind.BUG && !type.severalHaveFailed);
    tally.counted += counts ? 1 : 0;
    boolean isGivenUp = isGivenUp(message, tally, now);
    // Without a dead-letter topic, a message that is given up for its age goes on waiting.
    message.waits = !isGivenUp || retry.allowsAfter(tally.counted);
    if (isGivenUp) {
      return OptionalInt.empty();
    }
    return counts && tally.counted > 1 ? OptionalInt.of(tally.counted) : allFailures;
  }

  private TypeHistory historyAwaitingSuccess(String typeName) {
    TypeHistory type = historyByType.computeIfAbsent(typeName, name -> new TypeHistory());
    typesAwaitingSuccess.add(typeName);
    if (typesAwaitingSuccess.size() > MAX_TYPES) {
      typesAwaitingSuccess.retainAll(historyByType.keySet());
    }
    return type;
  }

  private void forgetOverdueMessages(long nowNanos) {
    Iterator<FailingMessage> oldest = failingMessages.values().iterator();
    while (oldest.hasNext()
        && nowNanos - oldest.next().lastFailureNanos - twoBackoffsNanos > FORGET_AFTER_NANOS) {
      oldest.remove();
    }
  }

  /**
   * Whether a success since the message's first failure still holds. The failure of a new message
   * ends it. If several old ones fail, it holds for one failure of each, since it may have been a
   * short break of their outage.
   */
  private static boolean doOthersSucceed(FailingMessage message, TypeHistory type) {
    long since = type.severalHaveFailed ? message.lastFailureNumber : message.firstFailureNumber;
    return !type.newMessageHasFailed && type.failureNumberBeforeSuccess >= since;
  }

  private boolean isGivenUp(FailingMessage message, Tally tally, long nowNanos) {
    boolean hasNoAttemptLeft = !retry.allowsAfter(tally.counted);
    boolean hasWaitedLong =
        nowNanos - Math.max(tally.firstNanos, resumedAtNanos.getAsLong()) >= WAIT_LIMIT.toNanos();
    return tally == message.unavailable
        ? hasNoAttemptLeft && hasWaitedLong && message.othersSucceed
        : hasNoAttemptLeft || hasWaitedLong;
  }

  /**
   * How many messages have waited for a minute or more, as in an outage. A single one beside which
   * others keep succeeding is no sign of an outage, and gives 0.
   */
  public synchronized int countWaitingMessages() {
    long now = nanoClock.getAsLong();
    List<FailingMessage> waiting =
        failingMessages.values().stream().filter(message -> hasWaitedLong(message, now)).toList();
    return waiting.size() == 1 && waiting.get(0).isPassedByOthers ? 0 : waiting.size();
  }

  private boolean hasWaitedLong(FailingMessage message, long nowNanos) {
    if (!message.waits
        || nowNanos - message.lastFailureNanos - message.nextCallWithinNanos > REPORT_AFTER_NANOS) {
      return false;
    }
    // Another member may have finished it since its last failure here, but hardly while no call
    // of its type succeeds.
    boolean noneHasSucceeded = message.type.failureNumberBeforeSuccess < message.firstFailureNumber;
    return (noneHasSucceeded ? nowNanos : message.lastFailureNanos) - message.firstFailureNanos
        >= REPORT_AFTER_NANOS;
  }

  /** A sentence for health if messages wait. */
  public List<String> healthReasons() {
    int waiting = countWaitingMessages();
    return waiting == 0
        ? List.of()
        : List.of(
            String.format(
                Locale.ROOT,
                "%,d failed %s for the end of an outage. %s",
                waiting,
                waiting == 1 ? "message waits" : "messages wait",
                ADVICE));
  }
}
