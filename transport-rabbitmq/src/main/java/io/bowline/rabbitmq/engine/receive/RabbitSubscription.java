// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.OncePerMinute;
import io.bowline.rabbitmq.engine.connect.ConsumingConnections.Reservation;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.Signal;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.rabbitmq.engine.topology.GroupQueues;
import io.bowline.rabbitmq.engine.topology.QueueKind;
import io.bowline.transport.Delivery;
import io.bowline.transport.DryRunning;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a group. It consumes the queues of all lanes, and each queue has one active consumer:
 * a lane belongs to this member from its first delivery on. A member with more than its share
 * releases lanes, and waits for them behind the others.
 */
public final class RabbitSubscription
    implements Subscription, LanePausing, LossFacts, Prefetching, DryRunning {
  private static final Logger log = LoggerFactory.getLogger(RabbitSubscription.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /** The interval of checks while a lane waits for deliveries that are on their way. */
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(5);

  private static final long WIDEN_NANOS = Duration.ofMinutes(1).toNanos();

  private final Reservation reservation;
  private final SupervisedConnection consuming;
  private final GroupQueues.Membership membership;
  private final ConsumeTarget target;
  private final LaneListener listener;
  private final Signal signal = new Signal();
  private final MemoryBudget.Share memory;
  private final PrefetchLimit limit;
  private final LaneShares shares;
  private final LetterLimit letters;
  private final GroupMembers members;
  private final OncePerMinute warnings = new OncePerMinute();
  private final long clockStart = System.nanoTime();
  private final DeliveryLimits deliveryLimits;
  private final DeletedQueues deletedQueues;
  private final boolean exclusive;
  private final boolean filtered;
  private boolean idle;

  /**
   * The lanes whose unsettled messages leave handlers without work. While this is null, no demand
   * was reported, and a poll that finds nothing asks for more.
   */
  private @Nullable Set<Integer> starved;

  /** Matches the lanes that are being revoked; outside a revocation, all lanes. */
  private IntPredicate leaving = lane -> true;

  private long widenedAt;

  /** The lane that is asked first: the one after the last that delivered. */
  private int turn;

  private Duration lateness = USUAL_LATENESS;
  private DryRunCheck dryRun = DryRunCheck.PASSED;
  private boolean closed;

  public RabbitSubscription(
      Reservation reservation,
      GroupQueues.Membership membership,
      ConsumeTarget target,
      boolean filtered,
      SpillFiles files,
      MemoryBudget.Share readAhead,
      LaneListener listener) {
    this.reservation = reservation;
    this.consuming = reservation.connection();
    this.membership = membership;
    this.target = target;
    this.filtered = filtered;
    this.listener = listener;
    this.exclusive = target.exclusive();
    this.deliveryLimits = new DeliveryLimits(target, membership.facts(), listener);
    this.deletedQueues = new DeletedQueues(target, membership.earlierDeletion(), listener);
    this.memory =
        target.isOfReplay() ? new MemoryBudget().fixed(PrefetchLimit.MOST_BYTES) : readAhead;
    this.limit =
        new PrefetchLimit(
            target.usualPrefetch(), target.mostPrefetch(), target.lanes(), memory, files);
    this.letters = new LetterLimit(target.lanes(), files);
    if (target.isOfReplay()) {
      limit.widen(letters);
    }
    this.shares = new LaneShares(target, consuming, signal, limit, deliveryLimits);
    shares.spread(reservation.forLanes());
    this.members = new GroupMembers(target.members(), consuming, signal);
  }

  /**
   * Starts consuming on an open connection. Where a dry run would be refused, that is left to the
   * first poll: {@link #beginDryRun} may follow, and a prefetched message counts as delivered.
   */
  public void open(Connection connection) {
    lateness = USUAL_LATENESS.plusSeconds(2L * connection.getHeartbeat());
    dryRun = DryRunCheck.of(target, ConsumeChannel.server(connection), membership.facts());
    if (!dryRun.refuses()) {
      consumeFirst(connection);
    }
    memory.count(limit::waitingBytes);
  }

  private void consumeFirst(Connection connection) {
    try {
      openAll(connection);
      log.debug("Consuming {} for {}", target.topic(), target.group());
    } catch (IOException | ShutdownSignalException e) {
      shares.all().forEach(share -> share.drop("never opened"));
      members.leave();
      throw RabbitVerdicts.asking("consume the queues of group " + target.group(), e);
    }
  }

  @Override
  public void beginDryRun() {
    dryRun.enforce();
    letters.beginLook();
  }

  /** The last member stays: none would take over, and a policy may delete unused queues. */
  @Override
  public boolean mayStayAway() {
    Connection connection = consuming.awaitOpen(Duration.ZERO).orElse(null);
    return connection != null
        && target.queues().stream().allMatch(QueueKind::outlastsConsumers)
        && GroupMembers.areSeveral(connection, exclusive ? target.members() : target.queue(0));
  }

  private void openAll(Connection connection) throws IOException {
    if (exclusive) {
      members.join(connection);
    }
    if (members.failure() == null) {
      shares.open(connection);
    }
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    return poll(max, lane -> Integer.MAX_VALUE, timeout, true);
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    return poll(max, room, timeout, max == 0);
  }

  private List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout, boolean settles) {
    if (closed) {
      throw new IllegalStateException(
          "The subscription of " + target.group() + " to " + target.topic() + " is closed");
    }
    long end = now() + Math.max(0, timeout.toNanos());
    limit.resize();
    releaseExcessLanes();
    deliveryLimits.report();
    deletedQueues.reportEarlier();
    List<Delivery> polled = new ArrayList<>();
    Set<Integer> reported = starved;
    starved = reported == null ? null : Set.of();
    IntPredicate wanted = reported == null ? lane -> max > 0 : reported::contains;
    long heard;
    boolean filling;
    do {
      heard = signal.rings();
      reopen();
      shares.adapt(new PollDemand(idle, wanted, room, settles, System.nanoTime()));
      collect(max, room, polled);
      // An empty poll promises that no acknowledgement waits.
      filling = polled.isEmpty() && shares.anyChannel(ConsumeChannel::isFilling);
    } while (polled.isEmpty()
        && (filling || now() < end)
        && signal.await(heard, filling ? SHORT_INTERVAL.toNanos() : untilNext(end)));
    return polled;
  }

  /**
   * A waiting poll checks at intervals, since neither a reopened connection nor the end of
   * redeliveries sends a signal.
   */
  private long untilNext(long end) {
    boolean acksWait = shares.anyChannel(ConsumeChannel::hasAccepted);
    return Math.min(end - now(), (acksWait ? SHORT_INTERVAL : CHECK_INTERVAL).toNanos());
  }

  @Override
  public int laneCount() {
    return target.lanes();
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    ConsumeChannel channel = shares.of(lane).channel();
    return channel == null ? Optional.empty() : channel.limitReached(lane);
  }

  @Override
  public Optional<String> readFailure() {
    if (!consuming.isOpen()) {
      return Optional.of(
          "no lane can be consumed"
              + consuming.trouble().text()
              + "; check that RabbitMQ runs, can be reached and accepts the login");
    }
    String refused = shares.areWaiting() ? members.failure() : null;
    return Optional.ofNullable(refused)
        .map(seen -> "the queues of the group cannot be consumed: " + seen)
        .or(shares::failure)
        .map(
            seen ->
                seen + "; check that they exist and have a leader (rabbitmq-queues quorum_status)");
  }

  @Override
  public void reportDemand(boolean idle, Set<Integer> starved) {
    this.idle = idle;
    this.starved = starved;
  }

  /** Sends no acknowledgement, so the broker sends no more than the prefetch. */
  @Override
  public List<Delivery> takePrefetched(int max) {
    List<Delivery> polled = new ArrayList<>();
    long heard;
    do {
      heard = signal.rings();
      dropEnded();
      if (!shares.allChannels(ConsumeChannel::collect)) {
        return polled;
      }
      collect(max, lane -> leaving.test(lane) ? max : 0, polled);
    } while (polled.isEmpty()
        && max > 0
        && shares.anyChannel(channel -> channel.expectsMore(leaving))
        && signal.await(heard, SHORT_INTERVAL.toNanos()));
    return polled;
  }

  /** Fills an empty list from the lanes in turn. */
  private void collect(int max, IntUnaryOperator room, List<Delivery> polled) {
    Set<Integer> ours = new TreeSet<>();
    List<RabbitDelivery> fresh = new ArrayList<>();
    int first = turn;
    for (int i = 0; i < target.lanes() && polled.size() < max; i++) {
      int lane = (first + i) % target.lanes();
      int wanted = Math.min(max - polled.size(), room.applyAsInt(lane));
      ConsumeChannel channel = shares.of(lane).channel();
      if (wanted <= 0 || channel == null) {
        continue;
      }
      fresh.clear();
      channel.take(lane, wanted, fresh);
      if (fresh.isEmpty()) {
        continue;
      }
      polled.addAll(fresh);
      turn = (lane + 1) % target.lanes();
      if (shares.of(lane).assign(lane)) {
        ours.add(lane);
      }
    }
    if (!ours.isEmpty()) {
      listener.assigned(ours);
    }
  }

  /** Reopens ended channels, if that is possible now; others continue meanwhile. */
  private void reopen() {
    dropEnded();
    if (!isWaiting()) {
      return;
    }
    Optional<Connection> connection = consuming.awaitOpen(Duration.ZERO);
    if (connection.isEmpty()) {
      return;
    }
    if (hasTooManyChannels()) {
      dropEnded();
      leave(shares.all());
      shares.spread(reservation.forLanes());
    }
    try {
      openAll(connection.get());
      if (shares.failure().isEmpty()) {
        deletedQueues.consumedAgain();
      }
    } catch (IOException | ShutdownSignalException e) {
      renewQueues(e);
    }
  }

  private boolean isWaiting() {
    return shares.areWaiting() || (exclusive && members.isWaiting()) || hasTooManyChannels();
  }

  private boolean hasTooManyChannels() {
    return shares.all().size() > reservation.forLanes();
  }

  private void dropEnded() {
    Map<LaneShare, String> ended = shares.ended();
    Set<Integer> lost = new TreeSet<>();
    ended.keySet().forEach(share -> deletedQueues.found(share.deleted()));
    ended.forEach((share, why) -> lost.addAll(share.drop(why)));
    if (!ended.isEmpty() && warnings.allows("lost")) {
      log.warn(
          "Lost lanes of {} for {}, consuming them again: {}; unsettled messages will be"
              + " redelivered",
          target.topic(),
          target.group(),
          ended.values().iterator().next());
    }
    if (!lost.isEmpty()) {
      listener.lost(lost);
    }
  }

  /** Creates a deleted queue again: an operator may have deleted it with its messages. */
  private void renewQueues(Exception seen) {
    if (warnings.allows("consume")) {
      log.warn(
          "Cannot consume {} for {}, retrying: {}",
          target.topic(),
          target.group(),
          RabbitVerdicts.describe(seen));
    }
    int code = RabbitVerdicts.code(seen).orElse(0);
    if (code == AMQP.ACCESS_REFUSED) {
      throw RabbitVerdicts.asking("consume the queues of group " + target.group(), seen);
    }
    try {
      if (code == AMQP.NOT_FOUND) {
        deletedQueues.found(membership.missing().get());
        membership.renew().run();
      }
    } catch (TransportException e) {
      if (e.verdict() == Verdict.REFUSED) {
        throw e;
      }
    }
  }

  /** Releases lanes to other members if this one has more than its share. */
  private void releaseExcessLanes() {
    // One channel is never too many, so the members need not be counted then.
    leave(shares.tooMany(shares.all().size() > 1 ? members.update() : 0));
    // Channels whose prefetch is too small are closed, and reopened at once with a larger one.
    if (shares.anyChannel(ConsumeChannel::isOutgrown)) {
      leave(shares.where(ConsumeChannel::isOutgrown));
    }
    if (now() - widenedAt > WIDEN_NANOS) {
      widenedAt = now();
      leave(shares.where(ConsumeChannel::isNarrow));
    }
  }

  private void leave(List<LaneShare> released) {
    Set<Integer> lanes = new TreeSet<>();
    released.forEach(share -> lanes.addAll(share.assigned()));
    if (!lanes.isEmpty()) {
      leaving = lanes::contains;
      listener.revoking(lanes);
      leaving = lane -> true;
    }
    LaneShares.leave(released);
  }

  @Override
  public boolean accept(Delivery delivery) {
    RabbitDelivery ours = ours(delivery);
    ConsumeChannel channel = shares.of(delivery.lane()).channel();
    if (ours == null || channel == null || !channel.accept(ours)) {
      return false;
    }
    return ours.settle();
  }

  /** Whether this member could still accept a delivery. */
  public boolean isUnsettled(Delivery delivery) {
    return ours(delivery) != null;
  }

  /** The delivery, if it was received on an open channel and is not settled. */
  private @Nullable RabbitDelivery ours(Delivery delivery) {
    ConsumeChannel channel = shares.of(delivery.lane()).channel();
    return channel != null
            && delivery instanceof RabbitDelivery ours
            && ours.cameBy(channel.name())
            && !ours.isSettled()
        ? ours
        : null;
  }

  @Override
  public boolean isFiltered() {
    return filtered;
  }

  @Override
  public boolean holdsLanesAlone() {
    return exclusive;
  }

  /**
   * How long the server needs to notice a lost connection and redeliver its messages: two
   * heartbeats.
   */
  @Override
  public Duration maxLateness() {
    return lateness;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      dropEnded();
      leave(shares.all());
      members.leave(); // last, so that a member that counts only itself has the queues to itself
    } finally {
      memory.close();
      reservation.release();
    }
    deliveryLimits.reportAll();
    if (letters.settles()) {
      deletedQueues.forgetEarlier();
    }
    log.debug("Stopped consuming {} for {}", target.topic(), target.group());
  }

  /**
   * Nanoseconds since the start of this subscription: small numbers, so that sums do not overflow.
   */
  private long now() {
    return System.nanoTime() - clockStart;
  }
}
