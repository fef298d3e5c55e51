// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import io.bowline.rabbitmq.engine.receive.PrefetchRule.Load;
import io.bowline.rabbitmq.engine.topology.QueueKind.Replacement;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Consumes the queue of one lane, and changes its prefetch by starting a new consumer and
 * cancelling the old one. That is done only while the old one has no credit: RabbitMQ 4 returns a
 * delivery that meets a cancelled consumer, behind later ones. Confined to the polling thread.
 */
final class LaneConsumer {
  /** The pause after a change of the prefetch, in which the handlers' new rate can be measured. */
  private static final long PAUSE_AFTER_CHANGE_NANOS = Duration.ofMillis(50).toNanos();

  /** The pause after a change of the prefetch was not needed, or not possible. */
  private static final long PAUSE_AFTER_ATTEMPT_NANOS = Duration.ofSeconds(1).toNanos();

  /** A backlog uses up a consumer's credit within three round trips plus this margin. */
  private static final long FILL_MARGIN_NANOS = Duration.ofMillis(20).toNanos();

  /**
   * A queue counts as empty if nothing arrives for this much longer than a backlog needs to use up
   * the credit.
   */
  private static final long QUIET_MARGIN_NANOS = Duration.ofMillis(100).toNanos();

  /** The longest wait for the next of the messages that the queue reported as ready. */
  private static final long READY_MESSAGE_TIMEOUT_NANOS = Duration.ofSeconds(10).toNanos();

  /** With a longer round trip, more redeliveries on their way could make requests time out. */
  private static final long SLOW_ROUND_TRIP_NANOS = Duration.ofSeconds(3).toNanos();

  private static final Map<String, Object> HIGH_PRIORITY_ARGUMENTS = Map.of("x-priority", 1);

  private final Source source;
  private final Replacement replacement;
  private final PrefetchLimit.Lane limit;
  private final int minPrefetch;
  private final LaneWindow window;
  private final PrefetchRule prefetchRule;
  private long consumersStarted;
  private int expectedMessages;
  private long roundTripNanos;
  private long lastCreditNanos;
  private long lastArrivalNanos;
  private long nextChangeNanos;
  private long awaitingChangeSinceNanos;
  private boolean awaitingPrefetchChange;
  private boolean needsNewChannel;

  /**
   * A queue on a channel.
   *
   * @param consumerTagPrefix starts the names of its consumers; unique on the channel
   * @param membersQueue the queue by which the members of the group are counted
   */
  record Source(
      Channel channel,
      String queue,
      String consumerTagPrefix,
      String membersQueue,
      DeliverCallback onDelivery,
      CancelCallback onCancel) {

    boolean isOnlyMember() throws IOException {
      return GroupMembers.isAlone(channel, membersQueue);
    }
  }

  /**
   * Starts consuming.
   *
   * @param sorts whether redeliveries are sorted: see {@link LaneWindow}
   */
  LaneConsumer(Source source, Replacement replacement, PrefetchLimit.Lane limit, boolean sorts)
      throws IOException {
    this.source = source;
    this.replacement = replacement;
    this.limit = limit;
    this.minPrefetch =
        replacement == Replacement.NEVER ? limit.fixedPrefetch(sorts) : limit.initialPrefetch();
    this.window = new LaneWindow(sorts);
    this.nextChangeNanos = System.nanoTime();
    this.prefetchRule = new PrefetchRule(minPrefetch, nextChangeNanos);
    window.addConsumer(startConsumer(minPrefetch, Map.of()), minPrefetch);
  }

  LaneWindow window() {
    return window;
  }

  void onArrived(RabbitDelivery delivery, long now) {
    window.onArrived(delivery);
    lastArrivalNanos = now;
    expectedMessages = Math.max(0, expectedMessages - 1);
  }

  void onAccepted(RabbitDelivery delivery) {
    window.onAccepted(delivery);
    prefetchRule.onAccepted();
  }

  /** All accepted messages were acknowledged. */
  void onAcknowledged(long now) {
    if (window.onAcknowledged()) {
      lastCreditNanos = now;
    }
  }

  /** Whether more messages may arrive shortly without another acknowledgement. */
  boolean expectsMore(long now) {
    return window.collectedCount() > 0 || (!window.isFull() && isRecent(lastCreditNanos, now));
  }

  private boolean isRecent(long time, long now) {
    return now - time < fillTimeNanos() + QUIET_MARGIN_NANOS;
  }

  private long fillTimeNanos() {
    return FILL_MARGIN_NANOS + 3 * roundTripNanos;
  }

