// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.console.Store;
import io.bowline.cli.repair.GapEvidence;
import io.bowline.cli.repair.GroupGapSnapshot;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.GapResendHistory;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.Resent;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.producer.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code bowline gap resend} sends the messages of gaps again, from an outbox that keeps sent
 * messages.
 */
@Command(
    name = "resend",
    description = "Sends the messages of gaps again, from an outbox that keeps sent messages.",
    footer = {
      "",
      "All groups of the topic receive them, after newer messages of their keys. The gaps stay"
          + " open:",
      "dismiss them once the messages are processed. Exit status 1 if the outbox has not kept one.",
      "If the outbox cannot find the messages of a gap, give --since. Then all messages of",
      "the topic from that time are sent again, except those that the group's inbox in STORE has",
      "processed. Groups without an inbox process the others twice: try --dry-run first.",
      GapCommand.JSON_HELP,
      "",
      "  bowline gap resend jdbc:postgresql://db/beans beans.deduct bean-service --all \\",
      "      --outbox trades --outbox-store jdbc:postgresql://db/trades"
    })
public final class GapResendCommand extends GapCommand {
  /**
   * How long after a gap was noticed the default time range ends. A relay records a message only
   * after its confirm, and by another clock than the consumer's.
   */
  private static final Duration DEFAULT_UNTIL_AFTER_DETECTION = Duration.ofMinutes(1);

  @Option(
      names = "--outbox",
      required = true,
      paramLabel = "NAME",
      description = "The name of the outbox; for a tenant also as in shop/north.")
  private String outboxName = "";

  @Option(
      names = "--key-sequences",
      paramLabel = "SOURCE",
      description = "The source of its key numbers; gaps of other sources are refused.")
  private @Nullable String keySequenceSource;

