// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.message.RawMessage;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.receive.DeliveryLimitLossReporter.RequeuedMessages;
import io.bowline.rabbitmq.engine.receive.LaneConsumer.ConsumedQueue;
import io.bowline.rabbitmq.engine.receive.PrefetchSpillFiles.SpilledMessage;
import io.bowline.rabbitmq.engine.receive.RabbitDelivery.MessageContent;
import io.bowline.rabbitmq.engine.receive.RabbitDelivery.ReturnCounts;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.rabbitmq.engine.topology.QueueTraits;
import io.bowline.rabbitmq.engine.topology.QueueTraits.ConsumerReplacementRule;
import io.bowline.rabbitmq.engine.topology.RabbitMessageConverter;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A channel that consumes the queues of some lanes, with its received messages and their tags. The
 * client's threads add messages; everything else is done by the polling thread.
 */
public final class ConsumeChannel {
  /**
   * Generates the names of channels. It is not seeded by the clock, since the name is part of the
   * id of messages that have none.
   */
  private static final SecureRandom NAME_RANDOM = new SecureRandom();

  /** The bytes after which a poll reads no further message of a lane from files. */
  private static final int MAX_SPILL_BYTES_PER_POLL = 1 << 20;

  /** How long acknowledgements are collected: a quorum queue writes each one to its log. */
  private static final long ACK_INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private static final String OUT_OF_MEMORY_REASON =
      "the prefetch exceeded the memory limit; it is smaller now";

  private final ConsumeTarget target;
  private final Collection<Integer> lanes;
  private final Channel channel;
  private final ChangeSignal pollWakeUp;
  private final PrefetchLimit prefetchLimit;
  private final RabbitVersion serverVersion;
  private final String name = Long.toString(NAME_RANDOM.nextLong() >>> 1, 36);
  private final DeliveryTagTracker deliveryTags = new DeliveryTagTracker();
  private final Map<Integer, LaneConsumer> consumersByLane = new TreeMap<>();
  private final TreeSet<Integer> lanesWithAcks = new TreeSet<>();
  private final Set<Integer> deletedLanes = ConcurrentHashMap.newKeySet();
  private final ReentrantLock lock = new ReentrantLock();

  /**
   * The deliveries that were not yet passed to their lanes. Bounded by the prefetch of the queues.
   */
  private List<RabbitDelivery> newDeliveries = new ArrayList<>();

  /** The messages that were spilled to temporary files, by their delivery tags. */
  private final Map<Long, SpilledMessage> spilledByDeliveryTag = new HashMap<>();

  /**
   * Rejected deliveries that their lanes have not counted yet. The list is also the lock that keeps
   * a rejection from freeing prefetch for an AMQP consumer while that is being replaced.
   */
  private final List<RabbitDelivery> uncountedRejections = new ArrayList<>();

  private long lastAckFlushNanos = System.nanoTime() - ACK_INTERVAL_NANOS;

  /** At first, when the broker has opened the channel. */
  private volatile long lastDeliveryNanos = System.nanoTime();

  private boolean firstConsumerOfQueues = true;
  private @Nullable String endReason;

  /**
   * What a subscription consumes: the queue of each lane, with the usual and the largest prefetch
   * for {@link PrefetchLimit}.
   *
   * @param namedQueue the only queue, if the address names it
   */
  public record ConsumeTarget(
      String topic,
      String group,
      List<QueueTraits> queues,
      int usualPrefetch,
      int maxPrefetch,
      Optional<String> namedQueue,
      boolean keepsOriginalMessageIds,
      DeadLetterExchangeSender deadLetterSender,
      DeliveryLimitLookup deliveryLimits) {
    public int lanes() {
      return queues.size();
    }

    String queue(int lane) {
      return namedQueue.orElseGet(() -> RabbitNames.queue(topic, group, lane));
    }

    boolean isReplayGroup() {
      return ReplayGroups.isReplayGroup(group);
    }

    String membersQueue() {
      return RabbitNames.membersQueue(topic, group);
    }

    /**
     * Whether each lane has one consumer at a time, which then sees all of the lane's sequence
     * numbers. Never true for a queue that the user has named, whose bindings and members are
     * unknown.
     */
    boolean hasOneConsumerPerLane() {
      return namedQueue.isEmpty() && queues.stream().allMatch(QueueTraits::singleActiveConsumer);
    }
  }

