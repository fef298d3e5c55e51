// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.kafka.KafkaVerdicts.Moment;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.OncePerMinute;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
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

  private final Consumer<byte[], byte[]> consumer;
  private final SubscriptionSpec spec;
  private final Duration patience;
  private final TopicWatch watch;

  /** The id of the topic whose offsets are committed. */
  private Uuid read;

  private final String who;
  private final HeldLanes lanes;
  private final FetchedRecords fetched = new FetchedRecords();
  private final HeldDeliveries released = new HeldDeliveries();
  private final OffsetCommits commits;
  private final StartPositions positions;
  private final Rebalances rebalances;
  private final PausedLanes paused;
  private final OncePerMinute warnings = new OncePerMinute();
  private @Nullable TransportException failure;
  private boolean closed;

  /**
   * Reads with this consumer.
   *
   * @param patience the longest wait for an answer of the broker
   * @param watch of the topic; closed with this
   */
  KafkaSubscription(
      Consumer<byte[], byte[]> consumer,
      SubscriptionSpec spec,
      LaneListener listener,
      Duration patience,
      TopicWatch watch) {
    this.consumer = consumer;
    this.spec = spec;
    this.patience = patience;
    this.watch = watch;
    this.read = watch.id();
    who = "topic " + spec.topic() + " group " + spec.group();
    lanes = new HeldLanes(spec.topic(), spec.maxSpan());
    lanes.note(watch.commit(read));
    commits = new OffsetCommits(consumer, lanes, who, spec.commitInterval());
    positions = new StartPositions(consumer, who, patience);
    paused = new PausedLanes(consumer, lanes);
    rebalances = new Rebalances(this, listener, who);
  }

  /**
   * Joins the group, with the next poll.
   *
   * @throws TransportException REFUSED if the group may not be read
   */
  void start() {
    consumer.subscribe(List.of(spec.topic()), rebalances);
    try {
      // The result is not needed, but this fails early if the group may not be read.
      consumer.committed(Set.of(lanes.partition(0)), patience);
    } catch (RuntimeException e) {
      if (KafkaVerdicts.endsSubscription(e)) {
        throw KafkaVerdicts.exception(Moment.POLLED, "Subscribing to " + who, e);
      }
      LOG.debug("The committed offsets of {} are not known yet", who, e);
    }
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
    watch.checkIfDue();
    if (!watch.id().equals(read)) {
      readAnother();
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

  /** The topic was deleted and created again: no offset means what it did. */
  private void readAnother() {
    boolean known = !read.equals(Uuid.ZERO_UUID);
    read = watch.id();
    lanes.note(watch.commit(read));
    if (!known) {
      return; // the brokers were upgraded, and return ids now
    }
    LOG.warn(
        "{}: the topic was deleted and created again. Reading starts at its oldest message", who);
    if (!consumer.assignment().isEmpty()) { // the client treats an empty list as all partitions
      consumer.seekToBeginning(consumer.assignment());
    }
    rebalances.startOver(lanes.lanes());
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
    long now = System.nanoTime();
    int ready = fetched.size() + released.due(now);
    boolean wanted = ready < max && released.size() < spec.maxUnsettled();
    long wait = Math.max(0, end - now);
    if (max > 0) {
      wait = ready > 0 ? 0 : Math.min(wait, released.untilNext(now).orElse(Long.MAX_VALUE));
    }
    try {
      paused.update(!wanted);
      ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofNanos(wait));
      fetched.add(records);
      fetched.continuesAt(ReadPositions.after(records, consumer));
    } catch (InterruptException e) {
      // The exception has set the interrupt flag, which ends the caller's loop.
      LOG.debug("A poll was interrupted: {}", who);
    } catch (InvalidOffsetException e) {
      recover(e);
    } catch (RuntimeException e) {
      trouble(e, end);
    }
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

  private void recover(InvalidOffsetException complaint) {
    try {
      rebalances.startOver(positions.recover(complaint));
    } catch (InterruptException e) {
      LOG.debug("Looking for a start position was interrupted: {}", who);
    } catch (RuntimeException e) {
      trouble(e, System.nanoTime() + AFTER_TROUBLE_NANOS);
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

  /** Ignores commits that were made for a deleted topic of the same name. */
  void skipCommitsOfAnother(Set<Integer> fresh) {
    positions.skipCommitsOfAnother(fresh.stream().map(lanes::partition).toList(), watch);
  }

  /** These lanes were assigned. */
  void take(Set<Integer> fresh) {
    lanes.assign(fresh);
    paused.fresh(fresh);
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
  }

  /** From now on, offsets of these lanes belong to other messages. */
  void forget(Set<Integer> gone) {
    lanes.forget(gone);
    drop(gone);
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
