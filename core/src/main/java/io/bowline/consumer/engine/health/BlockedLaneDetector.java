// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.health.HealthSnapshot.BlockedLane;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the lanes that can take no more messages because of one key. A lane that is full while its
 * keys wait for handlers is an ordinary backlog, and is not reported. It follows a {@link
 * StuckMessageScanner}, whose times it reads. Confined to the polling thread.
 */
final class BlockedLaneDetector {
  /** A key that fails for a shorter time is not reported: most retries succeed by then. */
  static final long FAILING_THRESHOLD_NANOS = Duration.ofSeconds(2).toNanos();

  /** A running call or a busy key is reported only after this time. */
  static final long SLOW_THRESHOLD_NANOS = Duration.ofSeconds(10).toNanos();

  /** Under a prefetch, a key with fewer messages in memory is not taken to fill its lane. */
  private static final int MIN_MESSAGES_UNDER_PREFETCH = 10;

  /** A key that fills batches must have many messages in memory at least this often: 5 s. */
  private static final long MAX_NANOS_BETWEEN_FULL_BATCHES = Duration.ofSeconds(5).toNanos();

  /** A key without a message for this long has caught up, since a waiting batch comes sooner. */
  private static final long MIN_REST_NANOS = Duration.ofMillis(250).toNanos();

  private static final String PREFETCH_LIMIT_TEXT =
      "the broker sends the lane's messages only as fast as they are handled";

  private final IntSupplier concurrency;
  private final StuckMessageScanner scan;

  /** The lanes that one key filled at the last check. */
  private Map<AssignedLaneState, LaneSaturation> lanesFilledByOneKey = new HashMap<>();

  /** The lanes whose batches one key filled at the last check. */
  private Map<AssignedLaneState, BatchFillingKey> lanesWithFilledBatches = new HashMap<>();

  /** When the key of each of those lanes last had a message in memory. */
  private final Map<AssignedLaneState, Long> keyLastHeldNanos = new HashMap<>();

  /**
   * A key that keeps a lane at a limit of its transport. On RocketMQ that limit is one batch, so
   * the key's messages in memory run out before the next batch arrives.
   *
   * @param hadManyAtNanos when many of its messages were last seen to wait
   * @param wasSeen false if the last check fell between two batches
   * @param report what the last check has returned for it
   */
  private record BatchFillingKey(
      String key,
      LaneSaturation saturation,
      long hadManyAtNanos,
      boolean wasSeen,
      Optional<BlockedLane> report) {}

  /**
   * Since when one key has filled a lane.
   *
   * @param lastFailureClass the class of the last failure that was seen of the key
   * @param failedAtNanos when that was
   * @param arrivalsAtStart how many messages of the lane had arrived when the key began to fill it
   */
  private record LaneSaturation(
      long sinceNanos,
      @Nullable Class<?> lastFailureClass,
      long failedAtNanos,
      long arrivalsAtStart) {}

  /** The messages of one key, or one message without a key. */
  private static final class KeyMessageCount {
    final InFlightMessage firstMessage;
    int messageCount;

    /** How many messages of the key are done, and wait for the gap store instead of a handler. */
    int finishedCount;

    KeyMessageCount(InFlightMessage firstMessage) {
      this.firstMessage = firstMessage;
    }

    boolean fillsMostOfLane(AssignedLaneState lane) {
      return messageCount > 1
          && 2 * messageCount > lane.messageCount
          && 2 * finishedCount <= messageCount;
    }
  }

  /**
   * Why a lane takes no more messages; several reasons can apply.
   *
   * @param full whether its share of memory was full since the last check
   * @param transportLimit the transport's limit that it has reached
   * @param paced whether the broker's prefetch may hold its messages back while handlers are idle
   */
  private record Congestion(boolean full, @Nullable String transportLimit, boolean paced) {
    boolean isAtLimit() {
      return full || transportLimit != null;
    }

