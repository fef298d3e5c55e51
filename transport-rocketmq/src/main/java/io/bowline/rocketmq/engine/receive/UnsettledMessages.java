// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.engine.BoundedMap;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a member holds from their receipt to their acknowledgement. Decides which of
 * them may be acknowledged. Pure, for one thread.
 *
 * <p>In an ordered group, a queue delivers one batch at a time, and nothing more until all of it is
 * acknowledged. If the lease expires first, it redelivers <em>everything</em> from the first
 * unacknowledged message on, including acknowledged ones after it. And a broker that crashed and
 * forgot the batch treats an acknowledgement as one of <em>all</em> earlier messages. So a batch is
 * acknowledged from its start without gaps: that costs nothing, and skips no message.
 */
final class UnsettledMessages {
  /** How many accepted messages are remembered, to recognise them when they are redelivered. */
  static final int REMEMBERED = 10_000;

  /**
   * How long after a confirmed acknowledgement a delivery may arrive that the broker sent before
   * it.
   */
  private static final long IN_FLIGHT_NANOS = 2_000_000_000;

  /** The state of a message. */
  enum State {
    /** The message waits to be handed out. */
    WAITING,
    /** The message was handed out to the consumer. */
    OUT,
    /**
     * The message was accepted, and is acknowledged as soon as all earlier ones of its batch are.
     */
    ACCEPTED,
    /** The message was handed out to the consumer, but its lease has expired. */
    LOST,
    /** The message is no longer held: it was acknowledged, or the broker will redeliver it. */
    GONE
  }

  /** One message. Its handle changes when it is redelivered. */
  static final class Held {
    final MessagePosition place;
    MessageView view;

    /** In an ordered group the old handle stays valid after a renewal. */
    final boolean ordered;

    State state = State.WAITING;
    int attempt;
    boolean acknowledging;

    /** Whether the subscription still counts this message as unsettled. */
    boolean counted = true;

    /** The message's latest delivery, or its first one if it was not handed out yet. */
    RocketDelivery delivery;

    private Batch batch;

    private Held(
        MessagePosition.Popped popped, MessageView view, RocketDelivery delivery, Batch batch) {
      this.delivery = delivery;
      place = popped.place();
      ordered = popped.ordered();
      this.view = view;
      this.batch = batch;
    }
  }

  private static final class Batch {
    private final String queue;
    private final String popTime;
    private final TreeMap<Long, Held> open = new TreeMap<>();

    /** The offset from which the messages of this batch may never be acknowledged. */
    private long lostFrom = Long.MAX_VALUE;

    private Batch(String queue, String popTime) {
      this.queue = queue;
      this.popTime = popTime;
    }
  }

  /** The kind of a received message. */
  enum Arrival {
    /** The message was not held before. */
    NEW,
    /**
     * The message is already held: it continues with the new handle, and is not delivered twice.
     */
    KNOWN,
    /** This member has accepted the message before: it is acknowledged again, and not delivered. */
    DONE
  }

  private final Map<MessagePosition, Held> held = new HashMap<>();
  private final Map<String, Batch> batches = new HashMap<>();
  private final List<Batch> superseded = new ArrayList<>();
  private final UndeliveredMessages waiting = new UndeliveredMessages();
  private final Map<MessagePosition, Boolean> accepted = new BoundedMap<>(REMEMBERED);

  /** When the broker confirmed an acknowledgement, by {@link System#nanoTime}. */
  private final Map<MessagePosition, Long> confirmed = new BoundedMap<>(REMEMBERED);

  private final Map<MessagePosition, Integer> attempts = new BoundedMap<>(REMEMBERED);

  /** The broker confirmed this acknowledgement. */
  void confirmed(Held one, long now) {
    confirmed.put(one.place, now);
  }

  /** Whether the broker redelivers a message although it confirmed the acknowledgement. */
  boolean isConfirmed(MessagePosition place) {
    return accepted.get(place) != null && confirmed.get(place) != null;
  }

  /**
   * Forgets that a message was accepted, if it can only be redelivered because the group's position
   * was reset: the broker confirmed its acknowledgement before, and has answered all the time
   * since. A broker that crashed may have forgotten it.
   *
   * @param receivedAt when it was redelivered
   * @param failedAt when the broker last did not answer
   * @return whether it was forgotten, so that it is a new message when it {@linkplain #arrived
   *     arrives}
   */
  boolean forgetIfReset(MessagePosition place, long receivedAt, long failedAt) {
    Long at = confirmed.get(place);
    if (at == null || receivedAt - at < IN_FLIGHT_NANOS || failedAt - at >= 0) {
      return false;
    }
    accepted.remove(place);
    attempts.remove(place);
    confirmed.remove(place);
    return true;
  }

  /** Adds a received message; {@link #at} returns its state. */
  Arrival arrived(MessagePosition.Popped popped, MessageView view, RocketDelivery read, long now) {
    MessagePosition place = popped.place();
    Batch batch = batchOf(popped);
    Held known = held.get(place);
    if (known != null) {
      known.view = view;
      known.batch = batch;
      known.acknowledging = false;
      known.attempt = Math.max(known.attempt, view.getDeliveryAttempt());
      known.state = known.state == State.LOST ? State.OUT : known.state;
      batch.open.put(place.offset(), known);
      return Arrival.KNOWN;
    }
    Held one = new Held(popped, view, read, batch);
    held.put(place, one);
    batch.open.put(place.offset(), one);
    if (accepted.get(place) != null) {
      one.state = State.ACCEPTED;
      return Arrival.DONE;
    }
    Integer before = attempts.get(place);
    one.attempt = Math.max(view.getDeliveryAttempt(), before == null ? 1 : before + 1);
    waiting.addFresh(one, now);
    return Arrival.NEW;
  }

