// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.Bowline;
import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.access.ResendBrokerOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.repair.GapAccess;
import io.bowline.cli.repair.GapSource;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.ResendGap;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.producer.Outcome;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Resender;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
    description =
        "Sends the messages of gaps to their group again, from an outbox that keeps them.",
    footer = {
      "",
      "Without --outbox, it sends what the group's inbox lacks. With it, all messages of the gap,",
      "which stays open: dismiss it once they are processed. The ids are those of bowline gaps.",
      "Exit status 1 if a message is not kept.",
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
  @Option(
      names = "--outbox",
      paramLabel = "NAME",
      description = "The outbox, for a tenant also as in shop/north; needed without an inbox.")
  private @Nullable String outboxName;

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
    if (outboxName == null
        && (since != null || keySequenceSource != null || broker.isForAllGroups())) {
      throw new WrongUsage("--since, --key-sequences and --all-groups need --outbox");
    }
    StoreConnector sender = store.connectorForOutbox(outboxStore);
    var _ = sender.database("kept sent messages");
    broker.requireOneWay();
    GapSource source = outboxName == null ? null : openSource(sender, outboxName);
    List<Store> stores = Stream.<Store>of(sender, store.connector()).distinct().toList();
    try (Bowline bowline = broker.isForAllGroups() ? null : store.connect(broker)) {
      ResendGap change =
          new ResendGap(
              new GapAccess(bowline == null ? null : () -> bowline, store.connector(), stores));
      return applyToSelectedGaps(gap ->
          resend(change, new ResendGap.Request(gap, source, broker.isForAllGroups(), resendAgain)));
    }
  }

  private GapSource openSource(StoreConnector sender, String name) {
    NamedOutbox outbox =
        WrongUsage.wrapIllegalArgument(() -> NamedOutbox.find(sender.outboxes(), name));
    var _ = WrongUsage.wrapIllegalArgument(() -> outbox.open(keySequenceSource));
    var _ = outbox.store(); // fails for a misspelt outbox
    return new GapSource(
        sender,
        outbox,
        keySequenceSource,
        since == null ? null : since.instant(),
        until == null ? null : until.instant(),
        (in, other) -> "--outbox " + other + (in.equals(sender) ? "" : " without --outbox-store"));
  }

  private Outcome resend(ResendGap change, ResendGap.Request request) {
    ResendGap.Plan plan;
    try {
      plan = change.plan(request);
    } catch (IllegalArgumentException notFound) {
      return new Outcome(false, adviseOutboxStore(String.valueOf(notFound.getMessage())));
    }
    if (plan.earlier().isPresent() && !resendAgain) {
      return new Outcome(
          plan.coversGap(),
          ResendGap.describe(plan.earlier().get())
              + " Nothing is sent. To send it again, add --again");
    }
    boolean dryRun = changeOptions.isDryRun();
    Resender.Result result;
    try {
      result = dryRun ? plan.expected() : change.apply(plan, changeOptions.operatorName());
    } catch (RepairRefused stale) {
      return new Outcome(false, String.valueOf(stale.getMessage()));
    }
    Optional<String> failure = result.describeFailure().filter(_ -> !dryRun);
    List<String> sentences = new ArrayList<>(plan.notes());
    sentences.addFirst(
        failure.orElse(changeOptions.describeMessages(result.planned(), "sent again")) + ".");
    if (!request.toAllGroups() && result.planned() > 0) {
      sentences.add(1, result.describeOrder() + ".");
    }
    return new Outcome(
        plan.coversGap() && failure.isEmpty(),
        String.join(" ", sentences),
        result.keysWithNewerMessages());
  }

  /** The command sees only the databases that it was given, so it cannot rule out another one. */
  private String adviseOutboxStore(String notFound) {
    return outboxStore.isGiven()
        ? notFound
        : notFound.replace(
            GapStoreAdmin.UNKEPT_MESSAGES_ADVICE,
            "If the sender's outbox is in another database, give --outbox-store. Otherwise: "
                + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE);
  }
}
