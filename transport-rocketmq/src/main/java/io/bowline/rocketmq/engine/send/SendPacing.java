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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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
final class SendPacing<T> {
  /** The lowest limit of bytes in flight, which also applies at first and after a pause. */
  static final int FIRST_BYTES = 32 << 10;

  /** About what a request takes besides the body. */
  static final int REQUEST_BYTES = 1 << 10;

  /** After this time without sends the byte limit is reset, since the link may have changed. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  /** One send, from its hand-over to its end. */
  static final class Ticket<T> {
    final T send;
    private final Lane<T> lane;
    private final int bytes;
    private final long since;

    /** The time of the last known answer to a send that started before this one. */
    private long answerAheadAt;

    private long startedAt;
    private boolean started;
    private boolean ended;
    private @Nullable Ticket<T> earlier;
    private @Nullable Ticket<T> later;

    private Ticket(T send, Lane<T> lane, int bytes, long now) {
      this.send = send;
      this.lane = lane;
      this.bytes = bytes;
      since = now;
    }
  }

  /** Sends in the order in which they were added, linked by their own fields. */
  private static final class Chain<T> {
    private @Nullable Ticket<T> oldest;
    private @Nullable Ticket<T> newest;

    void add(Ticket<T> ticket) {
      ticket.earlier = newest;
      if (newest == null) {
        oldest = ticket;
      } else {
        newest.later = ticket;
      }
      newest = ticket;
    }

    void remove(Ticket<T> ticket) {
      Ticket<T> earlier = ticket.earlier;
      Ticket<T> later = ticket.later;
      if (earlier == null) {
        oldest = later;
      } else {
        earlier.later = later;
      }
      if (later == null) {
        newest = earlier;
      } else {
        later.earlier = earlier;
      }
      ticket.earlier = null;
      ticket.later = null;
    }

    List<Ticket<T>> toList() {
      List<Ticket<T>> all = new ArrayList<>();
      for (Ticket<T> each = oldest; each != null; each = each.later) {
        all.add(each);
      }
      return all;
    }
  }

  private record Destination(String topic, int lane) {}

  private static final class Lane<T> {
    private final Set<Ticket<T>> ready = new LinkedHashSet<>();
    private int open;
    private int started;
    private long progressAt;
    private boolean inTurns;
  }

  private final long timeout;
  private final Chain<T> waiting = new Chain<>();
  private final Chain<T> started = new Chain<>();

  /** Idle lanes stay until the next call of {@link #overdue}, since most are used again by then. */
  private final Map<Destination, Lane<T>> lanes = new HashMap<>();

  /** The lanes with sends that wait only for the limit; some may have none any more. */
  private final Deque<Lane<T>> turns = new ArrayDeque<>();

  private int open;
  private long startedBytes;
  private long limit = FIRST_BYTES;
  private long answeredAt;

  SendPacing(Duration timeout, long now) {
    this.timeout = timeout.toNanos();
    answeredAt = now;
  }

  /** Registers a send, which waits until {@link #ready} is called for it. */
  synchronized Ticket<T> add(T send, String topic, int number, int bodyBytes, long now) {
    if (open == 0 && now - answeredAt > PAUSE_NANOS) {
      limit = FIRST_BYTES;
    }
    Lane<T> lane = lanes.computeIfAbsent(new Destination(topic, number), to -> new Lane<>());
    if (lane.open++ == 0) {
      lane.progressAt = now;
    }
    open++;
    Ticket<T> ticket = new Ticket<>(send, lane, bodyBytes + REQUEST_BYTES, now);
    waiting.add(ticket);
    return ticket;
  }

  /** Starts a send if it may; otherwise {@link #ended} returns it later. */
  synchronized boolean ready(Ticket<T> ticket, long now) {
    if (ticket.ended) {
      return false;
    }
    Lane<T> lane = ticket.lane;
    if (lane.started == 0 || startedBytes < limit) {
      start(ticket, now);
      return true;
    }
    lane.ready.add(ticket);
    if (!lane.inTurns) {
      lane.inTurns = true;
      turns.add(lane);
    }
    return false;
  }