  /** Fetches the remaining redeliveries, as far as the limit allows. */
  void collectRedeliveries(long now) throws IOException {
    if (window.collectedCount() == 0) {
      return;
    }
    boolean continues;
    if (window.isFull()) {
      continues =
          (roundTripNanos < SLOW_ROUND_TRIP_NANOS || collectingStep() > 0) && tryCollectMore();
    } else if (expectedMessages > 0) {
      continues =
          Math.min(now - lastArrivalNanos, now - lastCreditNanos) < READY_MESSAGE_TIMEOUT_NANOS;
    } else {
      continues = isRecent(lastArrivalNanos, now) || isRecent(lastCreditNanos, now);
    }
    if (!continues) {
      window.endCollecting();
    }
  }

  /**
   * Requests more redeliveries in small steps, since the last one also fetches messages that
   * nothing has asked for.
   */
  private boolean tryCollectMore() throws IOException {
    AMQP.Queue.DeclareOk queue = source.channel.queueDeclarePassive(source.queue);
    // A queue that answers late is reported as empty and without consumers.
    boolean empty = queue.getMessageCount() == 0 && queue.getConsumerCount() > 0;
    expectMessages(queue.getMessageCount());
    boolean continues = !empty && extendToCollect();
    if (!continues && queue.getMessageCount() > 0) {
      limit.onCollectionIncomplete(window.collectedCount(), source.queue);
    }
    return continues;
  }

  private int collectingStep() {
    return limit.collectingStep(window.hasDroppedContent());
  }

  private boolean extendToCollect() throws IOException {
    int letters = collectingStep();
    if (letters > 0) {
      return tryRequestMore(letters, Integer.MAX_VALUE);
    }
    int most = limit.maxCollected();
    int step =
        Math.min(
            Math.max(minPrefetch, window.collectedCount() / 2),
            Math.max(limit.maxUnsettled(), most / 2));
    return tryRequestMore(step, most);
  }

  /** The queue has this many messages ready for this consumer. */
  void expectMessages(int ready) {
    expectedMessages = ready;
  }

  /** Changes the prefetch if that is due. A lane without room gets no larger one. */
  void adaptPrefetch(int lane, PollDemand demand, long now) throws IOException {
    if (replacement == Replacement.NEVER
        || needsNewChannel
        || window.collectedCount() > 0
        || window.hasDroppedContent()) {
      awaitingPrefetchChange = false;
      return;
    }
    if (limit.isDryRunWithFiles()) {
      if (window.isExhausted()) {
        tryRequestMore(dryRunStep(), Integer.MAX_VALUE);
      }
      return;
    }
    boolean paused = demand.roomByLane().applyAsInt(lane) == 0;
    int wanted = desiredPrefetch(demand.handlersIdle(), paused, now);
    boolean wasFilling = awaitingPrefetchChange;
    awaitingPrefetchChange = false;
    boolean starved = !paused && window.isExhausted() && demand.isLaneStarved().test(lane);
    if (starved
        && tryRequestMore(
            Math.min(Math.max(wanted, window.unsettledCount()), limit.maxUnsettled()),
            maxUnsettled())) {
      return;
    }
    if (wanted == window.prefetch() || now - nextChangeNanos < 0) {
      return;
    }
    if (window.isFull()) {
      if (demand.hasTimeForChange(now)) {
        tryChangePrefetch(wanted, wanted > window.prefetch());
      } else {
        awaitingPrefetchChange = true; // the lane stays without credit until a poll has time
        awaitingChangeSinceNanos = now;
      }
    } else if (wasFilling && now - awaitingChangeSinceNanos > fillTimeNanos()) {
      nextChangeNanos =
          now + PAUSE_AFTER_ATTEMPT_NANOS; // without a backlog the prefetch has no effect
    } else {
      awaitingChangeSinceNanos = wasFilling ? awaitingChangeSinceNanos : now;
      awaitingPrefetchChange = true;
    }
  }

  private int dryRunStep() {
    return window.canAddDryRunConsumer() ? limit.dryRunStep(window.sortsRedeliveries()) : 0;
  }

