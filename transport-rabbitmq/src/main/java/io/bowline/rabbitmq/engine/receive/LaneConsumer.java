// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import io.bowline.rabbitmq.engine.receive.PrefetchTuner.LaneLoad;
import io.bowline.rabbitmq.engine.topology.QueueTraits.ConsumerReplacementRule;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Consumes the queue of one lane, and changes its prefetch by starting a new consumer and
 * cancelling the old one. That is done only while the old one has used up its prefetch: RabbitMQ 4
 * returns a delivery that meets a cancelled consumer, behind later ones. Confined to the polling
 * thread.
 */
final class LaneConsumer {
  /** The pause after a change of the prefetch, in which the handlers' new rate can be measured. */
  private static final long PREFETCH_CHANGE_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

  /** The pause after a change of the prefetch was not needed, or not possible. */
  private static final long PREFETCH_CHANGE_RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * A queue with a backlog is expected to fill a consumer's prefetch within three round trips plus
   * this margin.
   */
  private static final long PREFETCH_FILL_MARGIN_NANOS = Duration.ofMillis(20).toNanos();

  /**
   * A queue counts as empty if nothing arrives for this much longer than a backlog would need to
   * fill the prefetch.
   */
  private static final long EMPTY_QUEUE_MARGIN_NANOS = Duration.ofMillis(100).toNanos();

  /** The longest wait for the next of the messages that the queue reported as ready. */
  private static final long READY_MESSAGE_TIMEOUT_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * Above this round-trip time, a lane stops fetching further redeliveries for sorting, since they
   * could make requests to the broker time out.
   */
  private static final long SLOW_ROUND_TRIP_NANOS = Duration.ofSeconds(3).toNanos();

  private static final Map<String, Object> HIGH_PRIORITY_ARGUMENTS = Map.of("x-priority", 1);

  private final ConsumedQueue consumedQueue;
  private final ConsumerReplacementRule consumerReplacementRule;
  private final PrefetchLimit.LanePrefetchLimit prefetchLimit;
  private final int minPrefetch;
  private final LanePrefetchWindow window;
  private final PrefetchTuner prefetchTuner;
  private long consumersStarted;
  private int expectedMessages;
  private long roundTripNanos;
  private long lastCreditGrantNanos;
  private long lastArrivalNanos;
  private long nextPrefetchChangeNanos;
  private long awaitingChangeSinceNanos;
  private boolean awaitingPrefetchChange;
  private boolean needsNewChannel;

  /**
   * A queue on a channel.
   *
   * @param consumerTagPrefix starts the names of its consumers; unique on the channel
   * @param membersQueue the queue by which the members of the group are counted
   */
  record ConsumedQueue(
      Channel channel,
      String queue,
      String consumerTagPrefix,
      String membersQueue,
      DeliverCallback onDelivery,
      CancelCallback onCancel) {

    boolean isOnlyMember() throws IOException {
      return GroupMemberCounter.isAlone(channel, membersQueue);
    }
  }

  /**
   * Starts consuming.
   *
   * @param sortsRedeliveries whether redeliveries are sorted: see {@link LanePrefetchWindow}
   */
  LaneConsumer(
      ConsumedQueue consumedQueue,
      ConsumerReplacementRule consumerReplacementRule,
      PrefetchLimit.LanePrefetchLimit prefetchLimit,
      boolean sortsRedeliveries)
      throws IOException {
    this.consumedQueue = consumedQueue;
    this.consumerReplacementRule = consumerReplacementRule;
    this.prefetchLimit = prefetchLimit;
    this.minPrefetch =
        consumerReplacementRule == ConsumerReplacementRule.NEVER
            ? prefetchLimit.fixedPrefetch(sortsRedeliveries)
            : prefetchLimit.initialPrefetch();
    this.window = new LanePrefetchWindow(sortsRedeliveries);
    this.nextPrefetchChangeNanos = System.nanoTime();
    this.prefetchTuner = new PrefetchTuner(minPrefetch, nextPrefetchChangeNanos);
    window.addConsumer(startConsumer(minPrefetch, Map.of()), minPrefetch);
  }

