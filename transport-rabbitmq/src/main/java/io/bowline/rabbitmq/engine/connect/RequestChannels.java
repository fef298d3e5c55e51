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
public final class RequestChannels {
  private static final int MOST_IDLE = 8;

  private final SupervisedConnection connection;
  private final ChannelBudget budget;
  private final Duration patience;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Condition freed = lock.newCondition();
  private final Deque<Channels> idle = new ArrayDeque<>();
  private int busy;

  public RequestChannels(SupervisedConnection connection, ChannelBudget budget, Duration patience) {
    this.connection = connection;
    this.budget = budget;
    this.patience = patience;
  }

  /**
   * Runs requests on a pooled channel. The function may be repeated, and must not call this method.
   */
  public <T> T ask(String what, Function<Channels, T> question) {
    return budget.fitting(() -> askOnce(what, question));
  }

  private <T> T askOnce(String what, Function<Channels, T> question) {
    Connection open = connection.await(patience);
    Channels channels = take(what, open);
    boolean answered = false;
    try {
      T answer = question.apply(channels);
      answered = true;
      return answer;
    } finally {
      // A channel whose request failed is closed: after a timeout, the late answer would be
      // taken for that of the next request.
      if (!answered || !keep(channels, open)) {
        close(channels);
      }
    }
  }

  private int most(Connection open) {
    return Math.max(1, Math.min(budget.requests(), ConsumingConnections.spare(open) / 2));
  }

  private Channels take(String what, Connection open) {
    lock.lock();
    try {
      for (long left = patience.toNanos(); busy >= most(open); left = freed.awaitNanos(left)) {
        if (left <= 0) {
          throw new TransportException(
              Verdict.UNKNOWN,
              "RabbitMQ could not be asked to %s within %s, since %d earlier requests are unanswered; check its load"
                  .formatted(what, Durations.words(patience), busy));
        }
      }
      busy++;
      idle.removeIf(channels -> !channels.isOpen());
      return idle.isEmpty() ? new Channels(open) : idle.pop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(Verdict.UNKNOWN, "Interrupted while waiting to " + what, e);
    } finally {
      lock.unlock();
    }
  }

  private boolean keep(Channels channels, Connection open) {
    lock.lock();
    try {
      boolean fits = idle.size() < MOST_IDLE && idle.size() + busy <= most(open);
      if (fits) {
        idle.push(channels);
        free();
      }
      return fits;
    } finally {
      lock.unlock();
    }
  }

  private void close(Channels channels) {
    try {
      channels.close();
    } finally {
      free();
    }
  }

  private void free() {
    lock.lock();
    try {
      busy--;
      freed.signal();
    } finally {
      lock.unlock();
    }
  }
}
