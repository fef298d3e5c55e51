// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.Bowline;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.Sender;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies of kept messages to one group, where the operator has chosen them and no comparison
 * has. Its plan is a {@link ResendSelection}. Thread-safe.
 */
public record ResendToGroup(Bowline bowline, String topic, String group) {
  /**
   * Checks that copies would reach the group, and do no harm.
   *
   * @param gaps the group's gap store, if the command has it
   * @param receivers databases in which the group may have its tables
   * @throws RepairRefused for a compacted topic, another broker, a group that the broker does not
   *     know, or a version guard
   */
  public void requireHarmless(Sender sender, @Nullable GapStore gaps, List<DataSource> receivers) {
    requireBroker(List.of(sender), gaps);
    if (!bowline.admin().knowsGroup(topic, group)) {
      throw new RepairRefused(
          "The broker does not know group %s of topic %s: check the name, or start the group first"
              .formatted(group, topic));
    }
    if (receivers.stream().anyMatch(one -> JdbcRepair.hasVersionGuard(one, topic, group))) {
      throw new RepairRefused(
          ("Group %s has a version guard, which needs the key numbers that a copy for one group"
                  + " lacks. Resend on the command line with --all-groups instead")
              .formatted(group));
    }
  }

  /**
   * The part of {@link #requireHarmless} for which a login need not be allowed to see the group.
   */
  public void requireBroker(List<Sender> senders, @Nullable GapStore gaps) {
    RepairConditions.requireBroker(
        Resender.brokerOf(bowline::producer), topic, group, gaps, senders);
  }

  /** Selects what was sent in a span, also if it is older than the group's inbox. */
  public ResendSelection plan(Sender sender, Instant since, Instant until) {
    ResendSelection selection = new ResendSelection(null);
    sender
        .kept()
        .forEachPage(
            since.toEpochMilli(),
            until.toEpochMilli(),
            page -> {
              page.forEach(message -> selection.add(sender, message, ""));
              return !selection.isCut();
            });
    if (selection.isCut()) {
      throw new RepairRefused(
          "More than two million messages were sent in that time, so nothing is resent. Resend them"
              + " in parts, the oldest first, each with --since and --until");
    }
    return selection;
  }

  /** Sends the copies and logs that, or in a dry run only counts them. */
  public Resender.Result apply(ResendSelection plan, Operator operator) {
    return operator.dryRun()
        ? Resender.dryRun(plan)
        : Resender.resend(bowline::producer, topic, group, plan, Progress.NONE, operator.who());
  }
}
