// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.ReplayGroups;
import io.bowline.message.RawMessage;
import io.bowline.rabbitmq.engine.connect.Channels;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.Signal;
import io.bowline.rabbitmq.engine.connect.Version;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.receive.DeliveryLimits.Returned;
import io.bowline.rabbitmq.engine.receive.LaneConsumer.Source;
import io.bowline.rabbitmq.engine.receive.RabbitDelivery.Content;
import io.bowline.rabbitmq.engine.receive.SpillFiles.Spilled;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.rabbitmq.engine.topology.QueueKind;
import io.bowline.rabbitmq.engine.topology.QueueKind.Replacement;
import io.bowline.rabbitmq.engine.topology.RabbitMessages;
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
  private static final SecureRandom NAMES = new SecureRandom();

  /** The bytes after which a poll reads no further message of a lane from files. */
  private static final int MOST_READ = 1 << 20;

  /** How long acknowledgements are collected: a quorum queue writes each one to its log. */
  private static final long ACK_INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private static final String OUT_OF_MEMORY =
      "the prefetch exceeded the memory limit; it is smaller now";

  private final ConsumeTarget target;
  private final Collection<Integer> lanes;
  private final Channel channel;
  private final Signal signal;
  private final PrefetchLimit limit;
  private final Version server;
  private final String name = Long.toString(NAMES.nextLong() >>> 1, 36);
  private final DeliveryTags tags = new DeliveryTags();
  private final Map<Integer, LaneConsumer> consumers = new TreeMap<>();
  private final TreeSet<Integer> acknowledged = new TreeSet<>();
  private final Set<Integer> deleted = ConcurrentHashMap.newKeySet();
  private final ReentrantLock lock = new ReentrantLock();

  /**
   * The deliveries that were not yet passed to their lanes. Bounded by the prefetch of the queues.
   */
  private List<RabbitDelivery> arrived = new ArrayList<>();

  /** The messages that wait in files, by their tags. */
  private final Map<Long, Spilled> spilled = new HashMap<>();

  /**
   * Rejections that their lanes have not counted yet. As a lock, it keeps them from giving credit
   * to a consumer that is being replaced.
   */
  private final List<RabbitDelivery> rejected = new ArrayList<>();

  private long flushedAt = System.nanoTime() - ACK_INTERVAL_NANOS;
  private boolean first = true;
  private @Nullable String end;

  /**
   * The consumed queues by lane, with the two numbers of {@link PrefetchLimit}.
   *
   * @param named the only queue, if the address names it
   */
  public record ConsumeTarget(
      String topic,
      String group,
      List<QueueKind> queues,
      int usualPrefetch,
      int mostPrefetch,
      Optional<String> named,
      boolean keepsRoutedIds,
      DeadLetterExchanges deadLetters) {
    public int lanes() {
      return queues.size();
    }

    String queue(int lane) {
      return named.orElseGet(() -> RabbitNames.queue(topic, group, lane));
    }

    boolean isOfReplay() {
      return ReplayGroups.isOne(group);
    }

    String members() {
      return RabbitNames.members(topic, group);
    }

    /**
     * Whether each lane has one consumer at a time, which sees all its numbers. A named queue has
     * unknown bindings, and no count of members.
     */
    boolean exclusive() {
      return named.isEmpty() && queues.stream().allMatch(QueueKind::single);
    }
  }

  private ConsumeChannel(
      ConsumeTarget target,
      Collection<Integer> lanes,
      Channel channel,
      Signal signal,
      PrefetchLimit limit) {
    this.target = target;
    this.lanes = lanes;
    this.channel = channel;
    this.signal = signal;
    this.limit = limit;
    this.server = server(channel.getConnection());
  }

  /** The version of the broker; 0.0.0 if it names none. */
  static Version server(Connection connection) {
    Object version = connection.getServerProperties().get("version");
    return Version.parse(String.valueOf(version)).orElse(new Version(0, 0, 0));
  }

  /** Opens a channel and starts consuming; closes it if a queue refuses. */
  static ConsumeChannel open(
      Connection connection,
      ConsumeTarget target,
      Collection<Integer> lanes,
      Signal signal,
      PrefetchLimit limit)
      throws IOException {
    Channel channel = Channels.open(connection);
    ConsumeChannel opened = new ConsumeChannel(target, lanes, channel, signal, limit);
    channel.addShutdownListener(reason -> opened.end(RabbitVerdicts.describe(reason)));
    try {
      for (int lane : lanes) {
        opened.consume(lane);
      }
      return opened;
    } catch (IOException | RuntimeException e) {
      opened.end("consuming failed");
      Channels.abort(channel);
      throw e;
    }
  }

  private void consume(int lane) throws IOException {
    String queue = target.queue(lane);
    QueueKind kind = target.queues.get(lane);
    AMQP.Queue.DeclareOk before = channel.queueDeclarePassive(queue);
    first &= before.getConsumerCount() == 0;
    Source source =
        new Source(
            channel,
            queue,
            "bowline-" + name + "-" + lane,
            target.members(),
            (consumer, message) -> arrive(lane, message),
            consumer -> cancelled(lane));
    Replacement replacement = kind.replacement(server);
    if (replacement == Replacement.IF_ALONE && !(target.exclusive() && source.isAlone())) {
      replacement = Replacement.NEVER;
    }
    LaneConsumer started =
        new LaneConsumer(source, replacement, limit.lane(lane), kind.needsSorting());
    started.announce(before.getConsumerCount() == 0 ? before.getMessageCount() : 0);
    consumers.put(lane, started);
  }

  /**
   * Ends the channel after the broker has cancelled a consumer, whose queue delivers nothing more
   * although the channel stays open.
   */
  private void cancelled(int lane) {
    if (target.queues.get(lane).cancelsOnlyIfDeleted(server)) {
      deleted.add(lane);
    }
    end("queue " + target.queue(lane) + " cancelled its consumer");
  }

  private void arrive(int lane, Delivery message) {
    try {
      add(lane, message);
    } catch (RuntimeException | Error e) {
      end("receiving a message failed"); // at once, or later messages would overtake it
      throw e;
    }
  }

  private RabbitDelivery delivery(int lane, Delivery arrived) {
    Delivery message = DeadLetterRoute.withAllDeaths(arrived);
    String counter = target.queues.get(lane).counts() ? QueueKind.countHeader(server) : null;
    AMQP.BasicProperties properties = message.getProperties();
    String namedFor = target.named.isPresent() ? target.group : null;
    Content content =
        new Content(
            target.topic,
            lane,
            RabbitMessages.key(properties),
            RabbitMessages.headers(properties),
            message.getBody(),
            RabbitMessages.id(properties),
            new Letter(lane, message),
            () -> {
              RawMessage raw = RabbitMessages.raw(target.topic, namedFor, lane, message);
              return target.keepsRoutedIds ? RabbitMessages.withRoute(raw, message) : raw;
            });
    int returns = RabbitMessages.returns(properties, message.getEnvelope().isRedeliver(), counter);
    return new RabbitDelivery(name, message.getEnvelope().getDeliveryTag(), content, returns);
  }

  private final class Letter implements RabbitDelivery.DeadLetter {
    private final int lane;
    private final Delivery message;

    Letter(int lane, Delivery message) {
      this.lane = lane;
      this.message = message;
    }

    @Override
    public boolean hasRoute() {
      return target.deadLetters.hasRoute(target.queue(lane), target.queues.get(lane));
    }

    @Override
    public CompletableFuture<Void> send(RabbitDelivery delivery) {
      return target.deadLetters.send(
          message, target.queue(lane), target.queues.get(lane), () -> reject(delivery));
    }
  }

  /**
   * Rejects a delivery at most once, since a second rejection would close the channel. Called by
   * the thread of the dead letters.
   */
  private void reject(RabbitDelivery delivery) throws IOException {
    synchronized (rejected) {
      if (!delivery.isRejected()) {
        channel.basicReject(delivery.tag(), false);
        delivery.markRejected();
        rejected.add(delivery);
      }
    }
    channel.queueDeclarePassive(target.queue(delivery.lane())); // answered after the rejection
  }

  /**
   * A rejection gives its consumer credit, as an acknowledgement does. The caller holds the lock of
   * the rejections.
   */
  private void countRejected() {
    for (RabbitDelivery delivery : rejected) {
      tags.rejected(delivery.tag());
      acknowledged.add(delivery.lane());
      consumer(delivery.lane()).accepted(delivery);
      consumer(delivery.lane()).acknowledged(System.nanoTime());
    }
    rejected.clear();
  }

  private void add(int lane, Delivery message) {
    RabbitDelivery delivery = delivery(lane, message);
    PrefetchLimit.Lane share = limit.lane(lane);
    Runnable stop = null;
    lock.lock();
    try {
      if (end == null && (share.fits(delivery.size()) || !spill(delivery, message))) {
        arrived.add(delivery);
        stop = share.arrived(delivery.size());
      }
    } finally {
      lock.unlock();
    }
    if (stop != null) {
      stop.run(); // without the lock, since it may take that of another channel
    }
    signal.ring();
  }

  /**
   * Moves a message to a file, with the lock held. Otherwise it drops the content of a dead letter,
   * or lets the lane of another message be stopped.
   *
   * @return false if the message is to stay in memory
   */
  private boolean spill(RabbitDelivery delivery, Delivery message) {
    PrefetchLimit.Lane share = limit.lane(delivery.lane());
    boolean sorts = target.queues.get(delivery.lane()).needsSorting();
    Spilled place = limit.files().write(message);
    if (place != null) {
      spilled.put(delivery.tag(), place);
      arrived.add(delivery.spilled());
    } else if (!sorts || !share.hasLetters()) {
      share.stoppedBy(() -> end(OUT_OF_MEMORY));
      return false;
    } else if (share.fitsInAll(delivery.size())) {
      return false;
    } else {
      arrived.add(delivery.dropped());
    }
    share.observed(delivery.size());
    return true;
  }

  /** Passes what has arrived to the lanes. */
  private void distribute(long now) {
    List<RabbitDelivery> fresh;
    lock.lock();
    try {
      if (arrived.isEmpty()) {
        return;
      }
      fresh = arrived;
      arrived = new ArrayList<>();
    } finally {
      lock.unlock();
    }
    for (RabbitDelivery delivery : fresh) {
      tags.handedOut(delivery.tag());
      consumer(delivery.lane()).arrived(delivery, now);
    }
  }

  private LaneConsumer consumer(int lane) {
    return Objects.requireNonNull(consumers.get(lane));
  }

  /**
   * Adapts the prefetch of each lane, and acknowledges the accepted messages unless a change waits.
   *
   * @return false if the broker did not answer
   */
  boolean adapt(PollDemand demand) {
    boolean answered =
        forEachLane(
            (lane, consumer, now) -> {
              consumer.collect(now);
              consumer.adapt(lane, demand, now);
            });
    if (hasAccepted() && !isFilling() && (demand.settles() || areAcksDue(demand.since()))) {
      flushedAt = demand.since();
      flush();
    }
    return answered;
  }

  /** Whether accepted messages wait for their acknowledgement. */
  boolean hasAccepted() {
    return tags.hasAccepted();
  }

  private boolean areAcksDue(long now) {
    for (LaneConsumer consumer : consumers.values()) {
      if (consumer.window().needsCredit()) {
        return true;
      }
    }
    return now - flushedAt >= ACK_INTERVAL_NANOS;
  }

  /** Completes the redeliveries, and acknowledges nothing; false if the broker did not answer. */
  boolean collect() {
    return forEachLane((lane, consumer, now) -> consumer.collect(now));
  }

  private interface LaneStep {
    void take(int lane, LaneConsumer consumer, long now) throws IOException;
  }

  private boolean forEachLane(LaneStep step) {
    try {
      for (Map.Entry<Integer, LaneConsumer> lane : consumers.entrySet()) {
        long now = System.nanoTime();
        distribute(now);
        synchronized (rejected) {
          countRejected();
          step.take(lane.getKey(), lane.getValue(), now);
        }
      }
      return true;
    } catch (IOException | ShutdownSignalException e) {
      end("changing the prefetch failed: " + RabbitVerdicts.describe(e));
      return RabbitVerdicts.code(e).isPresent();
    }
  }

  /** Whether acknowledgements wait for a change of the prefetch. */
  boolean isFilling() {
    for (LaneConsumer consumer : consumers.values()) {
      if (consumer.isFilling()) {
        return true;
      }
    }
    return false;
  }

  /** Whether one of these lanes may receive more without another acknowledgement. */
  boolean expectsMore(IntPredicate lanes) {
    long now = System.nanoTime();
    return consumers.entrySet().stream()
        .anyMatch(lane -> lanes.test(lane.getKey()) && lane.getValue().expectsMore(now));
  }

  /** Whether a fixed prefetch could be much larger than when the channel was opened. */
  boolean isNarrow() {
    return consumers.values().stream().anyMatch(LaneConsumer::isNarrow);
  }

  /** The limit that keeps a lane from delivering more, if any. */
  Optional<String> limitReached(int lane) {
    distribute(System.nanoTime());
    return consumer(lane).limitReached();
  }

  /** Whether a lane needs a larger prefetch, which only a new channel can give it. */
  boolean isOutgrown() {
    for (LaneConsumer consumer : consumers.values()) {
      if (consumer.isOutgrown()) {
        return true;
      }
    }
    return false;
  }

  /** The lanes whose queues are known to have been deleted. */
  Set<Integer> deleted() {
    return deleted;
  }

  /** The unsettled messages, which the end of the channel returns to queues that count that. */
  List<Returned> returned() {
    distribute(System.nanoTime());
    List<Returned> all = new ArrayList<>();
    consumers.forEach(
        (lane, consumer) -> {
          QueueKind kind = target.queues.get(lane);
          if (consumer.window().unsettled() > 0 && kind.counts() && !deleted.contains(lane)) {
            all.add(new Returned(lane, consumer.window().unsettledByReturns(), kind.limit(server)));
          }
        });
    return all;
  }

  /** Whether an unsettled message was returned to its queue before. */
  boolean holdsRedeliveries() {
    return consumers.values().stream().anyMatch(lane -> lane.window().holdsRedeliveries());
  }

  /** The channel's unique, random name. */
  String name() {
    return name;
  }

  /** Whether there was no other consumer, so that this one is probably the active one. */
  boolean cameFirst() {
    return first;
  }

  /** Why the channel ended, or null if it is open. */
  @Nullable String ended() {
    lock.lock();
    try {
      return end;
    } finally {
      lock.unlock();
    }
  }

  /** Moves received messages of a lane to a list, until it has at most this size. */
  void take(int lane, int max, List<RabbitDelivery> taken) {
    distribute(System.nanoTime());
    LaneWindow window = consumer(lane).window();
    if (window.hasDropped() && limit.lane(lane).settlesLetters()) {
      if (window.collected() == 0) {
        end(OUT_OF_MEMORY); // returns all letters together, and so in their order
      }
      return;
    }
    long freed = 0;
    long read = 0;
    lock.lock();
    try {
      while (end == null && taken.size() < max && read < MOST_READ) {
        RabbitDelivery next = window.take();
        if (next == null) {
          break;
        }
        if (next.isSpilled()) {
          next = reload(next);
          read += next.size();
        } else {
          freed += next.size();
        }
        taken.add(next);
      }
      if (freed > 0) {
        limit.lane(lane).taken(freed);
      }
    } catch (IOException e) {
      end("reading a message from its temporary file failed: " + e);
    } finally {
      lock.unlock();
    }
  }

  private RabbitDelivery reload(RabbitDelivery placeholder) throws IOException {
    Spilled place = Objects.requireNonNull(spilled.remove(placeholder.tag()));
    try {
      return delivery(placeholder.lane(), limit.files().read(place));
    } finally {
      limit.files().release(place);
    }
  }

  /** Marks a delivery as accepted; false if it can no longer be acknowledged. */
  boolean accept(RabbitDelivery delivery) {
    synchronized (rejected) {
      if (delivery.isRejected()) {
        countRejected();
        return true;
      }
    }
    if (ended() != null || !tags.accept(delivery.tag())) {
      return false;
    }
    acknowledged.add(delivery.lane());
    consumer(delivery.lane()).accepted(delivery);
    return true;
  }

  /** Acknowledges all accepted messages. */
  private void flush() {
    if (ended() != null) {
      return;
    }
    try {
      tags.flush(channel::basicAck);
      long now = System.nanoTime();
      consumers.values().forEach(consumer -> consumer.acknowledged(now));
    } catch (IOException | AlreadyClosedException e) {
      end("acknowledging failed: " + RabbitVerdicts.describe(e));
    }
  }

  /**
   * Stops consuming in order: if a queue notices the end of the channel before the
   * acknowledgements, it delivers the messages to another member. Unsettled messages return to
   * their place in the queue.
   *
   * @return false if the broker did not answer
   */
  boolean leave(DeliveryLimits limits) {
    try {
      cancelFinished();
      flush();
      // The broker's channel holds back acknowledgements while 32 commands to a queue are
      // unanswered. The first barrier is answered after those, which releases the others; the
      // second one after them.
      for (int lane : acknowledged) {
        barrier(target.queue(lane));
        barrier(target.queue(lane));
      }
      ReturnCheck check = ReturnCheck.before(channel, target, returned());
      end("left");
      channel.close();
      limits.returned(returned(), check.missingAfterClose());
      return true;
    } catch (IOException | TimeoutException | RuntimeException e) {
      giveUp("leaving failed: " + RabbitVerdicts.describe(e));
      limits.returned(returned(), Map.of());
      return false;
    }
  }

  /**
   * If everything is finished, cancels the consumers that have no credit. Otherwise the last
   * acknowledgement would fetch messages only to return them, which counts as a delivery. They need
   * no barrier, which would fetch some too: their earlier acknowledgements have taken effect, and
   * one more is not held back.
   */
  private void cancelFinished() throws IOException {
    distribute(System.nanoTime());
    if (tags.areSettled()) {
      for (Map.Entry<Integer, LaneConsumer> lane : consumers.entrySet()) {
        if (lane.getValue().window().isFull()) {
          lane.getValue().cancel();
          acknowledged.remove(lane.getKey());
        }
      }
    }
  }

  /**
   * Waits until a quorum queue has received everything that was written before. Adding a consumer
   * is logged by the queue, as acknowledgements are, while a passive declaration overtakes them.
   * With a single active consumer, this one waits behind it, and disappears with the channel.
   */
  private void barrier(String queue) throws IOException {
    channel.basicConsume(queue, false, (consumer, message) -> {}, consumer -> {});
  }

  /**
   * Closes the channel without waiting for the broker. If only a consumer was cancelled, the
   * acknowledgements are still sent.
   */
  void giveUp(String why) {
    end(why);
    // The messages are freed now, since the client keeps this object until the broker has
    // answered the close, behind all that it has sent.
    distribute(System.nanoTime());
    consumers.values().forEach(consumer -> consumer.window().discard());
    try {
      if (channel.isOpen()) {
        tags.flush(channel::basicAck);
      }
    } catch (IOException | AlreadyClosedException e) {
      // Without these acknowledgements, accepted messages are redelivered, as after every lost
      // connection.
    }
    Channels.abortInBackground(channel);
  }

  private void end(String why) {
    lock.lock();
    try {
      if (end == null) {
        end = why;
        lanes.forEach(lane -> limit.lane(lane).ended());
        spilled.values().forEach(limit.files()::release);
        spilled.clear();
      }
    } finally {
      lock.unlock();
    }
    signal.ring();
  }
}
