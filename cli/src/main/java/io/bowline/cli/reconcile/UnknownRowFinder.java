// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.reconcile.GroupProgress.KnownChain;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.reconcile.InboxRecords.Applied;
import io.bowline.jdbc.engine.reconcile.KeptMessages.Kept;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.ReplayGroups;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Compares in the other direction: finds inbox rows whose messages the outbox does not know, as
 * after the sender's database has lost commits. Confined to one thread.
 */
final class UnknownRowFinder {
  private static final String DIRECTION =
      "whether the inbox has rows that the sender does not know";

  /**
   * A purge need not delete the oldest message first, and lanes are applied at different speeds. So
   * the rows of this time after the oldest kept messages are left out too, but at most those of a
   * quarter of the kept time.
   */
  private static final long PURGE_MARGIN_MILLIS = Duration.ofMinutes(10).toMillis();

  /** How long after its start a replay may still cause inbox rows. */
  private static final long REPLAY_REACH_MILLIS = Duration.ofDays(1).toMillis();

  /** By how much the next run may measure the difference of two clocks otherwise. */
  private static final long CLOCK_TOLERANCE_MILLIS = 250;

  /** An epoch is the producer's start in milliseconds, shifted left by so many bits. */
  private static final int EPOCH_RANDOM_BITS = 20;

  private final Ledgers ledgers;
  private final GroupProgress group;
  private final Findings findings;

  /** Ids that the sender is known to have sent, which need no lookup. */
  private final IdSet keptIds;

  private final long receiverLead;
  private final ProgressLine progress;

  private final List<Applied> unknownRows = new ArrayList<>();
  private long rowsRead;
  private long rowsWithSecondIds;

  UnknownRowFinder(
      Ledgers ledgers,
      GroupProgress group,
      Findings findings,
      IdSet keptIds,
      long receiverLead,
      ProgressLine progress) {
    this.ledgers = ledgers;
    this.group = group;
    this.findings = findings;
    this.keptIds = keptIds;
    this.receiverLead = receiverLead;
    this.progress = progress;
  }

  /** Whether the inbox has a row for any kept message of the topic, also outside the span. */
  boolean isAnyKeptMessageApplied() {
    return findWhenOldestWereApplied(0, 0).isPresent();
  }

  /** Adds the unknown rows of the span to the findings, or what could not be checked. */
  void addUnknownRows() {
    long since =
        findings.request.since().map(time -> time.toEpochMilli() + receiverLead).orElse(0L);
    long until = findings.until + receiverLead;
    long from = Math.max(since, findEndOfPurgedRows());
    if (from < until) {
      // The row of a resent message is younger than those of the messages that are purged with it.
      group.forEachCopy(ledgers.numbers, copy -> keptIds.add(copy.idColumn()));
      ledgers.inbox.forEachPage(from, until, this::collectUnknownRows);
    }
    boolean stoppedEarly = unknownRows.size() > Findings.MAX_LISTED;
    // The purge has gone on meanwhile.
    long checkedFrom = unknownRows.isEmpty() ? from : Math.max(from, findEndOfPurgedRows());
    unknownRows.removeIf(row -> row.at() < checkedFrom);
    Set<String> others = unknownRows.isEmpty() ? Set.of() : findOtherSources(checkedFrom);
    if (!others.isEmpty()) {
      findings.unchecked.add(
          new SkippedCheck(
              DIRECTION,
              "the group also has messages from %s, whose rows look the same. Search your own tables"
                  .formatted(LogSafeText.formatList(List.copyOf(others)))));
      return;
    }
    unknownRows.forEach(
        row ->
            findings.add(Verdict.UNKNOWN_TO_SENDER, row.idColumn(), "", row.at() - receiverLead));
    if (!unknownRows.isEmpty()) {
      long last = unknownRows.get(unknownRows.size() - 1).at() - receiverLead;
      findings.afterUnknownRows = last + (ledgers.sharesDatabase ? 1 : CLOCK_TOLERANCE_MILLIS);
    }
    if (checkedFrom > since) {
      findings.unchecked.add(
          new SkippedCheck(
              checkedFrom >= until ? DIRECTION : "inbox rows before " + toSenderTime(checkedFrom),
              "the outbox may have purged their messages"));
    }
    if (rowsWithSecondIds > 0) {
      findings.unchecked.add(
          new SkippedCheck(
              Plural.of(rowsWithSecondIds, "inbox row"),
              "Bowline has derived their ids, as for a CloudEvent or another client's message"));
    }
    if (stoppedEarly) {
      findings.isSpanIncomplete = true;
      findings.unchecked.add(
          new SkippedCheck("the later inbox rows", "too many are unknown to the sender"));
    }
  }