  private ConsumeChannel(
      ConsumeTarget target,
      Collection<Integer> lanes,
      Channel channel,
      ChangeSignal pollWakeUp,
      PrefetchLimit prefetchLimit) {
    this.target = target;
    this.lanes = lanes;
    this.channel = channel;
    this.pollWakeUp = pollWakeUp;
    this.prefetchLimit = prefetchLimit;
    this.serverVersion = serverVersion(channel.getConnection());
  }

  /** The version of the broker; 0.0.0 if it names none. */
  static RabbitVersion serverVersion(Connection connection) {
    Object version = connection.getServerProperties().get("version");
    return RabbitVersion.parse(String.valueOf(version)).orElse(new RabbitVersion(0, 0, 0));
  }

  /** Opens a channel and starts consuming; closes it if a queue refuses. */
  static ConsumeChannel open(
      Connection connection,
      ConsumeTarget target,
      Collection<Integer> lanes,
      ChangeSignal signal,
      PrefetchLimit limit)
      throws IOException {
    Channel channel = AmqpChannels.open(connection);
    ConsumeChannel opened = new ConsumeChannel(target, lanes, channel, signal, limit);
    channel.addShutdownListener(reason -> opened.markEnded(RabbitErrorClassifier.describe(reason)));
    try {
      for (int lane : lanes) {
        opened.startConsuming(lane);
      }
      return opened;
    } catch (IOException | RuntimeException e) {
      opened.markEnded("consuming failed");
      AmqpChannels.abort(channel);
      throw e;
    }
  }

  private void startConsuming(int lane) throws IOException {
    String queue = target.queue(lane);
    QueueTraits kind = target.queues.get(lane);
    AMQP.Queue.DeclareOk before = channel.queueDeclarePassive(queue);
    firstConsumerOfQueues &= before.getConsumerCount() == 0;
    ConsumedQueue source =
        new ConsumedQueue(
            channel,
            queue,
            "bowline-" + name + "-" + lane,
            target.membersQueue(),
            (_, message) -> onDelivery(lane, message),
            _ -> onConsumerCancelled(lane));
    ConsumerReplacementRule replacement = kind.consumerReplacement(serverVersion);
    if (replacement == ConsumerReplacementRule.IF_ALONE
        && !(target.hasOneConsumerPerLane() && source.isOnlyMember())) {
      replacement = ConsumerReplacementRule.NEVER;
    }
    LaneConsumer started =
        new LaneConsumer(
            source, replacement, prefetchLimit.lane(lane), kind.needsRedeliverySorting());
    started.expectMessages(before.getConsumerCount() == 0 ? before.getMessageCount() : 0);
    consumersByLane.put(lane, started);
  }

  /**
   * Ends the channel after the broker has cancelled a consumer, whose queue delivers nothing more
   * although the channel stays open.
   */
  private void onConsumerCancelled(int lane) {
    if (target.queues.get(lane).cancelsConsumerOnlyIfDeleted(serverVersion)) {
      deletedLanes.add(lane);
    }
    markEnded("queue " + target.queue(lane) + " cancelled its consumer");
  }

  boolean hasReceivedWithin(Duration time) {
    return System.nanoTime() - lastDeliveryNanos < time.toNanos();
  }

  private void onDelivery(int lane, Delivery message) {
    lastDeliveryNanos = System.nanoTime();
    try {
      enqueueDelivery(lane, message);
    } catch (RuntimeException | Error e) {
      // The channel is ended at once, or later messages would overtake the failed one.
      markEnded("receiving a message failed");
      throw e;
    }
  }

