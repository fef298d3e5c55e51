// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.BacklogListener;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.consumer.engine.gap.GapSettings;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.dedupe.DedupeStore;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Received;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.transport.SubscriptionSpec;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a consumer, as its builder collected them, in one group for each stage of a
 * message's path. A stage gets only its own group. The whole is for the classes that connect the
 * stages, and for the checks at the start, which compare groups.
 *
 * <p>No record here has two components of one type, so swapped arguments do not compile.
 *
 * @param service null without a framework
 */
public record ConsumerSettings(
    SubscriptionSpec subscription,
    @Nullable ServiceDescription service,
    ArrivalSettings arrival,
    SchedulingSettings scheduling,
    DiversionSettings diversion,
    AdmissionSettings admission,
    InvocationSettings invocation,
    DispositionSettings disposition,
    SettlementSettings settlement,
    BacklogSettings backlog) {

  /**
   * The most bytes of messages that a consumer holds by default, however large the heap is: 64 MiB.
   */
  public static final long DEFAULT_MAX_BYTES = 64L << 20;

  /**
   * How lanes and their messages are taken from the broker, and checked for gaps.
   *
   * @param groupStart null if a new group starts with the oldest message
   * @param maxBytesInMemory the most bytes of messages in memory; empty for a share of the heap
   * @param leaveWithin how long a revoked lane waits for its running handlers
   * @param sentLog null if watermarks are not recorded
   */
  public record ArrivalSettings(
      @Nullable GroupStartPosition groupStart,
      OptionalLong maxBytesInMemory,
      Duration leaveWithin,
      GapSettings gaps,
      @Nullable SentLog sentLog) {}

  /**
   * In which order messages are handled, and on which threads.
   *
   * @param virtualThreads whether handlers run on virtual threads
   */
  public record SchedulingSettings(Ordering ordering, boolean virtualThreads) {}

  /**
   * What may take a message away before the handler gets it.
   *
   * @param retryStore null if messages wait in memory only
   * @param maxParkedKeys 0 if no key is ever parked
   * @param shedding null if no message is ever shed
   */
  public record DiversionSettings(
      @Nullable RetryStoreSettings retryStore,
      int maxParkedKeys,
      @Nullable SheddingSettings shedding) {}

  /**
   * When a call of the handler may begin.
   *
   * @param concurrency the most running calls at the start; with several databases, for each
   * @param sharedConcurrency null if no other consumer shares a limit on running calls
   * @param maxCallsPerSecond the most calls of the handler in a second, at the start; infinite for
   *     no limit
   * @param breaker null for no circuit breaker
   * @param breakerGiveUpAfter when the breaker lets all messages use up their attempts; null for
   *     never
   */
  public record AdmissionSettings(
      int concurrency,
      @Nullable SharedConcurrency sharedConcurrency,
      double maxCallsPerSecond,
      @Nullable CircuitBreaker breaker,
      @Nullable Duration breakerGiveUpAfter) {}

  /**
   * What runs around a call of the handler.
   *
   * @param hasMessageFilter whether a predicate keeps messages from the handler
   * @param attemptStore null if no store counts attempts
   * @param dedupeStore null if no store remembers processed messages
   * @param redeliveryWindow how long after its effect a message may come again
   * @param stuckAfter how long a call may run until health reports it
   */
  public record InvocationSettings(
      HandlerStores handlerStores,
      boolean hasMessageFilter,
      List<HandlerInterceptor> interceptors,
      @Nullable AttemptStore attemptStore,
      @Nullable DedupeStore dedupeStore,
      DedupeIdResolver identity,
      RedeliveryWindow redeliveryWindow,
      Duration stuckAfter) {}

  /**
   * What becomes of a message whose call has failed.
   *
   * @param waitsOutOutages whether a failure uses an attempt only while other messages succeed
   * @param failureClasses which failures are retried
   * @param deadLetterTopic null for none
   */
  public record DispositionSettings(
      Retry retry,
      boolean waitsOutOutages,
      HandlerFailureClassifier failureClasses,
      @Nullable String deadLetterTopic) {
    /** The retries with the most attempts that a message can get. */
    public Retry longestRetry() {
      return waitsOutOutages ? Retry.forever().backoff(retry.first(), retry.longest()) : retry;
    }
  }

  /**
   * How finished messages are acknowledged.
   *
   * @param postponesCommits whether handled messages may be committed late, since an inbox skips
   *     them
   */
  public record SettlementSettings(boolean postponesCommits) {}

  /**
   * How the group's backlog is watched, beside the path of a message.
   *
   * @param checkInterval the interval between two checks of the backlog
   * @param alarm null for no alarm on a high backlog
   */
  public record BacklogSettings(Duration checkInterval, @Nullable BacklogAlarmSettings alarm) {}

  /** Which messages keep their order. */
  public enum Ordering {
    PER_KEY,

    /** Those of a lane that this member receives, even if it shares the lane with others. */
    PER_LANE_AS_RECEIVED,

    /** All of a lane, which needs one member for each lane. */
    PER_LANE;

    /** Whether the messages of a lane are handled one at a time. */
    public boolean isByLane() {
      return this != PER_KEY;
    }
  }

  /** When a backlog counts as high, and the listener that is notified of it. */
  public record BacklogAlarmSettings(BacklogPolicy policy, BacklogListener listener) {
    public BacklogAlarmSettings {
      Objects.requireNonNull(policy);
      Objects.requireNonNull(listener);
    }
  }

  /** Which messages are diverted to which parking topic, and at what backlog. */
  public record SheddingSettings(
      BacklogPolicy policy, Predicate<Received> shedPredicate, String parkingTopic) {
    public SheddingSettings {
      Objects.requireNonNull(policy);
      Objects.requireNonNull(shedPredicate);
    }
  }

  public String topic() {
    return subscription.topic();
  }

  public String group() {
    return subscription.group();
  }
}
