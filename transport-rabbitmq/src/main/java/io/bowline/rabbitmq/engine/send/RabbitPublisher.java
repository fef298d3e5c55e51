// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.StuckWriteException;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdictRule;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitMessageConverter;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes with one thread, the only one that the broker can block, on a channel for each lane,
 * which keeps the order of the calls. A second thread fails overdue sends and cuts a write that
 * does not end, so that a blocked socket delays no result. Both timeouts count from the last
 * progress. Thread-safe.
 */
public final class RabbitPublisher implements PublishLane.TimeoutFailureFactory {
  private static final Duration DEADLINE_CHECK_INTERVAL = Duration.ofMillis(25);

  /** How long a write may continue after its connection has ended. */
  private static final long DISCONNECTED_WRITE_GRACE_NANOS = Duration.ofSeconds(1).toNanos();

  private final ReconnectingConnection publishingConnection;
  private final RabbitSettings settings;
  private final long sendTimeoutNanos;
  private final OutstandingSendLimit outstandingLimit;
  private final long writeTimeoutNanos;
  private final int maxBodyBytes;
  private final PublishLaneScheduler queue;
  private final WriteProgressTracker progress = new WriteProgressTracker();
  private final StuckWriteDetector stuckWriteDetector = new StuckWriteDetector();
  private final PublishLoop loop;
  private final Thread thread;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean checksDeadlines = new AtomicBoolean();
  private volatile boolean closed;

  public RabbitPublisher(
      ReconnectingConnection publishingConnection,
      RabbitTopicLookup topics,
      RabbitDeadLetterQueues letters,
      RabbitSettings settings) {
    this.publishingConnection = publishingConnection;
    this.settings = settings;
    // Sends time out one check interval early, so that the result is there when the confirm
    // timeout ends.
    Duration longest = settings.confirmTimeout();
    this.sendTimeoutNanos =
        Math.max(longest.toNanos() / 2, longest.minus(DEADLINE_CHECK_INTERVAL).toNanos());
    this.outstandingLimit =
        new OutstandingSendLimit(settings.maxOutstandingMessages(), settings.maxOutstandingBytes());
    this.writeTimeoutNanos = settings.writeTimeout().toNanos();
    this.maxBodyBytes = settings.maxMessageBytes();
    this.queue = new PublishLaneScheduler(() -> publishingConnection.whySendsWait().text());
    this.loop =
        new PublishLoop(
            publishingConnection, topics, letters, settings, queue, progress, stuckWriteDetector);
    this.thread = Threads.newDaemon("bowline-rabbitmq-publisher", loop::run);
    this.timer = Threads.newTimer("bowline-rabbitmq-deadlines", 1, Duration.ofMinutes(1));
  }

  public void start() {
    thread.start();
  }

  /** Waits for the first send, so that a service that only consumes is not woken for nothing. */
  private void startDeadlineChecksOnce() {
    if (!checksDeadlines.get() && !checksDeadlines.getAndSet(true)) {
      var _ = Threads.repeat(timer, DEADLINE_CHECK_INTERVAL, this::checkDeadlines);
    }
  }

  /**
   * Accepts a message, or fails it at once; never waits.
   *
   * @param withdrawn is asked just before the message is written
   */
  public CompletableFuture<Receipt> send(Outgoing message, BooleanSupplier withdrawn) {
    TransportException objection = findRefusal(message);
    if (objection != null) {
      return CompletableFuture.failedFuture(objection);
    }
    startDeadlineChecksOnce();
    long now = System.nanoTime();
    int size = message.body().length;
    String full = outstandingLimit.acquireOrDescribeLimit(size);
    if (full != null
        && !outstandingLimit.tryAcquireReserve(size, queue.oldestAcceptedNanos(message), now)) {
      return CompletableFuture.failedFuture(RabbitErrorClassifier.queueFullFailure(message, full));
    }
    RabbitSend publication = new RabbitSend(message, now, outstandingLimit, withdrawn);
    if (!queue.tryAdd(publication)) {
      publication.fail(closedFailure(message));
    }
    publishingConnection.start();
    return publication.outcome();
  }

  /** Waits for sends in flight, at most the confirm timeout, and then fails the others. */
  public void close() {
    closed = true;
    outstandingLimit.awaitDrained(settings.confirmTimeout());
    closeQueueAndFailWaiting();
    loop.failSendsInFlight(new ClosedHereException("the transport was closed"));
    // Repeated, since an unwritten send may have been put back into its lane meanwhile.
    closeQueueAndFailWaiting();
    timer.shutdown();
  }

  private void closeQueueAndFailWaiting() {
    queue.closeAndDrain().forEach(each -> each.fail(unpublishedFailure(each.message())));
  }

  private @Nullable TransportException findRefusal(Outgoing message) {
    if (closed) {
      return closedFailure(message);
    }
    if (!RabbitNames.isShortEnough(message.topic())) {
      String seen = "has a topic of more than " + RabbitNames.MAX_NAME_BYTES + " bytes";
      return RabbitErrorClassifier.sendFailure(
          RabbitVerdictRule.NO_TOPIC, message, seen, "choose a shorter one");
    }
    if (message.body().length > maxBodyBytes) {
      return RabbitErrorClassifier.tooLargeFailure(message, maxBodyBytes);
    }
    String objection = RabbitMessageConverter.refusalReason(message);
    return objection == null
        ? null
        : RabbitErrorClassifier.sendFailure(
            RabbitVerdictRule.NOT_ALLOWED, message, objection, "choose another name");
  }

  private static TransportException closedFailure(Outgoing message) {
    return RabbitErrorClassifier.sendFailure(
        RabbitVerdictRule.CLOSED, message, "came after the transport was closed", "open another");
  }

  /** Fails overdue sends, cuts a stuck write and enforces the channel budget. Runs periodically. */
  private void checkDeadlines() {
    long now = System.nanoTime();
    long answered =
        progress.takeLowestProgressSequence(
            stuckWriteDetector.isWriting(), publishingConnection.writeBatch().writtenBytes());
    if (answered != WriteProgressTracker.NO_SEQUENCE
        || publishingConnection.blockedReason() != null) {
      stuckWriteDetector.onProgress(now);
    }
    queue.failOverdue(now, answered, sendTimeoutNanos, this);
    cutConnectionIfWriteStuck(now);
    loop.enforceChannelBudget();
  }

  /**
   * Cuts the connection if a socket write has made no progress for the write timeout, or for a
   * second once the connection has ended. A broker alarm counts as progress, since the broker reads
   * nothing meanwhile.
   */
  private void cutConnectionIfWriteStuck(long now) {
    if (stuckWriteDetector.isStuckFor(
        now, loop.isConnected() ? writeTimeoutNanos : DISCONNECTED_WRITE_GRACE_NANOS)) {
      stuckWriteDetector.endWrite();
      loop.cutConnection(new StuckWriteException("a write made no progress within write.timeout"));
    }
  }

  @Override
  public TransportException unansweredFailure(Outgoing message) {
    return RabbitErrorClassifier.confirmTimeoutFailure(
        message, settings.confirmTimeout(), publishingConnection.whySendsWait().text());
  }

  @Override
  public TransportException unpublishedFailure(Outgoing message) {
    return RabbitErrorClassifier.neverPublishedFailure(
        message, settings.confirmTimeout(), publishingConnection.whySendsWait());
  }
}
