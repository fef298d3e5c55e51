// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.ChangeLog;
import io.bowline.gap.Gap;
import io.bowline.producer.ProducerBuilder;
import java.util.List;
import java.util.function.Function;

/**
 * The entry by which a command or the console judges the messages of a group with an inbox, and
 * repairs what it has judged. Each call reads the broker and the stores anew. Thread-safe.
 *
 * <pre>{@code
 * Reconciliation run = repair.beginJudging(Options.UNATTENDED);
 * ResendSelection lacking = new ResendSelection(repair.receiver().letters());
 * run.judgeSpan(sender, since, until, judged -> lacking.addIfLacking(judged, false));
 * repair.resend(lacking, Progress.NONE, operator);
 * }</pre>
 *
 * @param producers configures a producer for a source, as {@code Bowline::producer} does
 * @param senders all known outboxes of the topic, since a backlog has the messages of all
 */
public record GroupRepair(
    Function<String, ProducerBuilder> producers, Receiver receiver, List<Sender> senders) {

  /** Refuses what {@link #beginJudging} does, without reading the group's backlog. */
  public void requireComparable() {
    RepairConditions.requireComparable(Resender.brokerOf(producers), receiver, senders);
  }

  /**
   * Begins a run, which judges ids, gaps or spans.
   *
   * @throws RepairRefused for a group without an inbox or a gap store, a compacted topic, a queue
   *     that its bindings filter, or another broker than that of the group or of a sender
   */
  public Reconciliation beginJudging(Reconciliation.Options options) {
    return Reconciliation.begin(Resender.brokerOf(producers), receiver, senders, options);
  }

  /** Judges some gaps in a run of their own, which touches no queue. */
  public List<CheckedGap> judgeGaps(List<Gap> gaps) {
    return beginJudging(Reconciliation.Options.UNATTENDED).judgeGaps(gaps, false);
  }

  /** Sends copies to this group alone; see {@link Resender#resend}. */
  public Resender.Result resend(ResendSelection selection, Progress progress, String operator) {
    return Resender.resend(
        producers, receiver.topic(), receiver.group(), selection, progress, operator);
  }

  /** Closes a gap if nothing of it is lacking, logs that, and returns whether it did. */
  public boolean closeIfSettled(CheckedGap checked, String operator) {
    boolean isClosed = checked.closeIfSettled(receiver.gaps());
    if (isClosed) {
      ChangeLog.logOperatorAction(
          operator,
          Resender.brokerOf(producers).machine().newClock().instant(),
          "closed " + checked.gap() + ": nothing of it is lacking");
    }
    return isClosed;
  }
}