    /** The limit that health names; null stands for the lane's share of memory. */
    @Nullable String limitText() {
      return full ? null : Objects.requireNonNullElse(transportLimit, PREFETCH_LIMIT_TEXT);
    }
  }

  BlockedLaneDetector(IntSupplier concurrency, StuckMessageScanner scan) {
    this.scan = scan;
    this.concurrency = concurrency;
  }

  /**
   * Returns the lanes that one key blocks, sorted by their numbers.
   *
   * @param reachedLimitOfLane the transport's limit that a lane has reached
   * @param prefetches whether the broker sends only as much ahead as the handlers finish, so that a
   *     lane waits before it reaches a limit
   */
  List<BlockedLane> findBlockedLanes(
      ConsumerMessageBuffer held,
      IntFunction<Optional<String>> reachedLimitOfLane,
      boolean prefetches,
      long nowNanos) {
    Map<AssignedLaneState, LaneSaturation> before = lanesFilledByOneKey;
    lanesFilledByOneKey = new HashMap<>();
    Map<AssignedLaneState, BatchFillingKey> batchesBefore = lanesWithFilledBatches;
    lanesWithFilledBatches = new HashMap<>();
    boolean hasIdleHandlers =
        AssignedLaneState.runningCount(held.allLanes()) < concurrency.getAsInt();
    List<BlockedLane> blocked = new ArrayList<>();
    for (AssignedLaneState lane : held.allLanes()) {
      Congestion congestion =
          findCongestion(lane, reachedLimitOfLane, prefetches && hasIdleHandlers);
      lane.wasFullSinceHealthCheck = false;
      if (congestion == null) {
        skipOneCheck(lane, batchesBefore.get(lane)).ifPresent(blocked::add);
        continue;
      }
      lane.lastCongestedNanos = nowNanos;
      List<KeyMessageCount> keys = groupByKeyLargestFirst(lane);
      KeyMessageCount largest = keys.getFirst();
      if (hasIdleHandlers
          && (congestion.full || congestion.paced)
          && largest.fillsMostOfLane(lane)) {
        lanesFilledByOneKey.put(
            lane, updateFilledByOneKey(before.get(lane), largest.firstMessage, nowNanos));
      }
      Optional<BlockedLane> fillingBatches =
          hasIdleHandlers && !congestion.full && !congestion.paced
              ? followBatches(lane, batchesBefore.get(lane), largest, congestion, nowNanos)
              : Optional.empty();
      findBlockingKey(lane, keys, congestion, hasIdleHandlers, nowNanos)
          .or(() -> findFillingKey(lane, largest, congestion, nowNanos))
          .or(() -> fillingBatches)
          .ifPresent(blocked::add);
    }
    blocked.sort(Comparator.comparingInt(BlockedLane::lane));
    return blocked;
  }

  /**
   * Stops following the keys that have caught up. It is called after each poll, because the checks
   * are too far apart to distinguish a backlog from regular bursts.
   */
  void forgetRestingKeys(long nowNanos) {
    if (lanesWithFilledBatches.isEmpty()) {
      keyLastHeldNanos.clear();
      return;
    }
    keyLastHeldNanos.keySet().retainAll(lanesWithFilledBatches.keySet());
    lanesWithFilledBatches.forEach((lane, followed) -> {
      if (!keyLastHeldNanos.containsKey(lane) || lane.hasMessageOfKey(followed.key)) {
        keyLastHeldNanos.put(lane, nowNanos);
      }
    });
    keyLastHeldNanos.forEach((lane, heldNanos) -> {
      if (nowNanos - heldNanos >= MIN_REST_NANOS) {
        lanesWithFilledBatches.remove(lane);
      }
    });
  }

