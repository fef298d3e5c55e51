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
  private static final long SOONEST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long LATEST_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * How far a group has read a parent lane.
   *
   * @param finished its commit, or the start of the log if that is higher
   * @param end the end of the log
   */
  public record Progress(long finished, long end) {}

  /** The fence that is the next record of a lane. */
  private static final class Next {
    final int parent;
    final long since = System.nanoTime();

    /** The offset up to which the parent must be finished. */
    long needed;

    long askAt = since;
    @Nullable CompletableFuture<Progress> answer;
    boolean open;

    Next(Fence fence) {
      parent = fence.parent();
      needed = fence.position() + 1;
    }
  }

  private final IntFunction<CompletableFuture<Progress>> parents;
  private final String who;
  private final Map<Integer, Next> next = new HashMap<>();

  /**
   * The last known progress in each parent lane: every producer writes fences, and most then need
   * no request.
   */
  private final Map<Integer, Long> finished = new HashMap<>();

  private final OncePerMinute warnings = new OncePerMinute();
  private boolean ignored;

  /**
   * @param parents starts a request that ends in bounded time
   * @param who topic and group, for the log
   */
  Fences(IntFunction<CompletableFuture<Progress>> parents, String who) {
    this.parents = parents;
    this.who = who;
  }

  /**
   * Turns fences off for a member that commits nothing, and would otherwise wait at them for ever.
   */
  void ignore() {
    ignored = true;
  }

  /** Whether the next record of its lane may be handed out; if so, the caller does that. */
  boolean pass(ConsumerRecord<byte[], byte[]> record) {
    Fence fence = record.key() != null || record.value() != null || ignored ? null : fence(record);
    if (fence == null) {
      return true;
    }
    Next waiting = next.computeIfAbsent(record.partition(), lane -> new Next(fence));
    if (!waiting.open && finished.getOrDefault(fence.parent(), 0L) < waiting.needed) {
      return false;
    }
    next.remove(record.partition());
    return true;
  }

  private static @Nullable Fence fence(ConsumerRecord<byte[], byte[]> record) {
    String mark = KafkaRecords.headers(record).get(Watermark.HEADER);
    return mark == null ? null : Fence.read(mark, record.partition()).orElse(null);
  }

  /** Whether a lane waits at a fence. */
  boolean holds(int lane) {
    Next fence = next.isEmpty() ? null : next.get(lane);
    return fence != null && !fence.open;
  }

  /** The lanes whose next record is a closed fence, each with its parent. */
  Map<Integer, Integer> waiting() {
    Map<Integer, Integer> waiting = new TreeMap<>();
    next.forEach(
        (lane, fence) -> {
          if (!fence.open) {
            waiting.put(lane, fence.parent);
          }
        });
    return waiting;
  }

  /** Takes the answers that have arrived, and sends the requests that are due. */
  void check(long now) {
    if (next.isEmpty()) {
      return;
    }
    Map<Integer, CompletableFuture<Progress>> asked = new HashMap<>();
    for (Next fence : next.values()) {
      CompletableFuture<Progress> answer = fence.answer;
      if (answer == null && !fence.open && now - fence.askAt >= 0) {
        fence.answer = asked.computeIfAbsent(fence.parent, parents::apply);
      } else if (answer != null && answer.isDone()) {
        fence.answer = null;
        fence.askAt =
            now + Math.max(SOONEST_NANOS, Math.min(LATEST_NANOS, (now - fence.since) / 10));
        take(fence, answer);
      }
    }
  }

  private void take(Next fence, CompletableFuture<Progress> answer) {
    try {
      Progress progress = answer.join();
      // A seal is stored before its fence. If the log ends sooner, it was truncated or is a copy.
      fence.needed = Math.min(fence.needed, progress.end());
      fence.open = progress.finished() >= fence.needed;
      finished.put(fence.parent, progress.finished());
    } catch (CompletionException e) {
      if (warnings.allows("lookup")) {
        LOG.warn(
            "New lanes of {} wait, since the look-up of lane {} fails; it is retried. Check that"
                + " lane's leader and the group's coordinator: {}",
            who,
            fence.parent,
            KafkaAnswers.cause(e).toString());
      }
    }
  }

  /** Forgets the fences of lanes whose fetched records were dropped. */
  void drop(Set<Integer> lanes) {
    next.keySet().removeAll(lanes);
    finished.clear(); // the topic may have been recreated
  }
}