  LanePrefetchWindow window() {
    return window;
  }

  void onArrived(RabbitDelivery delivery, long now) {
    window.onArrived(delivery);
    lastArrivalNanos = now;
    expectedMessages = Math.max(0, expectedMessages - 1);
  }

  void onAccepted(RabbitDelivery delivery) {
    window.onAccepted(delivery);
    prefetchTuner.onAccepted();
  }

  /** All accepted messages were acknowledged. */
  void onAcknowledged(long now) {
    if (window.onAcknowledged()) {
      lastCreditGrantNanos = now;
    }
  }

  /** Whether more messages may arrive shortly without another acknowledgement. */
  boolean expectsMore(long now) {
    return window.collectedRedeliveryCount() > 0
        || (!window.isPrefetchFull() && mayStillReceiveAfter(lastCreditGrantNanos, now));
  }

  private boolean mayStillReceiveAfter(long eventNanos, long now) {
    return now - eventNanos < prefetchFillTimeNanos() + EMPTY_QUEUE_MARGIN_NANOS;
  }

  private long prefetchFillTimeNanos() {
    return PREFETCH_FILL_MARGIN_NANOS + 3 * roundTripNanos;
  }

  /**
   * Keeps fetching requeued messages so that they can be sorted into their original order, and
   * releases them once all have arrived or a limit is reached.
   */
  void collectRedeliveries(long now) throws IOException {
    if (window.collectedRedeliveryCount() == 0) {
      return;
    }
    boolean continues;
    if (window.isPrefetchFull()) {
      continues =
          (roundTripNanos < SLOW_ROUND_TRIP_NANOS || requeuedLettersToRequest() > 0)
              && tryCollectMoreRedeliveries();
    } else if (expectedMessages > 0) {
      continues =
          Math.min(now - lastArrivalNanos, now - lastCreditGrantNanos)
              < READY_MESSAGE_TIMEOUT_NANOS;
    } else {
      continues =
          mayStillReceiveAfter(lastArrivalNanos, now)
              || mayStillReceiveAfter(lastCreditGrantNanos, now);
    }
    if (!continues) {
      window.releaseSortedRedeliveries();
    }
  }

  /**
   * Requests more requeued messages for sorting, and returns whether more are expected. The steps
   * are small, since the last one also fetches new messages that are not wanted yet.
   */
  private boolean tryCollectMoreRedeliveries() throws IOException {
    AMQP.Queue.DeclareOk queue = consumedQueue.channel.queueDeclarePassive(consumedQueue.queue);
    // A queue that answers late is reported as empty and without consumers.
    boolean empty = queue.getMessageCount() == 0 && queue.getConsumerCount() > 0;
    expectMessages(queue.getMessageCount());
    boolean continues = !empty && tryRequestMoreRedeliveries();
    if (!continues && queue.getMessageCount() > 0) {
      prefetchLimit.onRedeliveryCollectionIncomplete(
          window.collectedRedeliveryCount(), consumedQueue.queue);
    }
    return continues;
  }

  private int requeuedLettersToRequest() {
    return prefetchLimit.requeuedLettersToRequest(window.hasDroppedContent());
  }

  private boolean tryRequestMoreRedeliveries() throws IOException {
    int letters = requeuedLettersToRequest();
    if (letters > 0) {
      return tryRequestMore(letters, Integer.MAX_VALUE);
    }
    int most = prefetchLimit.maxCollectedRedeliveries();
    int step =
        Math.min(
            Math.max(minPrefetch, window.collectedRedeliveryCount() / 2),
            Math.max(prefetchLimit.maxUnsettled(), most / 2));
    return tryRequestMore(step, most);
  }

  /** The queue has this many messages ready for this consumer. */
  void expectMessages(int readyCount) {
    expectedMessages = readyCount;
  }

