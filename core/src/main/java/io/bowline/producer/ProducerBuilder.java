// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.engine.Internal;
import io.bowline.engine.Names;
import io.bowline.id.MessageIds;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.MessageInterceptor;
import io.bowline.message.engine.MessageInterceptorChain;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.SendEngine;
import io.bowline.producer.engine.flow.SendWindowLimits;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.ProducerSettings.SentLogSettings;
import io.bowline.producer.engine.send.RecentEpochs;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.sequence.KeySequences;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Settings of a producer, all with safe defaults. Not thread-safe. */
@SuppressWarnings("exports")
public final class ProducerBuilder extends ProducerInternals.Owner {
  /** The default {@link #deadline}: 2 min. */
  public static final Duration DEFAULT_DEADLINE = Duration.ofMinutes(2);

  /** The default {@link #maxBlock}: 10 s. */
  public static final Duration DEFAULT_MAX_BLOCK = Duration.ofSeconds(10);

  /** The default {@link #window(int, long)} in messages. */
  public static final int DEFAULT_WINDOW_MESSAGES = 10_000;

  /**
   * The default {@link #window(int, long)} in bytes of bodies if the heap is large enough: 16 MiB.
   */
  public static final long DEFAULT_WINDOW_BYTES = 16L << 20;

  private static final Duration MIN_PROGRESS_REPORT_INTERVAL = Duration.ofMillis(10);
  private static final Duration MAX_PROGRESS_REPORT_INTERVAL = Duration.ofHours(1);

  /** A deadline that is so long that it stands for none. */
  private static final Duration NO_DEADLINE = Duration.ofDays(3_650);

  private final Connected broker;
  private final String source;
  private MessageIds ids = UuidV7Ids.system();
  private Retry retry = Retry.forever().backoff(Duration.ofMillis(50), Duration.ofSeconds(5));
  private Duration deadline = DEFAULT_DEADLINE;
  private boolean deadlineSetByUser;
  private Duration maxBlock = DEFAULT_MAX_BLOCK;
  private SendWindowLimits window =
      new SendWindowLimits(DEFAULT_WINDOW_MESSAGES, DEFAULT_WINDOW_BYTES);
  private boolean windowBytesSetByUser;
  private Order order = Order.STRICT;
  private boolean orderPerLane;
  private Duration watermarkInterval = Duration.ZERO;
  private EpochStore epochStore = new RecentEpochs();
  private @Nullable SentLogSettings sentLogSettings;
  private @Nullable KeySequences sequences;
  private MessageInterceptorChain interceptors = MessageInterceptorChain.NONE;

  private final Set<String> settingsThatRelaysIgnore = new TreeSet<>();

  /**
   * A builder on an open transport; users call {@code Bowline.producer(source)}.
   *
   * @param source the stable name of the producer
   * @throws IllegalArgumentException if the source is blank
   * @hidden
   */
  @Internal
  public ProducerBuilder(Connected broker, String source) {
    this.broker = broker;
    this.source = Names.required("source", source);
  }

  /** The stable name of the producer. */
  public String source() {
    return source;
  }

  /**
   * Generates ids for messages that have none. The default is UUIDs of version 7. If the generator
   * fails, the send is REJECTED. If it must be closed, close it after the producer.
   */
  public ProducerBuilder ids(MessageIds ids) {
    this.ids = Objects.requireNonNull(ids);
    settingsThatRelaysIgnore.add("ids");
    return this;
  }

  /**
   * How unconfirmed sends are retried, always under the same id and number. The default is retries
   * until the deadline, with waits from 50 ms to 5 s. A message that the broker refused is never
   * retried.
   */
  public ProducerBuilder retry(Retry retry) {
    this.retry = Objects.requireNonNull(retry);
    settingsThatRelaysIgnore.add("retry");
    return this;
  }

  /**
   * The longest time from the return of {@code send} to its outcome. It must not be shorter than
   * the confirm timeout of the transport: a retry that would have less time is not started.
   *
   * <p>The default is 2 min. With a confirm timeout above 40 s, three times that timeout applies.
   * The default deadline does not count the time in which a message waits behind others that the
   * broker is confirming, as on a slow link. A deadline that is set here counts all time.
   */
  public ProducerBuilder deadline(Duration deadline) {
    this.deadline = Objects.requireNonNull(deadline);
    settingsThatRelaysIgnore.add("deadline");
    deadlineSetByUser = true;
    return this;
  }

