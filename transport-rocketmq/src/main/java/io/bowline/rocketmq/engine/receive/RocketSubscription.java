// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.message.StampCodec;
import io.bowline.message.Watermark;
import io.bowline.rocketmq.engine.broker.QueueLosses;
import io.bowline.rocketmq.engine.group.GroupNews;
import io.bowline.rocketmq.engine.group.RocketMember;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import io.bowline.rocketmq.engine.message.RocketMessages;
import io.bowline.rocketmq.engine.receive.UnsettledMessages.Held;
import io.bowline.rocketmq.engine.receive.UnsettledMessages.State;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Loss;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a group. Received messages stay here until they are acknowledged, and their leases
 * keep them invisible to other members. It holds all lanes, because the broker distributes messages
 * instead of lanes.
 */
public final class RocketSubscription implements Subscription, LanePausing, LossFacts {
  private static final Logger log = LoggerFactory.getLogger(RocketSubscription.class);
  private static final int REMEMBERED_LOSSES = 256;
  private static final String HELD_RETRIES =
      "its RocketMQ retry topic delivers nothing more until its batch is settled";

  private final RocketMember member;
  private final Receivers receivers;
  private final Intake intake;
  private final GroupNews news;
  private final LaneListener lanes;
  private final RocketMessages messages;
  private final UnsettledMessages heldMessages = new UnsettledMessages();
  private final InvisibleLeases<Held> leases;
  private final Settlements settlements;
  private boolean assigned;

  /** The held messages that are not accepted. */
  private int unsettled;

  /** The messages taken from the receivers since their permits were last set. */
  private int takenIn;

  /**
   * Whether all messages so far were delivered in order; RocketMQ does not report it for a group.
   */
  private boolean ordered = true;

  /**
   * Whether a message of a retry topic was handed out. Such a message is delivered outside the
   * order of its lane.
   */
  private boolean retried;

  /**
   * Whether a numbered message came from a NORMAL topic, where a lane is spread over all queues.
   */
  private boolean scattered;

  /** The latest reported losses: the watch and each redelivery can show the same one. */
  private final Deque<Loss> reported = new ArrayDeque<>();

  private boolean closed;

  public RocketSubscription(
      RocketMember member,
      Receivers receivers,
      Intake intake,
      GroupNews news,
      RocketMessages messages,
      LaneListener lanes) {
    this.member = member;
    this.receivers = receivers;
    this.intake = intake;
    this.news = news;
    this.messages = messages;
    this.lanes = lanes;
    leases = new InvisibleLeases<>(member.invisible());
    settlements = new Settlements(member, heldMessages, leases);
  }

  public void start() {
    allowMore(0);
    intake.memory().count(heldMessages.waiting()::bytes);
    log.info("Reading {} with {}", member.who(), member.invisible());
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    return poll(max, lane -> Integer.MAX_VALUE, timeout);
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    assignLanes();
    long end = System.nanoTime() + timeout.toNanos();
    tend();
    List<Delivery> deliveries = handedOut(max, room);
    while (max > 0 && deliveries.isEmpty() && awaitSomething(room, end)) {
      tend();
      deliveries = handedOut(max, room);
    }
    if (deliveries.isEmpty()) {
      settlements.flush();
    } else {
      settlements.flushIfMany();
    }
    failIfBroken(deliveries);
    return deliveries;
  }

  private void assignLanes() {
    if (!assigned) {
      assigned = true;
      Set<Integer> all =
          IntStream.range(0, member.topic().lanes()).boxed().collect(Collectors.toSet());
      lanes.assigned(all);
    }
  }

  private void failIfBroken(List<Delivery> deliveries) {
    TransportException broken = receivers.broken();
    if (broken != null && deliveries.isEmpty()) {
      throw broken;
    }
  }