  /** Returns null if the lane can take more messages. */
  private static @Nullable Congestion findCongestion(
      AssignedLaneState lane,
      IntFunction<Optional<String>> reachedLimitOfLane,
      boolean mayBePaced) {
    if (lane.messageCount == 0) {
      return null;
    }
    Congestion found =
        new Congestion(
            lane.wasFullSinceHealthCheck,
            reachedLimitOfLane.apply(lane.lane).orElse(null),
            mayBePaced && lane.messageCount >= MIN_MESSAGES_UNDER_PREFETCH);
    return found.isAtLimit() || found.paced ? found : null;
  }

  /** Finds a key whose first message fails or hangs, and so keeps the lane at a limit. */
  private Optional<BlockedLane> findBlockingKey(
      AssignedLaneState lane,
      List<KeyMessageCount> keys,
      Congestion congestion,
      boolean hasIdleHandlers,
      long nowNanos) {
    if (!congestion.isAtLimit()) {
      return Optional.empty();
    }
    return keys.stream()
        .filter(key -> isBlocked(key, hasIdleHandlers, nowNanos))
        .findFirst()
        .filter(key -> lane.waitingKeyCount() == 0 || 2 * key.messageCount > lane.messageCount)
        .map(key -> diagnoseBlockingKey(key, congestion.limitText(), nowNanos));
  }

  /** Reports the largest key if it has filled the lane for long, even if it makes progress. */
  private Optional<BlockedLane> findFillingKey(
      AssignedLaneState lane, KeyMessageCount largest, Congestion congestion, long nowNanos) {
    LaneSaturation filled = lanesFilledByOneKey.get(lane);
    if (filled == null || nowNanos - filled.sinceNanos < SLOW_THRESHOLD_NANOS) {
      return Optional.empty();
    }
    if (!congestion.isAtLimit() && lane.arrivalCount() <= filled.arrivalsAtStart) {
      return Optional.empty(); // nothing shows that the broker has more for this lane
    }
    return Optional.of(diagnoseFillingKey(largest, filled, congestion, nowNanos));
  }

  /** Reports a key that has for long had most of each batch, while more batches have arrived. */
  private Optional<BlockedLane> followBatches(
      AssignedLaneState lane,
      @Nullable BatchFillingKey before,
      KeyMessageCount largest,
      Congestion congestion,
      long nowNanos) {
    String key = largest.firstMessage.delivery.orderKey();
    int waiting = largest.messageCount - largest.finishedCount;
    BatchFillingKey same = before != null && before.key.equals(key) ? before : null;
    boolean hasMany = waiting >= MIN_MESSAGES_UNDER_PREFETCH;
    if (key == null
        || waiting == 0
        || 2 * largest.messageCount <= lane.messageCount
        || (same == null && !hasMany)) {
      return skipOneCheck(lane, before);
    }
    long hadManyAtNanos = hasMany || same == null ? nowNanos : same.hadManyAtNanos;
    if (nowNanos - hadManyAtNanos > MAX_NANOS_BETWEEN_FULL_BATCHES) {
      return Optional.empty();
    }
    LaneSaturation filled =
        updateFilledByOneKey(same == null ? null : same.saturation, largest.firstMessage, nowNanos);
    Optional<BlockedLane> report =
        nowNanos - filled.sinceNanos >= SLOW_THRESHOLD_NANOS
                && lane.arrivalCount() > filled.arrivalsAtStart
            ? Optional.of(diagnoseFillingKey(largest, filled, congestion, nowNanos))
            : Optional.empty();
    lanesWithFilledBatches.put(
        lane, new BatchFillingKey(key, filled, hadManyAtNanos, true, report));
    return report;
  }

  /** Keeps following a key that one check has missed, and forgets it at the second. */
  private Optional<BlockedLane> skipOneCheck(
      AssignedLaneState lane, @Nullable BatchFillingKey before) {
    if (before == null || !before.wasSeen) {
      return Optional.empty();
    }
    lanesWithFilledBatches.put(
        lane,
        new BatchFillingKey(
            before.key, before.saturation, before.hadManyAtNanos, false, before.report));
    return before.report;
  }