  /**
   * The longest time for which {@code send} blocks its caller. It may have to wait for an id, for
   * room in the {@link #window(int, long)}, or for a store to number the message. The default is 10
   * s.
   */
  public ProducerBuilder maxBlock(Duration timeout) {
    this.maxBlock = Objects.requireNonNull(timeout);
    return this;
  }

  /**
   * Limits how many messages, and how many bytes of their bodies, may wait for their outcome at
   * once. When the window is full, {@code send} blocks. The default is 10,000 messages and a share
   * of the heap, up to 16 MiB. A message larger than the window is sent alone. The last sixteenth
   * is reserved for lanes that hold little, so that a topic or lane without confirms does not block
   * the others.
   *
   * @throws IllegalArgumentException unless the limits are from 1 to 8,388,607 messages and half a
   *     tebibyte
   */
  public ProducerBuilder window(int messages, long bytes) {
    this.window = new SendWindowLimits(messages, bytes);
    this.windowBytesSetByUser = true;
    return this;
  }

  /**
   * Limits only the number of messages in the window. The default is 10,000 messages. The limit of
   * bytes stays a share of the heap, unless you have set it.
   *
   * @throws IllegalArgumentException unless it is from 1 to 8,388,607
   */
  public ProducerBuilder window(int messages) {
    this.window = new SendWindowLimits(messages, window.bytes());
    return this;
  }

  /**
   * How the messages of one key keep their order. With {@link Order#STRICT} they are never
   * reordered, which on brokers other than Kafka allows one send of a key at a time. {@link
   * Order#PIPELINED} sends several at once, but a message that the broker rejects or loses can then
   * be stored after later ones. The default is {@link Order#STRICT}.
   */
  public ProducerBuilder order(Order order) {
    this.order = Objects.requireNonNull(order);
    return this;
  }

  /**
   * Sends the messages of each lane in the order of the calls, with or without keys, as a broker's
   * plain client does. The default is off. What {@link Order} says of a key then holds for the
   * lane: a retry holds it up, and with strict order only Kafka has several of its messages in
   * flight. An outbox relay refuses such a producer.
   */
  public ProducerBuilder orderPerLane() {
    this.orderPerLane = true;
    return this;
  }

  /**
   * Writes watermarks, which are small records that say how many messages this producer has sent to
   * a lane. With them, consumers also detect the loss of the last messages of a lane, and report a
   * producer that stopped without being closed. The default is off.
   *
   * <p>Bowline's consumers skip watermarks. Other clients see them as records without key and body
   * that have the header {@value io.bowline.message.Watermark#HEADER}. Compacted topics of Kafka
   * reject them.
   *
   * @param interval the interval for lanes with new messages, usually 10 s; other lanes are marked
   *     at every third
   * @throws IllegalArgumentException unless it is from 10 ms to 1 h
   */
  public ProducerBuilder watermarks(Duration interval) {
    this.watermarkInterval = requireValidInterval("Watermarks are", interval);
    return this;
  }

  /**
   * Records in this log how much was sent to each lane, for {@linkplain io.bowline.report.GapReport
   * reports} of lost messages. A failure of the log does not affect messages, and the next record
   * makes up for it. The default is none.
   *
   * @param interval the interval, where something was sent; usually 10 s
   * @throws IllegalArgumentException unless it is from 10 ms to 1 h
   */
  public ProducerBuilder sentLog(SentLog log, Duration interval) {
    this.sentLogSettings =
        new SentLogSettings(
            Objects.requireNonNull(log), requireValidInterval("What was sent is", interval));
    return this;
  }

  /**
   * Lets a store number the messages of each key, so that the numbers continue after a restart and
   * all producers of this source share one sequence. The default is a count in memory, from 1. Each
   * {@code send}, and each {@code sendAll}, waits for one answer of the store; if it fails, the
   * send is REJECTED. {@code docs/guides/key-sequences.md} has the uses and limits. If it must be
   * closed, close it after the producer.
   */
  public ProducerBuilder keySequences(KeySequences sequences) {
    this.sequences = Objects.requireNonNull(sequences);
    return this;
  }

  /**
   * Adds code that changes or checks each message before it is sent. Interceptors run in the order
   * in which they were added, and {@code send} throws what they throw. For an outbox, add them to
   * the outbox and not to its relay's producer. The default is none.
   */
  public ProducerBuilder intercept(MessageInterceptor interceptor) {
    this.interceptors = interceptors.followedBy(interceptor);
    return this;
  }