  @Mixin private final OutboxStoreOptions outboxStore = new OutboxStoreOptions();

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "For gaps without keys: what was sent since 2026-03-01T12:00Z, or with 2h since 2h ago.")
  private @Nullable TypedTime since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "The end of that time; a minute after the gap was noticed by default.")
  private @Nullable TypedTime until;

  @Option(names = "--again", description = "Also resends gaps that were resent before.")
  private boolean resendAgain;

  public GapResendCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    Stream.of(since, until)
        .filter(Objects::nonNull)
        .forEach(time -> WrongUsage.wrapIllegalArgument(time::requireZone));
    if (until != null && (since == null || !since.instant().isBefore(until.instant()))) {
      throw new WrongUsage("--until needs an earlier --since");
    }
    StoreConnector sender = store.connectorForOutbox(outboxStore);
    sender.database("kept sent messages");
    Outboxes outboxes = sender.outboxes();
    OutboxRepair repair =
        WrongUsage.wrapIllegalArgument(() -> OutboxRepair.find(outboxes, outboxName));
    var unused =
        WrongUsage.wrapIllegalArgument(() -> outboxes.open(repair.name(), keySequenceSource));
    repair.store();
    return applyToSelectedGaps(
        (gaps, gap) -> resendUnlessAlreadyResent(outboxes, repair, gaps, gap));
  }

  private Outcome resendUnlessAlreadyResent(
      Outboxes outboxes, OutboxRepair repair, GapStore gaps, Gap gap) {
    Optional<Instant> before =
        GapResendHistory.read(gaps, gap.topic(), gap.group()).lastResentAt(gap);
    if (before.isPresent() && !resendAgain) {
      return new Outcome(
          true,
          "It was resent at %s, so nothing is sent. To send it again, add --again"
              .formatted(before.get()));
    }
    Outcome outcome = resendGap(outboxes, repair, gap);
    if (!outcome.done() || changeOptions.isDryRun()) {
      return outcome;
    }
    return GroupGapSnapshot.recordResendOrReturnWarning(gaps, gap)
        .map(warning -> new Outcome(true, outcome.detail() + ". " + warning))
        .orElse(outcome);
  }

  private Outcome resendGap(Outboxes outboxes, OutboxRepair repair, Gap gap) {
    Instant from = since == null || ReportedGaps.namesAll(gap) ? null : since.instant();
    Function<String, Outcome> notFound =
        detail -> {
          try {
            return adviseOtherOutbox(outboxes, repair, gap, from).orElseGet(() -> failure(detail));
          } catch (JdbcStoreException | UnreadableTable unsearched) {
            // The search is only advice, so the command goes on with the next gap.
            return new Outcome(
                false,
                "Another outbox may have its messages, but the search failed (%s). If none has: %s"
                    .formatted(unsearched.getMessage(), detail));
          }
        };
    try {
      return from == null
          ? resendByKeyNumbers(repair, gap, notFound)
          : resendTimeRange(repair, gap, from, notFound);
    } catch (IllegalArgumentException refused) {
      return notFound.apply(String.valueOf(refused.getMessage()));
    }
  }

  /** The command sees only the databases that it was given, so it cannot rule out another one. */
  private Outcome failure(String detail) {
    return new Outcome(
        false,
        !outboxStore.isGiven() && detail.endsWith(GapStoreAdmin.UNKEPT_MESSAGES_ADVICE)
            ? detail.replace(
                GapStoreAdmin.UNKEPT_MESSAGES_ADVICE,
                "If the sender's outbox is in another database, give --outbox-store. Otherwise: "
                    + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE)
            : detail);
  }

  /**
   * Names the outboxes that have the messages of a gap, if the chosen one is not among them.
   *
   * @param from the start of the time range; null if the messages are found by their numbers
   */
  private Optional<Outcome> adviseOtherOutbox(
      Outboxes outboxes, OutboxRepair chosen, Gap gap, @Nullable Instant from) {
    Map<String, GapEvidence> evidenceByOptions = new LinkedHashMap<>();
    BiConsumer<Outboxes, String> search =
        (database, suffix) -> {
          for (String name : GapEvidence.listOutboxes(database)) {
            evidenceByOptions.put(
                name + suffix,
                from == null
                    ? GapEvidence.find(database, name, gap)
                    : GapEvidence.findByTime(database, name, gap, from, endOfTimeRange(gap)));
          }
        };
    search.accept(outboxes, "");
    if (outboxStore.isGiven()
        && store.connector().kind() == Store.Kind.SQL
        && GapEvidence.strongest(evidenceByOptions).isEmpty()) {
      search.accept(store.connector().outboxes(), " without --outbox-store");
    }
    List<String> keepers = GapEvidence.strongest(evidenceByOptions);
    return keepers.isEmpty() || keepers.contains(chosen.name())
        ? Optional.empty()
        : Optional.of(
            new Outcome(
                false,
                "Outbox %s does not have its messages, but another one has. Use --outbox %s"
                    .formatted(chosen.name(), String.join(", or --outbox ", keepers))));
  }

  private Instant endOfTimeRange(Gap gap) {
    return until == null ? gap.since().plus(DEFAULT_UNTIL_AFTER_DETECTION) : until.instant();
  }

  private Outcome resendTimeRange(
      OutboxRepair repair, Gap gap, Instant from, Function<String, Outcome> notFound) {
    Instant end = endOfTimeRange(gap);
    Resent<String> result =
        repair.resendCandidates(
            gap,
            sourceOf(gap),
            from,
            end,
            ids -> findProcessedIds(gap, ids),
            changeOptions.operator());
    int resent = result.resent().size();
    long lost = gap.cause() == Gap.Cause.UNKNOWN ? gap.to() - gap.from() + 1 : 1;
    String detail =
        "%s of %s until %s %s sent again. %s"
            .formatted(
                Plural.of(resent, "message"),
                from,
                end,
                changeOptions.isDryRun() ? "would be" : resent == 1 ? "is" : "are",
                resent >= lost
                    ? "Whether they include all lost ones cannot be known"
                    : "More were lost: they were sent at another time, or are not kept. Try an"
                        + " earlier --since. If that finds no more, the others cannot be resent. "
                        + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE);
    return resent >= lost ? new Outcome(true, detail) : incomplete(result, detail, notFound);
  }

  private Outcome incomplete(Resent<?> result, String detail, Function<String, Outcome> notFound) {
    return GapEvidence.hasAny(result) ? new Outcome(false, detail) : notFound.apply(detail);
  }

  private List<String> findProcessedIds(Gap gap, List<String> ids) {
    return store.connector().kind() == Store.Kind.SQL
        ? JdbcMessageSearch.in(store.connector().database(), gap.topic())
            .inbox(List.of(gap.group()), ids)
            .orElse(List.of())
            .stream()
            .map(Found::id)
            .toList()
        : List.of();
  }

  private Outcome resendByKeyNumbers(
      OutboxRepair repair, Gap gap, Function<String, Outcome> notFound) {
    Resent<KeyNumbers> result = repair.resend(gap, sourceOf(gap), changeOptions.operator());
    int resent = result.resent().size();
    String detail =
        "%s %s sent again, and %s in the outbox"
            .formatted(
                Plural.of(resent, "message"),
                changeOptions.isDryRun() ? "would be" : resent == 1 ? "is" : "are",
                Plural.of(result.waiting().size(), "still waits", "still wait"));
    return result.missing().isEmpty()
        ? new Outcome(true, detail)
        : incomplete(
            result,
            detail
                + "; not kept: "
                + result.missing()
                + ". Those cannot be resent. "
                + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE,
            notFound);
  }

  private String sourceOf(Gap gap) {
    return keySequenceSource == null ? gap.source() : keySequenceSource;
  }
}
