// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.jdbc.Resent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** What shows that an outbox has the messages of a gap, from the weakest to the strongest. */
public enum GapEvidence {
  NONE,
  /** It has messages of the gap's keys and numbers, or of its time, as another sender's may. */
  MATCHING_MESSAGES,
  /** It has recorded the gap's numbers, which belong to one sender. */
  LANE_NUMBERS;

  /** How many of a gap's last numbers are looked up, since a purge deletes the oldest first. */
  private static final int MAX_LANE_NUMBERS_CHECKED = 20;

  /** The most outboxes of a database that are searched. */
  private static final int MAX_OUTBOXES = 100;

  /** Looks for the newest messages of a gap in an outbox, by dry runs that change nothing. */
  public static GapEvidence find(Outboxes outboxes, String outboxName, Gap gap) {
    long from = Math.max(gap.from(), gap.to() - MAX_LANE_NUMBERS_CHECKED + 1);
    Gap end = new Gap(gap.chain(), from, gap.to(), List.of(), gap.since(), gap.state());
    OutboxLedger ledger = outboxes.sentLedger(outboxName, null).dryRun();
    if (isTrueUnlessRefused(() -> hasAny(ledger.resend(end)))) {
      return LANE_NUMBERS;
    }
    for (Gap.KeyNumbers key : gap.keys()) {
      Gap.KeyNumbers last = new Gap.KeyNumbers(key.key(), key.to(), key.to());
      if (isTrueUnlessRefused(() -> hasAny(ledger.resend(gap.topic(), last)))) {
        return MATCHING_MESSAGES;
      }
    }
    return NONE;
  }

  /** Looks for messages that an outbox has sent to the topic of a gap in a range of time. */
  public static GapEvidence findByTime(
      Outboxes outboxes, String outboxName, Gap gap, Instant from, Instant until) {
    OutboxLedger ledger = outboxes.sentLedger(outboxName, null);
    return isTrueUnlessRefused(() -> !ledger.ids(gap.topic(), from, until, 1).isEmpty())
        ? MATCHING_MESSAGES
        : NONE;
  }

  /** The outboxes with the strongest evidence; empty if none has any. */
  public static <T> List<T> strongest(Map<T, GapEvidence> evidenceByOutbox) {
    GapEvidence best =
        evidenceByOutbox.containsValue(LANE_NUMBERS) ? LANE_NUMBERS : MATCHING_MESSAGES;
    return evidenceByOutbox.entrySet().stream()
        .filter(one -> one.getValue() == best)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The outboxes of a SQL database; empty if it has no tables for them. */
  public static List<String> listOutboxes(Outboxes outboxes) {
    return isTrueUnlessRefused(() -> !outboxes.names(1).isEmpty())
        ? outboxes.names(MAX_OUTBOXES)
        : List.of();
  }

  /** Whether a resend has found any of its messages. */
  public static boolean hasAny(Resent<?> result) {
    return !result.resent().isEmpty() || !result.waiting().isEmpty();
  }

  /** A database that does not answer may have the messages, so its failure is thrown. */
  private static boolean isTrueUnlessRefused(BooleanSupplier query) {
    try {
      return query.getAsBoolean();
    } catch (IllegalArgumentException _) {
      return false;
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return false;
      }
      throw unreadable;
    }
  }
}
