// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides whether the senders and members worked again at the end of a proof. A service that has
 * stopped breaks no promise, but does not show what would happen when it continues.
 */
final class ServiceRecoveryCheck {
  /** The last sends of one sender; times are milliseconds since the start. */
  private static final class SenderState {
    long lastMessageNumber;
    long lastSentAtMillis;
    long lastSuccessfulMessage = -1;
    long lastFailedSendMillis = Long.MIN_VALUE;

    /**
     * Whether the sender's sends still failed at the end. One good send does not show recovery,
     * since the failure may be that of another lane.
     */
    boolean isFailingAtEnd() {
      return lastSuccessfulMessage < lastMessageNumber
          || lastFailedSendMillis >= lastSentAtMillis - ProofTimeline.OUTAGE_MERGE_MILLIS;
    }
  }

  private final Map<String, SenderState> statesBySender = new TreeMap<>();
  private final Set<String> restartingProcesses = new TreeSet<>();

  void onSendIntended(String sender, long message, long elapsedMillis) {
    SenderState sends = stateOfSender(sender);
    sends.lastMessageNumber = message;
    sends.lastSentAtMillis = elapsedMillis;
  }

  /** Records a send that was confirmed, or rolled back as planned. */
  void onSendSucceeded(String sender, long message) {
    SenderState sends = stateOfSender(sender);
    sends.lastSuccessfulMessage = Math.max(sends.lastSuccessfulMessage, message);
  }

  void onSendFailed(String sender, long sentAtMillis) {
    SenderState sends = stateOfSender(sender);
    sends.lastFailedSendMillis = Math.max(sends.lastFailedSendMillis, sentAtMillis);
  }

  private SenderState stateOfSender(String sender) {
    return statesBySender.computeIfAbsent(sender, _ -> new SenderState());
  }

  void onRestarted(String process) {
    restartingProcesses.add(process);
  }

  void onReady(String process) {
    restartingProcesses.remove(process);
  }

  /**
   * Describes what still did not work at the end of the run. For a sender that still failed, it
   * adds an outage without recovery to the timeline.
   */
  List<String> findProblems(long waitingMessageCount, ProofTimeline timeline) {
    List<String> seen = new ArrayList<>();
    if (waitingMessageCount > 0) {
      seen.add("its backlog was still " + waitingMessageCount);
    }
    statesBySender.forEach((name, sends) -> {
      if (sends.isFailingAtEnd()) {
        seen.add("the last sends of " + name + " were not all confirmed");
        timeline.recordFailingSince(sends.lastSentAtMillis);
      }
    });
    restartingProcesses.forEach(name -> seen.add(name + " did not start again"));
    if (seen.isEmpty() && !timeline.outages().stream().allMatch(Outage::recovered)) {
      seen.add("the last outage did not end");
    }
    return seen;
  }
}