  /** Changes the prefetch if that is due. A lane without room gets no larger one. */
  void adaptPrefetch(int lane, PrefetchDemand demand, long now) throws IOException {
    if (consumerReplacementRule == ConsumerReplacementRule.NEVER
        || needsNewChannel
        || window.collectedRedeliveryCount() > 0
        || window.hasDroppedContent()) {
      awaitingPrefetchChange = false;
      return;
    }
    if (prefetchLimit.isDryRunWithSpillFiles()) {
      if (window.isFullAndAllPolled()) {
        tryRequestMore(dryRunLettersToRequest(), Integer.MAX_VALUE);
      }
      return;
    }
    boolean paused = demand.roomByLane().applyAsInt(lane) == 0;
    int wanted = desiredPrefetch(demand.handlersIdle(), paused, now);
    boolean wasFilling = awaitingPrefetchChange;
    awaitingPrefetchChange = false;
    boolean starved = !paused && window.isFullAndAllPolled() && demand.isLaneStarved().test(lane);
    if (starved
        && tryRequestMore(
            Math.min(Math.max(wanted, window.unsettledCount()), prefetchLimit.maxUnsettled()),
            maxUnsettled())) {
      return;
    }
    if (wanted == window.prefetch() || now - nextPrefetchChangeNanos < 0) {
      return;
    }
    if (window.isPrefetchFull()) {
      if (demand.hasTimeForPrefetchChange(now)) {
        tryChangePrefetch(wanted, wanted > window.prefetch());
      } else {
        // Acknowledgements wait until a poll has time for the change.
        awaitingPrefetchChange = true;
        awaitingChangeSinceNanos = now;
      }
    } else if (wasFilling && now - awaitingChangeSinceNanos > prefetchFillTimeNanos()) {
      // Without a backlog the prefetch has no effect.
      nextPrefetchChangeNanos = now + PREFETCH_CHANGE_RETRY_NANOS;
    } else {
      awaitingChangeSinceNanos = wasFilling ? awaitingChangeSinceNanos : now;
      awaitingPrefetchChange = true;
    }
  }

  private int dryRunLettersToRequest() {
    return window.canAddDryRunConsumer()
        ? prefetchLimit.dryRunLettersToRequest(window.sortsRedeliveries())
        : 0;
  }

  private int desiredPrefetch(boolean handlersIdle, boolean lanePaused, long now) {
    int present = window.prefetch();
    if (window.hasSpilled() && present > maxUnsettled()) {
      // The prefetch changes only if the lane's next owner could still fetch and sort all
      // messages that this member would requeue.
      return window.unsettledCount() + maxUnsettled() <= prefetchLimit.maxCollectedRedeliveries()
          ? maxUnsettled()
          : present;
    }
    // Idle handlers, with three quarters of the usual prefetch polled but unsettled, show that
    // those messages have too few different keys.
    boolean lacksKeys =
        handlersIdle
            && 4 * (window.unsettledCount() - window.unpolledCount())
                >= 3 * prefetchLimit.usualPrefetch();
    int free =
        Math.min(
            (lacksKeys ? maxUnsettled() : prefetchLimit.usualPrefetch()) - window.unpolledCount(),
            maxUnsettled() - window.unsettledOfEarlierConsumers());
    int wanted =
        prefetchTuner.choosePrefetch(
            new LaneLoad(present, window.unsettledCount(), free, handlersIdle), now);
    return (wanted > present ? !lanePaused : window.hasSpareConsumerSlots()) ? wanted : present;
  }

  /**
   * The most unsettled messages of this lane. If only a sole member can change its prefetch, this
   * is the usual prefetch, since the lane's next owner could not fetch and sort more redeliveries.
   */
  private int maxUnsettled() {
    return consumerReplacementRule == ConsumerReplacementRule.IF_ALONE
        ? prefetchLimit.usualPrefetch()
        : prefetchLimit.maxUnsettled();
  }

