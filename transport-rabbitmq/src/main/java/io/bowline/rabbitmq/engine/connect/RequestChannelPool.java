// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Connection;
import io.bowline.engine.Durations;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/**
 * The channels for look-ups and declarations, which all users of the transport share. A few stay
 * open, since opening and closing one costs two round trips. Thread-safe.
 */
public final class RequestChannelPool {
  private static final int MAX_IDLE_CHANNELS = 8;

  private final ReconnectingConnection connection;
  private final ChannelBudget budget;
  private final Duration timeout;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Condition channelFreed = lock.newCondition();
  private final Deque<AmqpChannels> idleChannels = new ArrayDeque<>();
  private int busyCount;

  public RequestChannelPool(
      ReconnectingConnection connection, ChannelBudget budget, Duration timeout) {
    this.connection = connection;
    this.budget = budget;
    this.timeout = timeout;
  }

  /**
   * Runs requests on a pooled channel. The function may be repeated, and must not call this method.
   */
  public <T> T withChannel(String operation, Function<AmqpChannels, T> requests) {
    return budget.retryWithFewerChannels(() -> withChannelOnce(operation, requests));
  }

  private <T> T withChannelOnce(String operation, Function<AmqpChannels, T> requests) {
    Connection open = connection.awaitConnection(timeout);
    AmqpChannels channels = acquireChannel(operation, open);
    boolean answered = false;
    try {
      T answer = requests.apply(channels);
      answered = true;
      return answer;
    } finally {
      // A channel whose request failed is closed: after a timeout, the late answer would be
      // taken for that of the next request.
      if (!answered || !tryReturnToPool(channels, open)) {
        closeAndReleaseSlot(channels);
      }
    }
  }

  private int maxRequestChannels(Connection open) {
    return Math.max(
        1, Math.min(budget.maxRequestChannels(), ConsumerConnectionPool.spareChannels(open) / 2));
  }

  private AmqpChannels acquireChannel(String operation, Connection open) {
    lock.lock();
    try {
      for (long left = timeout.toNanos();
          busyCount >= maxRequestChannels(open);
          left = channelFreed.awaitNanos(left)) {
        if (left <= 0) {
          throw new TransportException(
              Verdict.UNKNOWN,
              "RabbitMQ could not be asked to %s within %s, since %d earlier requests are unanswered; check its load"
                  .formatted(operation, Durations.format(timeout), busyCount));
        }
      }
      busyCount++;
      idleChannels.removeIf(channels -> !channels.isOpen());
      return idleChannels.isEmpty() ? new AmqpChannels(open) : idleChannels.pop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(Verdict.UNKNOWN, "Interrupted while waiting to " + operation, e);
    } finally {
      lock.unlock();
    }
  }

  private boolean tryReturnToPool(AmqpChannels channels, Connection open) {
    lock.lock();
    try {
      boolean fits =
          idleChannels.size() < MAX_IDLE_CHANNELS
              && idleChannels.size() + busyCount <= maxRequestChannels(open);
      if (fits) {
        idleChannels.push(channels);
        releaseSlot();
      }
      return fits;
    } finally {
      lock.unlock();
    }
  }

  private void closeAndReleaseSlot(AmqpChannels channels) {
    try {
      channels.close();
    } finally {
      releaseSlot();
    }
  }

  private void releaseSlot() {
    lock.lock();
    try {
      busyCount--;
      channelFreed.signal();
    } finally {
      lock.unlock();
    }
  }
}