  private static BlockedLane diagnoseFillingKey(
      KeyMessageCount largest, LaneSaturation filled, Congestion congestion, long nowNanos) {
    boolean fails =
        filled.lastFailureClass != null
            && nowNanos - filled.failedAtNanos < FAILING_THRESHOLD_NANOS;
    BlockedLane.Cause cause = fails ? BlockedLane.Cause.ALL_FAILING : BlockedLane.Cause.BUSY;
    return newBlockedLane(
        largest, congestion.limitText(), cause, filled.lastFailureClass, filled.sinceNanos);
  }

  private static LaneSaturation updateFilledByOneKey(
      @Nullable LaneSaturation before, InFlightMessage front, long nowNanos) {
    Class<?> failure = front.attempts.lastFailureClass();
    if (before == null) {
      return new LaneSaturation(nowNanos, failure, nowNanos, front.lane.arrivalCount());
    }
    return failure == null
        ? before
        : new LaneSaturation(before.sinceNanos, failure, nowNanos, before.arrivalsAtStart);
  }

  /**
   * Groups the messages of a lane by key: the largest group first, and of equal ones the oldest.
   */
  private static List<KeyMessageCount> groupByKeyLargestFirst(AssignedLaneState lane) {
    Map<Object, KeyMessageCount> runs = new LinkedHashMap<>();
    for (InFlightMessage inFlight = lane.oldest();
        inFlight != null;
        inFlight = inFlight.nextInLane) {
      String key = inFlight.delivery.orderKey();
      InFlightMessage front = inFlight;
      KeyMessageCount run =
          runs.computeIfAbsent(key == null ? inFlight : key, _ -> new KeyMessageCount(front));
      run.messageCount++;
      run.finishedCount += inFlight.isDone() ? 1 : 0;
    }
    List<KeyMessageCount> sorted = new ArrayList<>(runs.values());
    sorted.sort(Comparator.comparingInt((KeyMessageCount run) -> run.messageCount).reversed());
    return sorted;
  }

  private boolean isBlocked(KeyMessageCount keyMessages, boolean hasIdleHandlers, long nowNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    return scan.sawFailing(front)
        ? nowNanos - scan.failingSinceNanos(front, nowNanos) >= FAILING_THRESHOLD_NANOS
        : hasIdleHandlers
            && front.isRunning()
            && nowNanos - scan.runningSinceNanos(front, nowNanos) >= SLOW_THRESHOLD_NANOS;
  }

  private BlockedLane diagnoseBlockingKey(
      KeyMessageCount keyMessages, @Nullable String reachedLimit, long nowNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    if (!scan.sawFailing(front)) {
      return newBlockedLane(
          keyMessages,
          reachedLimit,
          BlockedLane.Cause.LONG_CALL,
          null,
          scan.runningSinceNanos(front, nowNanos));
    }
    BlockedLane.Cause cause =
        front.attempts.awaitsDeadLetterResend()
            ? BlockedLane.Cause.DEAD_LETTER
            : front.attempts.failedCalls() == 0
                ? BlockedLane.Cause.POSTPONED
                : BlockedLane.Cause.FAILING;
    return newBlockedLane(
        keyMessages,
        reachedLimit,
        cause,
        front.attempts.lastFailureClass(),
        scan.failingSinceNanos(front, nowNanos));
  }

  private static BlockedLane newBlockedLane(
      KeyMessageCount keyMessages,
      @Nullable String reachedLimit,
      BlockedLane.Cause cause,
      @Nullable Class<?> failureClass,
      long sinceNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    return new BlockedLane(
        front.lane.lane,
        reachedLimit,
        front.delivery.orderKey(),
        keyMessages.messageCount,
        front.message.id(),
        front.awaitsRetryStore ? BlockedLane.Cause.STORE : cause,
        failureClass == null ? "" : failureClass.getName(),
        sinceNanos);
  }
}
