// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.NumberUsedException;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.message.LaneNumber;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.RelayHold;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.engine.LaneQueue.Refused;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.RelayProducer.Numbered;
import io.bowline.producer.engine.RelayProducer.Started;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all lanes of a relay share, and its log messages. Thread-safe. */
final class RelayWork {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** How long {@link OutboxRelay#health} reports a failure of the store: 1 min. */
  private static final long TROUBLED_FOR = TimeUnit.MINUTES.toNanos(1);

  /** How many numbers of parked messages are remembered: 10,000. */
  private static final int MAX_PARKED = 10_000;

  private final OutboxStore store;
  private final RelayProducer producer;
  private final SteadyClock clock;
  private final Executor threads;
  private final OutboxMeters meters;
  private final RelayObservations observations;
  private final OncePerMinute warnings = new OncePerMinute();
  private final QueryCounter queries = new QueryCounter();
  private final LanePolls polls;
  private final boolean keepsSent;
  private final ConfirmedNumbers confirmedNumbers;
  private final BatchedDeletes finished;
  private final RelayMemory memory;
  private final AtomicLong skipped = new AtomicLong();
  private final SearchBudget searches;
  private final Destinations destinations;
  private final RelayHold hold;
  private final Runnable lookedUp;
  private final String source;
  private volatile long heldUntil;
  private volatile @Nullable Trouble trouble;

