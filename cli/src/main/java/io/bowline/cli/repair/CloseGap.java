// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.gap.Gap;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.RepairRefused;
import org.jspecify.annotations.Nullable;

/** Closes a gap, because nothing of it is lacking or because its loss is accepted. Thread-safe. */
public record CloseGap(GapAccess access) {
  /**
   * A checked change.
   *
   * @param reason why the loss is accepted; null if the verdicts have to settle the gap
   */
  public record Plan(Gap gap, @Nullable String reason) {}

  /** Fails if there is no reason, and not all messages of the gap have taken effect. */
  public Plan plan(Gap gap, @Nullable String reason) {
    if (reason == null
        && access.withVerdicts(gap, (_, checked) -> checked.state()) != CheckedGap.State.SETTLED) {
      throw new RepairRefused("Not all messages of the gap have taken effect: look at it again");
    }
    return new Plan(gap, reason);
  }

  /**
   * Closes the gap, and logs that.
   *
   * @throws RepairRefused if the gap or its verdicts have changed
   */
  public void apply(Plan plan, String operator) {
    Gap gap = access.readAgain(plan.gap);
    String reason = plan.reason;
    boolean isClosed =
        reason == null
            ? access.withVerdicts(
                access.readAgain(gap),
                (repair, checked) -> repair.closeIfSettled(checked, operator))
            : access.gapStore().gaps(saved -> saved.dismiss(gap, operator, reason));
    if (!isClosed) {
      throw new RepairRefused("The gap has changed since the dry run: look at it again");
    }
  }
}