  private RabbitDelivery toRabbitDelivery(int lane, Delivery arrived) {
    Delivery message = DeadLetterRoute.withRestoredDeathHistory(arrived);
    String counter =
        target.queues.get(lane).mayCountDeliveries()
            ? QueueTraits.deliveryCountHeader(serverVersion)
            : null;
    AMQP.BasicProperties properties = message.getProperties();
    String namedFor = target.namedQueue.isPresent() ? target.group : null;
    MessageContent content =
        new MessageContent(
            target.topic,
            lane,
            RabbitMessageConverter.readKey(properties),
            RabbitMessageConverter.readHeaders(properties),
            message.getBody(),
            RabbitMessageConverter.readMessageId(properties),
            new ChannelDeadLetter(lane, message),
            () -> {
              RawMessage raw =
                  RabbitMessageConverter.toRawMessage(target.topic, namedFor, lane, message);
              return target.keepsOriginalMessageIds
                  ? RabbitMessageConverter.withPassedExchanges(raw, message)
                  : raw;
            });
    int returns =
        RabbitMessageConverter.readRequeueCount(
            properties, message.getEnvelope().isRedeliver(), counter);
    return new RabbitDelivery(
        name,
        message.getEnvelope().getDeliveryTag(),
        content,
        new ReturnCounts(returns, RabbitMessageConverter.readFailureCount(properties, returns)));
  }

  private final class ChannelDeadLetter implements RabbitDelivery.DeadLetterAction {
    private final int lane;
    private final Delivery message;

    ChannelDeadLetter(int lane, Delivery message) {
      this.lane = lane;
      this.message = message;
    }

    @Override
    public boolean hasRoute() {
      return target.deadLetterSender.hasRoute(target.queue(lane), target.queues.get(lane));
    }

    @Override
    public long deliveryLimit() {
      QueueTraits kind = target.queues.get(lane);
      return kind.mayCountDeliveries()
          ? target.deliveryLimits.limitOf(target.queue(lane), kind.deliveryLimit(serverVersion))
          : -1;
    }

    @Override
    public CompletableFuture<Void> send(RabbitDelivery delivery) {
      return target.deadLetterSender.send(
          message, target.queue(lane), target.queues.get(lane), () -> rejectOnce(delivery));
    }
  }

  /**
   * Rejects a delivery at most once, since a second rejection would close the channel. Called by
   * the thread of the dead letters.
   */
  private void rejectOnce(RabbitDelivery delivery) throws IOException {
    synchronized (uncountedRejections) {
      if (!delivery.isRejected()) {
        channel.basicReject(delivery.deliveryTag(), false);
        delivery.markRejected();
        uncountedRejections.add(delivery);
      }
    }
    // This round trip returns only after the broker has received the rejection.
    channel.queueDeclarePassive(target.queue(delivery.lane()));
  }

  /**
   * Counts the rejected deliveries as settled, since a rejection frees prefetch just as an
   * acknowledgement does. The caller holds the lock of the list of rejections.
   */
  private void settlePendingRejections() {
    for (RabbitDelivery delivery : uncountedRejections) {
      deliveryTags.removeRejected(delivery.deliveryTag());
      lanesWithAcks.add(delivery.lane());
      consumerOf(delivery.lane()).onAccepted(delivery);
      consumerOf(delivery.lane()).onAcknowledged(System.nanoTime());
    }
    uncountedRejections.clear();
  }

  private void enqueueDelivery(int lane, Delivery message) {
    RabbitDelivery delivery = toRabbitDelivery(lane, message);
    PrefetchLimit.LanePrefetchLimit share = prefetchLimit.lane(lane);
    Runnable stop = null;
    lock.lock();
    try {
      if (endReason == null
          && (share.fitsLaneMemoryLimit(delivery.size()) || !trySpillToDisk(delivery, message))) {
        newDeliveries.add(delivery);
        stop = share.onArrived(delivery.size());
      }
    } finally {
      lock.unlock();
    }
    if (stop != null) {
      stop.run(); // outside the lock, since stopping a lane may lock another channel
    }
    pollWakeUp.signalAll();
  }

  /**
   * Moves a message to a temporary file, with the lock held. If that fails, a dead letter's content
   * may be dropped, and for any other message the lane may be stopped when memory runs out.
   *
   * @return false if the message is to stay in memory
   */
  private boolean trySpillToDisk(RabbitDelivery delivery, Delivery message) {
    PrefetchLimit.LanePrefetchLimit share = prefetchLimit.lane(delivery.lane());
    boolean sorts = target.queues.get(delivery.lane()).needsRedeliverySorting();
    SpilledMessage place = prefetchLimit.spillFiles().write(message);
    if (place != null) {
      spilledByDeliveryTag.put(delivery.deliveryTag(), place);
      newDeliveries.add(delivery.toSpilledPlaceholder());
    } else if (!sorts || !share.hasDeadLetters()) {
      share.setStopAction(() -> markEnded(OUT_OF_MEMORY_REASON));
      return false;
    } else if (share.fitsTotalLimit(delivery.size())) {
      return false;
    } else {
      newDeliveries.add(delivery.toDroppedPlaceholder());
    }
    share.recordSize(delivery.size());
    return true;
  }

