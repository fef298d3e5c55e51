// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.Durations;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.OncePerMinute;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import io.bowline.kafka.engine.connect.KafkaVerdicts.Moment;
import io.bowline.kafka.engine.connect.ReadAhead;
import io.bowline.kafka.engine.connect.Uninterrupted;
import io.bowline.kafka.engine.message.KafkaDelivery;
import io.bowline.transport.Delivery;
import io.bowline.transport.DryRunning;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Loss;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a consumer group. Accepting a message only marks it. Polls commit, for each lane, the
 * offset of the oldest message that was not accepted, once in {@link
 * SubscriptionSpec#commitInterval}. Confined to the polling thread.
 */
public final class KafkaSubscription implements Subscription, LanePausing, LossFacts, DryRunning {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaSubscription.class);

  /** The pause after an exception from which the client may recover. */
  private static final long AFTER_TROUBLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The longest poll of the client, which does not return when lanes are assigned. */
  private static final long LONGEST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The longest poll while a lane waits for its position, or a quickly drained lane for memory. */
  private static final long WAITING_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** If a poll of the client returns this much, it probably has more. */
  private static final long BACKLOG_BYTES = 64 << 10;

  /** The longest wait for a replaced client to leave the group. */
  private static final Duration LEAVING = Duration.ofSeconds(5);

  private final Supplier<Consumer<byte[], byte[]>> clients;
  private Consumer<byte[], byte[]> consumer;
  private final SubscriptionSpec spec;
  private final Duration patience;
  private final TopicWatch watch;

  /** The id of the topic whose offsets are committed. */
  private Uuid read;

  private final String who;
  private final HeldLanes lanes;
  private final ReadAhead readAhead;
  private final MemoryBudget.Share memory;
  private final PolledValues values = new PolledValues();
  private final FetchedRecords fetched;
  private final Fences fences;
  private OffsetCommits commits;
  private final StartPositions positions;
  private final Rebalances rebalances;
  private PausedLanes paused;
  private final Compaction compaction;
  private final ClockWatch clock;
  private final FailedPolls failedPolls;
  private final ReadFailures readFailures;
  private final OncePerMinute warnings = new OncePerMinute();
  private @Nullable TransportException failure;
  private boolean closed;

  /**
   * The size of the fetched records, and of the responses that the client has or awaits besides
   * them.
   */
  private volatile long heldBytes;

  /**
   * Opens a client.
   *
   * @param clients opens a client with this deserializer of values; another one is needed for a
   *     topic that was created again
   * @param memory for reading ahead; closed with this
   * @param patience the longest wait for an answer of the broker
   * @param watch of the topic; closed with this
   */
  public KafkaSubscription(
      Function<Deserializer<byte[]>, Consumer<byte[], byte[]>> clients,
      SubscriptionSpec spec,
      ReadAhead readAhead,
      MemoryBudget.Share memory,
      LaneListener listener,
      Duration patience,
      TopicWatch watch,
      Function<Set<Integer>, Map<Integer, LaneLookup>> lookups,
      SilentLanes silent,
      Compaction compaction,
      ClockWatch clock,
      IntFunction<CompletableFuture<Fences.Progress>> parents) {
    this.memory = memory;
    this.clients = () -> clients.apply(values);
    this.compaction = compaction;
    this.clock = clock;
    this.spec = spec;
    this.patience = patience;
    this.watch = watch;
    this.read = watch.id();
    who = "topic " + spec.topic() + " group " + spec.group();
    lanes = new HeldLanes(spec.topic(), spec.maxSpan());
    lanes.note(watch.commit(read));
    this.readAhead = readAhead;
    fences = new Fences(parents, who);
    fetched = new FetchedRecords(lanes, readAhead, fences);
    positions = new StartPositions(lookups, watch, who);
    failedPolls = new FailedPolls(spec.topic());
    readFailures = new ReadFailures(watch, positions, failedPolls, silent, who);
    rebalances = new Rebalances(this, listener, who);
    use(this.clients.get());
  }

  private void use(Consumer<byte[], byte[]> client) {
    consumer = client;
    commits = new OffsetCommits(client, lanes, who, spec.commitInterval());
    paused = new PausedLanes(client, lanes, fetched, readAhead);
  }

  /** Joins the group, with the next poll. */
  public void start() {
    consumer.subscribe(List.of(spec.topic()), rebalances);
    readFailures.joining(System.nanoTime());
    compaction.begin(System.nanoTime());
    memory.count(() -> heldBytes, readAhead.responseBytes() + readAhead.clientBytes());
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    List<Delivery> found = poll(max, lane -> max, timeout);
    if (found.isEmpty() && !rebalances.running() && !Thread.currentThread().isInterrupted()) {
      orEnd(commits::commit);
    }
    return found;
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    if (failure != null) {
      throw failure;
    }
    if (closed) {
      throw new IllegalStateException("The subscription to " + who + " is closed");
    }
    List<Delivery> found = new ArrayList<>();
    if (rebalances.running()) {
      return found;
    }
    long end = System.nanoTime() + timeout.toNanos();
    while (found.isEmpty() && !Thread.currentThread().isInterrupted()) {
      orEnd(clock::requireNotSetBack);
      orEnd(() -> commits.commitIfDue(System.nanoTime()));
      gather(max, room, end, found);
      if (end - System.nanoTime() <= 0) {
        break;
      }
    }
    return found;
  }

  @Override
  public int laneCount() {
    return Math.max(readAhead.lanes(), watch.lanes());
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    if (lanes.atSpanLimit(lane)) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "it was read %,d offsets beyond its oldest unsettled message (maxSpan)",
              spec.maxSpan()));
    }
    return Optional.empty();
  }

  @Override
  public Map<Integer, Integer> fencedLanes() {
    return fences.waiting();
  }

  @Override
  public Optional<String> readFailure() {
    if (closed) {
      return Optional.empty();
    }
    Map<Integer, Long> read = new HashMap<>();
    for (int lane : held()) {
      if (isRead(lane) && !positions.waits(lane)) {
        read.put(lane, fetched.position(lane).offset());
      }
    }
    return readFailures.describe(read, System.nanoTime());
  }

  @Override
  public void beginDryRun() {
    lanes.commitNothing();
    fences.ignore();
  }

  private void followTopic() {
    watch.checkIfDue();
    Uuid id = watch.id();
    if (id.equals(read)) {
      return;
    }
    if (!read.equals(Uuid.ZERO_UUID)) { // zero: brokers had no ids before an upgrade
      replaceClient();
    }
    read = id;
    lanes.note(watch.commit(id));
  }

  /**
   * The topic was deleted and created again, so no offset means what it did. The client may have
   * taken a leader epoch of the old topic from a commit, and would ignore the new leaders for good.
   */
  private void replaceClient() {
    Consumer<byte[], byte[]> next = clients.get();
    LOG.info("{}: the topic was deleted and created again; joining the group again", who);
    Set<Integer> gone = held();
    drop(gone);
    lanes.forgetAll();
    rebalances.deleted(gone);
    try {
      closeClient(LEAVING);
    } catch (RuntimeException e) {
      LOG.debug("The replaced consumer of {} failed to close", who, e);
    }
    use(next);
    start();
  }

  private void gather(int max, IntUnaryOperator room, long end, List<Delivery> found) {
    long now = System.nanoTime();
    long wait = Math.max(0, Math.min(end - now, commits.untilDue(now)));
    fences.check(now);
    readAhead.resize(memory.bytes(), fetched.areTakenSlowly(now));
    if (max > 0 && fetched.ready(room) > 0) {
      wait = 0;
    }
    boolean fetches = max == 0 || !fetched.haveEnoughOfQuickLanes(now);
    if (fetches) {
      fetchResponse(wanted(max, room), wait);
    } else {
      LockSupport.parkNanos(Math.min(WAITING_POLL_NANOS, wait));
    }
    fetched.handOut(max, room, found);
    if (fetches) {
      orEnd(this::trim);
    }
    long stored = readAhead.mostBytes() - fetched.freeBytes();
    heldBytes = stored == 0 ? 0 : stored + readAhead.responseBytes() + paused.keptBytes();
  }

  /**
   * The lanes to fetch. Trimming leaves a record in each lane, which can exceed the bound if they
   * are many. Then a lane is fetched only if that is the only way to deliver anything.
   */
  private IntPredicate wanted(int max, IntUnaryOperator room) {
    if (max == 0 || fetched.freeBytes() >= 0) {
      return lane -> max > 0;
    }
    boolean starved = fetched.ready(room) == 0;
    return lane -> starved && !fetched.has(lane) && room.applyAsInt(lane) > 0;
  }

  private void orEnd(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException e) {
      throw ended(e);
    }
  }

  /**
   * Takes all that the client has, as far as it fits. The client sends no further fetch until then,
   * so this lets the next round trip overlap with the work of the handlers.
   */
  private void fetchResponse(IntPredicate wanted, long waitNanos) {
    long wait = waitNanos;
    long free = fetched.freeBytes();
    long added;
    do {
      fetch(wanted, wait);
      wait = 0;
      added = free - fetched.freeBytes();
      free -= added;
    } while (added >= BACKLOG_BYTES && added <= free);
  }

  /**
   * Polls the client, which also lets it take part in the group, and stores the fetched records.
   */
  private void fetch(IntPredicate wanted, long waitNanos) {
    try {
      followTopic();
      long now = System.nanoTime();
      positions.decide(now, fetched::has).forEach(this::continueAt);
      long longest = positions.anyWaits() ? WAITING_POLL_NANOS : LONGEST_POLL_NANOS;
      paused.update(
          positions::waits,
          lane -> fetched.isFull(lane, now) || !wanted.test(lane) || failedPolls.rests(lane, now));
      values.reset(readAhead.pollBytes());
      // The timeout is rounded up: the client does not wait for a part of a millisecond, so the
      // caller would spin.
      store(consumer.poll(Duration.ofMillis((Math.min(longest, waitNanos) + 999_999) / 1_000_000)));
    } catch (InterruptException e) {
      // The exception has set the interrupt flag, which ends the caller's loop.
      LOG.debug("A poll was interrupted: {}", who);
    } catch (OffsetOutOfRangeException e) {
      e.offsetOutOfRangePartitions().forEach(this::rejected);
    } catch (RuntimeException e) {
      trouble(e, waitNanos);
    } catch (Error e) {
      if (!FailedPolls.isOfCodec(e)) {
        throw e;
      }
      trouble(e, waitNanos);
    }
  }

  private void store(ConsumerRecords<byte[], byte[]> records) {
    long now = System.nanoTime();
    paused.polled(records);
    Set<Integer> cut = new HashSet<>();
    for (TopicPartition partition : records.partitions()) {
      int lane = partition.partition();
      if (isRead(lane)) {
        List<ConsumerRecord<byte[], byte[]>> polled = records.records(partition);
        List<ConsumerRecord<byte[], byte[]>> complete = values.complete(polled);
        if (!complete.isEmpty()) {
          fetched.add(lane, complete);
        }
        if (complete.size() < polled.size()) {
          cut.add(lane);
        }
        readFailures.advanced(lane, now);
      }
    }
    ReadPositions.after(records, consumer)
        .forEach(
            (partition, next) -> {
              int lane = partition.partition();
              if (isRead(lane) && !cut.contains(lane)) {
                if (next.offset() > fetched.position(lane).offset()) {
                  fetched.continuesAt(lane, next);
                  readFailures.advanced(lane, now);
                }
                compaction.fetched(lane, records.records(partition).size(), next.offset(), now);
              }
            });
    cut.forEach(this::fetchAgain);
  }

  private void trim() {
    fetched.trim(positions.waiting()).forEach(this::fetchAgain);
  }

  /** Continues after the records of a lane that were kept. */
  private void fetchAgain(int lane) {
    paused.rewind(lane);
    compaction.startsAt(lane, fetched.position(lane).offset());
  }

  /**
   * Whether a lane is assigned and being fetched. Only then is the client's position in it
   * meaningful.
   */
  private boolean isRead(int lane) {
    return lanes.holds(lane) && paused.isRead(lane);
  }

  private void rejected(TopicPartition partition, long position) {
    int lane = partition.partition();
    // A rebalance may have revoked the lane.
    if (lanes.holds(lane) && !(position == PausedLanes.NOWHERE && paused.evicted(lane))) {
      positions.rejected(lane, position, System.nanoTime());
      failedPolls.drop(Set.of(lane));
      paused.park(Set.of(lane));
    }
  }

  /** A position that differs from the commit is committed, so a loss is not reported again. */
  private void continueAt(StartPositions.Start start) {
    int lane = start.lane();
    long offset = start.position().offset();
    Uninterrupted.run(() -> consumer.seek(lanes.partition(lane), start.position()));
    compaction.startsAt(lane, offset);
    switch (start.kind()) {
      case COMMITTED -> lanes.startsAt(lane, offset, true);
      case FIRST -> lanes.startsAt(lane, offset, false);
      case AHEAD -> {}
      case BACK -> startOver(lane, offset);
    }
    fetched.continuesAt(lane, start.position());
    commits.repositioned(System.nanoTime());
    Loss loss = start.loss();
    if (loss != null) {
      rebalances.missed(loss);
    }
  }

  /** Begins a new assignment of a lane whose offsets belong to other messages from now on. */
  private void startOver(int lane, long offset) {
    Set<Integer> one = Set.of(lane);
    lanes.forget(one);
    fetched.drop(one);
    lanes.assign(one);
    lanes.startsAt(lane, offset, false);
    rebalances.startOver(lane);
  }

  private void trouble(Throwable seen, long waitNanos) {
    int lane = failedPolls.laneOf(seen, this::isRead).orElse(-1);
    boolean ofLane = lanes.holds(lane) && !positions.waits(lane);
    if (!ofLane && KafkaVerdicts.endsSubscription(seen)) {
      throw ended(seen);
    }
    long now = System.nanoTime();
    if (ofLane) {
      String why = failedPolls.failed(lane, fetched.position(lane).offset(), seen, now);
      if (warnings.allows("lane " + lane)) {
        LOG.warn("Cannot read {}, lane {}: {}. Other lanes continue", who, lane, why);
      }
    } else {
      String why = failedPolls.failed(seen, now);
      if (!(seen instanceof RetriableException) && warnings.allows(seen.getClass().getName())) {
        LOG.warn("Cannot read {}, {}. Each poll retries", who, why, seen);
      }
    }
    orEnd(() -> reposition(seen, ofLane ? lane : -1, now));
    if (!ofLane) {
      LockSupport.parkNanos(Math.min(AFTER_TROUBLE_NANOS, waitNanos));
    }
  }

  /**
   * Makes the client drop the batch that it cannot read. With an exception that is not its own, it
   * has also dropped the records that it had collected of other lanes, and moved past them.
   *
   * @param failed the lane of the failure; negative if it is not known
   */
  private void reposition(Throwable seen, int failed, long now) {
    List<Integer> placed = held().stream().filter(lane -> !positions.waits(lane)).toList();
    if (failed >= 0) {
      paused.evict(failed);
    } else if (FailedPolls.isOfBatch(seen)) {
      failedPolls.search(placed, now);
      placed.forEach(paused::evict);
    }
    if (!(seen instanceof KafkaException)) {
      placed.stream().filter(this::isRead).forEach(paused::rewind);
    }
  }

  private TransportException ended(Throwable seen) {
    TransportException end = KafkaVerdicts.exception(Moment.POLLED, "Reading " + who, seen);
    failure = end;
    return end;
  }

  @Override
  public boolean accept(Delivery delivery) {
    KafkaDelivery ours = ours(delivery);
    commits.progressed();
    return lanes.isOurs(ours) && ours.settle() && lanes.succeeded(ours);
  }

  /** Whether this member could still accept a delivery. */
  public boolean isUnsettled(Delivery delivery) {
    return lanes.isOurs(ours(delivery));
  }

  private static KafkaDelivery ours(Delivery delivery) {
    if (delivery instanceof KafkaDelivery ours) {
      return ours;
    }
    throw new IllegalArgumentException("Not a delivery of Kafka: " + delivery);
  }

  /** These lanes were assigned. They are read once their positions are known. */
  void take(Set<Integer> fresh) {
    readFailures.joined();
    lanes.assign(fresh);
    long now = System.nanoTime();
    fresh.forEach(lane -> positions.assigned(lane, now));
    paused.park(fresh);
  }

  /** Pauses lanes that were assigned while the subscription closes, so that they are never read. */
  void ignore(Set<Integer> fresh) {
    paused.park(fresh);
  }

  Set<Integer> held() {
    return lanes.lanes();
  }

  /** Commits what was accepted, whether or not the thread was interrupted. */
  void commitLast(Duration atMost) {
    Uninterrupted.once(() -> commits.commit(atMost), this::warnOfLastCommit);
  }

  private void warnOfLastCommit(RuntimeException e) {
    LOG.warn("The last commit of {} failed; messages will be redelivered: {}", who, e.toString());
  }

  Duration patience() {
    return patience;
  }

  /** The group has taken these lanes away, and this member has to join again. */
  void lose(Set<Integer> gone) {
    drop(gone);
    readFailures.joining(System.nanoTime());
  }

  /** These lanes were revoked: drops everything that was fetched or is held of them. */
  void drop(Set<Integer> gone) {
    lanes.drop(gone);
    fetched.drop(gone);
    failedPolls.drop(gone);
    paused.gone(gone);
    positions.drop(gone);
  }

  @Override
  public boolean isCompacted() {
    return compaction.compacts();
  }

  @Override
  public boolean holdsLanesAlone() {
    return true;
  }

  @Override
  public Duration maxLateness() {
    return Duration.ofSeconds(1); // partitions are read by offset: nothing arrives late
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    memory.close();
    watch.close();
    boolean interrupted = Thread.interrupted();
    try {
      rebalances.leave();
      Uninterrupted.once(this::commitAfterRebalance, this::warnOfLastCommit);
      drop(held());
      closeClient(rebalances.patience());
    } catch (RuntimeException e) {
      interrupted |= e instanceof InterruptException;
      LOG.warn("The consumer of {} failed to close: {}", who, e.toString());
    } finally {
      drop(lanes.lanes());
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Kafka takes no commit during a rebalance, and the client's close does not complete one. */
  private void commitAfterRebalance() {
    commits.commit(rebalances.patience());
    while (commits.awaitsRebalance()) {
      paused.update(lane -> true, lane -> true);
      consumer.poll(Duration.ofNanos(WAITING_POLL_NANOS));
      Duration left = rebalances.patience();
      if (left.isZero() && !lanes.committable().isEmpty()) {
        LOG.warn(
            "The last commit of {} failed, since a rebalance of the group did not end within the"
                + " connect timeout of {}; messages will be redelivered. A rebalance waits for"
                + " members that have crashed, or whose handlers are still running",
            who,
            Durations.words(patience));
        return;
      }
      commits.commit(left);
    }
  }

  /**
   * Calls the deprecated {@code close(Duration)}, whose replacement does not exist in clients
   * before 4.1.
   */
  @SuppressWarnings("deprecation")
  private void closeClient(Duration atMost) {
    consumer.close(atMost);
  }
}
