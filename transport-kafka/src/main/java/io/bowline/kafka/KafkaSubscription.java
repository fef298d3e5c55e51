// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.kafka.KafkaVerdicts.Moment;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.OncePerMinute;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a consumer group. Accepting a message only marks it. Polls commit, for each lane, the
 * offset of the oldest message that was not accepted: each poll that returns nothing does, and
 * otherwise one in {@link SubscriptionSpec#commitInterval}. A released message is kept here, which
 * also holds back the commit. Confined to the polling thread.
 */
final class KafkaSubscription implements Subscription {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaSubscription.class);

  /** The pause after an exception from which the client may recover. */
  private static final long AFTER_TROUBLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The longest poll of the client, which does not return when lanes are assigned. */
  private static final long LONGEST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The same while a lane waits for its position. */
  private static final long WAITING_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The longest wait for a replaced client to leave the group. */
  private static final Duration LEAVING = Duration.ofSeconds(5);

  private final Supplier<Consumer<byte[], byte[]>> clients;
  private Consumer<byte[], byte[]> consumer;
  private final SubscriptionSpec spec;
  private final Duration patience;
  private final TopicWatch watch;

  /** The id of the topic whose offsets are committed. */
  private Uuid read;

  private final String who;
  private final HeldLanes lanes;
  private final FetchedRecords fetched = new FetchedRecords();
  private final HeldDeliveries released = new HeldDeliveries();
  private OffsetCommits commits;
  private final StartPositions positions;
  private final Rebalances rebalances;
  private PausedLanes paused;
  private final Compaction compaction;
  private final OncePerMinute warnings = new OncePerMinute();
  private @Nullable TransportException failure;
  private boolean closed;

  /**
   * Opens a client.
   *
   * @param clients opens a client; another one is needed for a topic that was created again
   * @param patience the longest wait for an answer of the broker
   * @param watch of the topic; closed with this
   */
  KafkaSubscription(
      Supplier<Consumer<byte[], byte[]>> clients,
      SubscriptionSpec spec,
      LaneListener listener,
      Duration patience,
      TopicWatch watch,
      Function<Set<Integer>, Map<Integer, LaneLookup>> lookups,
      Compaction compaction) {
    this.clients = clients;
    this.compaction = compaction;
    this.spec = spec;
    this.patience = patience;
    this.watch = watch;
    this.read = watch.id();
    who = "topic " + spec.topic() + " group " + spec.group();
    lanes = new HeldLanes(spec.topic(), spec.maxSpan());
    lanes.note(watch.commit(read));
    positions = new StartPositions(lookups, watch, who);
    rebalances = new Rebalances(this, listener, who);
    use(clients.get());
  }

  private void use(Consumer<byte[], byte[]> client) {
    consumer = client;
    commits = new OffsetCommits(client, lanes, who, spec.commitInterval());
    paused = new PausedLanes(client, lanes, positions::waits);
  }

  /**
   * Joins the group, with the next poll.
   *
   * @throws TransportException REFUSED if the group may not be read
   */
  void start() {
    try {
      positions.checkAccess();
    } catch (RuntimeException e) {
      throw KafkaVerdicts.exception(Moment.POLLED, "Subscribing to " + who, e);
    }
    join();
  }

  private void join() {
    consumer.subscribe(List.of(spec.topic()), rebalances);
    compaction.begin(System.nanoTime());
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    if (failure != null) {
      throw failure;
    }
    if (closed) {
      throw new IllegalStateException("The subscription to " + who + " is closed");
    }
    List<Delivery> found = new ArrayList<>();
    if (rebalances.running()) {
      return found;
    }
    long now = System.nanoTime();
    long end = now + timeout.toNanos();
    if (max > 0 && !commits.areDue(now) && !Thread.currentThread().isInterrupted()) {
      gather(max, now, found);
    }
    while (found.isEmpty() && !Thread.currentThread().isInterrupted()) {
      settleWithBroker(commits::commit);
      gather(max, end, found);
      if (end - System.nanoTime() <= 0) {
        break;
      }
    }
    // For messages that were accepted before or during a rebalance.
    if (!Thread.currentThread().isInterrupted() && (found.isEmpty() || commits.areDue(now))) {
      settleWithBroker(commits::commit);
    }
    return found;
  }

  @Override
  public void onlyLooks() {
    lanes.commitNothing();
  }

  private void followTopic() {
    watch.checkIfDue();
    Uuid id = watch.id();
    if (id.equals(read)) {
      return;
    }
    if (!read.equals(Uuid.ZERO_UUID)) { // otherwise the brokers were upgraded, and return ids now
      replaceClient();
    }
    read = id;
    lanes.note(watch.commit(id));
  }

  /**
   * The topic was deleted and created again, so no offset means what it did. The client may have
   * taken a leader epoch of the old topic from a commit, and would ignore the new leaders for good.
   */
  private void replaceClient() {
    Consumer<byte[], byte[]> next = clients.get();
    LOG.info("{}: the topic was deleted and created again; joining the group again", who);
    Set<Integer> gone = held();
    drop(gone);
    lanes.forgetAll();
    rebalances.deleted(gone);
    try {
      closeClient(LEAVING);
    } catch (RuntimeException e) {
      LOG.debug("The replaced consumer of {} failed to close", who, e);
    }
    use(next);
    join();
  }

  private void gather(int max, long end, List<Delivery> found) {
    fetch(max, end);
    collect(max, found);
  }

  private void settleWithBroker(Runnable commit) {
    try {
      commit.run();
    } catch (RuntimeException e) {
      throw ended(e);
    }
  }

  /**
   * Polls the client, which also lets it take part in the group, and stores the fetched records.
   */
  private void fetch(int max, long end) {
    try {
      followTopic();
      positions.decide(System.nanoTime()).forEach(this::continueAt);
      long now = System.nanoTime();
      int ready = fetched.size() + released.due(now);
      long longest = positions.anyWaits() ? WAITING_POLL_NANOS : LONGEST_POLL_NANOS;
      long wait = Math.min(longest, Math.max(0, end - now));
      if (max > 0) {
        wait = ready > 0 ? 0 : Math.min(wait, released.untilNext(now).orElse(Long.MAX_VALUE));
      }
      paused.update(ready >= max || released.size() >= spec.maxUnsettled());
      store(consumer.poll(Duration.ofNanos(wait)));
    } catch (InterruptException e) {
      // The exception has set the interrupt flag, which ends the caller's loop.
      LOG.debug("A poll was interrupted: {}", who);
    } catch (OffsetOutOfRangeException e) {
      e.offsetOutOfRangePartitions().forEach(this::rejected);
    } catch (RuntimeException e) {
      trouble(e, end);
    }
  }

  private void store(ConsumerRecords<byte[], byte[]> records) {
    fetched.add(records);
    ReadPositions.after(records, consumer)
        .forEach(
            (partition, next) -> {
              int lane = partition.partition();
              if (!positions.waits(lane)) {
                fetched.continuesAt(lane, next);
                int count = records.records(partition).size();
                compaction.fetched(lane, count, next.offset(), System.nanoTime());
              }
            });
  }

  private void collect(int max, List<Delivery> found) {
    for (KafkaDelivery delivery : released.take(System.nanoTime(), max)) {
      found.add(lanes.handOutAgain(delivery));
    }
    while (found.size() < max) {
      ConsumerRecord<byte[], byte[]> record = fetched.take();
      if (record == null) {
        break;
      }
      KafkaDelivery delivery = lanes.handOut(record);
      if (delivery != null) {
        found.add(delivery);
      }
    }
    fetched.takeEnds().forEach(lanes::nothingBefore);
  }

  private void rejected(TopicPartition partition, long position) {
    if (held().contains(partition.partition())) { // a rebalance may have revoked it
      positions.rejected(partition.partition(), position, System.nanoTime());
      park(partition.partition());
    }
  }

  /**
   * Gives a waiting lane a position that is never read, since the lane is paused. Without one, the
   * client would fetch the commit itself.
   */
  private void park(int lane) {
    uninterrupted(() -> consumer.seek(lanes.partition(lane), 0));
  }

  /** A position that differs from the commit is committed, so a loss is not reported again. */
  private void continueAt(StartPositions.Start start) {
    int lane = start.lane();
    long offset = start.position().offset();
    uninterrupted(() -> consumer.seek(lanes.partition(lane), start.position()));
    compaction.startsAt(lane, offset);
    switch (start.kind()) {
      case COMMITTED -> lanes.startsAt(lane, offset, true);
      case FIRST -> lanes.startsAt(lane, offset, false);
      case AHEAD -> fetched.continuesAt(lane, start.position());
      case BACK -> startOver(lane, offset);
    }
    Loss loss = start.loss();
    if (loss != null) {
      rebalances.missed(loss);
    }
  }

  /** From now on, offsets of this lane belong to other messages. */
  private void startOver(int lane, long offset) {
    Set<Integer> one = Set.of(lane);
    lanes.forget(one);
    fetched.drop(one);
    released.drop(one);
    lanes.assign(one);
    lanes.startsAt(lane, offset, false);
    rebalances.startOver(lane);
  }

  /**
   * With {@code group.protocol=consumer}, seeking and pausing wait for the client's thread. If an
   * interrupt ended that, a lane would be read at a wrong position.
   */
  private static void uninterrupted(Runnable call) {
    boolean interrupted = false;
    try {
      while (true) {
        interrupted |= Thread.interrupted();
        try {
          call.run();
          return;
        } catch (InterruptException e) {
          LOG.debug("Positioning a lane was interrupted, and is repeated");
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void trouble(RuntimeException seen, long end) {
    if (KafkaVerdicts.endsSubscription(seen)) {
      throw ended(seen);
    }
    if (!(seen instanceof RetriableException) && warnings.allows(seen.getClass().getName())) {
      LOG.warn(
          "Reading {} failed; each poll retries. If this lasts, check the broker: {}",
          who,
          seen.toString());
    }
    LockSupport.parkNanos(Math.min(AFTER_TROUBLE_NANOS, Math.max(0, end - System.nanoTime())));
  }

  private TransportException ended(RuntimeException seen) {
    TransportException end = KafkaVerdicts.exception(Moment.POLLED, "Reading " + who, seen);
    failure = end;
    return end;
  }

  @Override
  public boolean accept(Delivery delivery) {
    KafkaDelivery ours = ours(delivery);
    return lanes.isOurs(ours) && ours.settle() && lanes.succeeded(ours);
  }

  @Override
  public boolean release(Delivery delivery, Duration delay) {
    KafkaDelivery ours = ours(delivery);
    if (!lanes.isOurs(ours) || !ours.settle()) {
      return false;
    }
    released.hold(ours, System.nanoTime() + Math.max(0, delay.toNanos()));
    return true;
  }

  private static KafkaDelivery ours(Delivery delivery) {
    if (delivery instanceof KafkaDelivery ours) {
      return ours;
    }
    throw new IllegalArgumentException("Not a delivery of Kafka: " + delivery);
  }

  /** These lanes were assigned. They are read once their positions are known. */
  void take(Set<Integer> fresh) {
    lanes.assign(fresh);
    long now = System.nanoTime();
    fresh.forEach(lane -> positions.assigned(lane, now));
    uninterrupted(() -> paused.fresh(fresh));
    fresh.forEach(this::park);
  }

  /** The assigned lanes. */
  Set<Integer> held() {
    return lanes.lanes();
  }

  /** Commits what was accepted, whether or not the thread was interrupted. */
  void commitLast(Duration atMost) {
    boolean interrupted = Thread.interrupted();
    try {
      commits.commit(atMost);
    } catch (RuntimeException e) {
      LOG.warn("The last commit of {} failed; messages will be redelivered: {}", who, e.toString());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  Duration patience() {
    return patience;
  }

  /** These lanes were revoked: drops everything that was fetched or is held of them. */
  void drop(Set<Integer> gone) {
    lanes.drop(gone);
    fetched.drop(gone);
    released.drop(gone);
    paused.gone(gone);
    positions.drop(gone);
  }

  @Override
  public boolean compacts() {
    return compaction.compacts();
  }

  @Override
  public boolean holdsLanesAlone() {
    return true;
  }

  @Override
  public Duration lateness() {
    return Duration.ofSeconds(1); // partitions are read by offset: nothing arrives late
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    watch.close();
    long end = System.nanoTime() + patience.toNanos();
    boolean interrupted = Thread.interrupted();
    try {
      commitLast(patience);
      Duration left = Duration.ofNanos(Math.max(0, end - System.nanoTime()));
      rebalances.closeBy(end);
      closeClient(left);
    } catch (RuntimeException e) {
      interrupted |= e instanceof InterruptException;
      LOG.warn("The consumer of {} failed to close: {}", who, e.toString());
    } finally {
      drop(lanes.lanes());
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The replacement of this method does not exist in clients before 4.1. */
  @SuppressWarnings("deprecation")
  private void closeClient(Duration atMost) {
    consumer.close(atMost);
  }
}
