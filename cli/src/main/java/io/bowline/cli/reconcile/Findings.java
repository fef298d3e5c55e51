// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.reconcile.OpenGapCheck.CheckedGap;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The result of a comparison, which is filled while it runs. Its size is bounded. Times are
 * milliseconds since 1970 by the sender's clock. Confined to one thread.
 */
final class Findings {
  /** The most messages of one verdict that are listed. All are counted. */
  static final int MAX_LISTED = 20_000;

  final ReconcileRequest request;
  final long since;
  final long until;
  final List<SkippedCheck> unchecked = new ArrayList<>();
  final List<CheckedGap> gaps = new ArrayList<>();

  /** The rows of the kept messages to resend, in the order of their sending. */
  final LongList rowsToResend = new LongList();

  /** The lacking messages that are not resent until their lanes have no ready messages. */
  long waitingForBacklog;

  /** The lacking messages that are never resent, since the inbox could not skip them. */
  long olderThanInbox;

  /** The passed messages of which the group has passed a resent copy too. */
  long passedAgain;

  /** When the last message that is too old was sent. */
  long lastTooOldSentAt;

  /** A time from which the inbox has no row that is unknown to the sender. */
  long afterUnknownRows;

  /** Whether a part of the span that the user has asked for could not be checked. */
  boolean isSpanIncomplete;

  private final Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
  private final Map<Verdict, List<Listed>> listed = new EnumMap<>(Verdict.class);

  /**
   * A message that needs attention.
   *
   * @param key empty if it has none, or only the inbox knows the message
   * @param at when it was sent, or else applied
   */
  record Listed(Verdict verdict, String id, String key, long at) {}

  Findings(ReconcileRequest request, long since, long until) {
    this.request = request;
    this.since = since;
    this.until = until;
  }

  void add(Verdict verdict, String id, String key, long at) {
    counts.merge(verdict, 1L, Long::sum);
    if (verdict == Verdict.TOO_OLD) {
      lastTooOldSentAt = Math.max(lastTooOldSentAt, at);
    }
    if (needsAttention(verdict) && count(verdict) <= MAX_LISTED) {
      listed
          .computeIfAbsent(verdict, first -> new ArrayList<>())
          .add(new Listed(verdict, id, key, at));
    }
  }

  boolean needsAttention(Verdict verdict) {
    return verdict.exitStatus(request.groupFilters()) != ExitStatus.OK;
  }

  long count(Verdict verdict) {
    return counts.getOrDefault(verdict, 0L);
  }

  long keptCount() {
    return counts.values().stream().mapToLong(Long::longValue).sum()
        - count(Verdict.UNKNOWN_TO_SENDER);
  }

  /** The first messages of a verdict, if it needs attention. */
  List<Listed> listed(Verdict verdict) {
    return listed.getOrDefault(verdict, List.of());
  }

  List<CheckedGap> gapsIn(OpenGapCheck.State state) {
    return gaps.stream().filter(one -> one.state() == state).toList();
  }

  int exitStatus() {
    List<Integer> statuses =
        Arrays.stream(Verdict.values())
            .filter(verdict -> count(verdict) > 0)
            .map(verdict -> verdict.exitStatus(request.groupFilters()))
            .toList();
    if (statuses.contains(ExitStatus.PROBLEMS_FOUND)) {
      return ExitStatus.PROBLEMS_FOUND;
    }
    boolean open =
        statuses.contains(ExitStatus.INCONCLUSIVE)
            || isSpanIncomplete
            || !gapsIn(OpenGapCheck.State.UNEXPLAINED).isEmpty();
    return open ? ExitStatus.INCONCLUSIVE : ExitStatus.OK;
  }
}