  /** Passes the newly received deliveries to the consumers of their lanes. */
  private void distributeToLanes(long now) {
    List<RabbitDelivery> fresh;
    lock.lock();
    try {
      if (newDeliveries.isEmpty()) {
        return;
      }
      fresh = newDeliveries;
      newDeliveries = new ArrayList<>();
    } finally {
      lock.unlock();
    }
    for (RabbitDelivery delivery : fresh) {
      deliveryTags.addUnsettled(delivery.deliveryTag());
      consumerOf(delivery.lane()).onArrived(delivery, now);
    }
  }

  private LaneConsumer consumerOf(int lane) {
    return Objects.requireNonNull(consumersByLane.get(lane));
  }

  /**
   * Adapts the prefetch of each lane, and acknowledges the accepted messages unless a change waits.
   *
   * @return false if the broker did not answer
   */
  boolean adaptPrefetchAndAck(PrefetchDemand demand) {
    boolean answered =
        forEachLane((lane, consumer, now) -> {
          consumer.collectRedeliveries(now);
          consumer.adaptPrefetch(lane, demand, now);
        });
    if (hasPendingAcks()
        && !isAwaitingPrefetchChange()
        && (demand.mustFlushAcks() || areAcksDue(demand.startNanos()))) {
      lastAckFlushNanos = demand.startNanos();
      flushAcks();
    }
    return answered;
  }

  /** Whether accepted messages wait for their acknowledgement. */
  boolean hasPendingAcks() {
    return deliveryTags.hasPendingAcks();
  }

  private boolean areAcksDue(long now) {
    for (LaneConsumer consumer : consumersByLane.values()) {
      if (consumer.window().needsAckFlush()) {
        return true;
      }
    }
    return now - lastAckFlushNanos >= ACK_INTERVAL_NANOS;
  }

  /**
   * Fetches each lane's remaining redeliveries so that they can be sorted, and acknowledges
   * nothing. Returns false if the broker did not answer.
   */
  boolean collectRedeliveries() {
    return forEachLane((_, consumer, now) -> consumer.collectRedeliveries(now));
  }

  private interface LaneAction {
    void apply(int lane, LaneConsumer consumer, long now) throws IOException;
  }

  private boolean forEachLane(LaneAction step) {
    try {
      for (Map.Entry<Integer, LaneConsumer> lane : consumersByLane.entrySet()) {
        long now = System.nanoTime();
        distributeToLanes(now);
        synchronized (uncountedRejections) {
          settlePendingRejections();
          step.apply(lane.getKey(), lane.getValue(), now);
        }
      }
      return true;
    } catch (IOException | ShutdownSignalException e) {
      markEnded("changing the prefetch failed: " + RabbitErrorClassifier.describe(e));
      return RabbitErrorClassifier.replyCode(e).isPresent();
    }
  }

  /** Whether acknowledgements wait for a change of the prefetch. */
  boolean isAwaitingPrefetchChange() {
    for (LaneConsumer consumer : consumersByLane.values()) {
      if (consumer.isAwaitingPrefetchChange()) {
        return true;
      }
    }
    return false;
  }

  /** Whether one of these lanes may receive more without another acknowledgement. */
  boolean expectsMore(IntPredicate lanes) {
    long now = System.nanoTime();
    return consumersByLane.entrySet().stream()
        .anyMatch(lane -> lanes.test(lane.getKey()) && lane.getValue().expectsMore(now));
  }

  /** Whether a fixed prefetch could be much larger than when the channel was opened. */
  boolean isFixedPrefetchTooSmall() {
    return consumersByLane.values().stream().anyMatch(LaneConsumer::isFixedPrefetchTooSmall);
  }

  /** The limit that keeps a lane from delivering more, if any. */
  Optional<String> describeReachedLimit(int lane) {
    distributeToLanes(System.nanoTime());
    return consumerOf(lane).describeReachedLimit();
  }

