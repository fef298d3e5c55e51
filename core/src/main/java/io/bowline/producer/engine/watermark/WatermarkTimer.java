// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.watermark;

import io.bowline.producer.engine.SendThreads;
import io.bowline.producer.engine.lane.TopicLanes;
import io.bowline.producer.engine.watermark.WatermarkSchedule.Pace;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks all lanes of a producer at each interval, and marks those that are due. */
final class WatermarkTimer {
  private static final Logger log = LoggerFactory.getLogger(WatermarkTimer.class);

  private final TopicLanes topics;
  private final SendThreads threads;
  private final Pace pace;

  /**
   * @param every the interval; zero for no watermarks
   * @param confirmTimeout how long the broker has for its answer
   */
  WatermarkTimer(TopicLanes topics, SendThreads threads, Duration every, Duration confirmTimeout) {
    this.topics = topics;
    this.threads = threads;
    this.pace =
        new Pace(SteadyClock.nanos(every), SteadyClock.nanos(confirmTimeout.multipliedBy(2)));
  }

  /** Starts the interval. */
  void start() {
    if (pace.interval() > 0) {
      threads.after(pace.interval(), this::sendDue);
    }
  }

  private void sendDue() {
    try {
      topics.used().forEach(lane -> lane.watermarks.mark(pace));
    } finally {
      threads.after(pace.interval(), this::sendDue);
    }
  }

  /** Marks all used lanes as ended; waits at most this long for the broker. */
  void end(Duration longest) {
    if (pace.interval() == 0) {
      return;
    }
    CompletableFuture<?>[] last =
        topics
            .used()
            .map(lane -> lane.watermarks.markLast(pace))
            .toArray(CompletableFuture<?>[]::new);
    try {
      threads.get(CompletableFuture.allOf(last), longest);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException late) {
      log.debug("Not all lanes are known to be marked as ended", late);
    }
  }
}
