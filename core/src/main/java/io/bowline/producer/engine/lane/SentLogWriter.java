// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings.SentLogSettings;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records at each interval how much was sent to each lane, where that has changed. */
final class SentLogWriter {
  private static final Logger log = LoggerFactory.getLogger(SentLogWriter.class);

  private final SentLogSettings logSettings;
  private final ProducerInstance instance;
  private final ProducerTopicRegistry topics;
  private final SendThreads threads;
  private final SteadyClock clock;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** The last number recorded for each lane; guarded by this. */
  private final Map<LaneId, Long> lastLoggedNumberByLane = new HashMap<>();

  SentLogWriter(SentLogSettings logSettings, ProducerTopicRegistry topics) {
    this.logSettings = logSettings;
    this.topics = topics;
    instance = topics.dispatcher.stamper.instance;
    threads = topics.dispatcher.threads;
    clock = topics.dispatcher.clock;
  }

  void scheduleNextWrite() {
    threads.runAfter(
        SteadyClock.nanos(logSettings.writeInterval()),
        () -> threads.lookupExecutor().execute(this::writeAndScheduleNext));
  }

  private void writeAndScheduleNext() {
    try {
      writeProgress();
    } finally {
      scheduleNextWrite();
    }
  }

  private synchronized void writeProgress() {
    Instant now = clock.instant();
    Map<LaneId, Long> progress = new HashMap<>();
    List<SentMark> marks = new ArrayList<>();
    topics
        .lanesInUse()
        .forEach(lane -> {
          long number = lane.watermarks.resolvedUpTo();
          LaneId id = lane.watermarks.id;
          if (number > lastLoggedNumberByLane.getOrDefault(id, 0L)) {
            progress.put(id, number);
            marks.add(new SentMark(chainOf(id), number, now));
          }
        });
    if (marks.isEmpty()) {
      return;
    }
    try {
      logSettings.log().add(marks);
      lastLoggedNumberByLane.putAll(progress);
    } catch (RuntimeException failure) {
      throttledLog.warn(
          "The log of what {} sent cannot be written; it is retried every {}. Messages are not"
              + " affected",
          instance.source(),
          logSettings.writeInterval(),
          failure);
    }
  }

  private SentChain chainOf(LaneId id) {
    return new SentChain(id.topic(), id.lane(), instance.source(), instance.epoch());
  }

  /** Writes the last record; waits at most this long. */
  void writeLast(Duration timeout) {
    try {
      threads.awaitResult(
          CompletableFuture.runAsync(this::writeProgress, threads.lookupExecutor()), timeout);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException late) {
      log.warn("The last entry of the log of what {} sent may be missing", instance.source(), late);
    }
  }
}
