// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives messages the numbers of their keys from a store and passes them to their lanes in that
 * order: meanwhile no other thread gets numbers for these keys. Thread-safe.
 */
final class KeyNumberAssigner {
  /**
   * The number of locks. Two keys that share one wait for each other's numbers, and for nothing
   * else.
   */
  private static final int LOCK_STRIPE_COUNT = 1_024;

  private static final String KEY_BUSY_REASON =
      "other messages of its key were waiting for their sequence numbers";
  private static final String NO_NUMBER_REASON = "no sequence number could be assigned to it";
  private static final String INTERRUPTED_REASON =
      "its thread was interrupted before a sequence number was assigned";

  private final KeySequences sequences;
  private final String source;
  private final SendBackPressure admission;
  private final SendCompleter<LaneSend> outcomes;
  private final ReentrantLock[] lockStripes = new ReentrantLock[LOCK_STRIPE_COUNT];

  KeyNumberAssigner(
      KeySequences sequences,
      String source,
      SendBackPressure admission,
      SendCompleter<LaneSend> outcomes) {
    this.sequences = sequences;
    this.source = source;
    this.admission = admission;
    this.outcomes = outcomes;
    for (int i = 0; i < LOCK_STRIPE_COUNT; i++) {
      lockStripes[i] = new ReentrantLock();
    }
  }

  /**
   * Numbers messages and passes them to their lanes, which are known already: all of them or none,
   * since a key must have no hole.
   *
   * @param startNanos when the caller began to wait
   */
  boolean assignNumbersAndOfferToLanes(
      List<LaneSend> sends, long startNanos, Consumer<List<LaneSend>> toLanes) {
    BitSet held = new BitSet();
    try {
      boolean locked = tryLockStripes(stripesOf(sends), held, startNanos);
      boolean numbered =
          locked ? assignKeyNumbers(sends, startNanos) : rejectAll(sends, KEY_BUSY_REASON, null);
      if (numbered) {
        toLanes.accept(sends);
      }
      return numbered;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return rejectAll(sends, INTERRUPTED_REASON, null);
    } finally {
      held.stream().forEach(stripe -> lockStripes[stripe].unlock());
    }
  }

  private static BitSet stripesOf(List<LaneSend> sends) {
    BitSet needed = new BitSet();
    for (LaneSend send : sends) {
      if (send.key != null) {
        needed.set(
            Math.floorMod(
                31 * send.message.topic().hashCode() + send.key.hashCode(), LOCK_STRIPE_COUNT));
      }
    }
    return needed;
  }

  /** Locks in ascending order, so that two batches cannot deadlock; false if that took too long. */
  private boolean tryLockStripes(BitSet neededStripes, BitSet lockedStripes, long startNanos)
      throws InterruptedException {
    for (int stripe = neededStripes.nextSetBit(0);
        stripe >= 0;
        stripe = neededStripes.nextSetBit(stripe + 1)) {
      long left = SteadyClock.nanos(admission.remainingBlockTime(startNanos));
      if (!lockStripes[stripe].tryLock()
          && !lockStripes[stripe].tryLock(left, TimeUnit.NANOSECONDS)) {
        return false;
      }
      lockedStripes.set(stripe);
    }
    return true;
  }

  private boolean assignKeyNumbers(List<LaneSend> sends, long startNanos) {
    List<LaneSend> keyed = new ArrayList<>(sends.size());
    List<SequenceKey> keys = new ArrayList<>(sends.size());
    for (LaneSend send : sends) {
      if (send.key != null) {
        keyed.add(send);
        keys.add(new SequenceKey(send.message.topic(), send.key));
      }
    }
    try {
      List<Long> numbers =
          keys.isEmpty()
              ? List.of()
              : sequences.next(source, keys, admission.remainingBlockTime(startNanos));
      requireValidNumbers(numbers, keys.size());
      boolean again = !numbers.isEmpty() && sequences.again();
      for (int i = 0; i < numbers.size(); i++) {
        keyed.get(i).setAssignedKeyNumber(numbers.get(i), again);
      }
      return true;
    } catch (RuntimeException failed) {
      return rejectAll(sends, NO_NUMBER_REASON, failed);
    }
  }

  private static void requireValidNumbers(List<Long> numbers, int count) {
    if (numbers.size() != count || numbers.stream().anyMatch(number -> number < 1)) {
      throw new IllegalStateException(
          "a store of key sequences answered "
              + numbers
              + " when asked for "
              + count
              + " numbers from 1 on");
    }
  }

  private boolean rejectAll(List<LaneSend> sends, String why, @Nullable Throwable cause) {
    sends.forEach(send -> outcomes.endAsRejected(send, why, cause));
    return false;
  }
}
