// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Message;
import io.bowline.move.engine.RelayBrokerChangeHold;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.deleting.ConfirmedRowDeleter;
import io.bowline.outbox.engine.deleting.SentLaneNumberRecorder;
import io.bowline.outbox.engine.lane.RowSendDispatcher.RowSendAttempt;
import io.bowline.outbox.engine.leases.RelayLeaseCoordinator;
import io.bowline.outbox.engine.reading.OutboxBatchReader;
import io.bowline.outbox.engine.reading.OutboxReadRequest;
import io.bowline.outbox.engine.reading.OutboxReadRequest.ReadResult;
import io.bowline.outbox.engine.reading.OutboxReadScheduler;
import io.bowline.outbox.engine.sending.OutboxRowSender;
import io.bowline.outbox.engine.sending.RelayBrokerReachability;
import io.bowline.outbox.engine.sending.RelayDestination;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import io.bowline.outbox.engine.sending.TestDestinations;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A relay of one lane whose clock, renewals, reads and tasks move only when the test says so. Its
 * producer is a real one, on a scripted broker.
 */
public final class SteppedRelay implements AutoCloseable {
  public static final Duration LEASE = Duration.ofSeconds(6);

  public final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 1).identified().refusesInOrder();
  public final OneLaneOutbox outbox = new OneLaneOutbox();
  public final RelayLane lane;
  public final RelayBrokerChangeHold hold;

  private final AtomicLong nanos = new AtomicLong();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final Queue<Runnable> handOvers = new ConcurrentLinkedQueue<>();
  private final RelayProducer producer;
  private final OutboxReadScheduler pace = new OutboxReadScheduler(Duration.ZERO, 0);
  private final RelayLeaseValidity term = new RelayLeaseValidity(nanos::get);
  private final RelayWarningLog log = new RelayWarningLog(outbox.name(), nanos::get);
  private final RelayMemoryLimit memory;
  private final RelayDestinationRegistry destinations;
  private final RowSendDispatcher attempts;
  private final ConfirmedRowDeleter deletes;
  public final RelayBrokerReachability contact;
  public final RelayLeaseCoordinator leases;

  public SteppedRelay() {
    this(false);
  }

  SteppedRelay(boolean numbered) {
    outbox.numbered = numbered;
    Connected connected = broker.connected(Await.limit());
    var builder = ProducerInternals.of(new ProducerBuilder(connected, "trades"));
    Retry retry = Retry.forever();
    producer = builder.openForRelay(retry, numbered);
    hold =
        RelayBrokerChangeHold.of(
            connected, Optional.of(outbox.placements), outbox.name(), outbox.name());
    SentLaneNumberRecorder numbers = new SentLaneNumberRecorder("shop", outbox, nanos::get);
    OutboxRowSender sender = new OutboxRowSender(outbox, builder, producer, numbers);
    destinations =
        new RelayDestinationRegistry(
            connected.transport()::countLanes,
            retry,
            new SplittableRandom(1),
            handOvers::add,
            sender::sendWithoutBlocking,
            this::lookedUp,
            nanos::get);
    memory = new RelayMemoryLimit(producer);
    contact = new RelayBrokerReachability(connected, handOvers::add, LEASE, 0);
    attempts = new RowSendDispatcher(sender, destinations, contact, log, nanos::get);
    deletes = new ConfirmedRowDeleter(numbers, tasks::add, nanos::get, pace::recordDeletion);
    lane = createLane(0);
    SteadyClock clock = new SteadyClock(Instant.EPOCH, nanos::get);
    leases =
        new RelayLeaseCoordinator(
            "relay",
            "shop",
            outbox,
            LEASE,
            connected.machine(),
            clock,
            producer,
            hold,
            term,
            pace,
            contact,
            log,
            List.of(lane));
  }

  private RelayLane createLane(int number) {
    OutboxMeters meters = new OutboxMeters(null, outbox.name());
    RelayLaneContext context =
        new RelayLaneContext(
            outbox,
            term,
            pace,
            memory,
            destinations,
            attempts,
            deletes,
            meters,
            log,
            new RelayLaneExecutors(tasks::add, handOvers::add),
            new RelayLaneExecutors(tasks::add, handOvers::add),
            nanos::get,
            () -> {});
    return new RelayLane(number, context);
  }

  private void lookedUp() {
    lane.assignDestinations();
  }

  public void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  /** Renews the leases once, and runs what follows from that. */
  public void renew() {
    Thread.currentThread().interrupt(); // ends the loop at its first wait
    try {
      leases.renewUntilStopped();
    } finally {
      Thread.interrupted();
    }
    run();
  }

  /** Runs the tasks of the lane and the deletions, but passes no queued row to the producer. */
  public void runLane() {
    lane.scheduleTaskIfWaiting();
    deletes.startIfDue();
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  /** Runs everything that is ready. */
  void run() {
    runLane();
    for (Runnable handOver = handOvers.poll(); handOver != null; handOver = handOvers.poll()) {
      handOver.run();
      runLane();
    }
  }

  /** Reads for the lane, and returns what passes the result to it. */
  public Runnable beginRead() {
    return beginRead(Integer.MAX_VALUE);
  }

  /** As {@link #beginRead()}, but returns at most so many rows. */
  Runnable beginRead(int most) {
    return beginRead(
        Objects.requireNonNull(lane.pendingRequest(), "the lane asks for no rows"), most);
  }

  Runnable beginRead(OutboxReadRequest request, int most) {
    LaneSeek seek = request.seek();
    LaneRead read = new LaneRead(seek.lease(), seek.read().known(), 0, 1_000);
    LanePages pages =
        outbox.readFrom(
            List.of(new LaneSeek(read, seek.from(), seek.except(), seek.sum())), Long.MAX_VALUE);
    List<OutboxRow> rows = pages.rows().getOrDefault(seek.lease(), List.of());
    ReadResult answer =
        new ReadResult(
            rows.stream().limit(most).toList(),
            rows.size() > most,
            pages.sums().get(seek.lease()),
            nanos.get());
    return () -> lane.deliverReadResult(request, answer);
  }

  /** Reads if the lane asks for rows, and runs what follows from that. */
  public void read() {
    if (lane.pendingRequest() != null) {
      beginRead().run();
    }
    run();
  }

  /** A further lane, whose lease runs as long as that of the first. */
  public RelayLane leasedLane(int number) {
    RelayLane further = createLane(number);
    further.grantLease(new LaneLease(number, "relay", 1));
    return further;
  }

  public OutboxBatchReader reader(OutboxStore store, List<RelayLane> lanes) {
    return new OutboxBatchReader(store, lanes, pace, memory::isFull, Runnable::run, nanos::get);
  }

  public void useUpMemory() {
    memory.add(Long.MAX_VALUE / 2);
  }

  /** All rows of the outbox as one run, which the lane does not know. */
  List<RowSendAttempt> attemptsOfARun() {
    LaneLease lease = Objects.requireNonNull(lane.lease());
    RelayDestination destination = TestDestinations.one();
    Iterator<KeyPipelinePosition> places =
        KeyPipelinePosition.createPositions(outbox.rows().size()).iterator();
    return outbox.rows().stream()
        .map(row -> attempts.new RowSendAttempt(lane, lease, row, places.next(), destination))
        .toList();
  }

  public Sent next(String text) throws InterruptedException {
    Sent sent = broker.nextSend();
    assertEquals(text, sent.text());
    return sent;
  }

  public void confirm(Sent sent) {
    answer(sent::confirm);
  }

  void refuse(Sent sent) {
    answer(
        () -> sent.answer().completeExceptionally(TransportException.ofMessage("too large", null)));
  }

  /**
   * The broker refuses it for a reason that is not in the message, such as a missing permission.
   */
  public void deny(Sent sent) {
    answer(() -> sent.fail(Verdict.REFUSED));
  }

  /** The result comes on a thread of the producer, and shows as a new task. */
  private void answer(Runnable byBroker) {
    assertEquals(0, tasks.size(), "tasks that were not run");
    byBroker.run();
    Await.until("the lane has the result", () -> !tasks.isEmpty());
    run();
  }

  public void assertNothingIsSent() throws InterruptedException {
    read();
    assertNothingWasSent();
  }

  /** A message that the producer takes now would come after any that the relay has passed to it. */
  void assertNothingWasSent() throws InterruptedException {
    Message marker = Message.to("orders").text("marker");
    var sending = producer.send(new RelayProducer.NumberedMessage(marker, 0, false, null));
    next("marker").confirm();
    sending.result().join();
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
  }
}
