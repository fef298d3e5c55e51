// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts.StuckWriteException;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.connect.VerdictRule;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitMessages;
import io.bowline.rabbitmq.engine.topology.RabbitTopics;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes with one thread, the only one that the broker can block, on a channel for each lane,
 * which keeps the order of the calls. A second thread fails overdue sends and cuts a write that
 * does not end, so that a blocked socket delays no result. Both timeouts count from the last
 * progress. Thread-safe.
 */
public final class RabbitPublisher implements PublishLane.Timeouts {
  private static final Duration TICK = Duration.ofMillis(25);

  /** How long a write may continue after its connection has ended. */
  private static final long AFTER_THE_END = Duration.ofSeconds(1).toNanos();

  private final SupervisedConnection publishing;
  private final RabbitSettings settings;
  private final long patience;
  private final Outstanding outstanding;
  private final long writeTimeout;
  private final int largestBody;
  private final PublishQueue queue;
  private final WriteProgress progress = new WriteProgress();
  private final WriteWatch watch = new WriteWatch();
  private final PublishLoop loop;
  private final Thread thread;
  private final ScheduledExecutorService timer;
  private volatile boolean closed;

  public RabbitPublisher(
      SupervisedConnection publishing,
      RabbitTopics topics,
      RabbitLetters letters,
      RabbitSettings settings) {
    this.publishing = publishing;
    this.settings = settings;
    // Sends time out one check interval early, so that the result is there when the confirm
    // timeout ends.
    Duration longest = settings.confirmTimeout();
    this.patience = Math.max(longest.toNanos() / 2, longest.minus(TICK).toNanos());
    this.outstanding =
        new Outstanding(settings.maxOutstandingMessages(), settings.maxOutstandingBytes());
    this.writeTimeout = settings.writeTimeout().toNanos();
    this.largestBody = settings.maxMessageBytes();
    this.queue = new PublishQueue(() -> publishing.trouble().text());
    this.loop = new PublishLoop(publishing, topics, letters, settings, queue, progress, watch);
    this.thread = Threads.daemon("bowline-rabbitmq-publisher", loop::run);
    this.timer =
        Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-rabbitmq-deadlines"));
  }

  public void start() {
    thread.start();
    var unused = Threads.repeat(timer, TICK, this::checkDeadlines);
  }

  /**
   * Accepts a message, or fails it at once; never waits.
   *
   * @param withdrawn is asked just before the message is written
   */
  public CompletableFuture<Receipt> send(Outgoing message, BooleanSupplier withdrawn) {
    TransportException objection = objection(message);
    if (objection != null) {
      return CompletableFuture.failedFuture(objection);
    }
    long now = System.nanoTime();
    int size = message.body().length;
    String full = outstanding.enter(size);
    if (full != null && !outstanding.enterReserve(size, queue.oldest(message), now)) {
      return CompletableFuture.failedFuture(RabbitVerdicts.full(message, full));
    }
    Publication publication = new Publication(message, now, outstanding, withdrawn);
    if (!queue.add(publication)) {
      publication.fail(closed(message));
    }
    publishing.start();
    return publication.outcome();
  }

  /** Waits for sends in flight, at most the confirm timeout, and then fails the others. */
  public void close() {
    closed = true;
    outstanding.awaitNone(settings.confirmTimeout());
    failWaiting();
    loop.giveUp(new ClosedHereException("the transport was closed"));
    failWaiting(); // a send may have been withdrawn from its channel meanwhile
    timer.shutdown();
  }

  private void failWaiting() {
    queue.close().forEach(each -> each.fail(unpublished(each.message())));
  }

  private @Nullable TransportException objection(Outgoing message) {
    if (closed) {
      return closed(message);
    }
    if (!RabbitNames.fits(message.topic())) {
      String seen = "has a topic of more than " + RabbitNames.MAX_BYTES + " bytes";
      return RabbitVerdicts.failed(VerdictRule.NO_TOPIC, message, seen, "choose a shorter one");
    }
    if (message.body().length > largestBody) {
      return RabbitVerdicts.tooLarge(message, largestBody);
    }
    String objection = RabbitMessages.objection(message);
    return objection == null
        ? null
        : RabbitVerdicts.failed(VerdictRule.NOT_ALLOWED, message, objection, "choose another name");
  }

  private static TransportException closed(Outgoing message) {
    return RabbitVerdicts.failed(
        VerdictRule.CLOSED, message, "came after the transport was closed", "open another");
  }

  /** Fails overdue sends, cuts a stuck write and enforces the channel budget. Runs periodically. */
  private void checkDeadlines() {
    long now = System.nanoTime();
    long answered = progress.take(watch.isWriting(), publishing.writes().written());
    if (answered != WriteProgress.NONE || publishing.blocked() != null) {
      watch.progressed(now);
    }
    queue.failLate(now, answered, patience, this);
    cutStuckWrite(now);
    loop.keepBudget();
  }

  /**
   * During an alarm the broker does not read, so a write may take as long, but only while
   * heartbeats arrive.
   */
  private void cutStuckWrite(long now) {
    if (watch.lasts(now, loop.isConnected() ? writeTimeout : AFTER_THE_END)) {
      watch.end();
      loop.cut(new StuckWriteException("a write made no progress within write.timeout"));
    }
  }

  @Override
  public TransportException unanswered(Outgoing message) {
    return RabbitVerdicts.late(message, settings.confirmTimeout(), publishing.trouble().text());
  }

  @Override
  public TransportException unpublished(Outgoing message) {
    return RabbitVerdicts.neverPublished(message, settings.confirmTimeout(), publishing.trouble());
  }
}
