// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.consumer.DrainReport;
import io.bowline.consumer.DrainReport.Left;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects what a closing consumer has not finished; messages whose handlers are running come
 * first.
 */
public final class UnfinishedMessageSummary {
  private final Map<Integer, Integer> countByLane = new HashMap<>();
  private final List<Left> runningMessages = new ArrayList<>();
  private final List<Left> waitingMessages = new ArrayList<>();

  public UnfinishedMessageSummary(List<InFlightMessage> held) {
    held.stream().filter(UnfinishedMessageSummary::willBeRedelivered).forEach(this::add);
  }

  /**
   * Whether the message will be delivered again once the group is left. Control records do not
   * count.
   */
  public static boolean willBeRedelivered(InFlightMessage inFlight) {
    return !inFlight.acknowledged && !inFlight.isPassedOver();
  }

  private void add(InFlightMessage inFlight) {
    boolean runs = inFlight.isRunning();
    countByLane.merge(inFlight.lane.lane, 1, Integer::sum);
    List<Left> where = runs ? runningMessages : waitingMessages;
    if (where.size() < DrainReport.MOST_LEFT) {
      String position = inFlight.message.origin().position();
      where.add(new Left(inFlight.message.id(), inFlight.lane.lane, position, runs));
    }
  }

  public Map<Integer, Integer> countByLane() {
    return countByLane;
  }

  public List<Left> listForReport() {
    List<Left> all = new ArrayList<>(runningMessages);
    all.addAll(waitingMessages);
    return all.subList(0, Math.min(all.size(), DrainReport.MOST_LEFT));
  }
}