  boolean isEmptySince(int lane, long nanos) {
    distributeToLanes(System.nanoTime());
    LaneConsumer consumer = consumersByLane.get(lane);
    return consumer != null && !lanesWithAcks.contains(lane) && consumer.isEmptySince(nanos);
  }

  boolean hasSparePrefetch(int lane) {
    LaneConsumer consumer = consumersByLane.get(lane);
    return consumer != null && consumer.hasSparePrefetch();
  }

  /** Whether a lane needs a larger prefetch, which only a new channel can give it. */
  boolean needsNewChannel() {
    for (LaneConsumer consumer : consumersByLane.values()) {
      if (consumer.needsNewChannel()) {
        return true;
      }
    }
    return false;
  }

  /** The lanes whose queues are known to have been deleted. */
  Set<Integer> deletedLanes() {
    return deletedLanes;
  }

  /**
   * Counts, for each lane, the unsettled messages that closing this channel requeues. Only queues
   * that may count this towards a delivery limit are included.
   */
  List<RequeuedMessages> messagesRequeuedOnClose() {
    distributeToLanes(System.nanoTime());
    List<RequeuedMessages> all = new ArrayList<>();
    consumersByLane.forEach((lane, consumer) -> {
      QueueTraits kind = target.queues.get(lane);
      if (consumer.window().unsettledCount() > 0
          && kind.mayCountDeliveries()
          && !deletedLanes.contains(lane)) {
        all.add(
            new RequeuedMessages(
                lane,
                consumer.window().unsettledByFailureCount(),
                kind.deliveryLimit(serverVersion)));
      }
    });
    return all;
  }

  /** Whether an unsettled message was returned to its queue before. */
  boolean hasRedeliveries() {
    return consumersByLane.values().stream().anyMatch(lane -> lane.window().hasRedeliveries());
  }

  /** The channel's unique, random name. */
  String name() {
    return name;
  }

  /** Whether there was no other consumer, so that this one is probably the active one. */
  boolean isFirstConsumer() {
    return firstConsumerOfQueues;
  }

  /** Why the channel ended, or null if it is open. */
  @Nullable String endReason() {
    lock.lock();
    try {
      return endReason;
    } finally {
      lock.unlock();
    }
  }

  /** Moves received messages of a lane to a list, until it has at most this size. */
  void drainLaneTo(int lane, int max, List<RabbitDelivery> output) {
    distributeToLanes(System.nanoTime());
    LanePrefetchWindow window = consumerOf(lane).window();
    if (window.hasDroppedContent() && prefetchLimit.lane(lane).settlesLetters()) {
      if (window.collectedRedeliveryCount() == 0) {
        // Closing the channel requeues all dead letters together, and so in their order.
        markEnded(OUT_OF_MEMORY_REASON);
      }
      return;
    }
    long freed = 0;
    long read = 0;
    lock.lock();
    try {
      while (endReason == null && output.size() < max && read < MAX_SPILL_BYTES_PER_POLL) {
        RabbitDelivery next = window.pollReady();
        if (next == null) {
          break;
        }
        if (next.isSpilledToDisk()) {
          next = readSpilled(next);
          read += next.size();
        } else {
          freed += next.size();
        }
        output.add(next);
      }
      if (freed > 0) {
        prefetchLimit.lane(lane).onPolled(freed);
      }
    } catch (IOException e) {
      markEnded("reading a message from its temporary file failed: " + e);
    } finally {
      lock.unlock();
    }
  }

  private RabbitDelivery readSpilled(RabbitDelivery placeholder) throws IOException {
    SpilledMessage place =
        Objects.requireNonNull(spilledByDeliveryTag.remove(placeholder.deliveryTag()));
    try {
      return toRabbitDelivery(placeholder.lane(), prefetchLimit.spillFiles().read(place));
    } finally {
      prefetchLimit.spillFiles().release(place);
    }
  }

  /** Marks a delivery as accepted; false if it can no longer be acknowledged. */
  boolean accept(RabbitDelivery delivery) {
    synchronized (uncountedRejections) {
      if (delivery.isRejected()) {
        settlePendingRejections();
        return true;
      }
    }
    if (endReason() != null || !deliveryTags.accept(delivery.deliveryTag())) {
      return false;
    }
    lanesWithAcks.add(delivery.lane());
    consumerOf(delivery.lane()).onAccepted(delivery);
    return true;
  }