  /** A new delivery of a queue replaces the previous one, whose handles are no longer valid. */
  private Batch batchOf(MessagePosition.Popped popped) {
    String queue =
        popped.ordered()
            ? popped.place().queue()
            : popped.place().queue() + "@" + popped.place().offset();
    Batch current = batches.get(queue);
    if (current == null || !current.popTime.equals(popped.popTime())) {
      if (current != null) {
        superseded.add(current);
      }
      current = new Batch(queue, popped.popTime());
      batches.put(queue, current);
    }
    return current;
  }

  /**
   * Drops messages that were missing when their queue was delivered again, because their handles
   * are no longer valid, which the broker does not report. Called after all messages of an answer
   * were added.
   *
   * @return the dropped messages
   */
  List<Held> leftOut() {
    List<Held> ended = new ArrayList<>();
    for (Batch batch : superseded) {
      for (Held each : List.copyOf(batch.open.values())) {
        if (each.batch == batch && each.state != State.GONE) {
          ended.addAll(lose(each));
        }
      }
    }
    superseded.clear();
    return ended;
  }

  /** The held message at this position, or null. */
  @Nullable Held at(MessagePosition place) {
    return held.get(place);
  }

  /** The message of a delivery that the core holds; null if it was settled, or is unknown. */
  @Nullable Held out(RocketDelivery delivery) {
    Held one = held.get(delivery.place());
    if (one == null || !delivery.equals(one.delivery)) {
      return null;
    }
    return one.state == State.OUT || one.state == State.LOST ? one : null;
  }

  /** Returns the next messages of the lanes with room, and marks them as handed out. */
  List<Held> next(int max, IntUnaryOperator room, long now) {
    List<Held> next = waiting.next(max, room, now);
    for (Held one : next) {
      one.state = State.OUT;
      one.delivery = one.delivery.withAttempt(one.attempt);
    }
    return next;
  }

  /** The messages that wait for a poll. */
  UndeliveredMessages waiting() {
    return waiting;
  }

  /** An ordered queue that delivers nothing more until a message of this lane is settled. */
  Optional<String> queueHeldBy(int lane) {
    return held.values().stream()
        .filter(each -> each.ordered && each.state != State.ACCEPTED)
        .filter(each -> each.delivery.lane() == lane)
        .map(each -> each.place.queue())
        .findAny();
  }

  /** Marks a message as accepted, and remembers that in case it is redelivered. */
  void accept(Held one) {
    one.state = State.ACCEPTED;
    accepted.put(one.place, true);
  }

  /**
   * The messages that may be acknowledged now that this one was accepted: its batch, up to the
   * first gap.
   */
  List<Held> acknowledgeable(Held one) {
    List<Held> may = new ArrayList<>();
    for (Held each : one.batch.open.values()) {
      if (each.state != State.ACCEPTED || each.place.offset() >= one.batch.lostFrom) {
        break;
      }
      if (!each.acknowledging) {
        may.add(each);
      }
    }
    return may;
  }

  /** Whether the acknowledgements of a message's whole batch have begun. */
  boolean isBatchAccepted(Held one) {
    Map.Entry<Long, Held> last = one.batch.open.lastEntry();
    return last == null || last.getValue().acknowledging;
  }

  /** Stops holding a message that was acknowledged, or that the broker will redeliver. */
  void end(Held one) {
    if (one.state == State.WAITING) {
      waiting.remove(one);
    }
    one.state = State.GONE;
    held.remove(one.place, one);
    one.batch.open.remove(one.place.offset(), one);
    if (one.batch.open.isEmpty()) {
      batches.remove(one.batch.queue, one.batch);
    }
  }

  /**
   * A message's lease has expired: the broker will redeliver it, and all later messages of its
   * batch. Accepted ones among these are dropped, because they would keep the queue blocked, and so
   * are waiting ones, which would overtake it.
   *
   * @return the dropped messages
   */
  List<Held> lose(Held one) {
    one.batch.lostFrom = Math.min(one.batch.lostFrom, one.place.offset());
    List<Held> ended = new ArrayList<>();
    for (Held each : one.batch.open.tailMap(one.place.offset()).values()) {
      if (each.state == State.ACCEPTED) {
        ended.add(each);
      } else if (each.state == State.WAITING && each != one && each.batch == one.batch) {
        attempts.put(each.place, each.attempt);
        ended.add(each);
      }
    }
    attempts.put(one.place, one.attempt);
    if (one.state == State.OUT) {
      one.state = State.LOST;
    } else if (one.state == State.WAITING) {
      ended.add(one);
    }
    ended.forEach(this::end);
    return ended;
  }

  /** Whether a message follows a lost one of its batch, so that it may never be acknowledged. */
  boolean behindLost(Held one) {
    return one.place.offset() >= one.batch.lostFrom;
  }

  List<Held> all() {
    return List.copyOf(held.values());
  }
}
