// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a send starts, and when it is overdue. The caller passes the time in nanoseconds.
 * Thread-safe.
 *
 * <p>gRPC writes the headers of all requests first, and interleaves their bodies, so a burst on a
 * slow link gets no answer for long. Therefore the started bytes are limited, and the limit follows
 * the delay of the answers. A lane may always have one started send, so that a lane without answers
 * stops no other.
 *
 * <p>The timeout of a started send counts from the last answer to a send that started before it.
 * That of a waiting send counts from the last answer in its lane, or as that of the lane's oldest
 * started send.
 *
 * @param <T> the sends
 */
final class RocketSendPacer<T> {
  /** The lowest limit of bytes in flight, which also applies at first and after a pause. */
  static final int MIN_IN_FLIGHT_LIMIT_BYTES = 32 << 10;

  /** About what a request takes besides the body. */
  static final int REQUEST_OVERHEAD_BYTES = 1 << 10;

  /** After this time without sends the byte limit is reset, since the link may have changed. */
  private static final long IDLE_RESET_NANOS = 1_000_000_000;

  /** One send, from its hand-over to its end. */
  static final class SendTicket<T> {
    final T send;
    private final LaneState<T> lane;
    private final int bytes;
    private final long addedAtNanos;

    /** The time of the last known answer to a send that started before this one. */
    private long earlierSendAnsweredAtNanos;

    private long startedAtNanos;

    /** Counts the started sends from 1; 0 while this one waits. */
    private long startNumber;

    private boolean ended;

    private SendTicket(T send, LaneState<T> lane, int bytes, long now) {
      this.send = send;
      this.lane = lane;
      this.bytes = bytes;
      addedAtNanos = now;
    }
  }

  private record Destination(String topic, int lane) {}

  private static final class LaneState<T> {
    private final Set<SendTicket<T>> ticketsAwaitingCapacity = new LinkedHashSet<>();
    private int unfinishedSendCount;
    private int inFlightSendCount;
    private long lastProgressNanos;
    private boolean awaitingCapacity;
  }

  private final long timeoutNanos;
  private final Set<SendTicket<T>> waitingTickets = new LinkedHashSet<>();
  private final NavigableMap<Long, SendTicket<T>> ticketsByStartNumber = new TreeMap<>();

  /**
   * The pacing state of each lane. Idle lanes stay until the next call of {@link #findOverdue},
   * since most are used again by then.
   */
  private final Map<Destination, LaneState<T>> lanes = new HashMap<>();

  /**
   * The lanes with sends that wait only for the limit on bytes in flight. A listed lane may no
   * longer have such a send.
   */
  private final Deque<LaneState<T>> lanesAwaitingCapacity = new ArrayDeque<>();

  private int totalUnfinishedSends;
  private long lastStartNumber;
  private long inFlightBytes;
  private long inFlightLimitBytes = MIN_IN_FLIGHT_LIMIT_BYTES;
  private long lastAnswerNanos;

  RocketSendPacer(Duration confirmTimeout, long now) {
    this.timeoutNanos = confirmTimeout.toNanos();
    lastAnswerNanos = now;
  }

  /** Registers a send, which waits until {@link #tryStart} is called for it. */
  synchronized SendTicket<T> add(T send, String topic, int laneNumber, int bodyBytes, long now) {
    if (totalUnfinishedSends == 0 && now - lastAnswerNanos > IDLE_RESET_NANOS) {
      inFlightLimitBytes = MIN_IN_FLIGHT_LIMIT_BYTES;
    }
    LaneState<T> lane =
        lanes.computeIfAbsent(new Destination(topic, laneNumber), _ -> new LaneState<>());
    if (lane.unfinishedSendCount++ == 0) {
      lane.lastProgressNanos = now;
    }
    totalUnfinishedSends++;
    SendTicket<T> ticket = new SendTicket<>(send, lane, bodyBytes + REQUEST_OVERHEAD_BYTES, now);
    waitingTickets.add(ticket);
    return ticket;
  }

  /** Starts a send if it may; otherwise {@link #endAndStartNext} returns it later. */
  synchronized boolean tryStart(SendTicket<T> ticket, long now) {
    if (ticket.ended) {
      return false;
    }
    LaneState<T> lane = ticket.lane;
    if (lane.inFlightSendCount == 0 || inFlightBytes < inFlightLimitBytes) {
      markStarted(ticket, now);
      return true;
    }
    lane.ticketsAwaitingCapacity.add(ticket);
    if (!lane.awaitingCapacity) {
      lane.awaitingCapacity = true;
      lanesAwaitingCapacity.add(lane);
    }
    return false;
  }

  private void markStarted(SendTicket<T> ticket, long now) {
    waitingTickets.remove(ticket);
    ticket.startNumber = ++lastStartNumber;
    ticket.startedAtNanos = now;
    ticket.earlierSendAnsweredAtNanos = lastAnswerNanos;
    ticket.lane.inFlightSendCount++;
    inFlightBytes += ticket.bytes;
    ticketsByStartNumber.put(ticket.startNumber, ticket);
  }