  private int desiredPrefetch(boolean idle, boolean paused, long now) {
    int present = window.prefetch();
    if (window.hasSpilled() && present > maxUnsettled()) {
      // The next member must still be able to collect all messages that this one returns.
      return window.unsettledCount() + maxUnsettled() <= limit.maxCollected()
          ? maxUnsettled()
          : present;
    }
    // The consumer takes three quarters of the usual prefetch only if its handlers lack
    // different keys.
    boolean lacksKeys =
        idle && 4 * (window.unsettledCount() - window.waitingCount()) >= 3 * limit.usualPrefetch();
    int free =
        Math.min(
            (lacksKeys ? maxUnsettled() : limit.usualPrefetch()) - window.waitingCount(),
            maxUnsettled() - window.unsettledOfEarlierConsumers());
    int wanted =
        prefetchRule.choosePrefetch(new Load(present, window.unsettledCount(), free, idle), now);
    return (wanted > present ? !paused : window.hasSpareConsumers()) ? wanted : present;
  }

  /**
   * The most unsettled messages. Where a member's prefetch is fixed unless it is alone, the next
   * one could not collect more than the usual number.
   */
  private int maxUnsettled() {
    return replacement == Replacement.IF_ALONE ? limit.usualPrefetch() : limit.maxUnsettled();
  }

  /** The limit that keeps the queue from delivering more before a message is accepted, if any. */
  Optional<String> describeReachedLimit() {
    if (window.isNextDropped()) {
      return Optional.of(
          "its letters exceed the memory, and temporary files cannot take them: check"
              + " java.io.tmpdir and prefetch.disk.mib");
    }
    boolean fixed = replacement == Replacement.NEVER;
    boolean grows =
        !fixed
            && (limit.isDryRunWithFiles()
                ? dryRunStep() > 0
                : window.unsettledCount() < maxUnsettled() && window.canAddConsumer());
    if (grows || !window.isExhausted()) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "its %sprefetch of %,d messages is used up",
            fixed ? "fixed " : "",
            window.unsettledCount()));
  }

  /** Whether a fixed prefetch could be much larger than when the channel was opened. */
  boolean isFixedPrefetchTooSmall() {
    return replacement == Replacement.NEVER && limit.usualPrefetch() >= 4L * minPrefetch;
  }

  /** Whether acknowledgements should wait for a moment, until the consumer has no credit. */
  boolean isAwaitingPrefetchChange() {
    return awaitingPrefetchChange;
  }

  /** Whether the lane needs a larger prefetch, which only a new channel can give it. */
  boolean needsNewChannel() {
    return needsNewChannel;
  }

  /** Asks for up to this many more messages; false if that is not possible. */
  private boolean tryRequestMore(int more, int unsettledLimit) throws IOException {
    int allowed = Math.min(more, unsettledLimit - window.unsettledCount());
    return allowed > 0
        && replacement != Replacement.NEVER
        && !needsNewChannel
        && tryChangePrefetch(allowed, true);
  }

  private boolean tryChangePrefetch(int prefetch, boolean wider) throws IOException {
    boolean replaced = window.canAddConsumer() && tryReplaceConsumer(prefetch, wider);
    nextChangeNanos =
        System.nanoTime() + (replaced ? PAUSE_AFTER_CHANGE_NANOS : PAUSE_AFTER_ATTEMPT_NANOS);
    return replaced;
  }

  private boolean tryReplaceConsumer(int prefetch, boolean wider) throws IOException {
    boolean asks = replacement == Replacement.IF_ALONE;
    if (asks && !source.isOnlyMember()) {
      needsNewChannel = wider;
      return false;
    }
    String next =
        startConsumer(
            prefetch, replacement == Replacement.BY_PRIORITY ? HIGH_PRIORITY_ARGUMENTS : Map.of());
    if (asks
        && !source.isOnlyMember()) { // a member that has just joined may wait ahead of the new one
      source.channel.basicCancel(next);
      needsNewChannel = wider;
      return false;
    }
    cancel();
    window.addConsumer(next, prefetch);
    lastCreditNanos = System.nanoTime();
    return true;
  }

  /** Cancels the consumer, which must have no credit. The next waiting one becomes active. */
  void cancel() throws IOException {
    source.channel.basicCancel(window.currentConsumerTag());
  }

  private String startConsumer(int prefetch, Map<String, Object> arguments) throws IOException {
    // RabbitMQ 3 returns the messages of a channel's consumers in the order of their names.
    String name =
        String.format(Locale.ROOT, "%s-%012d", source.consumerTagPrefix, consumersStarted++);
    source.channel.basicQos(prefetch, false);
    long start = System.nanoTime();
    source.channel.basicConsume(
        source.queue, false, name, false, false, arguments, source.onDelivery, source.onCancel);
    lastCreditNanos = System.nanoTime();
    roundTripNanos = lastCreditNanos - start;
    return name;
  }
}
