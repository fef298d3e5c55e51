// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import io.bowline.kafka.engine.connect.ClientMetrics;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import io.bowline.kafka.engine.connect.KafkaVerdicts.Moment;
import io.bowline.kafka.engine.connect.LoginWatch;
import io.bowline.kafka.engine.connect.Uninterrupted;
import io.bowline.kafka.engine.message.KafkaRecords;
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
import java.util.concurrent.Executors;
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
 * withdraws them, or after {@link #MOST_STALLED_TIMEOUTS}. Thread-safe.
 */
public final class KafkaSender implements AutoCloseable, ProducerClient.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaSender.class);

  /** The shortest time between two producers that stored nothing, to limit their cost. */
  private static final long REOPEN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long after its deadline a send may end. */
  private static final Duration MOST_LATE = Duration.ofMillis(100);

  private static final long AWAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** How long a withdrawal waits for the confirms of other relays that share the producer. */
  private static final long WITHDRAWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The client's buffer is not full while this fraction is free. Lanes without answers leave that
   * fraction to other lanes.
   */
  private static final double RESERVE = 0.25;

  /** For how many confirm timeouts the client may keep messages whose sends have ended. */
  static final int MOST_STALLED_TIMEOUTS = 10;

  private final Supplier<Producer<byte[], byte[]>> opener;
  private final TransportConfig config;
  private final BufferPressure pressure;
  private final ConnectionState connection;
  private final LoginWatch watch;
  private final Consumer<String> onUnreachableTopic;
  private final @Nullable CompressedCopies copies;
  private final LongSupplier clock;
  private final String noAnswer;
  private final Object checking = new Object();
  private final OncePerMinute warnings = new OncePerMinute();
  private final ScheduledExecutorService checks =
      Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-kafka-deadlines"));
  private volatile @Nullable ProducerClient instance;
  private volatile boolean closed;
  private @Nullable ProducerClient retiring;
  private @Nullable Throwable lastEnd;
  private long reopenAt;

  /**
   * Opens producers by this function.
   *
   * @param onUnreachableTopic receives a topic whose partitions the producer does not know
   * @param copies takes copies that are too large, and is closed with this; null to refuse them
   * @param clock as {@link System#nanoTime}
   */
  public KafkaSender(
      Supplier<Producer<byte[], byte[]>> opener,
      TransportConfig config,
      LoginWatch watch,
      Consumer<String> onUnreachableTopic,
      @Nullable CompressedCopies copies,
      LongSupplier clock) {
    this.copies = copies;
    this.clock = clock;
    noAnswer = "no answer within " + config.confirmTimeout();
    this.opener = opener;
    this.config = config;
    this.watch = watch;
    this.onUnreachableTopic = onUnreachableTopic;
    pressure = new BufferPressure(config.events(), clock);
    connection = new ConnectionState(config.events());
    reopenAt = System.nanoTime();
    long every =
        Math.max(1, Math.min(MOST_LATE.toMillis(), config.confirmTimeout().toMillis() / 10));
    var unused = Threads.repeat(checks, Duration.ofMillis(every), this::checkDeadlines);
  }

  public CompletableFuture<Receipt> send(Outgoing message) {
    ReceiptFuture result = new ReceiptFuture();
    handOver(message, result);
    return result;
  }

  public void handOver(Outgoing message, SendCallback result) {
    long now = clock.getAsLong();
    KafkaLane lane;
    ProducerRecord<byte[], byte[]> record;
    try {
      ProducerClient by = closed ? null : current();
      if (by == null || pressure.rejects(now)) {
        result.failed(rejection(message, by == null));
        return;
      }
      record = KafkaRecords.record(message);
      lane = by.lane(message);
    } catch (RuntimeException e) {
      result.failed(notTaken(message, e));
      return;
    }
    lane.take(message, record, new KafkaSend(message, lane, now, result));
  }

  /**
   * Converts an exception that was thrown before the hand-over. Failures of the hand-over itself
   * are handled where it happens.
   */
  private static TransportException notTaken(Outgoing message, RuntimeException e) {
    TransportException failure =
        e instanceof TransportException known
            ? known
            : KafkaVerdicts.exception(Moment.HANDING_OVER, tried(message), e);
    return failure.verdict() == Verdict.REFUSED
        ? failure
        : new TransportException(
            Verdict.NOT_STORED, tried(message) + " failed: no producer can be opened", e);
  }

  private static String tried(Outgoing message) {
    return KafkaSend.tried(message.messageId(), message.topic(), message.lane());
  }

  private synchronized TransportException rejection(Outgoing message, boolean noProducer) {
    String tried = tried(message) + " failed: ";
    if (closed) {
      return new TransportException(
          Verdict.REFUSED, tried + "the transport is closed. Open another.");
    }
    if (!noProducer) {
      return new TransportException(
          Verdict.NOT_STORED, tried + "the client's buffer is full (buffer.memory). Retry.");
    }
    Throwable end = lastEnd;
    if (end != null && KafkaVerdicts.isLasting(end)) {
      return KafkaVerdicts.exception(Moment.FIRST_ANSWER, tried(message), end);
    }
    return new TransportException(
        Verdict.NOT_STORED, tried + "the next producer is not open yet. Retry.", end);
  }

  /** Loads the partitions of a topic, so that the first send does not wait for them. */
  public void warm(String topic) {
    long end = System.nanoTime() + config.connectTimeout().toNanos();
    boolean unknown = true;
    while (unknown && !Thread.currentThread().isInterrupted()) {
      try {
        ProducerClient current = current();
        unknown = current != null && current.producer().partitionsFor(topic).isEmpty();
        if (current != null && !unknown) {
          current.found(topic);
        }
      } catch (TimeoutException e) {
        LOG.debug("The producer does not know the partitions of {} yet", topic, e);
      } catch (RuntimeException e) {
        LOG.debug("The producer cannot load the partitions of {}", topic, e);
        return;
      }
      unknown &= System.nanoTime() - end < 0;
    }
  }

  /** The broker that leads a partition while all is well, if the open producer knows it. */
  OptionalInt preferredLeader(String topic, int lane) {
    ProducerClient current = instance;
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

  private @Nullable ProducerClient current() {
    ProducerClient current = instance;
    return current == null && !closed ? reopened() : current;
  }

  private synchronized @Nullable ProducerClient reopened() {
    long now = System.nanoTime();
    if (instance == null && !closed && retiring == null && now - reopenAt >= 0) {
      reopenAt = now + REOPEN_NANOS;
      double reserve = opener instanceof LargeBatches ? LargeBatches.RESERVE : RESERVE;
      ProducerClient opened = new ProducerClient(opener.get(), reserve, this, clock);
      if (lastEnd != null) {
        opened.trouble();
        LOG.info("Opened a new Kafka producer for {} in place of the last one", config.address());
      }
      instance = opened;
    }
    return instance;
  }

  @Override
  public synchronized boolean retire(ProducerClient broken, Throwable why) {
    if (instance != broken || closed) {
      return false;
    }
    instance = null;
    retiring = broken;
    lastEnd = why;
    if (KafkaVerdicts.isLasting(why)) {
      reopenAt = System.nanoTime() + REOPEN_NANOS;
    } else if (broken.isUseful()) {
      reopenAt = System.nanoTime();
    }
    if (warnings.allows(why.getClass().getName())) {
      LOG.warn(
          "The Kafka producer for {} failed permanently; its sends in flight are UNKNOWN, and the"
              + " next send opens another producer: {}",
          config.address(),
          why.toString());
    }
    connection.lost(why.getClass().getSimpleName());
    return true;
  }

  /**
   * Closes the producer on another thread: this one may be the producer's, or hold a lock that a
   * callback needs.
   */
  @Override
  public void disposeLater(ProducerClient broken, Throwable why) {
    inBackground(() -> dispose(broken, why));
  }

  private static void inBackground(Runnable disposal) {
    Threads.runInBackground("bowline-kafka-dispose", disposal);
  }

  private void dispose(ProducerClient broken, Throwable why) {
    try {
      broken.dispose(why);
      if (!KafkaVerdicts.isLasting(why)) {
        // Until the broker answers, sends fail at once instead of waiting for a new producer.
        watch.awaitAnswer(() -> closed);
      }
    } finally {
      synchronized (this) {
        retiring = null;
      }
    }
  }

  @Override
  public void bufferFull() {
    pressure.found();
  }

  @Override
  public void unreachable(String topic) {
    onUnreachableTopic.accept(topic);
  }

  @Override
  public @Nullable CompressedCopies compressedCopies() {
    return copies;
  }

  @Override
  public synchronized boolean isOver(ProducerClient storing) {
    if (instance == storing) {
      connection.stored();
    }
    if (pressure.full() && storing.metrics().hasRoom(RESERVE)) {
      pressure.over();
    }
    return !pressure.full();
  }

  /** Ends overdue sends, and queries the broker while answers are missing. */
  void checkDeadlines() {
    synchronized (checking) {
      ProducerClient current = instance;
      if (current != null) {
        check(current, clock.getAsLong());
      }
    }
  }

  private void check(ProducerClient current, long now) {
    current.metrics().update(now);
    if (pressure.full() && current.metrics().hasRoom(RESERVE)) {
      pressure.over();
    }
    long timeout = config.confirmTimeout().toNanos();
    long waited = current.checkDeadlines(now, timeout, noAnswer);
    if (givesUpLargeBatches(current, now, timeout)) {
      LOG.warn(
          "Large batches to {} have had {}: the link is too slow for them, or the limit of a topic"
              + " was lowered. Batches have 16 KiB until the service restarts, and messages that"
              + " were in flight may be stored twice",
          config.address(),
          noAnswer);
      renew(current);
    } else if (current.areBrokersAway()
        && current.unansweredFor(now) >= timeout
        && current.isStalled()) {
      current.end(new TimeoutException(noAnswer));
    } else if (current.stalledFor(now) / MOST_STALLED_TIMEOUTS >= timeout) {
      renew(current);
    } else if (Math.min(waited, current.unansweredFor(now)) >= timeout / 4
        && ClientMetrics.showFailedLogin(current.producer().metrics())) {
      // The login watch may have a newer login than this client, which would retry its own
      // silently.
      current.end(new TimeoutException("no answer since a login failed"));
    } else {
      watch.checkIfDue(waited, now, trouble -> noticed(current, trouble, now));
    }
  }

  /**
   * Gives up large batches that are stuck, since the client would retry them for ever. Their sends
   * have ended as UNKNOWN by now.
   */
  private boolean givesUpLargeBatches(ProducerClient current, long now, long timeout) {
    return opener instanceof LargeBatches batches
        && current.isStalled()
        && (batches.wereSplit() || current.metrics().showTimeoutSince(now - timeout / 2))
        && batches.giveUp();
  }

  private void noticed(ProducerClient current, Throwable trouble, long askedAt) {
    if (KafkaVerdicts.endsProducer(trouble)) {
      current.end(trouble);
    } else if (instance == current && current.unansweredFor(askedAt) >= 0) {
      // No send was answered since the query began. With such an answer, the query would only
      // have been slow.
      current.brokersAway();
      current.trouble();
      connection.lost("no broker answers: " + trouble.getClass().getSimpleName());
    }
  }

  /** Replaces a sound producer, after the answers for the lanes that are not stalled. */
  private void renew(ProducerClient old) {
    Throwable why = new TimeoutException("a partition has had " + noAnswer + " for too long");
    synchronized (this) {
      if (!detach(old)) {
        return;
      }
      lastEnd = why;
    }
    LOG.info("Replacing the Kafka producer for {} to drop expired messages", config.address());
    inBackground(
        () -> {
          awaitWhile(old::isBusy, System.nanoTime() + config.confirmTimeout().toNanos());
          dispose(old, why);
        });
  }

  /** Closes the producer if it may hold withdrawn messages. The next send opens another one. */
  void dropWithdrawnSends() {
    ProducerClient old = instance;
    if (old != null && (old.holds(KafkaSend::isWithdrawn) || old.isStalled()) && detach(old)) {
      LOG.info("Closing a Kafka producer for {} to drop a relay's messages", config.address());
      inBackground(
          () -> {
            awaitWhile(
                () -> old.holds(send -> !send.isWithdrawn()), System.nanoTime() + WITHDRAWAL_NANOS);
            dispose(old, new CancellationException("a relay has withdrawn its messages"));
            restoreConnection();
          });
    } else if (connection.isLost()) {
      inBackground(
          () -> {
            watch.awaitAnswer(() -> closed);
            restoreConnection();
          });
    }
  }

  private synchronized boolean detach(ProducerClient old) {
    if (instance != old || closed) {
      return false;
    }
    instance = null;
    retiring = old;
    return true;
  }

  /** After a withdrawal, no retry follows whose confirm would show that the broker is back. */
  private synchronized void restoreConnection() {
    if (!closed && (lastEnd == null || !KafkaVerdicts.isLasting(lastEnd))) {
      connection.stored();
    }
  }

  private static void awaitWhile(BooleanSupplier condition, long end) {
    while (condition.getAsBoolean() && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(AWAIT_NANOS);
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
  void closeAfter(Duration spent) {
    close(config.confirmTimeout().minus(spent));
  }

  void closeAtOnce() {
    close(Duration.ZERO);
  }

  private void close(Duration atMost) {
    ProducerClient last;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      last = instance;
    }
    // An interrupted close would leave the producer's thread running.
    try {
      if (last != null) {
        Uninterrupted.once(
            () -> closeInOrder(last, System.nanoTime() + atMost.toNanos()),
            e -> LOG.warn("The Kafka producer failed to close: {}", e.toString()));
      }
    } finally {
      checks.shutdownNow();
      if (copies != null) {
        copies.close();
      }
      pressure.over();
    }
  }

  private static void closeInOrder(ProducerClient last, long end) {
    // The wait happens here, since the client's own close would also wait for the messages of a
    // stalled lane.
    awaitWhile(() -> last.holdsSomeBack() || (last.isStalled() && last.isBusy()), end);
    try {
      last.closeLanes();
      long left = last.isStalled() ? 0 : Math.max(0, end - System.nanoTime());
      last.producer().close(Duration.ofNanos(left));
    } finally {
      last.abandon("the transport was closed before the answer came");
    }
  }
}