  /**
   * Removes a send. Called once for each.
   *
   * @param answered whether a proxy answered it, with any result
   * @return the sends that start now
   */
  synchronized List<SendTicket<T>> endAndStartNext(
      SendTicket<T> ticket, boolean answered, long now) {
    LaneState<T> lane = ticket.lane;
    ticket.ended = true;
    lane.unfinishedSendCount--;
    if (--totalUnfinishedSends == 0) {
      notifyAll();
    }
    if (ticket.startNumber == 0) {
      waitingTickets.remove(ticket);
      lane.ticketsAwaitingCapacity.remove(ticket);
      return List.of();
    }
    if (answered) {
      lastAnswerNanos = laterOf(lastAnswerNanos, now);
      ticket.earlierSendAnsweredAtNanos = lastAnswerNanos;
      adaptInFlightLimit(ticket.bytes, now - ticket.startedAtNanos);
    }
    lane.lastProgressNanos = laterOf(lane.lastProgressNanos, ticket.earlierSendAnsweredAtNanos);
    removeStarted(ticket);
    return lanesAwaitingCapacity.isEmpty() ? List.of() : startSendsWithinLimit(lane, now);
  }

  /**
   * Doubles the limit on bytes in flight with each round of quick answers, and halves it with each
   * of slow ones.
   */
  private void adaptInFlightLimit(int bytes, long delayNanos) {
    if (delayNanos > timeoutNanos / 2) {
      inFlightLimitBytes = Math.max(MIN_IN_FLIGHT_LIMIT_BYTES, inFlightLimitBytes - bytes / 2);
    } else if (delayNanos < timeoutNanos / 4 && !lanesAwaitingCapacity.isEmpty()) {
      inFlightLimitBytes += bytes;
    }
  }

  private void removeStarted(SendTicket<T> ticket) {
    ticket.lane.inFlightSendCount--;
    inFlightBytes -= ticket.bytes;
    ticketsByStartNumber.remove(ticket.startNumber);
    var next = ticketsByStartNumber.higherEntry(ticket.startNumber);
    if (next != null) {
      passOnAnswerTime(ticket, next.getValue());
    }
  }

  private static void passOnAnswerTime(SendTicket<?> earlier, SendTicket<?> later) {
    later.earlierSendAnsweredAtNanos =
        laterOf(later.earlierSendAnsweredAtNanos, earlier.earlierSendAnsweredAtNanos);
  }

  private List<SendTicket<T>> startSendsWithinLimit(LaneState<T> freed, long now) {
    List<SendTicket<T>> starting = new ArrayList<>();
    if (freed.inFlightSendCount == 0) {
      startNext(freed, starting, now);
    }
    while (!lanesAwaitingCapacity.isEmpty()
        && (inFlightBytes < inFlightLimitBytes
            || lanesAwaitingCapacity.element().ticketsAwaitingCapacity.isEmpty())) {
      LaneState<T> lane = lanesAwaitingCapacity.remove();
      startNext(lane, starting, now);
      lane.awaitingCapacity = !lane.ticketsAwaitingCapacity.isEmpty();
      if (lane.awaitingCapacity) {
        lanesAwaitingCapacity.add(lane);
      }
    }
    return starting;
  }

  private void startNext(LaneState<T> lane, List<SendTicket<T>> starting, long now) {
    if (!lane.ticketsAwaitingCapacity.isEmpty()) {
      SendTicket<T> ticket = lane.ticketsAwaitingCapacity.iterator().next();
      lane.ticketsAwaitingCapacity.remove(ticket);
      markStarted(ticket, now);
      starting.add(ticket);
    }
  }

  /** The overdue sends; waiting ones first, so that the end of another does not start them. */
  synchronized List<SendTicket<T>> findOverdue(long now) {
    lanes.values().removeIf(lane -> lane.unfinishedSendCount == 0);
    List<SendTicket<T>> unanswered = new ArrayList<>();
    Set<LaneState<T>> seen = new HashSet<>();
    SendTicket<T> previous = null;
    for (SendTicket<T> each : ticketsByStartNumber.values()) {
      if (previous != null) {
        passOnAnswerTime(previous, each);
      }
      previous = each;
      if (seen.add(each.lane)) {
        each.lane.lastProgressNanos =
            laterOf(each.lane.lastProgressNanos, each.earlierSendAnsweredAtNanos);
      }
      if (now - laterOf(each.addedAtNanos, each.earlierSendAnsweredAtNanos) >= timeoutNanos) {
        unanswered.add(each);
      }
    }
    List<SendTicket<T>> overdue = new ArrayList<>();
    for (SendTicket<T> each : waitingTickets) {
      if (now - laterOf(each.addedAtNanos, each.lane.lastProgressNanos) >= timeoutNanos) {
        overdue.add(each);
      }
    }
    overdue.addAll(unanswered);
    return overdue;
  }

  /** All sends that have not ended, waiting ones first. */
  synchronized List<SendTicket<T>> unfinishedTickets() {
    List<SendTicket<T>> all = new ArrayList<>(waitingTickets);
    all.addAll(ticketsByStartNumber.values());
    return all;
  }

  /** Waits until all sends have ended, at most the timeout. */
  synchronized void awaitAllEnded() throws InterruptedException {
    long end = System.nanoTime() + timeoutNanos;
    for (long left = timeoutNanos;
        totalUnfinishedSends > 0 && left > 0;
        left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  private static long laterOf(long one, long other) {
    return one - other > 0 ? one : other;
  }
}
