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
 * and after {@link #MAX_IDLE_NANOS} without a message, because brokers forget idle producers.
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
  static final long MAX_IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How many bytes are handed over between two checks of the client's buffer. */
  private static final int CREDIT_BYTES = 32 << 10;

  /** How many bytes may wait in each lane, however many wait in the others. */
  private static final int GUARANTEED_WAITING_BYTES = 1 << 20;

  /** How long answers may be missing before the lane gets no further credit. */
  private static final long MAX_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String PRODUCER_FAILED_REASON =
      "its producer failed before it was handed over. Retry.";
  static final String EARLIER_FAILED_REASON =
      "it waited for an earlier message of its lane, which failed, and was not handed over."
          + " Retry after that one.";
  private static final String TOO_MANY_WAITING_REASON =
      "too many messages of its lane wait for the broker. Retry.";

  private record Waiting(Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {}

  private final ProducerClient client;
  private final String topic;
  private final int number;
  private final TopicLimits limits;
  private final TopicLookup lookup;
  private final SendQueue sendsInClient;

  /**
   * Whether messages may go to the client without taking the lock, since nothing holds them back.
   */
  private volatile boolean fastPathOpen;

  // The next two fields are estimates: concurrent senders may lose an update.
  private long lastSentNanos;
  private long creditBytes;

  // The following fields are guarded by this lane's lock.
  private final Deque<Waiting> waitingSends = new ArrayDeque<>(0);
  private final LateReceipts lateReceipts = new LateReceipts();
  private long waitingBytes;
  private boolean brokerKnowsProducer;
  private @Nullable KafkaSend exclusiveSend;
  private boolean handingOver;
  private boolean closed;

  /** Sends that have ended at their deadline, and that the client still has. */
  private int overdueSends;

  /**
   * Failures that are being reported. A new message fails at once, because its sender may not know
   * yet that an earlier one has failed.
   */
  private int failuresBeingReported;

  private @Nullable TransportException currentFailure;

  /** When the send that was answered last had been requested. */
  private final AtomicLong lastAnsweredSendNanos = new AtomicLong();

  // The following fields are written by the periodic check of deadlines.
  private long answeredSendAtLastCheck;
  private long lastProgressNanos;
  private volatile boolean silent;

  KafkaLane(
      ProducerClient client, String topic, int number, TopicLimits limits, TopicLookup lookup) {
    this.client = client;
    this.topic = topic;
    this.number = number;
    this.limits = limits;
    this.lookup = lookup;
    sendsInClient = new SendQueue(KafkaSend.createSentinel(this));
    lastProgressNanos = client.openedAtNanos();
  }

  ProducerClient client() {
    return client;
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
  void handOverOrQueue(Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {
    boolean idle = send.sentAtNanos() - lastSentNanos > MAX_IDLE_NANOS;
    lastSentNanos = send.sentAtNanos();
    long left = creditBytes - estimateBytes(message);
    if (fastPathOpen && !idle && left > 0 && !limits.mayRefuse(message)) {
      creditBytes = left;
      sendsInClient.add(send);
      send.handOver(record);
    } else {
      admitOrQueue(new Waiting(message, record, send), idle).run();
    }
  }

  /**
   * The size of a message, with a guess for key and headers. It is capped, so that one message that
   * will be refused does not take the room of those behind it.
   */
  private static long estimateBytes(Outgoing message) {
    return Math.min(message.body().length + 128L, GUARANTEED_WAITING_BYTES);
  }

  /** Admits, queues or rejects a message, and returns the action to run outside the lock. */
  private synchronized Runnable admitOrQueue(Waiting next, boolean idle) {
    fastPathOpen = false; // closed first, so that later answers take the lock
    try {
      if (closed) {
        return () -> next.send.reject(PRODUCER_FAILED_REASON);
      }
      TransportException earlier = currentFailure;
      if (earlier != null) {
        return () -> rejectAfter(earlier, next.send);
      }
      brokerKnowsProducer &= !(idle && isDrained());
      if (waitingSends.isEmpty() && !handingOver && canHandOver(next.message)) {
        return admitToClient(next);
      }
      if (waitingBytes > GUARANTEED_WAITING_BYTES && client.hasTooManyWaiting()) {
        return () -> next.send.reject(TOO_MANY_WAITING_REASON);
      }
      waitingSends.add(next);
      addWaitingBytes(estimateBytes(next.message));
      return () -> {};
    } finally {
      updateFastPath();
    }
  }

  private boolean canHandOver(Outgoing message) {
    if (exclusiveSend != null || overdueSends > 0 || failuresBeingReported > 0) {
      return false;
    }
    boolean mayFollow =
        brokerKnowsProducer
            && !limits.mayRefuse(message)
            && (creditBytes > estimateBytes(message) || (!silent && client.hasRoom()));
    return mayFollow || isDrained();
  }

  /** Whether all sends that were handed over have ended. */
  boolean isDrained() {
    return sendsInClient.oldestInFlight() == null;
  }

  private Runnable admitToClient(Waiting next) {
    Receipt stored = lateReceipts.take(next.message);
    if (stored != null) {
      return () -> next.send.confirm(stored);
    }
    if (!brokerKnowsProducer || limits.mayRefuse(next.message)) {
      exclusiveSend = next.send;
      next.send.mayRaiseLimits = true;
    }
    long left = creditBytes - estimateBytes(next.message);
    creditBytes = left > 0 ? left : CREDIT_BYTES;
    sendsInClient.add(next.send);
    return () -> next.send.handOver(next.record);
  }

  private void addWaitingBytes(long bytes) {
    waitingBytes += bytes;
    client.addWaitingBytes(bytes);
  }

  private void updateFastPath() {
    boolean held =
        exclusiveSend != null
            || overdueSends > 0
            || failuresBeingReported > 0
            || handingOver
            || closed;
    fastPathOpen = brokerKnowsProducer && !held && waitingSends.isEmpty() && lateReceipts.isEmpty();
  }

  /** Whether messages were handed over after this one. */
  boolean hasSendsAfter(KafkaSend send) {
    return sendsInClient.hasSendsAfter(send);
  }

  /** Whether later messages wait for the end of this send. */
  synchronized boolean isExclusive(KafkaSend send) {
    return exclusiveSend == send;
  }

  /** The broker has answered a send that was requested at this time. */
  void onAnswered(long sentAt) {
    lastAnsweredSendNanos.lazySet(sentAt);
  }

  /**
   * Called for each send that has ended.
   *
   * @param stored whether this producer has stored it
   */
  void onSettled(KafkaSend send, boolean stored) {
    sendsInClient.onSendEnded();
    if (!fastPathOpen) {
      synchronized (this) {
        if (exclusiveSend == send) {
          exclusiveSend = null;
          brokerKnowsProducer |= stored;
        }
        resumeHandOver();
      }
    }
  }

  /** The client has finished with an overdue send. */
  synchronized void onLateAnswer(Outgoing message, @Nullable Receipt receipt) {
    overdueSends--;
    if (receipt != null) {
      lateReceipts.add(message, receipt, client.nowNanos());
    }
    resumeHandOver();
  }

  private void resumeHandOver() {
    Waiting next = waitingSends.peek();
    if (next != null && !handingOver && canHandOver(next.message)) {
      handingOver = true;
      // Waiting messages are handed over on another thread: this one may be the client's, which
      // frees the room that a send needs.
      client.runOnHandOverThread(this::handOverWaiting);
    }
    updateFastPath();
  }

  private void handOverWaiting() {
    for (Runnable step = admitNextWaiting(); step != null; step = admitNextWaiting()) {
      step.run();
    }
  }

  private synchronized @Nullable Runnable admitNextWaiting() {
    Waiting next = waitingSends.peek();
    if (next == null || !canHandOver(next.message)) {
      handingOver = false;
      updateFastPath();
      return null;
    }
    waitingSends.remove();
    addWaitingBytes(-estimateBytes(next.message));
    return admitToClient(next);
  }

  /**
   * Runs the report of a failure that later messages must not pass, and fails all that wait: they
   * must not be stored before its retry. After the last report, the next message is sent alone.
   */
  void reportAndFailWaiting(TransportException failure, Runnable report) {
    List<Waiting> dropped = beginFailing(failure);
    try {
      report.run();
      dropped.forEach(each -> rejectAfter(failure, each.send));
    } finally {
      endFailing();
    }
  }

  private synchronized List<Waiting> beginFailing(TransportException failure) {
    failuresBeingReported++;
    currentFailure = failure;
    brokerKnowsProducer = false;
    return removeWaiting();
  }

  private synchronized void endFailing() {
    if (--failuresBeingReported == 0) {
      currentFailure = null;
    }
    updateFastPath();
  }

  private List<Waiting> removeWaiting() {
    List<Waiting> all = List.copyOf(waitingSends);
    waitingSends.clear();
    addWaitingBytes(-waitingBytes);
    updateFastPath();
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
      send.reject(EARLIER_FAILED_REASON);
    }
  }

  /** Counts a send that ends while the client has it, if it had not ended before. */
  synchronized boolean tryMarkOverdue(KafkaSend send) {
    boolean ended = send.tryEndAsOverdue();
    if (ended) {
      overdueSends++;
    }
    return ended;
  }

  /** Whether messages wait to be handed over. */
  synchronized boolean hasWaitingMessages() {
    return handingOver || (!waitingSends.isEmpty() && overdueSends == 0);
  }

  /** Whether the client has messages whose sends have ended. */
  synchronized boolean isStalled() {
    return overdueSends > 0;
  }

  /** Whether a send that waits or is in flight meets a condition. */
  synchronized boolean hasSendMatching(Predicate<KafkaSend> condition) {
    return sendsInClient.hasSendMatching(condition)
        || waitingSends.stream().map(Waiting::send).anyMatch(condition);
  }

  /** Whether the lane has sends in flight, and is not stalled. */
  synchronized boolean isBusy() {
    return overdueSends == 0 && !(waitingSends.isEmpty() && isDrained());
  }

  /** Accepts no more messages; those that still wait were not handed over. */
  void close() {
    List<Waiting> dropped;
    synchronized (this) {
      closed = true;
      dropped = removeWaiting();
    }
    dropped.forEach(each -> each.send.reject(PRODUCER_FAILED_REASON));
  }

  /** Ends all sends in flight. */
  void abandonSends(String why) {
    for (KafkaSend oldest = sendsInClient.oldestInFlight();
        oldest != null;
        oldest = sendsInClient.oldestInFlight()) {
      oldest.failAsUnknown(why);
    }
  }

  /**
   * Notes the answers since the last call.
   *
   * @return when the send that was answered last had been requested; null without an answer
   */
  @Nullable Long noteAnswers(long now) {
    long seen = lastAnsweredSendNanos.get();
    if (seen == answeredSendAtLastCheck) {
      return null;
    }
    answeredSendAtLastCheck = seen;
    lastProgressNanos = now;
    return seen;
  }

  /**
   * Ends the sends that have seen no progress for the timeout. Progress is an answer in this lane,
   * or in another one to a send that was requested earlier: the lanes share a connection.
   *
   * @param earliestAnsweredNanos the earliest request that was answered in any lane since the last
   *     call, or null
   * @return how long the lane has been waiting for progress, in nanoseconds; negative if it is not
   */
  long checkDeadlines(
      long now, @Nullable Long earliestAnsweredNanos, long timeoutNanos, String noAnswer) {
    KafkaSend first = oldestSend();
    if (first != null
        && earliestAnsweredNanos != null
        && earliestAnsweredNanos - first.sentAtNanos() < 0) {
      lastProgressNanos = now;
    }
    if (first != null && nanosWithoutProgress(first, now) >= timeoutNanos) {
      client.onTopicUnreachable(topic); // the topic may now have fewer partitions
    }
    for (;
        first != null && nanosWithoutProgress(first, now) >= timeoutNanos;
        first = oldestSend()) {
      if (first == sendsInClient.oldestInFlight()) {
        first.failAsUnknown(noAnswer);
      } else {
        KafkaSend expired = first;
        client.runFailureReport(() -> failWaiting(expired, noAnswer));
      }
    }
    long waited = first == null ? -1 : nanosWithoutProgress(first, now);
    silent = waited >= MAX_SILENCE_NANOS;
    if (fastPathOpen) {
      return waited;
    }
    synchronized (this) {
      lateReceipts.clearIfOlderThan(now - timeoutNanos);
      resumeHandOver(); // other lanes may have freed room
      return overdueSends > 0 ? now - lastProgressNanos : waited;
    }
  }

  private long nanosWithoutProgress(KafkaSend send, long now) {
    return Math.min(now - send.sentAtNanos(), now - lastProgressNanos);
  }

  private @Nullable KafkaSend oldestSend() {
    KafkaSend oldest = sendsInClient.oldestInFlight();
    if (oldest != null || fastPathOpen) {
      return oldest;
    }
    synchronized (this) {
      Waiting next = waitingSends.peek();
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
      Waiting next = waitingSends.peek();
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
