// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.lane.WatermarkSchedule.WatermarkIntervals;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports how far each lane of a producer was sent: by watermarks in the lanes, and in a log. */
public final class SendProgressReporter {
  private static final Logger log = LoggerFactory.getLogger(SendProgressReporter.class);

  private final ProducerTopicRegistry topics;
  private final SendThreads threads;
  private final WatermarkIntervals watermarkIntervals;
  private final @Nullable SentLogWriter sentLogWriter;
  private final AtomicBoolean ended = new AtomicBoolean();

  public SendProgressReporter(ProducerSettings settings, ProducerTopicRegistry topics) {
    this.topics = topics;
    threads = topics.dispatcher.threads;
    long overdue = SteadyClock.nanos(settings.confirmTimeout().multipliedBy(2));
    watermarkIntervals =
        new WatermarkIntervals(SteadyClock.nanos(settings.watermarkInterval()), overdue);
    sentLogWriter =
        settings.sentLogSettings() == null
            ? null
            : new SentLogWriter(settings.sentLogSettings(), topics);
  }

  public void start() {
    if (watermarkIntervals.intervalNanos() > 0) {
      threads.runAfter(watermarkIntervals.intervalNanos(), this::sendDueWatermarks);
    }
    if (sentLogWriter != null) {
      sentLogWriter.scheduleNextWrite();
    }
  }

  private void sendDueWatermarks() {
    try {
      topics.lanesInUse().forEach(lane -> lane.watermarks.sendIfDue(watermarkIntervals));
    } finally {
      threads.runAfter(watermarkIntervals.intervalNanos(), this::sendDueWatermarks);
    }
  }

  /**
   * Writes the final watermarks and the last entry of the sent log, once. Waits at most this long
   * for each.
   */
  public void writeLastReports(Duration timeout) {
    if (ended.getAndSet(true)) {
      return; // the producer's threads may have ended as well
    }
    if (watermarkIntervals.intervalNanos() > 0) {
      sendLastWatermarks(timeout);
    }
    if (sentLogWriter != null) {
      sentLogWriter.writeLast(timeout);
    }
  }

  private void sendLastWatermarks(Duration timeout) {
    CompletableFuture<?>[] last =
        topics
            .lanesInUse()
            .map(lane -> lane.watermarks.sendFinalWatermark(watermarkIntervals))
            .toArray(CompletableFuture<?>[]::new);
    try {
      threads.awaitResult(CompletableFuture.allOf(last), timeout);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException late) {
      log.debug("Not all lanes are known to be marked as ended", late);
    }
  }
}