  private void start(Ticket<T> ticket, long now) {
    waiting.remove(ticket);
    ticket.started = true;
    ticket.startedAt = now;
    ticket.answerAheadAt = answeredAt;
    ticket.lane.started++;
    startedBytes += ticket.bytes;
    started.add(ticket);
  }

  /**
   * Removes a send. Called once for each.
   *
   * @param answered whether a proxy answered it, with any result
   * @return the sends that start now
   */
  synchronized List<Ticket<T>> ended(Ticket<T> ticket, boolean answered, long now) {
    Lane<T> lane = ticket.lane;
    ticket.ended = true;
    lane.open--;
    if (--open == 0) {
      notifyAll();
    }
    if (!ticket.started) {
      waiting.remove(ticket);
      lane.ready.remove(ticket);
      return List.of();
    }
    if (answered) {
      answeredAt = latest(answeredAt, now);
      ticket.answerAheadAt = answeredAt;
      adapt(ticket.bytes, now - ticket.startedAt);
    }
    lane.progressAt = latest(lane.progressAt, ticket.answerAheadAt);
    unlink(ticket);
    return turns.isEmpty() ? List.of() : startMore(lane, now);
  }

  /** Doubles the limit with each round of quick answers, and halves it with each of slow ones. */
  private void adapt(int bytes, long delay) {
    if (delay > timeout / 2) {
      limit = Math.max(FIRST_BYTES, limit - bytes / 2);
    } else if (delay < timeout / 4 && !turns.isEmpty()) {
      limit += bytes;
    }
  }

  private void unlink(Ticket<T> ticket) {
    ticket.lane.started--;
    startedBytes -= ticket.bytes;
    if (ticket.later != null) {
      ticket.later.answerAheadAt = latest(ticket.later.answerAheadAt, ticket.answerAheadAt);
    }
    started.remove(ticket);
  }

  private List<Ticket<T>> startMore(Lane<T> freed, long now) {
    List<Ticket<T>> starting = new ArrayList<>();
    if (freed.started == 0) {
      startNext(freed, starting, now);
    }
    while (!turns.isEmpty() && (startedBytes < limit || turns.element().ready.isEmpty())) {
      Lane<T> lane = turns.remove();
      startNext(lane, starting, now);
      lane.inTurns = !lane.ready.isEmpty();
      if (lane.inTurns) {
        turns.add(lane);
      }
    }
    return starting;
  }

  private void startNext(Lane<T> lane, List<Ticket<T>> starting, long now) {
    if (!lane.ready.isEmpty()) {
      Ticket<T> ticket = lane.ready.iterator().next();
      lane.ready.remove(ticket);
      start(ticket, now);
      starting.add(ticket);
    }
  }

  /** The overdue sends; waiting ones first, so that the end of another does not start them. */
  synchronized List<Ticket<T>> overdue(long now) {
    lanes.values().removeIf(lane -> lane.open == 0);
    List<Ticket<T>> unanswered = new ArrayList<>();
    Set<Lane<T>> seen = new HashSet<>();
    for (Ticket<T> each = started.oldest; each != null; each = each.later) {
      if (each.earlier != null) {
        each.answerAheadAt = latest(each.answerAheadAt, each.earlier.answerAheadAt);
      }
      if (seen.add(each.lane)) {
        each.lane.progressAt = latest(each.lane.progressAt, each.answerAheadAt);
      }
      if (now - latest(each.since, each.answerAheadAt) >= timeout) {
        unanswered.add(each);
      }
    }
    List<Ticket<T>> overdue = new ArrayList<>();
    for (Ticket<T> each : waiting.toList()) {
      if (now - latest(each.since, each.lane.progressAt) >= timeout) {
        overdue.add(each);
      }
    }
    overdue.addAll(unanswered);
    return overdue;
  }

  /** All sends that have not ended, waiting ones first. */
  synchronized List<Ticket<T>> all() {
    List<Ticket<T>> all = waiting.toList();
    all.addAll(started.toList());
    return all;
  }

  /** Waits until all sends have ended, at most the timeout. */
  synchronized void awaitNone() throws InterruptedException {
    long end = System.nanoTime() + timeout;
    for (long left = timeout; open > 0 && left > 0; left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  private static long latest(long one, long other) {
    return one - other > 0 ? one : other;
  }
}
