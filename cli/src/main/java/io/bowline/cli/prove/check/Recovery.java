// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides whether the service worked again at the end of a run. One that has stopped breaks no
 * promise, but shows nothing of what happens when it continues.
 */
final class Recovery {
  /** The last sends of one sender; times are milliseconds since the start. */
  private static final class Sends {
    long last;
    long lastAt;
    long lastWorking = -1;
    long lastFailedAt = Long.MIN_VALUE;

    /**
     * Whether the sender's sends still failed at the end. One good send does not show recovery,
     * since the failure may be that of another lane.
     */
    boolean failAtTheEnd() {
      return lastWorking < last || lastFailedAt >= lastAt - Timeline.JOINED_MILLIS;
    }
  }

  private final Map<String, Sends> senders = new TreeMap<>();
  private final Set<String> restarting = new TreeSet<>();

  void intended(String sender, long message, long at) {
    Sends sends = of(sender);
    sends.last = message;
    sends.lastAt = at;
  }

  /** Records a send that was confirmed, or rolled back as planned. */
  void worked(String sender, long message) {
    Sends sends = of(sender);
    sends.lastWorking = Math.max(sends.lastWorking, message);
  }

  void failed(String sender, long sentAt) {
    Sends sends = of(sender);
    sends.lastFailedAt = Math.max(sends.lastFailedAt, sentAt);
  }

  private Sends of(String sender) {
    return senders.computeIfAbsent(sender, unused -> new Sends());
  }

  void restarted(String process) {
    restarting.add(process);
  }

  void ready(String process) {
    restarting.remove(process);
  }

  /** Returns what did not work at the end, and leaves the outage of a failing sender open. */
  List<String> judge(long waiting, Timeline timeline) {
    List<String> seen = new ArrayList<>();
    if (waiting > 0) {
      seen.add("its backlog was still " + waiting);
    }
    senders.forEach(
        (name, sends) -> {
          if (sends.failAtTheEnd()) {
            seen.add("the last sends of " + name + " were not all confirmed");
            timeline.failingSince(sends.lastAt);
          }
        });
    restarting.forEach(name -> seen.add(name + " did not start again"));
    if (seen.isEmpty() && !timeline.outages().stream().allMatch(Outage::recovered)) {
      seen.add("the last outage did not end");
    }
    return seen;
  }
}
