// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.transport.Outgoing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends one message at a time for each key, and for each lane for messages without a key; others in
 * parallel. Neither client nor proxy keeps the order of concurrent sends (of 3,000 in one message
 * group about 250 overtook another). The producer limits the waiting sends, and each ends at its
 * own deadline. Thread-safe.
 */
final class PerKeySendSequencer {

  /** A send that can be started. */
  interface StartableSend {
    /**
     * Starts the send without waiting for its end.
     *
     * @param onEnded to be called once when it has ended, by any thread, also before this returns
     */
    void start(Runnable onEnded);
  }

  private record OrderingKey(String topic, int lane, @Nullable String key) {}

  private final ConcurrentMap<OrderingKey, WaitingSendQueue> queuesByKey =
      new ConcurrentHashMap<>();

  /**
   * The queue of one key's sends that wait behind its send in flight. For most keys it stays empty.
   */
  private final class WaitingSendQueue implements Runnable {
    private final OrderingKey key;
    private @Nullable Deque<StartableSend> waitingSends;
    private boolean finished;

    /** Set by whichever comes first: the end of the send in flight, or the return of its start. */
    private final AtomicBoolean endedOrStartReturned = new AtomicBoolean();

    WaitingSendQueue(OrderingKey key) {
      this.key = key;
    }

    synchronized boolean tryEnqueue(StartableSend send) {
      if (finished) {
        return false;
      }
      if (waitingSends == null) {
        waitingSends = new ArrayDeque<>();
      }
      waitingSends.add(send);
      return true;
    }

    private synchronized @Nullable StartableSend pollOrFinish() {
      StartableSend next = waitingSends == null ? null : waitingSends.poll();
      finished = next == null;
      return next;
    }

    /**
     * Starts the key's next send after the one in flight has ended. If the call that started the
     * ended send has not returned yet, that call's thread starts the next one instead.
     */
    @Override
    public void run() {
      if (!endedOrStartReturned.compareAndSet(false, true)) {
        start(pollOrFinish());
      }
    }

    /** Starts a send, and those behind it that end while they are started: without recursion. */
    void start(@Nullable StartableSend first) {
      for (StartableSend send = first; send != null; send = pollOrFinish()) {
        endedOrStartReturned.set(false);
        send.start(this);
        if (endedOrStartReturned.compareAndSet(false, true)) {
          return;
        }
      }
      queuesByKey.remove(key, this);
    }
  }

  /**
   * Starts a send now, or when all earlier ones of its key have ended, on the thread that ends the
   * last one.
   */
  void startOrEnqueue(Outgoing message, StartableSend send) {
    OrderingKey key = new OrderingKey(message.topic(), message.lane(), message.key());
    WaitingSendQueue mine = new WaitingSendQueue(key);
    for (WaitingSendQueue there = queuesByKey.putIfAbsent(key, mine);
        there != null;
        there = queuesByKey.putIfAbsent(key, mine)) {
      if (there.tryEnqueue(send)) {
        return;
      }
      // The key's queue has just finished, so it is replaced.
      queuesByKey.remove(key, there);
    }
    mine.start(send);
  }

  /** The number of keys with sends in flight. */
  int activeKeyCount() {
    return queuesByKey.size();
  }
}