  /** The numbers of parked messages, which come again if an operator corrects or drops those. */
  private final Set<NumberOfKey> parkedNumbers =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(MAX_PARKED)));

  /** Keys may be long, and an equal hash only omits a warning. */
  private record NumberOfKey(int hash, long number) {
    static NumberOfKey of(OutboxRow row) {
      return new NumberOfKey(
          Objects.hash(row.message().topic(), row.message().key()), row.number());
    }
  }

  /** The last failure. */
  private record Trouble(long at, String failure) {}

  /**
   * @param blocking threads for calls that may block on one destination
   * @param lookedUp is called after a topic was looked up
   */
  RelayWork(
      RelaySettings settings,
      RelayProducer producer,
      SteadyClock clock,
      Executor threads,
      Executor blocking,
      Runnable lookedUp,
      OutboxMeters meters) {
    this.hold =
        new RelayHold(
            settings.producer().broker(),
            PlacementStore.of(settings.store()),
            settings.store().name());
    this.destinations =
        new Destinations(
            topic -> {
              hold.admit(topic);
              return settings.producer().lanesOf(topic);
            },
            settings.retry(),
            settings.producer().broker().machine().random(),
            blocking,
            this::sendNow,
            clock::nanos);
    this.lookedUp = lookedUp;
    this.memory = new RelayMemory(producer);
    this.store = settings.store();
    this.source = settings.producer().source();
    this.producer = producer;
    this.clock = clock;
    this.threads = threads;
    this.meters = meters;
    this.observations = new RelayObservations(settings.producer().telemetry());
    this.keepsSent = store.keepsSent();
    this.confirmedNumbers = new ConfirmedNumbers(store, clock::nanos);
    this.finished = new BatchedDeletes(confirmedNumbers, this::execute);
    this.heldUntil = clock.nanos();
    this.polls = new LanePolls(store, clock::nanos);
    this.searches = new SearchBudget(clock.nanos());
  }

  OutboxStore store() {
    return store;
  }

  RelayHold hold() {
    return hold;
  }

  RelayMemory memory() {
    return memory;
  }

  Destinations destinations() {
    return destinations;
  }

  SearchBudget searches() {
    return searches;
  }

  /** How many rows all lanes skip. */
  AtomicLong skipped() {
    return skipped;
  }

  /** Looks up the topic of a destination, without waiting. */
  void lookUp(int lane, Destination unknown) {
    destinations.lookUp(unknown, nanos(), failure -> notSent(lane, unknown, failure), lookedUp);
  }

  LanePolls polls() {
    return polls;
  }

  QueryCounter queries() {
    return queries;
  }

  /**
   * Passes new rows to the lanes; whether there were any. One query serves all lanes with small
   * messages; the others get an empty list and read by themselves.
   *
   * @param skipping lanes that skip rows, with their positions
   */
  boolean readNewRows(
      List<LaneLease> small,
      List<LaneLease> large,
      Map<LaneLease, Long> skipping,
      BiConsumer<LaneLease, List<OutboxRow>> lanes) {
    queries.begin();
    try {
      polls.poll(small).forEach(lanes);
      List<Integer> ready = large.isEmpty() ? List.of() : store.ready(large.get(0).relay());
      large.stream()
          .filter(lease -> ready.contains(lease.lane()))
          .forEach(lease -> lanes.accept(lease, List.of()));
      Set<LaneLease> behind =
          !skipping.isEmpty() && store instanceof SeekableOutboxStore seekable
              ? seekable.readAfter(skipping, 1, 1).keySet()
              : Set.of();
      behind.forEach(lease -> lanes.accept(lease, List.of()));
      return polls.foundNewRows() || !ready.isEmpty() || !behind.isEmpty();
    } finally {
      queries.end();
    }
  }

  /** Deletes confirmed messages together with those of other lanes. */
  void finish(BatchedDeletes.Part part) {
    finished.add(part);
  }

  /** Deletes confirmed messages on this thread; false if another relay has the lane. */
  boolean finishNow(LaneLease lease, Map<Long, String> messages) {
    return confirmedNumbers.recordAndFinish(Map.of(lease, messages)).isEmpty();
  }

  /** Notes the lane number of a confirmed message, if the store keeps the message. */
  void confirmed(OutboxRow row, Sending sending) {
    SendFuture sent = sending.ofProducer();
    if (keepsSent && sent != null) {
      LaneNumber number = sent.laneNumber();
      confirmedNumbers.add(
          producer.chain(row.message().topic(), number.lane()),
          number.sequence(),
          Rows.messageId(row));
    }
  }

  long nanos() {
    return clock.nanos();
  }

  /** Sets the time until which the leases are valid, by the clock of this process. */
  void heldUntil(long nanos) {
    heldUntil = nanos;
  }

  /** Whether the leases are valid, unless the store has ended them. */
  boolean isHeld() {
    return clock.nanos() - heldUntil < 0;
  }

  void execute(Runnable turn) {
    threads.execute(turn);
  }

  /**
   * A message that was passed to the producer.
   *
   * @param ofProducer the result, unless the message did not reach the producer
   * @param numberChecked whether the producer compared its number with the last one of its key
   */
  record Sending(
      CompletableFuture<Receipt> result, @Nullable SendFuture ofProducer, boolean numberChecked) {
    static Sending of(Started started) {
      return new Sending(started.result(), started.result(), started.numberChecked());
    }

    static Sending failed(Throwable failure) {
      return new Sending(CompletableFuture.failedFuture(failure), null, false);
    }

    /** Whether it failed that comparison. */
    boolean isNumberUsed(@Nullable Throwable failure) {
      return numberChecked
          && failure instanceof SendException send
          && send.getCause() instanceof NumberUsedException;
    }

    /** Whether the producer would refuse its number as used after this failure. */
    boolean usedUp(Throwable failure) {
      return numberChecked && failure instanceof SendException send && send.attempts() > 0;
    }
  }

  /** Sends a message, and waits while the producer's window is full. Never throws. */
  Sending send(OutboxRow row, @Nullable RunPlace place) {
    try {
      return observations.around(
          row.message(),
          () ->
              lacksNumber(row)
                  ? Sending.failed(new NoNumber())
                  : Sending.of(producer.send(numbered(row, place))));
    } catch (RuntimeException | Error failure) {
      return Sending.failed(failure);
    }
  }

  /** Sends the first of these, as many as need no wait and no trace of their own. Never throws. */
  private List<Sending> sendNow(List<HandOvers.OfRow> rows) {
    List<Numbered> messages =
        rows.stream()
            .takeWhile(one -> !lacksNumber(one.row()))
            .map(one -> numbered(one.row(), one.place()))
            .toList();
    try {
      return producer.sendNow(messages).stream().map(Sending::of).toList();
    } catch (RuntimeException | Error failure) {
      return Collections.nCopies(messages.size(), Sending.failed(failure));
    }
  }

  private boolean needsNumber(OutboxRow row) {
    return store.numbered() && row.message().key().isPresent();
  }

  private boolean lacksNumber(OutboxRow row) {
    return needsNumber(row) && row.number() == 0;
  }

  private Numbered numbered(OutboxRow row, @Nullable RunPlace place) {
    return needsNumber(row)
        ? new Numbered(row.message(), row.number(), row.again(), place)
        : new Numbered(row.message(), 0, false, place);
  }

  /** Prepares the transport on the destination's thread, ahead of its first run. */
  void prepareRuns(Destination destination) {
    destination.handOvers().add(new Preparation(producer, destination));
  }

  private record Preparation(RelayProducer producer, Destination destination)
      implements HandOvers.HandOver {
    @Override
    public boolean isWanted() {
      return true;
    }

    @Override
    public void send() {
      try {
        producer.prepareRuns(destination.topic(), destination.lane());
      } catch (RuntimeException | Error failure) {
        log.debug("Runs to {} are sent without preparation", destination, failure);
      }
    }

    @Override
    public void giveBack() {}
  }

  boolean sendsRuns() {
    return producer.sendsRuns();
  }

  /** Logs that the numbers of a key went back. */
  void numberUsed(OutboxRow row) {
    if (!parkedNumbers.remove(NumberOfKey.of(row)) && warnings.allows("number")) {
      log.warn(
          "Message {} to topic {} in outbox {} has number {} of its key, but this relay has sent"
              + " that or a higher one: the database went back, as after a restore or a failover."
              + " It is sent all the same; a version guard dead-letters it unless it is a"
              + " duplicate. Logged at most once a minute",
          UserText.escaped(Rows.messageId(row)),
          row.message().topic(),
          store.name(),
          row.number());
    }
  }

  void sent() {
    meters.sent();
  }

  /** Logs a failed send, which is repeated. */
  void notSent(int lane, Destination destination, Throwable failure) {
    if (warnings.allows("send " + destination.topic())) {
      log.warn(
          "A message to {} of outbox {}, lane {}, could not be sent; it stays in the outbox and is"
              + " retried, while later messages of its key wait. Logged at most once a minute",
          destination,
          store.name(),
          lane,
          failure);
    }
  }

  /**
   * The reason for a parked message, with the producer, since other services may share the outbox.
   */
  String reason(OutboxRow row, Throwable refusal) {
    if (refusal.getCause() instanceof TransportException broker && broker.isUnroutable()) {
      return RouteProbes.reason(row.message());
    }
    return "Refused to producer " + source + ": " + refusal.getMessage();
  }

  void parked(int lane, Refused one) {
    meters.parked();
    parkedNumbers.add(NumberOfKey.of(one.row()));
    if (warnings.allows("parked")) {
      log.warn(
          "Message {} to topic {} in outbox {}, lane {}, was refused by the broker, and is parked"
              + " with all later ones of its key: fix the cause, then unpark it. Logged at most"
              + " once a minute. {}",
          UserText.escaped(Rows.messageId(one.row())),
          one.row().message().topic(),
          store.name(),
          lane,
          one.reason());
    }
  }

  void tookOver(LaneLease lost) {
    log.warn(
        "Lane {} of outbox {} was taken over by another relay, since this one did not renew its"
            + " lease in time; messages that both sent have the same ids",
        lost.lane(),
        store.name());
  }

  /** Logs a failure of the store or of a turn. */
  void laneFailed(int lane, Throwable failure) {
    failed(failure);
    if (warnings.allows("turn")) {
      log.warn(
          "Lane {} of outbox {} could not be processed; it is retried, and nothing is lost."
              + " Logged at most once a minute",
          lane,
          store.name(),
          failure);
    }
  }

  /** Records a failure for {@link OutboxRelay#health}. */
  void failed(Throwable failure) {
    trouble = new Trouble(clock.nanos(), failure.getClass().getName());
  }

  /** The class of the last failure, if it is recent. */
  Optional<String> recentFailure() {
    Trouble last = trouble;
    return last == null || clock.nanos() - last.at > TROUBLED_FOR
        ? Optional.empty()
        : Optional.of(last.failure);
  }
}
