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
 * and after {@link #PRODUCER_FORGOTTEN_AFTER_NANOS} without a message, because brokers forget idle
 * producers.
 *
 * <p><b>The topic may refuse the message</b> ({@link LearnedTopicLimits}). It is sent alone,
 * because the broker would refuse its whole batch, and the client would have to repeat the batches
 * behind it.
 *
 * <p><b>The lane gets no answers</b>, or the client's buffer is nearly full and the lane has a part
 * of it. The rest of the buffer is left to other lanes.
 *
 * <p>A topic that is created again forgets all producers, and the client retries into it without a
 * callback. So batches in flight at that time can be reordered, and no gate here could be shut in
 * time.
 *
 * <p>Thread-safe. While nothing waits, only one message in {@link #BYTES_BETWEEN_BUFFER_CHECKS}
 * takes the lock.
 */
final class PartitionSender {
  /**
   * After this idle time the broker is assumed to have forgotten the producer. It is well below
   * {@code producer.id.expiration.ms}, by default a day.
   */
  static final long PRODUCER_FORGOTTEN_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How many bytes are handed over between two checks of the client's buffer. */
  private static final int BYTES_BETWEEN_BUFFER_CHECKS = 32 << 10;

  /**
   * How many bytes of unsent messages each lane may always queue, even if all lanes together exceed
   * their limit.
   */
  private static final int GUARANTEED_WAITING_BYTES = 1 << 20;

  /**
   * How long the broker's answers may be missing before the lane stops passing further messages to
   * Kafka's client.
   */
  private static final long MAX_UNANSWERED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String PRODUCER_FAILED_REASON =
      "its producer failed before it was handed over. Retry.";
  static final String EARLIER_FAILED_REASON =
      "it waited for an earlier message of its lane, which failed, and was not handed over."
          + " Retry after that one.";
  private static final String TOO_MANY_WAITING_REASON =
      "too many messages of its lane wait for the broker. Retry.";

  private record QueuedSend(
      Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {}

  private final KafkaProducerSession client;
  private final String topic;
  private final int laneNumber;
  private final LearnedTopicLimits limits;
  private final BackgroundTopicLookup lookup;
  private final InFlightSendQueue sendsInClient;

  /**
   * Whether messages may go to the client without taking the lock, since nothing holds them back.
   */
  private volatile boolean lockFreeSendAllowed;

  // lastSentNanos and bytesUntilBufferCheck are estimates: concurrent senders may lose an
  // update.
  private long lastSentNanos;
  private long bytesUntilBufferCheck;

  // The following fields are guarded by this lane's lock.
  private final Deque<QueuedSend> waitingSends = new ArrayDeque<>(0);
  private final LateReceiptCache lateReceipts = new LateReceiptCache();
  private long waitingBytes;
  private boolean brokerKnowsProducer;
  private @Nullable KafkaSend soleSendInFlight;
  private boolean handingOverWaitingSends;
  private boolean closed;

  /** Sends that have ended at their deadline, and that the client still has. */
  private int overdueSendsInClient;

  /**
   * Failures that are being reported. A new message fails at once, because its sender may not know
   * yet that an earlier one has failed.
   */
  private int failuresBeingReported;

  private @Nullable TransportException currentFailure;

  /**
   * The start time of the send that the broker answered most recently, by {@code System.nanoTime}.
   */
  private final AtomicLong lastAnsweredSendNanos = new AtomicLong();

  // The following fields are written by the periodic check of deadlines.
  private long answeredSendNanosAtLastCheck;
  private long lastProgressNanos;
  private volatile boolean answersMissing;

  PartitionSender(
      KafkaProducerSession client,
      String topic,
      int laneNumber,
      LearnedTopicLimits limits,
      BackgroundTopicLookup lookup) {
    this.client = client;
    this.topic = topic;
    this.laneNumber = laneNumber;
    this.limits = limits;
    this.lookup = lookup;
    sendsInClient = new InFlightSendQueue(KafkaSend.createSentinel(this));
    lastProgressNanos = client.openedAtNanos();
  }

  KafkaProducerSession client() {
    return client;
  }

  String topic() {
    return topic;
  }

  int laneNumber() {
    return laneNumber;
  }

  LearnedTopicLimits limits() {
    return limits;
  }

  BackgroundTopicLookup lookup() {
    return lookup;
  }

  /**
   * Passes a message to Kafka's producer, or queues it until it can safely follow the earlier
   * messages of its lane.
   */
  void handOverOrQueue(Outgoing message, ProducerRecord<byte[], byte[]> record, KafkaSend send) {
    boolean idle = send.sentAtNanos() - lastSentNanos > PRODUCER_FORGOTTEN_AFTER_NANOS;
    lastSentNanos = send.sentAtNanos();
    long left = bytesUntilBufferCheck - estimateBytes(message);
    if (lockFreeSendAllowed && !idle && left > 0 && !limits.mayRefuse(message)) {
      bytesUntilBufferCheck = left;
      sendsInClient.add(send);
      send.handOverToClient(record);
    } else {
      admitOrQueue(new QueuedSend(message, record, send), idle).run();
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
  private synchronized Runnable admitOrQueue(QueuedSend next, boolean wasLaneIdle) {
    // The lock-free path is disabled first, so that answers from now on take the lock.
    lockFreeSendAllowed = false;
    try {
      if (closed) {
        return () -> next.send.failAsNotStored(PRODUCER_FAILED_REASON);
      }
      TransportException earlier = currentFailure;
      if (earlier != null) {
        return () -> rejectBehindFailedSend(earlier, next.send);
      }
      brokerKnowsProducer &= !(wasLaneIdle && hasNoSendsInFlight());
      if (waitingSends.isEmpty() && !handingOverWaitingSends && canHandOver(next.message)) {
        return admitToClient(next);
      }
      if (waitingBytes > GUARANTEED_WAITING_BYTES && client.exceedsMaxWaitingBytes()) {
        return () -> next.send.failAsNotStored(TOO_MANY_WAITING_REASON);
      }
      waitingSends.add(next);
      addWaitingBytes(estimateBytes(next.message));
      return () -> {};
    } finally {
      updateLockFreeSendAllowed();
    }
  }

  private boolean canHandOver(Outgoing message) {
    if (soleSendInFlight != null || overdueSendsInClient > 0 || failuresBeingReported > 0) {
      return false;
    }
    boolean mayFollow =
        brokerKnowsProducer
            && !limits.mayRefuse(message)
            && (bytesUntilBufferCheck > estimateBytes(message)
                || (!answersMissing && client.hasBufferRoom()));
    return mayFollow || hasNoSendsInFlight();
  }

  /** Whether all sends that were handed over have ended. */
  boolean hasNoSendsInFlight() {
    return sendsInClient.oldestInFlight() == null;
  }

  private Runnable admitToClient(QueuedSend next) {
    Receipt stored = lateReceipts.takeReceiptFor(next.message);
    if (stored != null) {
      return () -> next.send.confirmFromEarlierAttempt(stored);
    }
    if (!brokerKnowsProducer || limits.mayRefuse(next.message)) {
      soleSendInFlight = next.send;
      next.send.updatesTopicLimitsOnConfirm = true;
    }
    long left = bytesUntilBufferCheck - estimateBytes(next.message);
    bytesUntilBufferCheck = left > 0 ? left : BYTES_BETWEEN_BUFFER_CHECKS;
    sendsInClient.add(next.send);
    return () -> next.send.handOverToClient(next.record);
  }

  private void addWaitingBytes(long bytes) {
    waitingBytes += bytes;
    client.addWaitingBytes(bytes);
  }

  private void updateLockFreeSendAllowed() {
    boolean held =
        soleSendInFlight != null
            || overdueSendsInClient > 0
            || failuresBeingReported > 0
            || handingOverWaitingSends
            || closed;
    lockFreeSendAllowed =
        brokerKnowsProducer && !held && waitingSends.isEmpty() && lateReceipts.isEmpty();
  }

  /** Whether messages were handed over after this one. */
  boolean hasSendsAfter(KafkaSend send) {
    return sendsInClient.hasSendsAfter(send);
  }

  /** Whether later messages wait for the end of this send. */
  synchronized boolean isSentAlone(KafkaSend send) {
    return soleSendInFlight == send;
  }

  /**
   * Records, as progress of the lane, that the broker has answered a send that was started at the
   * given time.
   */
  void onAnswered(long sentAtNanos) {
    lastAnsweredSendNanos.lazySet(sentAtNanos);
  }

  /**
   * Called for each send that has ended.
   *
   * @param storedByThisProducer whether this producer has stored it
   */
  void onSendEnded(KafkaSend send, boolean storedByThisProducer) {
    sendsInClient.onSendEnded();
    if (!lockFreeSendAllowed) {
      synchronized (this) {
        if (soleSendInFlight == send) {
          soleSendInFlight = null;
          brokerKnowsProducer |= storedByThisProducer;
        }
        resumeHandOver();
      }
    }
  }

  /**
   * Handles the result that Kafka's client gives for a send that had already timed out. A receipt
   * is kept to confirm the retry, and waiting messages may continue.
   */
  synchronized void onLateAnswer(Outgoing message, @Nullable Receipt receipt) {
    overdueSendsInClient--;
    if (receipt != null) {
      lateReceipts.add(message, receipt, client.nowNanos());
    }
    resumeHandOver();
  }

  private void resumeHandOver() {
    QueuedSend next = waitingSends.peek();
    if (next != null && !handingOverWaitingSends && canHandOver(next.message)) {
      handingOverWaitingSends = true;
      // Waiting messages are handed over on another thread: this one may be the client's, which
      // frees the room that a send needs.
      client.runOnHandOverThread(this::handOverWaiting);
    }
    updateLockFreeSendAllowed();
  }

  private void handOverWaiting() {
    for (Runnable step = admitNextWaiting(); step != null; step = admitNextWaiting()) {
      step.run();
    }
  }

  private synchronized @Nullable Runnable admitNextWaiting() {
    QueuedSend next = waitingSends.peek();
    if (next == null || !canHandOver(next.message)) {
      handingOverWaitingSends = false;
      updateLockFreeSendAllowed();
      return null;
    }
    waitingSends.remove();
    addWaitingBytes(-estimateBytes(next.message));
    return admitToClient(next);
  }

  /**
   * Reports a failed send, and fails all messages that wait in this lane, since they must not be
   * stored before the failed message is retried. After the last such report, the next message is
   * sent alone.
   */
  void reportAndFailWaiting(TransportException failure, Runnable report) {
    List<QueuedSend> dropped = beginFailureReport(failure);
    try {
      report.run();
      dropped.forEach(each -> rejectBehindFailedSend(failure, each.send));
    } finally {
      endFailureReport();
    }
  }

  private synchronized List<QueuedSend> beginFailureReport(TransportException failure) {
    failuresBeingReported++;
    currentFailure = failure;
    brokerKnowsProducer = false;
    return removeWaiting();
  }

  private synchronized void endFailureReport() {
    if (--failuresBeingReported == 0) {
      currentFailure = null;
    }
    updateLockFreeSendAllowed();
  }

  private List<QueuedSend> removeWaiting() {
    List<QueuedSend> all = List.copyOf(waitingSends);
    waitingSends.clear();
    addWaitingBytes(-waitingBytes);
    updateLockFreeSendAllowed();
    return all;
  }

  /**
   * Rejects a send that waited behind a failure. A refusal that is not the earlier message's own
   * fault applies to the whole lane.
   */
  private static void rejectBehindFailedSend(TransportException earlier, KafkaSend send) {
    Throwable seen = earlier.getCause();
    if (earlier.verdict() == Verdict.REFUSED && seen != null) {
      send.failWithEarlierRefusal(seen);
    } else {
      send.failAsNotStored(EARLIER_FAILED_REASON);
    }
  }

  /**
   * Ends a send whose message Kafka's client still holds, and counts it as overdue. Returns false
   * if the send had already ended.
   */
  synchronized boolean tryMarkOverdue(KafkaSend send) {
    boolean ended = send.tryEndAsOverdue();
    if (ended) {
      overdueSendsInClient++;
    }
    return ended;
  }

  /** Whether messages wait to be handed over. */
  synchronized boolean hasWaitingMessages() {
    return handingOverWaitingSends || (!waitingSends.isEmpty() && overdueSendsInClient == 0);
  }

  /**
   * Whether Kafka's client still holds messages of this lane whose sends were already reported as
   * UNKNOWN.
   */
  synchronized boolean hasOverdueSends() {
    return overdueSendsInClient > 0;
  }

  /** Whether a send that waits or is in flight meets a condition. */
  synchronized boolean hasSendMatching(Predicate<KafkaSend> condition) {
    return sendsInClient.hasSendMatching(condition)
        || waitingSends.stream().map(QueuedSend::send).anyMatch(condition);
  }

  /**
   * Whether the lane has sends that wait or are in flight, while Kafka's client holds no overdue
   * message of it.
   */
  synchronized boolean hasSendsButNoneOverdue() {
    return overdueSendsInClient == 0 && !(waitingSends.isEmpty() && hasNoSendsInFlight());
  }

  /** Accepts no more messages; those that still wait were not handed over. */
  void close() {
    List<QueuedSend> dropped;
    synchronized (this) {
      closed = true;
      dropped = removeWaiting();
    }
    dropped.forEach(each -> each.send.failAsNotStored(PRODUCER_FAILED_REASON));
  }

  /** Ends all sends in flight. */
  void failInFlightAsUnknown(String why) {
    for (KafkaSend oldest = sendsInClient.oldestInFlight();
        oldest != null;
        oldest = sendsInClient.oldestInFlight()) {
      oldest.failAsUnknown(why);
    }
  }

  /**
   * Records progress if the broker has answered a send of this lane since the last call.
   *
   * @return the start time of the most recently answered send; null without a new answer
   */
  @Nullable Long takeLastAnsweredSendNanos(long now) {
    long seen = lastAnsweredSendNanos.get();
    if (seen == answeredSendNanosAtLastCheck) {
      return null;
    }
    answeredSendNanosAtLastCheck = seen;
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
  long failOverdueSends(
      long now, @Nullable Long earliestAnsweredNanos, long timeoutNanos, String noAnswerReason) {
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
        first.failAsUnknown(noAnswerReason);
      } else {
        KafkaSend expired = first;
        client.runFailureReport(() -> failWaiting(expired, noAnswerReason));
      }
    }
    long waited = first == null ? -1 : nanosWithoutProgress(first, now);
    answersMissing = waited >= MAX_UNANSWERED_NANOS;
    if (lockFreeSendAllowed) {
      return waited;
    }
    synchronized (this) {
      lateReceipts.clearIfOlderThan(now - timeoutNanos);
      resumeHandOver(); // other lanes may have freed room in the producer's buffer
      return overdueSendsInClient > 0 ? now - lastProgressNanos : waited;
    }
  }

  private long nanosWithoutProgress(KafkaSend send, long now) {
    return Math.min(now - send.sentAtNanos(), now - lastProgressNanos);
  }

  private @Nullable KafkaSend oldestSend() {
    KafkaSend oldest = sendsInClient.oldestInFlight();
    if (oldest != null || lockFreeSendAllowed) {
      return oldest;
    }
    synchronized (this) {
      QueuedSend next = waitingSends.peek();
      return next == null ? null : next.send;
    }
  }

  /** Fails all waiting sends, if the given one is still the first of them. */
  private void failWaiting(KafkaSend expectedFirstSend, String noAnswerReason) {
    String why =
        "it was not handed over, since earlier messages of its lane had %s. Check that the topic"
                .formatted(noAnswerReason)
            + " exists and that the partition has a leader and enough replicas.";
    List<QueuedSend> dropped;
    synchronized (this) {
      QueuedSend next = waitingSends.peek();
      if (next == null || next.send != expectedFirstSend) {
        return;
      }
      dropped = beginFailureReport(new TransportException(Verdict.NOT_STORED, why));
    }
    try {
      dropped.forEach(each -> each.send.failAsNotStored(why));
    } finally {
      endFailureReport();
    }
  }
}
