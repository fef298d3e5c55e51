// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.ThrottledLog;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.message.KafkaRecordConverter;
import io.bowline.message.Watermark;
import io.bowline.transport.Fence;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Keeps keys in order after a topic has gained lanes. A new lane stops at a {@linkplain Fence
 * fence} record until the group has committed the seal, the record that ends a producer's earlier
 * messages in the parent lane from which the keys moved. Records fetched behind a fence stay
 * buffered, within the lane's share of memory. Confined to the polling thread, which never waits
 * here.
 */
public final class NewLaneFences {

  /**
   * While a new lane waits for the older lane from which its keys moved, that lane's progress is
   * checked again after a tenth of the time waited so far, within these limits.
   */
  private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * How far a group has read a parent lane, from which keys moved to a new lane.
   *
   * @param finishedOffset its commit, or the start of the log if that is higher
   * @param endOffset the end of the log
   */
  public record ParentLaneProgress(long finishedOffset, long endOffset) {}

  /**
   * The state of a new lane that waits at a fence, a record that may be passed only when the group
   * has finished the earlier messages of its keys in their old lane.
   */
  private static final class FenceWait {
    final int parentLane;
    final long waitingSinceNanos = System.nanoTime();

    /**
     * The offset that the group must reach in the parent lane, from which the keys moved, before
     * the new lane continues.
     */
    long requiredParentOffset;

    long nextLookupNanos = waitingSinceNanos;
    @Nullable CompletableFuture<ParentLaneProgress> pendingLookup;
    boolean parentFinished;

    FenceWait(Fence fence) {
      parentLane = fence.parent();
      requiredParentOffset = fence.position() + 1;
    }
  }

  private final IntFunction<CompletableFuture<ParentLaneProgress>> progressLookup;
  private final String topicAndGroup;
  private final Map<Integer, FenceWait> fencesByLane = new HashMap<>();

  /**
   * The group's last known offset in each old lane from which keys moved to new lanes. It is
   * cached, so that most fence records can be passed without a request.
   */
  private final Map<Integer, Long> finishedOffsetsByParent = new HashMap<>();

  private final ThrottledLog throttledLog = new ThrottledLog(NewLaneFences.class);
  private boolean disabled;

  /**
   * @param progressLookup starts a request that ends in bounded time
   * @param topicAndGroup topic and group, for the log
   */
  NewLaneFences(
      IntFunction<CompletableFuture<ParentLaneProgress>> progressLookup, String topicAndGroup) {
    this.progressLookup = progressLookup;
    this.topicAndGroup = topicAndGroup;
  }

  /**
   * Stops new lanes from waiting for commits in the older lanes. A member that commits nothing, as
   * in a dry run, would otherwise wait for ever.
   */
  void disable() {
    disabled = true;
  }

  /**
   * Whether a lane's next record may be delivered, which the caller must then do. Returns false for
   * a fence record that still waits for the group's progress in an older lane.
   */
  boolean tryPass(ConsumerRecord<byte[], byte[]> record) {
    Fence fence =
        record.key() != null || record.value() != null || disabled ? null : parseFence(record);
    if (fence == null) {
      return true;
    }
    FenceWait waiting = fencesByLane.computeIfAbsent(record.partition(), _ -> new FenceWait(fence));
    if (!waiting.parentFinished
        && finishedOffsetsByParent.getOrDefault(fence.parent(), 0L)
            < waiting.requiredParentOffset) {
      return false;
    }
    fencesByLane.remove(record.partition());
    return true;
  }

  private static @Nullable Fence parseFence(ConsumerRecord<byte[], byte[]> record) {
    String mark = KafkaRecordConverter.decodeHeaders(record).get(Watermark.HEADER);
    return mark == null ? null : Fence.read(mark, record.partition()).orElse(null);
  }

  /**
   * Whether a new lane is stopped until the group has finished the earlier messages of its keys in
   * their old lane.
   */
  boolean isFenced(int lane) {
    FenceWait fence = fencesByLane.isEmpty() ? null : fencesByLane.get(lane);
    return fence != null && !fence.parentFinished;
  }

  /**
   * Maps each new lane that is stopped at a fence record to the older lane whose progress it waits
   * for.
   */
  Map<Integer, Integer> parentsOfFencedLanes() {
    Map<Integer, Integer> waiting = new TreeMap<>();
    fencesByLane.forEach((lane, fence) -> {
      if (!fence.parentFinished) {
        waiting.put(lane, fence.parentLane);
      }
    });
    return waiting;
  }

  /**
   * Applies the finished look-ups of the group's progress in the older lanes that new lanes wait
   * for, and starts the look-ups that are due.
   */
  void pollParentLaneProgress(long now) {
    if (fencesByLane.isEmpty()) {
      return;
    }
    Map<Integer, CompletableFuture<ParentLaneProgress>> asked = new HashMap<>();
    for (FenceWait fence : fencesByLane.values()) {
      CompletableFuture<ParentLaneProgress> answer = fence.pendingLookup;
      if (answer == null && !fence.parentFinished && now - fence.nextLookupNanos >= 0) {
        fence.pendingLookup = asked.computeIfAbsent(fence.parentLane, progressLookup::apply);
      } else if (answer != null && answer.isDone()) {
        fence.pendingLookup = null;
        fence.nextLookupNanos =
            now
                + Math.max(
                    MIN_CHECK_INTERVAL_NANOS,
                    Math.min(MAX_CHECK_INTERVAL_NANOS, (now - fence.waitingSinceNanos) / 10));
        applyProgress(fence, answer);
      }
    }
  }

  private void applyProgress(FenceWait fence, CompletableFuture<ParentLaneProgress> answer) {
    try {
      ParentLaneProgress progress = answer.join();
      // The awaited record of the old lane was stored before the fence that refers to it. If
      // that log ends sooner, it was truncated or is a copy, so only its end is awaited.
      fence.requiredParentOffset = Math.min(fence.requiredParentOffset, progress.endOffset());
      fence.parentFinished = progress.finishedOffset() >= fence.requiredParentOffset;
      finishedOffsetsByParent.put(fence.parentLane, progress.finishedOffset());
    } catch (CompletionException e) {
      throttledLog.warn(
          "New lanes of {} wait, since the look-up of lane {} fails; it is retried. Check that"
              + " lane's leader and the group's coordinator: {}",
          topicAndGroup,
          fence.parentLane,
          KafkaAdminCalls.unwrapCause(e).toString());
    }
  }

  /** Forgets the fences of lanes whose fetched records were dropped. */
  void dropLanes(Set<Integer> lanes) {
    fencesByLane.keySet().removeAll(lanes);
    finishedOffsetsByParent.clear(); // the topic may have been recreated
  }
}
