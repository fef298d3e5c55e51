// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.jdbc.Resent;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.Sender;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * An outbox in which the messages of a gap are looked for without verdicts. Thread-safe.
 *
 * @param store has the outbox
 * @param keySource the source of its key numbers; null for that of the gap
 * @param since the start of the time in which a gap without keys was sent; null if not known
 * @param until the end of that time; null for a minute after the gap was noticed
 * @param nameOfOutbox says how the operator would choose an outbox of a store
 */
public record GapSource(
    Store store,
    NamedOutbox outbox,
    @Nullable String keySource,
    @Nullable Instant since,
    @Nullable Instant until,
    BiFunction<Store, String, String> nameOfOutbox) {

  /** A relay records a message only after its confirm, and by another clock than the consumer's. */
  private static final Duration DEFAULT_UNTIL_AFTER_DETECTION = Duration.ofMinutes(1);

  /** The most sent messages of a time that are looked up in the group's inbox. */
  private static final int MAX_CANDIDATES = 100_000;

  /**
   * The kept messages of a gap.
   *
   * @param notes what the operator should know, in sentences
   * @param coversGap false if some are known to be missing, which the last note explains
   */
  record Found(List<String> ids, List<String> notes, boolean coversGap) {}

  Sender openSender(Gap gap) {
    return JdbcRepair.openSender(store.database(), outbox.name(), gap.topic());
  }

  /**
   * Finds the messages of a gap, and changes nothing.
   *
   * @throws IllegalArgumentException if it finds none; the text names a better outbox if there is
   *     one
   */
  Found find(Gap gap, GapAccess access) {
    Instant from = ReportedGaps.namesAll(gap) ? null : since;
    try {
      String source = Objects.requireNonNullElse(keySource, gap.source());
      if (gap.cause() == Gap.Cause.UNKNOWN
          && (!outbox.mayBeOwnSource(gap.source())
              || (from != null && !gap.source().equals(source)))) {
        throw new IllegalArgumentException(
            "Its source is %s, which is not that of this outbox".formatted(gap.source()));
      }
      OutboxLedger ledger = outbox.outboxes().sentLedger(outbox.name(), source).dryRun();
      return from == null ? findByNumbers(gap, ledger) : findByTime(gap, ledger, from, access);
    } catch (IllegalArgumentException notFound) {
      throw new IllegalArgumentException(
          adviseOtherOutbox(gap, from, access, String.valueOf(notFound.getMessage())), notFound);
    }
  }

  private static Found findByNumbers(Gap gap, OutboxLedger ledger) {
    Resent<Gap.KeyNumbers> found = ledger.resend(gap);
    List<String> notes = new ArrayList<>();
    if (!found.waiting().isEmpty()) {
      notes.add("Still in the outbox: " + Plural.of(found.waiting().size(), "message") + ".");
    }
    if (!found.missing().isEmpty()) {
      notes.add(
          "These cannot be resent, since they are not kept: %s. %s"
              .formatted(
                  LogSafeText.formatList(found.missing()), GapStoreAdmin.UNKEPT_MESSAGES_ADVICE));
    }
    if (!GapEvidence.hasAny(found)) {
      ledger.requireKeptMessages(gap);
      throw new IllegalArgumentException(String.join(" ", notes));
    }
    return new Found(found.resent(), notes, found.missing().isEmpty());
  }

  private Found findByTime(Gap gap, OutboxLedger ledger, Instant from, GapAccess access) {
    ledger.requireKeptMessages(gap);
    Instant end = endOfTime(gap);
    List<String> ids = ledger.ids(gap.topic(), from, end, MAX_CANDIDATES + 1);
    if (ids.size() <= MAX_CANDIDATES && access.gapStore().kind() == Store.Kind.SQL) {
      ids =
          JdbcRepair.openReceiver(access.gapStore().database(), gap.topic(), gap.group())
              .findUnrecordedIds(openSender(gap), ids);
    }
    if (ids.size() > OutboxLedger.MOST_AT_ONCE) {
      throw new IllegalArgumentException(
          "More than %d messages from %s until %s may be its own: narrow --since and --until"
              .formatted(OutboxLedger.MOST_AT_ONCE, from, end));
    }
    ids = ledger.resend(gap.topic(), ids).resent();
    boolean coversGap =
        ids.size() >= (gap.cause() == Gap.Cause.UNKNOWN ? gap.to() - gap.from() + 1 : 1);
    String note =
        "The search covers %s until %s. %s"
            .formatted(
                from,
                end,
                coversGap
                    ? "Whether they include all lost ones cannot be known."
                    : "More were lost: they were sent at another time, or are not kept. Try an"
                        + " earlier --since. If that finds no more, the others cannot be resent. "
                        + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE);
    if (ids.isEmpty()) {
      throw new IllegalArgumentException("No message was found. " + note);
    }
    return new Found(ids, List.of(note), coversGap);
  }

  private Instant endOfTime(Gap gap) {
    return until == null ? gap.since().plus(DEFAULT_UNTIL_AFTER_DETECTION) : until;
  }

  private String adviseOtherOutbox(Gap gap, @Nullable Instant from, GapAccess access, String why) {
    Map<String, GapEvidence> evidence = new LinkedHashMap<>();
    try {
      for (Store other : access.stores()) {
        if (other.kind() != Store.Kind.SQL || evidence.containsValue(GapEvidence.LANE_NUMBERS)) {
          continue;
        }
        Outboxes outboxes = other.outboxes();
        for (String name : GapEvidence.listOutboxes(outboxes)) {
          evidence.put(
              nameOfOutbox.apply(other, name),
              from == null
                  ? GapEvidence.find(outboxes, name, gap)
                  : GapEvidence.findByTime(outboxes, name, gap, from, endOfTime(gap)));
        }
      }
    } catch (JdbcStoreException | UnreadableTable unsearched) {
      // The search is only advice, so a command goes on with the next gap.
      return "Another outbox may have its messages, but the search failed (%s). If none has: %s"
          .formatted(unsearched.getMessage(), why);
    }
    List<String> keepers = GapEvidence.strongest(evidence);
    return keepers.isEmpty() || keepers.contains(nameOfOutbox.apply(store, outbox.name()))
        ? why
        : "Outbox %s does not have the messages of this gap, but another one has: choose %s"
            .formatted(outbox.name(), String.join(", or ", keepers));
  }
}
