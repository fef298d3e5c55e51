// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.engine.ThrottledLog;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Reports lanes that wait for a master or have moved to other queues: in the log, and as the lost
 * connection {@value #CONNECTION_LABEL_IN_EVENTS}, which shows in metrics and health. Thread-safe.
 */
final class MasterOutageReporter {

  static final String CONNECTION_LABEL_IN_EVENTS = "masters";

  /** How long a move of lanes to other queues stays reported, so that a health check sees it. */
  private static final Duration LANE_MOVE_REPORT_DURATION = Duration.ofMinutes(1);

  private final RocketSettings settings;
  private final ThrottledLog throttledLog = new ThrottledLog(MasterOutageReporter.class);

  /**
   * The topics for which an absent master or moved lanes are being reported, each with the earliest
   * time at which that report may end.
   */
  private final Map<String, Long> reportEndNanosByTopic = new HashMap<>();

  private boolean closed;

  MasterOutageReporter(RocketSettings settings) {
    this.settings = settings;
  }

  synchronized void onPlacementUpdated(
      String topic, LaneQueuePlacement before, LaneQueuePlacement next) {
    if (closed) {
      return;
    }
    long now = System.nanoTime();
    if (next.hasMovedFrom(before)) {
      endProblemReport(topic);
      beginProblemReport(
          topic,
          now + LANE_MOVE_REPORT_DURATION.toNanos(),
          ("the queues of topic %s changed from %s to %s, so its lanes moved: new messages can"
                  + " overtake those of their key that a group has not read yet")
              .formatted(topic, before.establishedLayout(), next.establishedLayout()));
    } else if (!next.awaitedMasters().isEmpty()) {
      beginProblemReport(
          topic,
          reportEndNanosByTopic.getOrDefault(topic, now),
          ("the masters %s of topic %s are absent or read-only. To keep their order, lanes wait for"
                  + " them %s; a message sent just as they left may be out of"
                  + " order")
              .formatted(next.awaitedMasters(), topic, settings.describeMasterWait()));
    } else if (now - reportEndNanosByTopic.getOrDefault(topic, now) >= 0) {
      endProblemReport(topic);
    }
  }

  private void beginProblemReport(String topic, long earliestEndNanos, String problem) {
    throttledLog.warnFor(problem, "RocketMQ at {}: {}", settings.endpoints(), problem);
    if (reportEndNanosByTopic.put(topic, earliestEndNanos) == null
        && reportEndNanosByTopic.size() == 1) {
      settings.events().lost(CONNECTION_LABEL_IN_EVENTS, problem);
    }
  }

  synchronized void warnOfNameServerFailure(String topic, TransportException failure) {
    if (!closed) {
      throttledLog.warn(
          "{}. An absent master of topic {} may be noticed too late to keep the order of its keys",
          failure.getMessage(),
          topic);
    }
  }

  synchronized boolean hasReportedProblem(String topic) {
    return reportEndNanosByTopic.containsKey(topic);
  }

  synchronized void endProblemReport(String topic) {
    if (reportEndNanosByTopic.remove(topic) != null && reportEndNanosByTopic.isEmpty()) {
      settings.events().restored(CONNECTION_LABEL_IN_EVENTS);
    }
  }

  synchronized void close() {
    closed = true;
    reportEndNanosByTopic.clear();
  }
}
