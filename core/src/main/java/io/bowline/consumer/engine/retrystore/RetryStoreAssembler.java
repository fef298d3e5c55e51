// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.engine.Durations;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.StoredKeys.Summary;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a consumer's retry store, and connects it to the consumer's stages, metrics and health.
 */
public final class RetryStoreAssembler {
  private static final Logger log = LoggerFactory.getLogger(RetryStoreAssembler.class);

  /** How many messages of a stored key are leased at once, unless batches are larger. */
  private static final int LEASED_MESSAGES_PER_KEY = 100;

  /** How many stored keys are leased for each handler, so that none waits for the store. */
  private static final int LEASED_KEYS_PER_HANDLER = 4;

  private static final int MAX_LEASED_KEYS = 1_000;

  private final Connected broker;
  private final SubscriptionSpec spec;
  private final RetryStoreSettings settings;
  private final SteadyClock clock;
  private final String consumerName;
  private final RetryStoreMonitor state;

  /** Asks the store once, so that a missing table is reported before anything is started. */
  public RetryStoreAssembler(
      Connected broker,
      SubscriptionSpec spec,
      RetryStoreSettings settings,
      Retry retry,
      boolean hasDeadLetterTopic,
      SteadyClock clock) {
    this.broker = broker;
    this.spec = spec;
    this.settings = settings;
    this.clock = clock;
    this.consumerName = "Consumer " + spec.group() + " of " + spec.topic();
    if (settings.acceptsNewKeys() && settings.maxParkedKeys() == 0) {
      requireBackoffLongEnoughToStore(retry, hasDeadLetterTopic);
    }
    this.state =
        new RetryStoreMonitor(
            consumerName, settings, settings.store().keys(spec.topic(), spec.group()), clock);
  }

  private void requireBackoffLongEnoughToStore(Retry retry, boolean hasDeadLetterTopic) {
    String advice =
        "Give retryStore a shorter time, give retry more attempts or a longer back-off, or add"
            + " parkKey()";
    if (!settings.isLongEnoughToStore(retry.longest())) {
      throw new IllegalStateException(
          "%s is not started: its retry store would never be used, since no back-off is longer than %s. %s"
              .formatted(consumerName, Durations.format(retry.longest()), advice));
    }
    Duration last = retry.longestWait(retry.limit()).minus(retry.longestWait(retry.limit() - 1));
    if (hasDeadLetterTopic && !settings.isLongEnoughToStore(last)) {
      log.warn(
          "{} uses its retry store only for postponed messages: a failing one is dead-lettered"
              + " after {} attempts, whose longest back-off is {}. {}",
          consumerName,
          retry.limit(),
          Durations.format(last),
          advice);
    }
  }

  /** How much a consumer with these settings leases at the same time. */
  public static RetryQueues.Limits leaseLimits(int concurrency, int maxBatchSize, long maxBytes) {
    return new RetryQueues.Limits(
        (int) Math.min(MAX_LEASED_KEYS, (long) LEASED_KEYS_PER_HANDLER * concurrency),
        Math.max(LEASED_MESSAGES_PER_KEY, maxBatchSize),
        Math.max(1, maxBytes / 4));
  }

  /**
   * Why the retry store makes the consumer DEGRADED: see {@link RetryStoreMonitor#healthReasons}.
   */
  public List<String> healthReasons(Duration failingThreshold) {
    return state.healthReasons(failingThreshold);
  }

  /** How many of the group's stored messages wait behind the first one of their key. */
  public long countMessagesBehindFirst() {
    return state.summary().messages() - state.summary().keys();
  }

  /** Creates the part of the consumer that uses the retry store, without starting it. */
  public RetryStoreCoordinator createCoordinator(
      Supplier<RetryQueues.Limits> leaseLimits,
      KeyQueueOperations steps,
      CallAdmissionGate gate,
      ConsumerMeters meters,
      ConsumerHealthMonitor monitor) {
    registerMeters(meters);
    RetryStoreComponents parts =
        new RetryStoreComponents(
            spec.group(),
            settings,
            settings.store().queues(spec.topic(), spec.group()),
            state,
            leaseLimits,
            broker.transport(),
            gate,
            broker.machine(),
            clock,
            meters::countSettledMessage,
            failure -> monitor.onOtherThreadDied("the thread of its retry store", failure));
    RetryStoreCoordinator retries = new RetryStoreCoordinator(parts, steps);
    monitor.watchRetryStoreMessages(
        retries::messagesBeingHandled, () -> state.summary().keys() > 0);
    return retries;
  }

  private void registerMeters(ConsumerMeters meters) {
    meters.registerOutcomeCounter(
        ProcessingOutcome.STORED,
        "bowline.retrystore.stored",
        "Messages acknowledged after they were stored");
    meters.registerGroupWideGauge(
        "bowline.retrystore.messages",
        "messages",
        "Messages in the retry store",
        () -> state.currentOrNaN(Summary::messages));
    meters.registerGroupWideGauge(
        "bowline.retrystore.keys",
        "keys",
        "Keys in the retry store, parked or not",
        () -> state.currentOrNaN(Summary::keys));
    meters.registerGroupWideGauge(
        "bowline.retrystore.parked.keys",
        "keys",
        "Keys that are parked in the retry store",
        () -> state.currentOrNaN(Summary::parked));
    meters.registerGroupWideGauge(
        "bowline.retrystore.age",
        "seconds",
        "Age of the oldest message in the retry store",
        () -> state.currentOrNaN(all -> all.oldest().toMillis() / 1e3));
    meters.registerGroupWideGauge(
        "bowline.retrystore.overdue",
        "seconds",
        "How long the most overdue key has been due",
        () -> state.currentOrNaN(all -> all.overdue().toMillis() / 1e3));
    meters.registerStoreUnreachableGauge(state::isUnreachable);
  }
}
