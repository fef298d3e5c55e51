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
 * The settings of a consumer, as its builder collected them.
 *
 * @param service null without a framework
 * @param postponesCommits whether handled messages may be committed late, since an inbox skips them
 * @param hasMessageFilter whether a predicate keeps messages from the handler
 * @param groupStart null if a new group starts with the oldest message
 * @param concurrency the most running calls at the start; with several databases, for each
 * @param sharedConcurrency null if no other consumer shares a limit on running calls
 * @param virtualThreads whether handlers run on virtual threads; null for the default of this JVM
 * @param maxBytesInMemory the most bytes of messages in memory; empty for a share of the heap
 * @param leaveWithin how long a revoked lane waits for its running handlers
 * @param failureClasses which failures are retried
 * @param deadLetterTopic null for none
 * @param maxParkedKeys 0 if no key is ever parked
 * @param attemptStore null if no store counts attempts
 * @param retryStore null if messages wait in memory only
 * @param dedupeStore null if no store remembers processed messages
 * @param redeliveryWindow how long after its effect a message may come again
 * @param sentLog null if watermarks are not recorded
 * @param maxCallsPerSecond the most calls of the handler in a second, at the start; infinite for no
 *     limit
 * @param breaker null for no circuit breaker
 * @param breakerGiveUpAfter when the breaker lets all messages use up their attempts; null for
 *     never
 * @param lagCheckInterval the interval between two checks of the backlog
 * @param backlogAlarm null for no alarm on a high backlog
 * @param shedding null if no message is ever diverted
 */
public record ConsumerSettings(
    SubscriptionSpec subscription,
    HandlerStores handlerStores,
    @Nullable ServiceDescription service,
    boolean postponesCommits,
    boolean hasMessageFilter,
    @Nullable GroupStartPosition groupStart,
    int concurrency,
    @Nullable SharedConcurrency sharedConcurrency,
    @Nullable Boolean virtualThreads,
    OptionalLong maxBytesInMemory,
    Duration leaveWithin,
    Retry retry,
    HandlerFailureClassifier failureClasses,
    @Nullable String deadLetterTopic,
    int maxParkedKeys,
    @Nullable AttemptStore attemptStore,
    @Nullable RetryStoreSettings retryStore,
    @Nullable DedupeStore dedupeStore,
    DedupeIdResolver identity,
    RedeliveryWindow redeliveryWindow,
    GapSettings gapSettings,
    @Nullable SentLog sentLog,
    double maxCallsPerSecond,
    @Nullable CircuitBreaker breaker,
    @Nullable Duration breakerGiveUpAfter,
    Duration stuckAfter,
    Duration lagCheckInterval,
    @Nullable BacklogAlarmSettings backlogAlarm,
    @Nullable SheddingSettings shedding,
    List<HandlerInterceptor> interceptors,
    boolean orderPerLane,
    boolean needsExclusiveLanes) {

  /**
   * The most bytes of messages that a consumer holds by default, however large the heap is: 64 MiB.
   */
  public static final long DEFAULT_MAX_BYTES = 64L << 20;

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

  /** Whether a message passes the filter of tags. */
  public boolean passesTagFilter(Received message) {
    return PossibleTagMatcher.anyPasses(subscription.tags(), message)
        || ReplayRestriction.isReplayOf(group(), message);
  }

  public String group() {
    return subscription.group();
  }
}