  /** Waits until a message arrives, or a renewal is due; false if the time is over. */
  private boolean awaitSomething(IntUnaryOperator room, long end) {
    long now = System.nanoTime();
    long left = end - now;
    if (left <= 0 || receivers.broken() != null || Thread.currentThread().isInterrupted()) {
      return false;
    }
    long ready = news.retries().hasNext(room) ? 0 : Long.MAX_VALUE;
    if (heldMessages.waiting().size() > 0) {
      ready = Math.min(ready, UndeliveredMessages.STALLED_AFTER.toNanos());
    }
    long due = Math.min(ready, leases.untilDue(now));
    try {
      long wait = Math.max(1, Math.min(left, Math.min(due, settlements.untilAgain(now))));
      Receivers.Batch batch = receivers.next(wait);
      if (batch != null) {
        takeIn(batch);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Handles answers, received messages, lost leases, renewals, and acknowledgements that failed
   * before.
   */
  private void tend() {
    reportLosses();
    uncount(settlements.answers());
    for (Receivers.Batch batch = receivers.next(); batch != null; batch = receivers.next()) {
      takeIn(batch);
    }
    long now = System.nanoTime();
    for (Held lost : leases.lost(now)) {
      member.warn(
          "lost",
          "{} at {} will be redelivered: its lease of {} expired without a renewal",
          member.who(),
          lost.place,
          member.invisible());
      forget(heldMessages.lose(lost));
    }
    settlements.renew(now);
    settlements.again(now);
    settlements.send();
  }

  private void reportLosses() {
    for (Loss loss = news.nextLoss(); loss != null; loss = news.nextLoss()) {
      report(loss);
    }
  }

  private void report(Loss loss) {
    if (!reported.contains(loss)) {
      if (reported.size() == REMEMBERED_LOSSES) {
        reported.removeFirst();
      }
      reported.add(loss);
      lanes.missed(loss);
    }
  }

  private void takeIn(Receivers.Batch batch) {
    List<Held> accepted = new ArrayList<>();
    Set<String> queues = new HashSet<>();
    takenIn += batch.views().size();
    for (MessageView view : batch.views()) {
      MessagePosition.Popped popped = MessagePosition.of(view);
      if (ordered && !popped.ordered()) {
        ordered = false;
        member.correctGroup();
      }
      if (queues.add(popped.place().queue())) {
        checkSkipped(popped);
      }
      checkAcknowledged(popped.place(), batch.receivedAt());
      RocketDelivery read =
          messages.read(view, popped.place(), view.getDeliveryAttempt(), member.topic());
      if (view.getMessageGroup().isEmpty()) {
        read = ungrouped(read, popped);
      }
      UnsettledMessages.Arrival arrival =
          heldMessages.arrived(popped, view, read, batch.receivedAt());
      Held held = heldMessages.at(popped.place());
      if (held == null) {
        throw new IllegalStateException("Not held after its arrival: " + popped.place());
      }
      leases.granted(held, batch.receivedAt());
      if (arrival != UnsettledMessages.Arrival.KNOWN) {
        unsettled++;
      }
      if (held.state == State.ACCEPTED) {
        accepted.add(held);
      }
    }
    forget(heldMessages.leftOut());
    uncount(accepted);
    accepted.forEach(settlements::accepted);
  }

  /**
   * Decides the order of a message without a message group. A classic producer orders such messages
   * by selecting their queue. Those of Bowline are from a NORMAL topic, and their queue is
   * arbitrary.
   */
  private RocketDelivery ungrouped(RocketDelivery read, MessagePosition.Popped popped) {
    boolean ours =
        read.headers().containsKey(StampCodec.HEADER)
            || read.headers().containsKey(Watermark.HEADER);
    scattered |= ours;
    return !ours && read.key() == null && popped.ordered() ? read.inQueueOrder() : read;
  }

  /**
   * Reports a loss if the first message of a queue's batch is not at the group's position, unless a
   * filter may have left out the others.
   */
  private void checkSkipped(MessagePosition.Popped first) {
    MessagePosition place = first.place();
    if (first.from() < place.offset() && !member.filtered()) {
      report(QueueLosses.retention(member.topic(), place.queue(), first.from(), place.offset()));
    }
  }

  /** Decides about a message that is redelivered although it was acknowledged, and logs it. */
  private void checkAcknowledged(MessagePosition place, long receivedAt) {
    if (heldMessages.forgetIfReset(place, receivedAt, receivers.failedAt())) {
      member.warn(
          "reset",
          "The position of {} was reset: {} and others are processed again",
          member.who(),
          place);
    } else if (heldMessages.isConfirmed(place)) {
      member.warn(
          "again",
          "{} of {} was redelivered after its acknowledgement, and is skipped, as after a crash"
              + " of the broker. If the group's position was reset, restart this consumer to"
              + " process such messages again",
          place,
          member.who());
    }
  }

  private List<Delivery> handedOut(int max, IntUnaryOperator room) {
    long now = System.nanoTime();
    List<Delivery> deliveries = news.retries().next(max, room);
    if (deliveries.isEmpty()) {
      heldMessages.next(max, room, now).forEach(held -> deliveries.add(held.delivery));
    } else {
      retried = true;
    }
    allowMore(max == 0 ? 0 : toReadPast(room, now));
    return deliveries;
  }

  /** The messages of stalled lanes, if another lane could take what lies behind them. */
  private int toReadPast(IntUnaryOperator room, long now) {
    int stalled = heldMessages.waiting().stalled(room, now);
    return stalled > 0 && IntStream.range(0, laneCount()).map(room).anyMatch(free -> free > 0)
        ? stalled
        : 0;
  }

  private void allowMore(int stalled) {
    receivers.allow(intake.allowed(unsettled, heldMessages.waiting(), stalled), takenIn);
    takenIn = 0;
  }

  @Override
  public int laneCount() {
    return member.topic().lanes();
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    return intake
        .limitReached(unsettled, heldMessages.waiting())
        .or(() -> heldMessages.queueHeldBy(lane).map(RocketSubscription::heldQueue))
        .or(() -> news.retries().waitsFor(lane) ? Optional.of(HELD_RETRIES) : Optional.empty());
  }

  private static String heldQueue(String queue) {
    return "its RocketMQ queue "
        + queue
        + " delivers nothing more, also of its other lanes, until its batch is settled";
  }

  @Override
  public Optional<String> readFailure() {
    return receivers.failure();
  }

  @Override
  public boolean accept(Delivery delivery) {
    Held held = stillOurs(delivery);
    if (held == null) {
      return news.retries().accept(delivery);
    }
    heldMessages.accept(held);
    uncount(List.of(held));
    if (heldMessages.behindLost(held)) {
      heldMessages.end(held);
      leases.ended(held);
    } else {
      settlements.accepted(held);
    }
    return true;
  }

  /** Whether this member could still accept a delivery. */
  public boolean isUnsettled(Delivery delivery) {
    return stillOurs(delivery) != null || news.retries().isOut(delivery);
  }

  /** The held message of a delivery; null, and dropped, if it is settled or lost. */
  private @Nullable Held stillOurs(Delivery delivery) {
    Held held = delivery instanceof RocketDelivery ours ? heldMessages.out(ours) : null;
    if (held == null || closed) {
      return null;
    }
    if (leases.valid(held, System.nanoTime())) {
      return held;
    }
    forget(heldMessages.lose(held));
    heldMessages.end(held);
    forget(List.of(held));
    return null;
  }

  private void forget(List<Held> ended) {
    ended.forEach(leases::ended);
    uncount(ended);
  }

  private void uncount(List<Held> settled) {
    for (Held each : settled) {
      if (each.counted) {
        each.counted = false;
        unsettled--;
      }
    }
  }

  @Override
  public boolean holdsLanesAlone() {
    // The broker distributes messages, one batch of a queue at a time, instead of lanes.
    return false;
  }

  /**
   * In an ordered group, a queue delivers nothing more until its batch is settled, or its lease has
   * expired.
   */
  @Override
  public boolean deliversInTurns() {
    return ordered && !retried && !scattered;
  }

  /**
   * How long after a crash the messages of a member are redelivered: when their leases have
   * expired.
   */
  @Override
  public Duration maxLateness() {
    return USUAL_LATENESS.plus(member.invisible());
  }

  @Override
  public boolean isFiltered() {
    return member.filtered();
  }

  @Override
  public boolean deliversAfterSettling() {
    return true; // in an ordered group, a queue has only one batch in flight
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    intake.memory().close();
    receivers.stop();
    boolean interrupted = Thread.interrupted();
    try {
      news.close(member.closeWithin());
      if (!receivers.ended(member.closeWithin())) {
        log.warn("{}: a receive did not end in {}", member.who(), member.closeWithin());
      }
    } catch (InterruptedException e) {
      interrupted = true;
    }
    try {
      for (Receivers.Batch batch = receivers.next(); batch != null; batch = receivers.next()) {
        takeIn(batch);
      }
      reportLosses();
      int handedBack = settlements.handBack();
      log.info("Left {}, returned {} messages", member.who(), handedBack);
    } finally {
      member.consumer().close(); // else heartbeats keep the member in the group
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
