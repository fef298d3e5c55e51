// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.Verdict;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one producer that are in flight to one partition, and those that wait before
 * them.
 *
 * <p>The broker keeps the order of an idempotent producer's batches by their sequence numbers, once
 * it knows the producer. From a producer that is new on this partition it accepts any number
 * (KAFKA-14359; {@code ProducerAppendInfo.checkSequence} of broker 4.4.0). If the first batch then
 * fails, for example because the leader has moved, the second one is stored before the first is
 * retried. Therefore the first message of a lane is sent alone, and others wait here until it is
 * confirmed; likewise after {@link #IDLE_NANOS} without a message, because brokers forget idle
 * producers.
 *
 * <p>A topic that is created again forgets all producers, and the client retries into it without a
 * callback. So batches in flight at that time can be reordered, and no gate here could be shut in
 * time.
 *
 * <p>Thread-safe. Sends are queued without a lock and leave from the front.
 */
final class KafkaLane {
  /** Well below {@code producer.id.expiration.ms}, by default a day. */
  static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final VarHandle TAIL = tailHandle();
  private static final String PRODUCER_FAILED =
      "its producer failed before it was handed over. Retry.";
  private static final String EARLIER_FAILED =
      "it waited for an earlier message of its lane, which failed, and was not handed over."
          + " Retry after that one.";

  /** Whether messages may follow each other without waiting for answers. */
  private enum Gate {
    /** The broker may not know the producer: the next message is sent alone. */
    SHUT,
    /**
     * One message is sent alone, or those that waited for it are being handed over: others wait.
     */
    PROVING,
    /**
     * Those that waited are being failed. A new message fails at once, because its sender may not
     * know yet that an earlier one has failed.
     */
    FAILING,
    OPEN,
    /** The producer is closed. */
    GONE
  }

  private record Waiting(ProducerRecord<byte[], byte[]> message, KafkaSend send) {}

  private final ProducerInstance instance;
  private final String topic;
  private final int number;

  /**
   * The front: a send that has ended, followed by those in flight. Moved by the thread that sweeps.
   */
  private KafkaSend head;

  private final AtomicBoolean sweeping = new AtomicBoolean();
  private volatile KafkaSend tail;
  private long lastSent;
  private volatile Gate gate = Gate.SHUT;
  private @Nullable KafkaSend alone;
  private Deque<Waiting> waiting = new ArrayDeque<>();

  KafkaLane(ProducerInstance instance, String topic, int number) {
    this.instance = instance;
    this.topic = topic;
    this.number = number;
    head = KafkaSend.ended(this);
    tail = head;
  }

  private static VarHandle tailHandle() {
    try {
      return MethodHandles.lookup().findVarHandle(KafkaLane.class, "tail", KafkaSend.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  ProducerInstance instance() {
    return instance;
  }

  String topic() {
    return topic;
  }

  int number() {
    return number;
  }

  /** Passes a message to the client, or keeps it until the message that is sent alone is stored. */
  void take(ProducerRecord<byte[], byte[]> message, KafkaSend send) {
    boolean idle = send.sentAt() - lastSent > IDLE_NANOS && tail.isDone();
    boolean open = gate == Gate.OPEN && !idle;
    lastSent = send.sentAt();
    KafkaSend before = (KafkaSend) TAIL.getAndSet(this, send);
    before.next = send;
    if (open || mayPass(message, send, idle)) {
      send.handOver(message);
    }
  }

  private boolean mayPass(ProducerRecord<byte[], byte[]> message, KafkaSend send, boolean idle) {
    Gate seen;
    synchronized (this) {
      if (gate == Gate.SHUT || (gate == Gate.OPEN && idle)) {
        gate = Gate.PROVING;
        alone = send;
      } else if (gate == Gate.PROVING) {
        waiting.add(new Waiting(message, send));
        return false;
      }
      seen = gate;
    }
    if (seen != Gate.GONE && seen != Gate.FAILING) {
      return true;
    }
    send.fail(Verdict.NOT_STORED, seen == Gate.GONE ? PRODUCER_FAILED : EARLIER_FAILED);
    return false;
  }

  /** Whether messages were handed over after this one. */
  boolean isFollowed(KafkaSend send) {
    if (send == tail) {
      return false;
    }
    synchronized (this) {
      return alone != send;
    }
  }

  /** Called for each send that has ended. */
  void settled(KafkaSend send, boolean stored) {
    sweep();
    if (gate == Gate.PROVING) {
      proven(send, stored);
    }
  }

  private void proven(KafkaSend send, boolean stored) {
    synchronized (this) {
      if (alone != send || gate != Gate.PROVING) {
        return;
      }
      alone = null;
      if (waiting.isEmpty()) {
        gate = stored ? Gate.OPEN : Gate.SHUT;
        return;
      }
    }
    if (stored) {
      // On another thread: this one is the client's, which frees the room that a send waits for.
      instance.later(this::handOverWaiting);
    } else if (send.holdsBackTheNext()) {
      failWaiting();
    } else {
      instance.later(this::nextAlone);
    }
  }

  private void nextAlone() {
    Waiting next;
    synchronized (this) {
      next = gate == Gate.PROVING ? waiting.poll() : null;
      if (next == null) {
        move(Gate.PROVING, Gate.SHUT);
        return;
      }
      alone = next.send;
    }
    next.send.handOver(next.message);
  }

  private void handOverWaiting() {
    Waiting next = nextWaiting();
    while (next != null) {
      next.send.handOver(next.message);
      if (next.send.holdsBackTheNext()) {
        failWaiting();
        return;
      }
      next = nextWaiting();
    }
  }

  private synchronized @Nullable Waiting nextWaiting() {
    Waiting next = waiting.poll();
    if (next == null) {
      move(Gate.PROVING, Gate.OPEN);
    }
    return next;
  }

  /** Fails all that wait. After the last report, the next message is sent alone. */
  private void failWaiting() {
    Deque<Waiting> dropped;
    synchronized (this) {
      dropped = waiting;
      waiting = new ArrayDeque<>();
      move(Gate.PROVING, Gate.FAILING);
    }
    try {
      dropped.forEach(each -> each.send.fail(Verdict.NOT_STORED, EARLIER_FAILED));
    } finally {
      move(Gate.FAILING, Gate.SHUT);
    }
  }

  private synchronized void move(Gate from, Gate to) {
    if (gate == from) {
      gate = to;
    }
  }

  /** Whether messages wait for one that is sent alone. */
  synchronized boolean holdsSomeBack() {
    return !waiting.isEmpty();
  }

  /** Accepts no more messages; those that still wait were not handed over. */
  void close() {
    synchronized (this) {
      gate = Gate.GONE;
    }
    failWaiting();
  }

  /**
   * Removes ended sends from the front. If another thread is doing so, this one leaves it to that
   * thread.
   */
  private void sweep() {
    if (sweeping.compareAndSet(false, true)) {
      try {
        oldest();
      } finally {
        sweeping.set(false);
      }
    }
  }

  /** Whether all sends have ended; false also while another thread removes or ends some. */
  boolean isEmpty() {
    if (!sweeping.compareAndSet(false, true)) {
      return false;
    }
    try {
      return oldest() == null;
    } finally {
      sweeping.set(false);
    }
  }

  private @Nullable KafkaSend oldest() {
    KafkaSend front = head;
    KafkaSend next = front.next;
    while (next != null && next.isDone()) {
      front.next = null; // an old future must not keep all later sends reachable
      front = next;
      next = front.next;
    }
    head = front;
    return next;
  }

  /**
   * Ends sends that were requested before this time.
   *
   * @return how long the oldest remaining one has been in flight at that time, in nanoseconds;
   *     negative if there is none
   */
  long failOlder(long moment, long now, String why) {
    if (!sweeping.compareAndSet(false, true)) {
      return -1;
    }
    try {
      KafkaSend oldest = oldest();
      while (oldest != null && oldest.sentAt() - moment <= 0) {
        oldest.fail(Verdict.UNKNOWN, why);
        oldest = oldest();
      }
      return oldest == null ? -1 : now - oldest.sentAt();
    } finally {
      sweeping.set(false);
    }
  }
}
