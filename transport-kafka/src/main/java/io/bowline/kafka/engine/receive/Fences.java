// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.OncePerMinute;
import io.bowline.kafka.engine.connect.KafkaAnswers;
import io.bowline.kafka.engine.message.KafkaRecords;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds lanes at their {@linkplain Fence fences} until the group has committed the parent's seal.
 * What is fetched behind a fence stays among the fetched records, within its lane's share of them.
 * Confined to the polling thread, which never waits here.
 */
public final class Fences {
  private static final Logger LOG = LoggerFactory.getLogger(Fences.class);

  /**
   * A parent lane is checked again after a tenth of the time that the fence has waited, within
   * these limits.
   */
  private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * How far a group has read a parent lane.
   *
   * @param finishedOffset its commit, or the start of the log if that is higher
   * @param endOffset the end of the log
   */
  public record Progress(long finishedOffset, long endOffset) {}

  /** The fence that is the next record of a lane. */
  private static final class Next {
    final int parentLane;
    final long waitingSinceNanos = System.nanoTime();

    /** The offset up to which the parent must be finished. */
    long requiredParentOffset;

    long nextLookupNanos = waitingSinceNanos;
    @Nullable CompletableFuture<Progress> pendingLookup;
    boolean parentFinished;

    Next(Fence fence) {
      parentLane = fence.parent();
      requiredParentOffset = fence.position() + 1;
    }
  }

  private final IntFunction<CompletableFuture<Progress>> progressLookup;
  private final String topicAndGroup;
  private final Map<Integer, Next> fencesByLane = new HashMap<>();

  /**
   * The last known progress in each parent lane: every producer writes fences, and most then need
   * no request.
   */
  private final Map<Integer, Long> finishedOffsetsByParent = new HashMap<>();

  private final OncePerMinute warningThrottle = new OncePerMinute();
  private boolean disabled;

  /**
   * @param progressLookup starts a request that ends in bounded time
   * @param topicAndGroup topic and group, for the log
   */
  Fences(IntFunction<CompletableFuture<Progress>> progressLookup, String topicAndGroup) {
    this.progressLookup = progressLookup;
    this.topicAndGroup = topicAndGroup;
  }

  /**
   * Turns fences off for a member that commits nothing, and would otherwise wait at them for ever.
   */
  void disable() {
    disabled = true;
  }

  /** Whether the next record of its lane may be handed out; if so, the caller does that. */
  boolean tryPass(ConsumerRecord<byte[], byte[]> record) {
    Fence fence =
        record.key() != null || record.value() != null || disabled ? null : parseFence(record);
    if (fence == null) {
      return true;
    }
    Next waiting = fencesByLane.computeIfAbsent(record.partition(), lane -> new Next(fence));
    if (!waiting.parentFinished
        && finishedOffsetsByParent.getOrDefault(fence.parent(), 0L)
            < waiting.requiredParentOffset) {
      return false;
    }
    fencesByLane.remove(record.partition());
    return true;
  }

  private static @Nullable Fence parseFence(ConsumerRecord<byte[], byte[]> record) {
    String mark = KafkaRecords.decodeHeaders(record).get(Watermark.HEADER);
    return mark == null ? null : Fence.read(mark, record.partition()).orElse(null);
  }

  /** Whether a lane waits at a fence. */
  boolean isFenced(int lane) {
    Next fence = fencesByLane.isEmpty() ? null : fencesByLane.get(lane);
    return fence != null && !fence.parentFinished;
  }

  /** The lanes whose next record is a closed fence, each with its parent. */
  Map<Integer, Integer> parentsOfFencedLanes() {
    Map<Integer, Integer> waiting = new TreeMap<>();
    fencesByLane.forEach(
        (lane, fence) -> {
          if (!fence.parentFinished) {
            waiting.put(lane, fence.parentLane);
          }
        });
    return waiting;
  }

  /** Applies the finished look-ups of the parent lanes' progress, and starts those that are due. */
  void pollParentLaneProgress(long now) {
    if (fencesByLane.isEmpty()) {
      return;
    }
    Map<Integer, CompletableFuture<Progress>> asked = new HashMap<>();
    for (Next fence : fencesByLane.values()) {
      CompletableFuture<Progress> answer = fence.pendingLookup;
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

  private void applyProgress(Next fence, CompletableFuture<Progress> answer) {
    try {
      Progress progress = answer.join();
      // A seal is stored before its fence. If the log ends sooner, it was truncated or is a copy.
      fence.requiredParentOffset = Math.min(fence.requiredParentOffset, progress.endOffset());
      fence.parentFinished = progress.finishedOffset() >= fence.requiredParentOffset;
      finishedOffsetsByParent.put(fence.parentLane, progress.finishedOffset());
    } catch (CompletionException e) {
      if (warningThrottle.allows("lookup")) {
        LOG.warn(
            "New lanes of {} wait, since the look-up of lane {} fails; it is retried. Check that"
                + " lane's leader and the group's coordinator: {}",
            topicAndGroup,
            fence.parentLane,
            KafkaAnswers.unwrapCause(e).toString());
      }
    }
  }

  /** Forgets the fences of lanes whose fetched records were dropped. */
  void dropLanes(Set<Integer> lanes) {
    fencesByLane.keySet().removeAll(lanes);
    finishedOffsetsByParent.clear(); // the topic may have been recreated
  }
}