  private Instant toSenderTime(long receiverTime) {
    return Instant.ofEpochMilli(receiverTime - receiverLead);
  }

  private boolean collectUnknownRows(List<Applied> page) {
    Set<String> unknown =
        ledgers.kept.findUnknownIds(
            page.stream().map(Applied::idColumn).filter(id -> !keptIds.contains(id)).toList());
    for (Applied row : page) {
      if (!unknown.contains(row.idColumn())) {
        continue;
      }
      if (DerivedMessageId.parse(row.idColumn()).isPresent()) {
        rowsWithSecondIds++;
      } else {
        unknownRows.add(row);
      }
    }
    rowsRead += page.size();
    progress.show("Comparing inbox rows:", rowsRead, 0);
    return unknownRows.size() <= Findings.MAX_LISTED;
  }

  /**
   * The receiver's time up to which inbox rows may belong to messages that were purged or never
   * kept: 0 if there are none, and the greatest value if that cannot be determined.
   */
  private long findEndOfPurgedRows() {
    long keptSince = ledgers.kept.findKeptSince();
    if (keptSince == 0 && !mayHavePurged()) {
      return 0;
    }
    long keptTime =
        findings.until
            - Math.max(keptSince, ledgers.kept.findOldestSentAt().orElse(findings.until));
    long margin = Math.max(0, Math.min(PURGE_MARGIN_MILLIS, keptTime / 4));
    OptionalLong applied = findWhenOldestWereApplied(keptSince, margin);
    return applied.isPresent() ? applied.getAsLong() + margin : Long.MAX_VALUE;
  }

  /** A purge shows in the oldest inbox row, or in a chain that has lost its first numbers. */
  private boolean mayHavePurged() {
    List<String> oldestRow = ledgers.inbox.findOldest(0).map(Applied::idColumn).stream().toList();
    return !ledgers.kept.findUnknownIds(oldestRow).isEmpty()
        || group.chains().stream()
            .anyMatch(chain -> ledgers.numbers.findLowestNumber(chain.id()).orElse(1) > 1);
  }

  /**
   * When the group had applied the oldest kept messages, by the receiver's clock. It may have been
   * behind, so their own times would not do.
   *
   * @param spanMillis how much later than the first applied one a message may have been sent
   */
  private OptionalLong findWhenOldestWereApplied(long sentSince, long spanMillis) {
    List<Long> times = new ArrayList<>();
    ledgers.kept.forEachPage(
        sentSince,
        Long.MAX_VALUE,
        page -> {
          Map<String, Long> rows = ledgers.inbox.findApplied(page.stream().map(Kept::id).toList());
          List<Kept> applied = page.stream().filter(one -> rows.containsKey(one.id())).toList();
          applied.stream()
              .filter(one -> one.sentAt() <= applied.get(0).sentAt() + spanMillis)
              .forEach(one -> times.add(rows.get(one.id())));
          return times.isEmpty();
        });
    return times.stream().mapToLong(Long::longValue).max();
  }

  /**
   * The sources in the gap store of which this outbox has no number. A replay counts only if it may
   * have brought back a purged message since a time.
   */
  private Set<String> findOtherSources(long since) {
    boolean mayHavePurged = mayHavePurged();
    Set<String> own = new HashSet<>();
    Set<String> others = new TreeSet<>();
    Set<String> replays = new TreeSet<>();
    for (KnownChain chain : group.chains()) {
      String source = chain.id().source();
      if (ReplayGroups.isReplayGroup(source)) {
        long startedAt = chain.id().epoch() >>> EPOCH_RANDOM_BITS;
        if (mayHavePurged
            && startedAt > since - REPLAY_REACH_MILLIS
            && ledgers.numbers.findLowestNumber(chain.id()).isEmpty()) {
          replays.add(source);
        }
      } else if (!own.contains(source)
          && ledgers.numbers.findLowestNumber(chain.id()).isPresent()) {
        own.add(source);
      } else {
        others.add(source);
      }
    }
    others.removeAll(own);
    others.addAll(replays);
    return others;
  }
}
