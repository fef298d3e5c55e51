// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the messages of one partition are handed to the client. Nothing can be taken back
 * from the client except by closing it, which hits all lanes. So messages wait here in three cases.
 *
 * <p><b>The broker may not know the producer.</b> It keeps the order of an idempotent producer's
 * batches by their sequence numbers, but from a producer that is new on this partition it accepts
 * any number (KAFKA-14359; {@code ProducerAppendInfo.checkSequence} of broker 4.4.0). If the first
 * batch then fails, for example because the leader has moved, the second one is stored before the
 * first is retried. Therefore the first message of a lane is sent alone; likewise after a failure,
 * and after {@link #IDLE_NANOS} without a message, because brokers forget idle producers.
 *
 * <p><b>The topic may refuse the message</b> ({@link TopicLimits}). It is sent alone, because the
 * broker would refuse its whole batch, and the client would have to repeat the batches behind it.
 *
 * <p><b>The lane gets no answers</b>, or the client's buffer is nearly full and the lane has a part
 * of it. The rest of the buffer is left to other lanes.
 *
 * <p>A topic that is created again forgets all producers, and the client retries into it without a
 * callback. So batches in flight at that time can be reordered, and no gate here could be shut in
 * time.
 *
 * <p>Thread-safe. While nothing waits, only one message in {@link #CREDIT_BYTES} takes the lock.
 */
final class KafkaLane {
  /**
   * After this idle time the broker is assumed to have forgotten the producer. It is well below
   * {@code producer.id.expiration.ms}, by default a day.
   */
  static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How many bytes are handed over between two checks of the client's buffer. */
  private static final int CREDIT_BYTES = 32 << 10;

  /** How many bytes may wait in each lane, however many wait in the others. */
  private static final int OWN_WAITING_BYTES = 1 << 20;

  /** How long answers may be missing before the lane gets no further credit. */
  private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String PRODUCER_FAILED =
      "its producer failed before it was handed over. Retry.";
  static final String EARLIER_FAILED =
      "it waited for an earlier message of its lane, which failed, and was not handed over."
          + " Retry after that one.";
  private static final String TOO_MANY =
      "too many messages of its lane wait for the broker. Retry.";

  private record Waiting(Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {}

  private final ProducerClient instance;
  private final String topic;
  private final int number;
  private final TopicLimits limits;
  private final TopicLookup lookup;
  private final SendQueue inClient;

  /**
   * Whether messages may go to the client without taking the lock, since nothing holds them back.
   */
  private volatile boolean open;

  // The next two fields are estimates: concurrent senders may lose an update.
  private long lastSent;
  private long credit;

  // The following fields are guarded by this lane's lock.
  private final Deque<Waiting> waiting = new ArrayDeque<>(0);
  private final LateReceipts late = new LateReceipts();
  private long waitingBytes;
  private boolean known;
  private @Nullable KafkaSend alone;
  private boolean handingOver;
  private boolean closed;

  /** Sends that have ended at their deadline, and that the client still has. */
  private int overdue;

  /**
   * Failures that are being reported. A new message fails at once, because its sender may not know
   * yet that an earlier one has failed.
   */
  private int failing;

  private @Nullable TransportException failingWith;

  /** When the send that was answered last had been requested. */
  private final AtomicLong answered = new AtomicLong();

  // The following fields are written by the periodic check of deadlines.
  private long answeredSeen;
  private long progressAt;
  private volatile boolean silent;

  KafkaLane(
      ProducerClient instance, String topic, int number, TopicLimits limits, TopicLookup lookup) {
    this.instance = instance;
    this.topic = topic;
    this.number = number;
    this.limits = limits;
    this.lookup = lookup;
    inClient = new SendQueue(KafkaSend.ended(this));
    progressAt = instance.openedAt();
  }

  ProducerClient instance() {
    return instance;
  }

  String topic() {
    return topic;
  }

  int number() {
    return number;
  }

  TopicLimits limits() {
    return limits;
  }

  TopicLookup lookup() {
    return lookup;
  }

  /** Passes a message to the client, or keeps it until it may follow. */
  void take(Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {
    boolean idle = send.sentAt() - lastSent > IDLE_NANOS;
    lastSent = send.sentAt();
    long left = credit - size(message);
    if (open && !idle && left > 0 && !limits.mayRefuse(message)) {
      credit = left;
      inClient.add(send);
      send.handOver(record);
    } else {
      decide(new Waiting(message, record, send), idle).run();
    }
  }

  /**
   * The size of a message, with a guess for key and headers. It is capped, so that one message that
   * will be refused does not take the room of those behind it.
   */
  private static long size(Outgoing message) {
    return Math.min(message.body().length + 128L, OWN_WAITING_BYTES);
  }

  /** Admits, queues or rejects a message, and returns the action to run outside the lock. */
  private synchronized Runnable decide(Waiting next, boolean idle) {
    open = false; // closed first, so that later answers take the lock
    try {
      if (closed) {
        return () -> next.send.reject(PRODUCER_FAILED);
      }
      TransportException earlier = failingWith;
      if (earlier != null) {
        return () -> rejectAfter(earlier, next.send);
      }
      known &= !(idle && isDrained());
      if (waiting.isEmpty() && !handingOver && mayGo(next.message)) {
        return admit(next);
      }
      if (waitingBytes > OWN_WAITING_BYTES && instance.hasTooManyWaiting()) {
        return () -> next.send.reject(TOO_MANY);
      }
      waiting.add(next);
      countWaiting(size(next.message));
      return () -> {};
    } finally {
      updateOpen();
    }
  }

  private boolean mayGo(Outgoing message) {
    if (alone != null || overdue > 0 || failing > 0) {
      return false;
    }
    boolean mayFollow =
        known
            && !limits.mayRefuse(message)
            && (credit > size(message) || (!silent && instance.hasRoom()));
    return mayFollow || isDrained();
  }

  /** Whether all sends that were handed over have ended. */
  boolean isDrained() {
    return inClient.oldest() == null;
  }

  private Runnable admit(Waiting next) {
    Receipt stored = late.take(next.message);
    if (stored != null) {
      return () -> next.send.confirm(stored);
    }
    if (!known || limits.mayRefuse(next.message)) {
      alone = next.send;
      next.send.testsLimits = true;
    }
    long left = credit - size(next.message);
    credit = left > 0 ? left : CREDIT_BYTES;
    inClient.add(next.send);
    return () -> next.send.handOver(next.record);
  }

  private void countWaiting(long bytes) {
    waitingBytes += bytes;
    instance.countWaiting(bytes);
  }

  private void updateOpen() {
    boolean held = alone != null || overdue > 0 || failing > 0 || handingOver || closed;
    open = known && !held && waiting.isEmpty() && late.isEmpty();
  }

  /** Whether messages were handed over after this one. */
  boolean isFollowed(KafkaSend send) {
    return inClient.isFollowed(send);
  }

  /** Whether later messages wait for the end of this send. */
  synchronized boolean isAlone(KafkaSend send) {
    return alone == send;
  }

  /** The broker has answered a send that was requested at this time. */
  void answered(long sentAt) {
    answered.lazySet(sentAt);
  }

  /**
   * Called for each send that has ended.
   *
   * @param stored whether this producer has stored it
   */
  void settled(KafkaSend send, boolean stored) {
    inClient.ended();
    if (!open) {
      synchronized (this) {
        if (alone == send) {
          alone = null;
          known |= stored;
        }
        resume();
      }
    }
  }

  /** The client has finished with an overdue send. */
  synchronized void answeredLate(Outgoing message, @Nullable Receipt receipt) {
    overdue--;
    if (receipt != null) {
      late.add(message, receipt, instance.now());
    }
    resume();
  }

  private void resume() {
    Waiting next = waiting.peek();
    if (next != null && !handingOver && mayGo(next.message)) {
      handingOver = true;
      // Waiting messages are handed over on another thread: this one may be the client's, which
      // frees the room that a send needs.
      instance.later(this::handOverWaiting);
    }
    updateOpen();
  }

  private void handOverWaiting() {
    for (Runnable step = nextWaiting(); step != null; step = nextWaiting()) {
      step.run();
    }
  }

  private synchronized @Nullable Runnable nextWaiting() {
    Waiting next = waiting.peek();
    if (next == null || !mayGo(next.message)) {
      handingOver = false;
      updateOpen();
      return null;
    }
    waiting.remove();
    countWaiting(-size(next.message));
    return admit(next);
  }

  /**
   * Runs the report of a failure that later messages must not pass, and fails all that wait: they
   * must not be stored before its retry. After the last report, the next message is sent alone.
   */
  void fail(TransportException failure, Runnable report) {
    List<Waiting> dropped = beginFailing(failure);
    try {
      report.run();
      dropped.forEach(each -> rejectAfter(failure, each.send));
    } finally {
      endFailing();
    }
  }

  private synchronized List<Waiting> beginFailing(TransportException failure) {
    failing++;
    failingWith = failure;
    known = false;
    return removeWaiting();
  }

  private synchronized void endFailing() {
    if (--failing == 0) {
      failingWith = null;
    }
    updateOpen();
  }

  private List<Waiting> removeWaiting() {
    List<Waiting> all = List.copyOf(waiting);
    waiting.clear();
    countWaiting(-waitingBytes);
    updateOpen();
    return all;
  }

  /**
   * Rejects a send that waited behind a failure. A refusal that is not the earlier message's own
   * fault applies to the whole lane.
   */
  private static void rejectAfter(TransportException earlier, KafkaSend send) {
    Throwable seen = earlier.getCause();
    if (earlier.verdict() == Verdict.REFUSED && seen != null) {
      send.refuse(seen);
    } else {
      send.reject(EARLIER_FAILED);
    }
  }

  /** Counts a send that ends while the client has it, if it had not ended before. */
  synchronized boolean becomesOverdue(KafkaSend send) {
    boolean ended = send.endOverdue();
    if (ended) {
      overdue++;
    }
    return ended;
  }

  /** Whether messages wait to be handed over. */
  synchronized boolean holdsSomeBack() {
    return handingOver || (!waiting.isEmpty() && overdue == 0);
  }

  /** Whether the client has messages whose sends have ended. */
  synchronized boolean isStalled() {
    return overdue > 0;
  }

  /** Whether a send that waits or is in flight meets a condition. */
  synchronized boolean holds(Predicate<KafkaSend> condition) {
    return inClient.holds(condition) || waiting.stream().map(Waiting::send).anyMatch(condition);
  }

  /** Whether the lane has sends in flight, and is not stalled. */
  synchronized boolean isBusy() {
    return overdue == 0 && !(waiting.isEmpty() && isDrained());
  }

  /** Accepts no more messages; those that still wait were not handed over. */
  void close() {
    List<Waiting> dropped;
    synchronized (this) {
      closed = true;
      dropped = removeWaiting();
    }
    dropped.forEach(each -> each.send.reject(PRODUCER_FAILED));
  }

  /** Ends all sends in flight. */
  void abandon(String why) {
    for (KafkaSend oldest = inClient.oldest(); oldest != null; oldest = inClient.oldest()) {
      oldest.giveUp(why);
    }
  }

  /**
   * Notes the answers since the last call.
   *
   * @return when the send that was answered last had been requested; null without an answer
   */
  @Nullable Long noteAnswers(long now) {
    long seen = answered.get();
    if (seen == answeredSeen) {
      return null;
    }
    answeredSeen = seen;
    progressAt = now;
    return seen;
  }

  /**
   * Ends the sends that have seen no progress for the timeout. Progress is an answer in this lane,
   * or in another one to a send that was requested earlier: the lanes share a connection.
   *
   * @param ahead the earliest request that was answered in any lane since the last call, or null
   * @return how long the lane has been waiting for progress, in nanoseconds; negative if it is not
   */
  long checkDeadlines(long now, @Nullable Long ahead, long timeout, String noAnswer) {
    KafkaSend first = first();
    if (first != null && ahead != null && ahead - first.sentAt() < 0) {
      progressAt = now;
    }
    if (first != null && waited(first, now) >= timeout) {
      instance.unreachable(topic); // the topic may now have fewer partitions
    }
    for (; first != null && waited(first, now) >= timeout; first = first()) {
      if (first == inClient.oldest()) {
        first.giveUp(noAnswer);
      } else {
        KafkaSend expired = first;
        instance.report(() -> failWaiting(expired, noAnswer));
      }
    }
    long waited = first == null ? -1 : waited(first, now);
    silent = waited >= SILENT_NANOS;
    if (open) {
      return waited;
    }
    synchronized (this) {
      late.expire(now - timeout);
      resume(); // other lanes may have freed room
      return overdue > 0 ? now - progressAt : waited;
    }
  }

  private long waited(KafkaSend send, long now) {
    return Math.min(now - send.sentAt(), now - progressAt);
  }

  private @Nullable KafkaSend first() {
    KafkaSend oldest = inClient.oldest();
    if (oldest != null || open) {
      return oldest;
    }
    synchronized (this) {
      Waiting next = waiting.peek();
      return next == null ? null : next.send;
    }
  }

  /** Fails all waiting sends, if the given one is still the first of them. */
  private void failWaiting(KafkaSend first, String noAnswer) {
    String why =
        "it was not handed over, since earlier messages of its lane had %s. Check that the topic"
                .formatted(noAnswer)
            + " exists and that the partition has a leader and enough replicas.";
    List<Waiting> dropped;
    synchronized (this) {
      Waiting next = waiting.peek();
      if (next == null || next.send != first) {
        return;
      }
      dropped = beginFailing(new TransportException(Verdict.NOT_STORED, why));
    }
    try {
      dropped.forEach(each -> each.send.reject(why));
    } finally {
      endFailing();
    }
  }
}