  /** The limit that keeps the queue from delivering more before a message is accepted, if any. */
  Optional<String> describeReachedLimit() {
    if (window.isNextContentDropped()) {
      return Optional.of(
          "its letters exceed the memory, and temporary files cannot take them: check"
              + " java.io.tmpdir and prefetch.disk.mib");
    }
    boolean fixed = consumerReplacementRule == ConsumerReplacementRule.NEVER;
    boolean grows =
        !fixed
            && (prefetchLimit.isDryRunWithSpillFiles()
                ? dryRunLettersToRequest() > 0
                : window.unsettledCount() < maxUnsettled() && window.canAddConsumer());
    if (grows || !window.isFullAndAllPolled()) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "its %sprefetch of %,d messages is used up",
            fixed ? "fixed " : "",
            window.unsettledCount()));
  }

  /** Whether this consumer has run since a time, and has held no message. */
  boolean isEmptySince(long nanos) {
    return window.unsettledCount() == 0 && lastCreditGrantNanos - nanos < 0;
  }

  boolean hasSparePrefetch() {
    return window.unsettledCount() <= window.prefetch() / 2;
  }

  /** Whether a fixed prefetch could be much larger than when the channel was opened. */
  boolean isFixedPrefetchTooSmall() {
    return consumerReplacementRule == ConsumerReplacementRule.NEVER
        && prefetchLimit.usualPrefetch() >= 4L * minPrefetch;
  }

  /**
   * Whether acknowledgements should be held back briefly, since the prefetch can only be changed
   * while it is used up.
   */
  boolean isAwaitingPrefetchChange() {
    return awaitingPrefetchChange;
  }

  /** Whether the lane needs a larger prefetch, which only a new channel can give it. */
  boolean needsNewChannel() {
    return needsNewChannel;
  }

  /** Asks for up to this many more messages; false if that is not possible. */
  private boolean tryRequestMore(int messageCount, int unsettledLimit) throws IOException {
    int allowed = Math.min(messageCount, unsettledLimit - window.unsettledCount());
    return allowed > 0
        && consumerReplacementRule != ConsumerReplacementRule.NEVER
        && !needsNewChannel
        && tryChangePrefetch(allowed, true);
  }

  private boolean tryChangePrefetch(int prefetch, boolean isIncrease) throws IOException {
    boolean replaced = window.canAddConsumer() && tryReplaceConsumer(prefetch, isIncrease);
    nextPrefetchChangeNanos =
        System.nanoTime() + (replaced ? PREFETCH_CHANGE_PAUSE_NANOS : PREFETCH_CHANGE_RETRY_NANOS);
    return replaced;
  }

  private boolean tryReplaceConsumer(int prefetch, boolean isIncrease) throws IOException {
    boolean asks = consumerReplacementRule == ConsumerReplacementRule.IF_ALONE;
    if (asks && !consumedQueue.isOnlyMember()) {
      needsNewChannel = isIncrease;
      return false;
    }
    String next =
        startConsumer(
            prefetch,
            consumerReplacementRule == ConsumerReplacementRule.BY_PRIORITY
                ? HIGH_PRIORITY_ARGUMENTS
                : Map.of());
    if (asks
        && !consumedQueue
            // Checked again, since a member that has just joined would become the active
            // consumer instead of the replacement.
            .isOnlyMember()) {
      consumedQueue.channel.basicCancel(next);
      needsNewChannel = isIncrease;
      return false;
    }
    cancel();
    window.addConsumer(next, prefetch);
    lastCreditGrantNanos = System.nanoTime();
    return true;
  }

  /**
   * Cancels the lane's AMQP consumer, whose prefetch must be used up. The queue's next waiting
   * consumer becomes active.
   */
  void cancel() throws IOException {
    consumedQueue.channel.basicCancel(window.currentConsumerTag());
  }

  private String startConsumer(int prefetch, Map<String, Object> arguments) throws IOException {
    // RabbitMQ 3 returns the messages of a channel's consumers in the order of their names.
    String name =
        String.format(Locale.ROOT, "%s-%012d", consumedQueue.consumerTagPrefix, consumersStarted++);
    consumedQueue.channel.basicQos(prefetch, false);
    long start = System.nanoTime();
    consumedQueue.channel.basicConsume(
        consumedQueue.queue,
        false,
        name,
        false,
        false,
        arguments,
        consumedQueue.onDelivery,
        consumedQueue.onCancel);
    lastCreditGrantNanos = System.nanoTime();
    roundTripNanos = lastCreditGrantNanos - start;
    return name;
  }
}
