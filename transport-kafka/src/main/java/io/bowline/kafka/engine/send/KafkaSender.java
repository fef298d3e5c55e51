// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.kafka.engine.connect.ClientMetrics;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.kafka.engine.connect.UninterruptibleCalls;
import io.bowline.kafka.engine.message.KafkaRecordConverter;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ReceiptFuture;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends by one producer at a time, which is opened by the first send: an idle producer without
 * write permission would request its id for ever. A producer that can never store anything again,
 * or whose login is refused, is closed. Its sends in flight are reported as UNKNOWN before the next
 * send opens another one.
 *
 * <p>A send ends when it has seen no progress for the confirm timeout. The client itself gives up
 * nothing: it would do so on a slow link too, and would then store later messages first. So it
 * keeps the messages of a partition that is offline, and other partitions are not affected. It is
 * replaced to drop them only if no broker answers, if its batches are too large, if a relay
 * withdraws them, or after {@link #MAX_STALLED_CONFIRM_TIMEOUTS}. Thread-safe.
 */
public final class KafkaSender implements AutoCloseable, KafkaProducerSession.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaSender.class);

  /** The shortest time between two producers that stored nothing, to limit their cost. */
  private static final long MIN_REOPEN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The longest interval between two checks for overdue sends, and so the most by which a timeout
   * is reported late.
   */
  private static final Duration MAX_DEADLINE_CHECK_INTERVAL = Duration.ofMillis(100);

  private static final long AWAIT_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * When an outbox relay cancels its sends, closing the shared producer waits at most this long for
   * the confirms of other relays.
   */
  private static final long WITHDRAWAL_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The client's buffer is not full while this fraction is free. Lanes without answers leave that
   * fraction to other lanes.
   */
  private static final double BUFFER_RESERVE_FRACTION = 0.25;

  /**
   * For how many confirm timeouts Kafka's producer may keep messages whose sends have timed out,
   * before it is replaced.
   */
  static final int MAX_STALLED_CONFIRM_TIMEOUTS = 10;

  private final Supplier<Producer<byte[], byte[]>> producerFactory;
  private final TransportConfig config;
  private final FullBufferTracker fullBufferTracker;
  private final KafkaConnectionTracker connection;
  private final LoginRefusalDetector loginRefusalDetector;
  private final Consumer<String> onUnreachableTopic;
  private final @Nullable CompressingSender compressingSender;
  private final LongSupplier nanoClock;
  private final String noAnswerReason;
  private final Object deadlineCheckLock = new Object();
  private final ThrottledLog throttledLog = new ThrottledLog(LOG);
  private final ScheduledExecutorService deadlineTimer =
      Threads.newTimer("bowline-kafka-deadlines", 1, Duration.ofMinutes(1));
  private volatile @Nullable KafkaProducerSession activeClient;
  private volatile boolean closed;

  /**
   * Whether a send has not reached its topic since the last query. A client that has lost all
   * brokers forgets its topics, so its sends fail at once, exactly like those to a missing topic.
   */
  private volatile boolean topicWasUnreachable;

  private @Nullable KafkaProducerSession retiringClient;
  private @Nullable Throwable lastRetirementCause;
  private long earliestReopenNanos;
  private boolean checksDeadlines;

  /**
   * Creates a sender. Its producer and its periodic check of deadlines start at its first use.
   *
   * @param onUnreachableTopic receives a topic whose partitions the producer does not know
   * @param compressingSender takes copies that are too large, and is closed with this; null to
   *     refuse them
   * @param nanoClock as {@link System#nanoTime}
   */
  public KafkaSender(
      Supplier<Producer<byte[], byte[]>> producerFactory,
      TransportConfig config,
      LoginRefusalDetector loginRefusalDetector,
      Consumer<String> onUnreachableTopic,
      @Nullable CompressingSender compressingSender,
      LongSupplier nanoClock) {
    this.compressingSender = compressingSender;
    this.nanoClock = nanoClock;
    noAnswerReason = "no answer within " + config.confirmTimeout();
    this.producerFactory = producerFactory;
    this.config = config;
    this.loginRefusalDetector = loginRefusalDetector;
    this.onUnreachableTopic = onUnreachableTopic;
    fullBufferTracker = new FullBufferTracker(config.events(), nanoClock);
    connection = new KafkaConnectionTracker(config.events());
    earliestReopenNanos = System.nanoTime();
  }

  public CompletableFuture<Receipt> send(Outgoing message) {
    ReceiptFuture result = new ReceiptFuture();
    handOver(message, result);
    return result;
  }

  public void handOver(Outgoing message, SendCallback result) {
    long now = nanoClock.getAsLong();
    PartitionSender lane;
    ProducerRecord<byte[], byte[]> record;
    try {
      KafkaProducerSession by = closed ? null : currentOrNewClient();
      if (by == null || fullBufferTracker.shouldRejectSend(now)) {
        result.failed(rejectionFailure(message, by == null));
        return;
      }
      record = KafkaRecordConverter.toProducerRecord(message);
      lane = by.laneOf(message);
    } catch (RuntimeException e) {
      result.failed(preparationFailure(message, e));
      return;
    }
    lane.handOverOrQueue(message, record, new KafkaSend(message, lane, now, result));
  }

  /**
   * Converts an exception that was thrown while a send was being prepared, before its message was
   * passed to Kafka's producer.
   */
  private static TransportException preparationFailure(Outgoing message, RuntimeException e) {
    TransportException failure =
        e instanceof TransportException known
            ? known
            : KafkaErrorClassifier.toTransportException(
                FailurePhase.HANDING_OVER, describeOperation(message), e);
    return failure.verdict() == Verdict.REFUSED
        ? failure
        : new TransportException(
            Verdict.NOT_STORED,
            describeOperation(message) + " failed: no producer can be opened",
            e);
  }

  private static String describeOperation(Outgoing message) {
    return KafkaSend.describeOperation(message.messageId(), message.topic(), message.lane());
  }

  private synchronized TransportException rejectionFailure(Outgoing message, boolean noProducer) {
    String tried = describeOperation(message) + " failed: ";
    if (closed) {
      return new TransportException(
          Verdict.REFUSED, tried + "the transport is closed. Open another.");
    }
    if (!noProducer) {
      return new TransportException(
          Verdict.NOT_STORED, tried + "the client's buffer is full (buffer.memory). Retry.");
    }
    Throwable end = lastRetirementCause;
    if (end != null && KafkaErrorClassifier.isPermanentRefusal(end)) {
      return KafkaErrorClassifier.toTransportException(
          FailurePhase.FIRST_ANSWER, describeOperation(message), end);
    }
    return new TransportException(
        Verdict.NOT_STORED, tried + "the next producer is not open yet. Retry.", end);
  }

  /** Loads the partitions of a topic, so that the first send does not wait for them. */
  public void preloadPartitions(String topic) {
    long end = System.nanoTime() + config.connectTimeout().toNanos();
    boolean unknown = true;
    while (unknown && !Thread.currentThread().isInterrupted()) {
      try {
        KafkaProducerSession current = currentOrNewClient();
        unknown = current != null && current.producer().partitionsFor(topic).isEmpty();
        if (current != null && !unknown) {
          current.onTopicFound(topic);
        }
      } catch (TimeoutException e) {
        LOG.debug(
            "The producer does not know the partitions of {} yet",
            LogSafeText.formatName(topic),
            e);
      } catch (RuntimeException e) {
        LOG.debug(
            "The producer cannot load the partitions of {}", LogSafeText.formatName(topic), e);
        return;
      }
      unknown &= System.nanoTime() - end < 0;
    }
  }

  /** The broker that leads a partition while all is well, if the open producer knows it. */
  OptionalInt preferredLeader(String topic, int lane) {
    KafkaProducerSession current = activeClient;
    try {
      return current == null
          ? OptionalInt.empty()
          : current.producer().partitionsFor(topic).stream()
              .filter(one -> one.partition() == lane && one.replicas().length > 0)
              .mapToInt(one -> one.replicas()[0].id())
              .findAny();
    } catch (RuntimeException e) {
      LOG.debug("The producer does not know the leaders of {}", topic, e);
      return OptionalInt.empty();
    }
  }

  private @Nullable KafkaProducerSession currentOrNewClient() {
    KafkaProducerSession current = activeClient;
    return current == null && !closed ? openClientIfDue() : current;
  }

  private synchronized @Nullable KafkaProducerSession openClientIfDue() {
    long now = System.nanoTime();
    if (activeClient == null
        && !closed
        && retiringClient == null
        && now - earliestReopenNanos >= 0) {
      earliestReopenNanos = now + MIN_REOPEN_INTERVAL_NANOS;
      double reserve =
          producerFactory instanceof LargeBatchProducerFactory
              ? LargeBatchProducerFactory.BUFFER_RESERVE_FRACTION
              : BUFFER_RESERVE_FRACTION;
      KafkaProducerSession opened =
          new KafkaProducerSession(producerFactory.get(), reserve, this, nanoClock);
      if (lastRetirementCause != null) {
        opened.watchForRecovery();
        LOG.info("Opened a new Kafka producer for {} in place of the last one", config.address());
      }
      activeClient = opened;
      startDeadlineChecksOnce();
    }
    return activeClient;
  }

  private void startDeadlineChecksOnce() {
    if (!checksDeadlines) {
      checksDeadlines = true;
      long every =
          Math.max(
              1,
              Math.min(
                  MAX_DEADLINE_CHECK_INTERVAL.toMillis(), config.confirmTimeout().toMillis() / 10));
      var _ = Threads.repeat(deadlineTimer, Duration.ofMillis(every), this::checkDeadlines);
    }
  }

  @Override
  public synchronized boolean tryRetire(KafkaProducerSession broken, Throwable why) {
    if (activeClient != broken || closed) {
      return false;
    }
    activeClient = null;
    retiringClient = broken;
    lastRetirementCause = why;
    if (KafkaErrorClassifier.isPermanentRefusal(why)) {
      earliestReopenNanos = System.nanoTime() + MIN_REOPEN_INTERVAL_NANOS;
    } else if (broken.hasStoredMessage()) {
      earliestReopenNanos = System.nanoTime();
    }
    throttledLog.warnFor(
        why.getClass().getName(),
        "The Kafka producer for {} failed permanently; its sends in flight are UNKNOWN, and the"
            + " next send opens another producer: {}",
        config.address(),
        why.toString());
    connection.reportLostOnce(why.getClass().getSimpleName());
    return true;
  }

  /**
   * Closes the producer on another thread: this one may be the producer's, or hold a lock that a
   * callback needs.
   */
  @Override
  public void disposeLater(KafkaProducerSession broken, Throwable why) {
    runInBackground(() -> disposeAndAwaitBroker(broken, why));
  }

  private static void runInBackground(Runnable disposal) {
    Threads.runInBackground("bowline-kafka-dispose", disposal);
  }

  private void disposeAndAwaitBroker(KafkaProducerSession broken, Throwable why) {
    try {
      broken.dispose(why);
      if (!KafkaErrorClassifier.isPermanentRefusal(why)) {
        // Until the broker answers, sends fail at once instead of waiting for a new producer.
        loginRefusalDetector.awaitBrokerReachable(() -> closed);
      }
    } finally {
      synchronized (this) {
        retiringClient = null;
      }
    }
  }

  @Override
  public void onBufferFull() {
    fullBufferTracker.onBufferFull();
  }

  @Override
  public void onTopicUnreachable(String topic) {
    topicWasUnreachable = true;
    onUnreachableTopic.accept(topic);
  }

  @Override
  public @Nullable CompressingSender compressingSender() {
    return compressingSender;
  }

  @Override
  public synchronized boolean confirmRecovery(KafkaProducerSession storingClient) {
    if (activeClient == storingClient) {
      connection.reportRestoredIfLost();
    }
    if (fullBufferTracker.isFull()
        && storingClient.metrics().hasFreeBuffer(BUFFER_RESERVE_FRACTION)) {
      fullBufferTracker.onRoomAvailable();
    }
    return !fullBufferTracker.isFull();
  }

  /** Ends overdue sends, and queries the broker while answers are missing. */
  void checkDeadlines() {
    synchronized (deadlineCheckLock) {
      KafkaProducerSession current = activeClient;
      if (current != null) {
        checkClient(current, nanoClock.getAsLong());
      }
    }
  }

  private void checkClient(KafkaProducerSession current, long now) {
    current.metrics().update(now);
    if (fullBufferTracker.isFull() && current.metrics().hasFreeBuffer(BUFFER_RESERVE_FRACTION)) {
      fullBufferTracker.onRoomAvailable();
    }
    long timeout = config.confirmTimeout().toNanos();
    long waited = current.failOverdueSends(now, timeout, noAnswerReason);
    if (tryDisableLargeBatches(current, now, timeout)) {
      LOG.warn(
          "Large batches to {} have had {}: the link is too slow for them, or the limit of a topic"
              + " was lowered. Batches have 16 KiB until the service restarts, and messages that"
              + " were in flight may be stored twice",
          config.address(),
          noAnswerReason);
      replaceStalledClient(current);
    } else if (current.areBrokersUnreachable()
        && current.nanosSinceLastAnswer(now) >= timeout
        && current.hasOverdueSends()) {
      current.retireAndDispose(new TimeoutException(noAnswerReason));
    } else if (current.nanosWithOverdueSends(now) / MAX_STALLED_CONFIRM_TIMEOUTS >= timeout) {
      replaceStalledClient(current);
    } else if (Math.min(waited, current.nanosSinceLastAnswer(now)) >= timeout / 4
        && ClientMetrics.hasFailedLogin(current.producer().metrics())) {
      // This producer would retry its refused login silently, and the login check may not
      // notice, since it may use newer credentials.
      current.retireAndDispose(new TimeoutException("no answer since a login failed"));
    } else {
      queryBrokerIfInDoubt(current, waited, now);
    }
  }

  private void queryBrokerIfInDoubt(KafkaProducerSession current, long waitedNanos, long now) {
    // Without a send in flight, no confirm will show that the broker is back.
    boolean idleAndLost = waitedNanos < 0 && current.areBrokersUnreachable();
    Consumer<@Nullable Throwable> onQueryEnded =
        failure -> {
          if (failure != null) {
            onBrokerQueryFailed(current, failure, now);
          } else if (idleAndLost && activeClient == current) {
            current.setBrokersUnreachable(false);
            connection.reportRestoredIfLost();
          }
        };
    if ((topicWasUnreachable || idleAndLost || LoginRefusalDetector.isSuspicious(waitedNanos))
        && loginRefusalDetector.queryIfDue(now, onQueryEnded)) {
      topicWasUnreachable = false;
    }
  }

  /**
   * Gives up large batches that are stuck, since the client would retry them for ever. Their sends
   * have ended as UNKNOWN by now.
   */
  private boolean tryDisableLargeBatches(
      KafkaProducerSession current, long now, long confirmTimeoutNanos) {
    return producerFactory instanceof LargeBatchProducerFactory batches
        && current.hasOverdueSends()
        && (batches.hasSplitBatches()
            || current.metrics().hasRequestTimedOutSince(now - confirmTimeoutNanos / 2))
        && batches.tryDisableLargeBatches();
  }

  private void onBrokerQueryFailed(
      KafkaProducerSession current, Throwable failure, long askedAtNanos) {
    if (KafkaErrorClassifier.isFatalForProducer(failure)) {
      current.retireAndDispose(failure);
    } else if (activeClient == current && current.nanosSinceLastAnswer(askedAtNanos) >= 0) {
      // The brokers count as unreachable only if no send was answered since the failed query
      // began. Otherwise the query was merely slow.
      current.setBrokersUnreachable(true);
      current.watchForRecovery();
      connection.reportLostOnce("no broker answers: " + failure.getClass().getSimpleName());
    }
  }

  /**
   * Replaces a working producer to drop its expired messages, after waiting for the broker's
   * answers in the lanes that are not stalled.
   */
  private void replaceStalledClient(KafkaProducerSession old) {
    Throwable why = new TimeoutException("a partition has had " + noAnswerReason + " for too long");
    synchronized (this) {
      if (!tryDetachClient(old)) {
        return;
      }
      lastRetirementCause = why;
    }
    LOG.info("Replacing the Kafka producer for {} to drop expired messages", config.address());
    runInBackground(() -> {
      awaitWhile(
          old::hasSendsInHealthyLanes, System.nanoTime() + config.confirmTimeout().toNanos());
      disposeAndAwaitBroker(old, why);
    });
  }

  /**
   * Closes the producer if it may hold messages whose sends an outbox relay has cancelled, since
   * only closing drops them. The next send opens another producer.
   */
  void dropWithdrawnSends() {
    KafkaProducerSession old = activeClient;
    if (old != null
        && (old.hasSendMatching(KafkaSend::isWithdrawn) || old.hasOverdueSends())
        && tryDetachClient(old)) {
      LOG.info("Closing a Kafka producer for {} to drop a relay's messages", config.address());
      runInBackground(() -> {
        awaitWhile(
            () -> old.hasSendMatching(send -> !send.isWithdrawn()),
            System.nanoTime() + WITHDRAWAL_TIMEOUT_NANOS);
        disposeAndAwaitBroker(old, new CancellationException("a relay has withdrawn its messages"));
        reportConnectionRestored();
      });
    } else if (connection.isLost()) {
      runInBackground(() -> {
        loginRefusalDetector.awaitBrokerReachable(() -> closed);
        reportConnectionRestored();
      });
    }
  }

  private synchronized boolean tryDetachClient(KafkaProducerSession old) {
    if (activeClient != old || closed) {
      return false;
    }
    activeClient = null;
    retiringClient = old;
    return true;
  }

  /**
   * Reports a lost connection as restored after an outbox relay has cancelled its sends. No retry
   * follows then whose confirm would show that the broker is back.
   */
  private synchronized void reportConnectionRestored() {
    if (!closed
        && (lastRetirementCause == null
            || !KafkaErrorClassifier.isPermanentRefusal(lastRetirementCause))) {
      connection.reportRestoredIfLost();
    }
  }

  private static void awaitWhile(BooleanSupplier condition, long deadlineNanos) {
    while (condition.getAsBoolean() && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(AWAIT_POLL_INTERVAL_NANOS);
    }
  }

  /** Waits for the sends in flight, at most the confirm timeout; the others are UNKNOWN. */
  @Override
  public void close() {
    close(config.confirmTimeout());
  }

  /**
   * Closes the sender, and waits only for the part of the confirm timeout that is not yet spent.
   */
  void closeWithinRemainingTimeout(Duration alreadyWaited) {
    close(config.confirmTimeout().minus(alreadyWaited));
  }

  void closeAtOnce() {
    close(Duration.ZERO);
  }

  private void close(Duration timeout) {
    KafkaProducerSession last;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      last = activeClient;
    }
    // An interrupted close would leave the producer's thread running.
    try {
      if (last != null) {
        UninterruptibleCalls.runWithInterruptCleared(
            () -> closeGracefully(last, System.nanoTime() + timeout.toNanos()),
            e -> LOG.warn("The Kafka producer failed to close: {}", e.toString()));
      }
    } finally {
      deadlineTimer.shutdownNow();
      if (compressingSender != null) {
        compressingSender.close();
      }
      fullBufferTracker.onRoomAvailable();
    }
  }

  private static void closeGracefully(KafkaProducerSession client, long deadlineNanos) {
    // The wait happens here, since the client's own close would also wait for the messages of a
    // stalled lane.
    awaitWhile(
        () ->
            client.hasWaitingMessages()
                || (client.hasOverdueSends() && client.hasSendsInHealthyLanes()),
        deadlineNanos);
    try {
      client.closeLanes();
      long left = client.hasOverdueSends() ? 0 : Math.max(0, deadlineNanos - System.nanoTime());
      client.producer().close(Duration.ofNanos(left));
    } finally {
      client.failInFlightAsUnknown("the transport was closed before the answer came");
    }
  }
}
