// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.Bowline;
import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.access.ResendBrokerOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.console.Store;
import io.bowline.cli.repair.GapEvidence;
import io.bowline.cli.repair.GroupCopies;
import io.bowline.cli.repair.GroupGapSnapshot;
import io.bowline.cli.repair.Operator;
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
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.producer.Outcome;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.Sender;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;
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
    description =
        "Sends the messages of gaps to their group again, from an outbox that keeps them.",
    footer = {
      "",
      "For a group with an inbox, prefer reconcile --resend. The gaps of any other group stay"
          + " open:",
      "dismiss them once the messages are processed. Exit status 1 if the outbox has not kept one.",
      "If the outbox cannot find the messages of a gap, give --since. Then all messages of",
      "the topic from that time are sent again, except those that the group's inbox in STORE has",
      "processed. A group without an inbox processes the others twice: try --dry-run first.",
      GapCommand.JSON_HELP,
      "A gap whose copies follow newer messages has keysWithNewerMessages[] too.",
      "",
      "  bowline gap resend jdbc:postgresql://db/beans beans.deduct bean-service --all \\",
      "      --broker kafka://localhost:9092 --outbox trades --outbox-store"
          + " jdbc:postgresql://db/trades"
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

  @Mixin private final ResendBrokerOptions broker = new ResendBrokerOptions();

  /** Sends to one group what the outbox has found for a gap. */
  private interface CopySender {
    Outcome send(List<String> ids, Outcome ifSent);
  }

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
    DataSource database = sender.database("kept sent messages");
    broker.requireOneWay();
    Outboxes outboxes = sender.outboxes();
    OutboxRepair repair =
        WrongUsage.wrapIllegalArgument(() -> OutboxRepair.find(outboxes, outboxName));
    var _ = WrongUsage.wrapIllegalArgument(() -> outboxes.open(repair.name(), keySequenceSource));
    repair.store();
    if (broker.isForAllGroups()) {
      return applyToSelectedGaps((gaps, gap) ->
          resendUnlessAlreadyResent(outboxes, repair, gaps, gap, database, (ids, sent) -> sent));
    }
    try (Bowline bowline = store.connect(broker)) {
      return applyToSelectedGaps((gaps, gap) -> {
        GroupCopies copies =
            GroupCopies.open(
                bowline,
                JdbcRepair.openSender(database, repair.name(), gap.topic()),
                gap.topic(),
                gap.group(),
                gaps,
                isStoreSql() ? store.connector().database() : null);
        return resendUnlessAlreadyResent(
            outboxes,
            repair,
            gaps,
            gap,
            database,
            (ids, sent) -> sendCopies(copies, gap, ids, sent));
      });
    }
  }

  private boolean isStoreSql() {
    return store.connector().kind() == Store.Kind.SQL;
  }

  /** For one group, the outbox only finds the messages. */
  private Operator operatorOfOutbox() {
    return broker.isForAllGroups()
        ? changeOptions.operator()
        : new Operator(changeOptions.operatorName(), true);
  }

  private Outcome sendCopies(GroupCopies copies, Gap gap, List<String> ids, Outcome ifSent) {
    if (ids.isEmpty()) {
      return ifSent;
    }
    String source = gap.cause() == Gap.Cause.UNKNOWN ? gap.source() : "";
    Resender.Result result = copies.resend(ids, source, changeOptions.operator());
    return GroupCopies.describeFailure(result, changeOptions.isDryRun())
        .map(failure -> new Outcome(false, failure))
        .orElseGet(() ->
            new Outcome(
                ifSent.done(),
                ifSent.detail() + ". " + GroupCopies.describeOrder(result),
                result.keysWithNewerMessages()));
  }

  private Outcome resendUnlessAlreadyResent(
      Outboxes outboxes,
      OutboxRepair repair,
      GapStore gaps,
      Gap gap,
      DataSource database,
      CopySender copies) {
    Optional<Instant> before =
        GapResendHistory.read(gaps, gap.topic(), gap.group()).lastResentAt(gap);
    if (before.isPresent() && !resendAgain) {
      return new Outcome(
          true,
          "It was resent at %s, so nothing is sent. To send it again, add --again"
              .formatted(before.get()));
    }
    Outcome outcome = resendGap(outboxes, repair, gap, database, copies);
    if (!outcome.done() || changeOptions.isDryRun()) {
      return outcome;
    }
    return GroupGapSnapshot.recordResendOrReturnWarning(gaps, gap)
        .map(warning ->
            new Outcome(true, outcome.detail() + ". " + warning, outcome.keysWithNewerMessages()))
        .orElse(outcome);
  }

  private Outcome resendGap(
      Outboxes outboxes, OutboxRepair repair, Gap gap, DataSource database, CopySender copies) {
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
          ? resendByKeyNumbers(repair, gap, notFound, copies)
          : resendTimeRange(
              repair,
              gap,
              from,
              JdbcRepair.openSender(database, repair.name(), gap.topic()),
              notFound,
              copies);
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
        && isStoreSql()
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
      OutboxRepair repair,
      Gap gap,
      Instant from,
      Sender sender,
      Function<String, Outcome> notFound,
      CopySender copies) {
    Instant end = endOfTimeRange(gap);
    Resent<String> result =
        repair.resendCandidates(
            gap,
            sourceOf(gap),
            from,
            end,
            ids -> findProcessedIds(gap, sender, ids),
            operatorOfOutbox());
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
    return copies.send(
        result.resent(),
        resent >= lost ? new Outcome(true, detail) : incomplete(result, detail, notFound));
  }

  private Outcome incomplete(Resent<?> result, String detail, Function<String, Outcome> notFound) {
    return GapEvidence.hasAny(result) ? new Outcome(false, detail) : notFound.apply(detail);
  }

  /** Those with an effect or a recorded letter, and those whose inbox rows may be purged. */
  private List<String> findProcessedIds(Gap gap, Sender sender, List<String> ids) {
    if (!isStoreSql()) {
      return List.of();
    }
    Receiver receiver =
        JdbcRepair.openReceiver(store.connector().database(), gap.topic(), gap.group());
    OptionalLong completeSince = receiver.effects().findCompleteSince();
    if (completeSince.isEmpty()) {
      return List.of();
    }
    long lead = receiver.effects().queryNowMillis() - sender.kept().queryNowMillis();
    List<String> processed = new ArrayList<>(receiver.effects().find(ids).keySet());
    processed.addAll(receiver.letters().find(ids).keySet());
    sender.kept().find(ids).stream()
        .filter(message -> message.sentAt() + lead < completeSince.getAsLong())
        .forEach(message -> processed.add(message.idColumn()));
    return processed;
  }

  private Outcome resendByKeyNumbers(
      OutboxRepair repair, Gap gap, Function<String, Outcome> notFound, CopySender copies) {
    Resent<KeyNumbers> result = repair.resend(gap, sourceOf(gap), operatorOfOutbox());
    int resent = result.resent().size();
    String detail =
        "%s %s sent again, and %s in the outbox"
            .formatted(
                Plural.of(resent, "message"),
                changeOptions.isDryRun() ? "would be" : resent == 1 ? "is" : "are",
                Plural.of(result.waiting().size(), "still waits", "still wait"));
    return copies.send(
        result.resent(),
        result.missing().isEmpty()
            ? new Outcome(true, detail)
            : incomplete(
                result,
                detail
                    + "; not kept: "
                    + result.missing()
                    + ". Those cannot be resent. "
                    + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE,
                notFound));
  }

  private String sourceOf(Gap gap) {
    return keySequenceSource == null ? gap.source() : keySequenceSource;
  }
}