  private static Duration requireValidInterval(String errorPrefix, Duration interval) {
    if (interval.compareTo(MIN_PROGRESS_REPORT_INTERVAL) < 0
        || interval.compareTo(MAX_PROGRESS_REPORT_INTERVAL) > 0) {
      throw new IllegalArgumentException(
          errorPrefix
              + " written every "
              + MIN_PROGRESS_REPORT_INTERVAL
              + " to "
              + MAX_PROGRESS_REPORT_INTERVAL
              + ", but it was "
              + interval);
    }
    return interval;
  }

  /**
   * Stores the producer's epoch, a number that identifies one run of it. Consumers use epochs to
   * distinguish a restart of this producer from an old instance that still sends. An {@link
   * EpochFolder} keeps them through crashes and restarts. The default is the memory of this {@code
   * Bowline}.
   */
  public ProducerBuilder epochs(EpochStore epochs) {
    this.epochStore = Objects.requireNonNull(epochs);
    return this;
  }

  /**
   * Opens the producer, with a new epoch.
   *
   * @throws RuntimeException if the {@link #epochs} cannot be stored
   * @throws IllegalArgumentException if the {@link #deadline} was set shorter than the confirm
   *     timeout
   */
  public ReliableProducer open() {
    return openProducer(true);
  }

  private ReliableProducer openProducer(boolean logsFailures) {
    Duration confirmTimeout = broker.config().confirmTimeout();
    // The default deadline must allow for two attempts that time out, and the wait between
    // them.
    Duration timeForTwoAttempts = confirmTimeout.multipliedBy(3);
    Duration effectiveDeadline =
        deadlineSetByUser || deadline.compareTo(timeForTwoAttempts) >= 0
            ? deadline
            : timeForTwoAttempts;
    if (effectiveDeadline.compareTo(confirmTimeout) < 0) {
      throw new IllegalArgumentException(
          "The deadline of a send, "
              + deadline
              + ", is shorter than the confirm timeout of an attempt, "
              + confirmTimeout
              + ": lengthen the one or shorten the other");
    }
    ReliableProducer producer =
        openEngine(
            commonSettings()
                .retry(retry)
                .deadline(effectiveDeadline)
                .deadlineSetByUser(deadlineSetByUser)
                .order(order)
                .orderPerLane(orderPerLane)
                .sequences(sequences)
                .logsFailures(logsFailures)
                .build());
    broker.opened().accept(producer);
    return producer;
  }

  /** The settings that apply to the producer of a relay as to any other. */
  private ProducerSettings.Builder commonSettings() {
    return new ProducerSettings.Builder(source, ids)
        .confirmTimeout(broker.config().confirmTimeout())
        .maxBlock(maxBlock)
        .window(window)
        .windowBytesSetByUser(windowBytesSetByUser)
        .watermarkInterval(watermarkInterval)
        .sentLogSettings(sentLogSettings);
  }

  private SendEngine openEngine(ProducerSettings settings) {
    ProducerInstance instance = ProducerInstance.begin(source, epochStore, broker.machine());
    return new SendEngine(broker, settings, instance, interceptors);
  }

  /**
   * Not for users.
   *
   * @hidden
   */
  @Internal
  @Override
  protected ProducerInternals internals() {
    return new Hidden();
  }

  private final class Hidden implements ProducerInternals {
    @Override
    public String source() {
      return source;
    }

    @Override
    public Connected broker() {
      return broker;
    }

    @Override
    public boolean intercepts() {
      return !interceptors.all().isEmpty();
    }

    @Override
    public boolean ordersLanes() {
      return orderPerLane;
    }

    @Override
    public Set<String> settingsIgnoredByRelay(boolean outboxAssignsKeyNumbers) {
      Set<String> names = new TreeSet<>(settingsThatRelaysIgnore);
      if (order != Order.STRICT) {
        names.add("order");
      }
      if (sequences != null && outboxAssignsKeyNumbers) {
        names.add("keySequences");
      }
      return names;
    }

    @Override
    public ReliableProducer openWithoutFailureLog() {
      return openProducer(false);
    }

    @Override
    public RelayProducer openForRelay(Retry relayRetry, boolean outboxAssignsKeyNumbers) {
      return openEngine(
          commonSettings()
              .retry(relayRetry)
              .deadline(NO_DEADLINE)
              .deadlineSetByUser(true)
              .order(Order.STRICT)
              .sequences(outboxAssignsKeyNumbers ? null : sequences)
              .messagesComeNumbered(outboxAssignsKeyNumbers)
              .belongsToRelay(true)
              .logsFailures(false)
              .build());
    }
  }
}
