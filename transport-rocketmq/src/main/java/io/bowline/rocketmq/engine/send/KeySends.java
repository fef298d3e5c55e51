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
final class KeySends {

  /** A send that can be started. */
  interface Send {
    /**
     * Starts the send without waiting for its end.
     *
     * @param onEnded to be called once when it has ended, by any thread, also before this returns
     */
    void start(Runnable onEnded);
  }

  private record Key(String topic, int lane, @Nullable String key) {}

  private final ConcurrentMap<Key, Line> queuesByKey = new ConcurrentHashMap<>();

  /**
   * The queue of one key's sends that wait behind its send in flight. For most keys it stays empty.
   */
  private final class Line implements Runnable {
    private final Key key;
    private @Nullable Deque<Send> waitingSends;
    private boolean finished;

    /** Set by whichever comes first: the end of the send in flight, or the return of its start. */
    private final AtomicBoolean endedOrStartReturned = new AtomicBoolean();

    Line(Key key) {
      this.key = key;
    }

    synchronized boolean tryEnqueue(Send send) {
      if (finished) {
        return false;
      }
      if (waitingSends == null) {
        waitingSends = new ArrayDeque<>();
      }
      waitingSends.add(send);
      return true;
    }

    private synchronized @Nullable Send pollOrFinish() {
      Send next = waitingSends == null ? null : waitingSends.poll();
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
    void start(@Nullable Send first) {
      for (Send send = first; send != null; send = pollOrFinish()) {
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
  void startOrEnqueue(Outgoing message, Send send) {
    Key key = new Key(message.topic(), message.lane(), message.key());
    Line mine = new Line(key);
    for (Line there = queuesByKey.putIfAbsent(key, mine);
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
