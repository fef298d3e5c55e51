// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.bowline.rabbitmq.RabbitVerdicts.ClosedHereException;
import io.bowline.rabbitmq.RabbitVerdicts.StuckWriteException;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes with one thread, the only one that the broker can block, on one channel, which keeps
 * the order of the calls. A second thread fails overdue sends and cuts a write that does not end,
 * so that a blocked socket delays no result. Thread-safe.
 */
final class RabbitPublisher {
  private static final Logger log = LoggerFactory.getLogger(RabbitPublisher.class);
  private static final Duration TICK = Duration.ofMillis(25);

  /** How long a write may continue after its connection has ended. */
  private static final long AFTER_THE_END = Duration.ofSeconds(1).toNanos();

  private final SupervisedConnection publishing;
  private final RabbitSettings settings;
  private final long patience;
  private final Outstanding outstanding;
  private final PublishQueue queue = new PublishQueue();
  private final PublishLoop loop;
  private final Thread thread;
  private final ScheduledExecutorService timer;
  private volatile boolean closed;

  RabbitPublisher(SupervisedConnection publishing, RabbitTopics topics, RabbitSettings settings) {
    this.publishing = publishing;
    this.settings = settings;
    // One tick earlier, so that the result is there when the confirm timeout ends.
    Duration longest = settings.confirmTimeout();
    this.patience = Math.max(longest.toNanos() / 2, longest.minus(TICK).toNanos());
    this.outstanding =
        new Outstanding(settings.maxOutstandingMessages(), settings.maxOutstandingBytes());
    this.loop = new PublishLoop(publishing, topics, settings, queue);
    this.thread = daemon(loop::run, "bowline-rabbitmq-publisher");
    this.timer =
        Executors.newSingleThreadScheduledExecutor(
            work -> daemon(work, "bowline-rabbitmq-deadlines"));
  }

  private static Thread daemon(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  void start() {
    thread.start();
    long tick = TICK.toNanos();
    var unused = timer.scheduleWithFixedDelay(this::checkDeadlines, tick, tick, NANOSECONDS);
  }

  /** Accepts a message, or fails it at once; never waits. */
  CompletableFuture<Receipt> send(Outgoing message) {
    TransportException objection = objection(message);
    if (objection != null) {
      return CompletableFuture.failedFuture(objection);
    }
    String full = outstanding.enter(message.body().length);
    if (full != null) {
      return CompletableFuture.failedFuture(RabbitVerdicts.full(message, full));
    }
    Publication publication = new Publication(message, System.nanoTime(), patience, outstanding);
    if (!queue.add(publication)) {
      publication.failWaiting(closed(message));
    }
    publishing.start();
    return publication.outcome();
  }

  /** Waits for sends in flight, at most the confirm timeout, and then fails the others. */
  void close() {
    closed = true;
    outstanding.awaitNone(settings.confirmTimeout());
    for (Publication each : queue.close()) {
      each.failWaiting(neverPublished(each));
    }
    loop.giveUpChannel(new ClosedHereException("the transport was closed"));
    timer.shutdown();
  }

  private @Nullable TransportException objection(Outgoing message) {
    if (closed) {
      return closed(message);
    }
    if (!RabbitNames.fits(message.topic())) {
      String seen = "has a topic of more than " + RabbitNames.MAX_BYTES + " bytes";
      return RabbitVerdicts.refused(VerdictRule.NO_TOPIC, message, seen, "choose a shorter one");
    }
    if (message.body().length > loop.largestBody()) {
      return RabbitVerdicts.refused(
          VerdictRule.NOT_ALLOWED,
          message,
          "has " + message.body().length + " bytes, and the largest body is " + loop.largestBody(),
          "raise max.message.bytes and RabbitMQ's max_message_size, or send a reference instead");
    }
    String objection = RabbitMessages.objection(message);
    return objection == null
        ? null
        : RabbitVerdicts.refused(
            VerdictRule.NOT_ALLOWED, message, objection, "choose another name");
  }

  private static TransportException closed(Outgoing message) {
    return RabbitVerdicts.refused(
        VerdictRule.CLOSED, message, "came after the transport was closed", "open another");
  }

  /** Catches all exceptions, since no later send would get a result otherwise. */
  private void checkDeadlines() {
    try {
      long now = System.nanoTime();
      failLate(now);
      cutStuckWrite(now);
    } catch (RuntimeException | Error e) {
      log.error("Answering late sends failed", e);
    }
  }

  private void failLate(long now) {
    PublishChannel current = loop.channel();
    if (current != null) {
      current.failLate(now, this::late);
    }
    queue.failLate(
        now,
        each ->
            each.isLate(now)
                ? neverPublished(each)
                : RabbitVerdicts.behind(each.message(), publishing.trouble().text()));
  }

  /**
   * During an alarm the broker does not read, so a write may take as long, but only while
   * heartbeats arrive.
   */
  private void cutStuckWrite(long now) {
    WriteWatch watch = loop.watch();
    boolean over = !publishing.isOpen() && watch.lasts(now, AFTER_THE_END);
    boolean stuck = watch.isOverdue(now) && publishing.blocked() == null;
    if (over || stuck) {
      String why = "a write did not end within " + settings.writeTimeout();
      watch.end();
      publishing.cut(why);
      loop.giveUpChannel(new StuckWriteException(why));
    }
  }

  private TransportException late(Outgoing message) {
    return RabbitVerdicts.late(message, settings.confirmTimeout(), publishing.trouble().text());
  }

  private TransportException neverPublished(Publication publication) {
    return RabbitVerdicts.neverPublished(
        publication.message(), settings.confirmTimeout(), publishing.trouble());
  }
}