  /** Acknowledges all accepted messages. */
  private void flushAcks() {
    if (endReason() != null) {
      return;
    }
    try {
      deliveryTags.flushAcks(channel::basicAck);
      long now = System.nanoTime();
      consumersByLane.values().forEach(consumer -> consumer.onAcknowledged(now));
    } catch (IOException | AlreadyClosedException e) {
      markEnded("acknowledging failed: " + RabbitErrorClassifier.describe(e));
    }
  }

  /**
   * Stops consuming in order: if a queue notices the end of the channel before the
   * acknowledgements, it delivers the messages to another member. Unsettled messages return to
   * their place in the queue.
   *
   * @return false if the broker did not answer
   */
  boolean closeGracefully(DeliveryLimitLossReporter limits) {
    try {
      cancelFullConsumersIfSettled();
      flushAcks();
      // The broker's channel holds back acknowledgements while 32 commands to a queue are
      // unanswered. So two round trips to the queue are made: the first ends after those
      // commands, which frees the acknowledgements, and the second after the acknowledgements.
      for (int lane : lanesWithAcks) {
        awaitQueueBarrier(target.queue(lane));
        awaitQueueBarrier(target.queue(lane));
      }
      RequeueLossCheck check =
          RequeueLossCheck.countBeforeClose(channel, target, messagesRequeuedOnClose());
      markEnded("left");
      channel.close();
      limits.onChannelEnded(messagesRequeuedOnClose(), check.awaitMissingCountsByLane());
      return true;
    } catch (IOException | TimeoutException | RuntimeException e) {
      abort("leaving failed: " + RabbitErrorClassifier.describe(e));
      limits.onChannelEnded(messagesRequeuedOnClose(), Map.of());
      return false;
    }
  }

  /**
   * If all deliveries are settled, cancels the AMQP consumers whose prefetch is used up. Otherwise
   * the last acknowledgement would fetch messages only to requeue them, which counts as a delivery.
   *
   * <p>These lanes also skip the round trips to their queues at closing, which would fetch messages
   * too. They need none: their earlier acknowledgements have taken effect, and the broker does not
   * hold back a single further one.
   */
  private void cancelFullConsumersIfSettled() throws IOException {
    distributeToLanes(System.nanoTime());
    if (deliveryTags.areAllSettled()) {
      for (Map.Entry<Integer, LaneConsumer> lane : consumersByLane.entrySet()) {
        if (lane.getValue().window().isPrefetchFull()) {
          lane.getValue().cancel();
          lanesWithAcks.remove(lane.getKey());
        }
      }
    }
  }

  /**
   * Waits until a quorum queue has received everything that was written before. Adding a consumer
   * is logged by the queue, as acknowledgements are, while a passive declaration overtakes them.
   * With a single active consumer, this one waits behind it, and disappears with the channel.
   */
  private void awaitQueueBarrier(String queue) throws IOException {
    channel.basicConsume(queue, false, (_, _) -> {}, _ -> {});
  }

  /**
   * Closes the channel without waiting for the broker. If only a consumer was cancelled, the
   * acknowledgements are still sent.
   */
  void abort(String why) {
    markEnded(why);
    // The messages are freed now, since the client keeps this object until the broker has
    // answered the close, behind all that it has sent.
    distributeToLanes(System.nanoTime());
    consumersByLane.values().forEach(consumer -> consumer.window().discardUnpolled());
    try {
      if (channel.isOpen()) {
        deliveryTags.flushAcks(channel::basicAck);
      }
    } catch (IOException | AlreadyClosedException _) {
      // Without these acknowledgements, accepted messages are redelivered, as after every lost
      // connection.
    }
    AmqpChannels.abortInBackground(channel);
  }

  private void markEnded(String why) {
    lock.lock();
    try {
      if (endReason == null) {
        endReason = why;
        lanes.forEach(lane -> prefetchLimit.lane(lane).onChannelEnded());
        spilledByDeliveryTag.values().forEach(prefetchLimit.spillFiles()::release);
        spilledByDeliveryTag.clear();
      }
    } finally {
      lock.unlock();
    }
    pollWakeUp.signalAll();
  }
}
