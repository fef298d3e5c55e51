// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.Bowline;
import io.bowline.audit.Finding;
import io.bowline.cli.access.BrokerConnectionOptions;
import io.bowline.cli.access.BrokerPairOptions;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.FindingFormatter;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.ChangeLog;
import io.bowline.engine.Plural;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Cluster;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline move}: changes the broker of running services. */
@Command(
    name = "move",
    description = {
      "Moves topics of running services to another broker, and keeps the order of each key.",
      "It holds the outbox relays, waits until every group has finished, carries the dead letters"
          + " over, and says what to deploy."
    },
    footer = {
      "",
      "Name the store of every sender and consumer. If it is interrupted, repeat it.",
      "Exit status 1 if a check failed; 4 if a repetition after the move could not check whether"
          + " messages are left.",
      "",
      "  bowline move rabbitmq://mq kafka://kafka:9092 orders --group billing \\",
      "      --store jdbc:postgresql://db/shop --dry-run"
    })
public final class MoveCommand extends Subcommand {
  private final Terminal terminal;

  @Mixin private final BrokerPairOptions brokers;

  @Parameters(
      index = "2..*",
      arity = "1..*",
      paramLabel = "TOPIC",
      description = "The topics that move together.")
  private Set<String> topics = new LinkedHashSet<>();

  @Mixin private final MultiStoreOptions stores = new MultiStoreOptions();

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A group, if the old broker cannot list them; repeat it for every group.")
  private Set<String> groups = new LinkedHashSet<>();

  @Option(
      names = "--skip-group",
      paramLabel = "GROUP",
      description = "A group whose messages may be left behind; may be repeated.")
  private Set<String> skippedGroups = new LinkedHashSet<>();

  @Option(
      names = "--dead-letters",
      paramLabel = "TOPIC",
      description = "A dead-letter topic of groups without a store; may be repeated.")
  private Set<String> deadLetterTopics = new LinkedHashSet<>();

  @Option(
      names = "--outbox",
      paramLabel = "NAME",
      description = "An outbox to hold although it has sent only other topics; may be repeated.")
  private Set<String> outboxes = new LinkedHashSet<>();

  @Option(
      names = "--lanes",
      paramLabel = "N",
      description = "The lanes on the new broker; as many as on the old one by default.")
  private @Nullable Integer lanes;

  @Option(
      names = "--quiet",
      paramLabel = "SPAN",
      defaultValue = "10s",
      description = "How long the old broker must get no message, ${DEFAULT-VALUE} by default.")
  private Duration quietPeriod = Duration.ofSeconds(10);

  @Option(
      names = "--wait",
      paramLabel = "SPAN",
      description = "The longest wait for senders and groups; no limit by default.")
  private @Nullable Duration maxWait;

  @Option(
      names = "--cancel",
      description = "Ends an unfinished move: the services continue on the old broker.")
  private boolean cancel;

  @Option(
      names = "--old-is-gone",
      description = "Lets the services work on the new broker, and gives up what the old one has.")
  private boolean oldIsGone;

  @Option(
      names = "--keep-both",
      description = "Moves nothing, and lets the services use the topics on any broker.")
  private boolean keepBothBrokers;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  public MoveCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
    this.brokers = new BrokerPairOptions(terminal);
  }

  @Override
  public Integer call() throws InterruptedException {
    checkOptions();
    List<PlacementStore> records =
        stores.createConnectors(terminal, brokers.oldBroker().timeout()).stream()
            .map(StoreConnector::openPlacementStore)
            .toList();
    if (oldIsGone) {
      return abandonOldBroker(records);
    }
    return cancel || keepBothBrokers ? cancelOrKeepBoth(records) : runMove(records);
  }

  private void checkOptions() {
    long modes = Stream.of(cancel, oldIsGone, keepBothBrokers).filter(set -> set).count();
    if (modes > 1 || (modes == 1 && stores.isEmpty())) {
      throw new WrongUsage(
          "Give only one of --cancel, --old-is-gone and --keep-both, and a --store with it");
    }
    if (lanes != null) {
      WrongUsage.requireWithin("--lanes", lanes, 1, TopicSpec.MAX_LANES);
    }
  }

  private MovePlan.Request buildRequest() {
    return new MovePlan.Request(
        topics,
        groups,
        skippedGroups,
        deadLetterTopics,
        outboxes,
        lanes == null ? OptionalInt.empty() : OptionalInt.of(lanes));
  }

  private BrokerMovePlacements placementsForMove(
      List<PlacementStore> placementStores, BrokerIdentity from, BrokerIdentity to) {
    if (!keepBothBrokers && from.match(to).isSame()) {
      throw new WrongUsage(
          "%s and %s are the same broker, by their hosts or their cluster's id. A new host name needs no move"
              .formatted(from, to));
    }
    return new BrokerMovePlacements(placementStores, topics, from, to);
  }

  private int runMove(List<PlacementStore> placementStores) throws InterruptedException {
    try (Bowline old = brokers.oldBroker().connect();
        Bowline fresh = brokers.newBroker().connect()) {
      BrokerMoveEndpoint from = BrokerMoveEndpoint.of(old);
      BrokerMoveEndpoint to = BrokerMoveEndpoint.of(fresh);
      BrokerMovePlacements services =
          placementsForMove(placementStores, from.identity(), to.identity());
      try {
        BrokerMoveRunner move =
            new BrokerMoveRunner(
                buildRequest(),
                from,
                to,
                services,
                output.isJson() ? output::printToStderr : output::print);
        long letters = move.reportPlanAndCountLetters();
        if (changeOptions.isDryRun()) {
          move.runDryRunChecks();
        } else {
          logChange("moves %s from %s to %s".formatted(topics, from, to));
          letters =
              move.run(
                  quietPeriod,
                  Optional.ofNullable(maxWait),
                  brokers.oldBroker().timeout(),
                  changeOptions.operatorName());
        }
        return reportMove(move, letters, from, to);
      } catch (RuntimeException failure) {
        output.printToStderr(describeStateAfterFailure(services, failure));
        throw failure;
      }
    }
  }

  /**
   * Describes the state of a failed move. The store may be what has failed, so its second failure
   * must not hide the first.
   */
  private static String describeStateAfterFailure(
      BrokerMovePlacements services, RuntimeException failure) {
    try {
      return describeState(services);
    } catch (RuntimeException unread) {
      failure.addSuppressed(unread);
      return "The stores could not be asked whether relays are held. Repeat the command.";
    }
  }

  private static String describeState(BrokerMovePlacements services) {
    if (services.allHaveMoved()) {
      return "The services belong to the new broker already. Keep the old one until a repetition of"
          + " the command succeeds.";
    }
    if (services.anyHasMoved()) {
      return "Services may work on the new broker already. Repeat the command to finish the move.";
    }
    return services.placementsOfMovingTopics().stream()
            .anyMatch(one -> one.state() == MoveState.MOVING)
        ? "Nothing has been moved, and the relays stay held. Repeat the command, or"
            + " run it with --cancel."
        : "Nothing has been moved.";
  }

  private int reportMove(
      BrokerMoveRunner move, long letters, BrokerMoveEndpoint from, BrokerMoveEndpoint to) {
    MovePlan plan = move.plan();
    List<Finding> findings = move.findings();
    Set<String> staying = move.topicsStayingOnOldBroker();
    List<String> deploy =
        Stream.concat(
                plan.groups().stream().map(group -> "the consumers of group " + group),
                plan.outboxes().stream().map(outbox -> "the relays of outbox " + outbox))
            .toList();
    output.printResult(
        CommandOutput.fields(
            "topics",
            topics,
            "groups",
            plan.groups(),
            "outboxes",
            plan.outboxes(),
            "deadLetters",
            letters,
            "dryRun",
            changeOptions.isDryRun(),
            "repeated",
            move.wasAlreadyMoved(),
            "staying",
            staying,
            "fine",
            isFine(findings),
            "findings",
            findings.stream().map(FindingFormatter::toJson).toList()),
        () -> {
          findings.forEach(finding -> FindingFormatter.print(output, finding));
          if (changeOptions.isDryRun()) {
            output.print(describeVerdict(findings) + "; nothing was changed");
            return;
          }
          output.print(
              "Moved %s to %s, with %s"
                  .formatted(String.join(", ", topics), to, Plural.of(letters, "dead letter")));
          output.print("Deploy with the new address now, in any order:");
          deploy.forEach(service -> output.print("  " + service));
          output.print("  any other sender");
          output.print(adviceOnOldBroker(move, from, staying));
        });
    boolean unsure =
        findings.stream().anyMatch(one -> one.check().severity() == Finding.Severity.CRITICAL);
    if (hasFailed(findings)) {
      return ExitStatus.PROBLEMS_FOUND;
    }
    return move.wasAlreadyMoved() && unsure ? ExitStatus.INCONCLUSIVE : ExitStatus.OK;
  }

  private static boolean isFine(List<Finding> findings) {
    return findings.stream().allMatch(Finding::isFine);
  }

  private static boolean hasFailed(List<Finding> findings) {
    return findings.stream().anyMatch(one -> one.status() == Finding.Status.FAIL && !one.isFine());
  }

  private static String describeVerdict(List<Finding> findings) {
    if (hasFailed(findings)) {
      return "A check has failed";
    }
    return isFine(findings) ? "The checks have passed" : "Not everything could be checked";
  }

  private String adviceOnOldBroker(
      BrokerMoveRunner move, BrokerMoveEndpoint from, Set<String> staying) {
    if (!isFine(move.findings())) {
      return "Before you switch the old broker off, check what is UNVERIFIABLE above"
          + (move.wasAlreadyMoved() ? "" : ", and repeat this command");
    }
    if (!move.wasAlreadyMoved()) {
      return "Before you switch the old broker off, repeat this command to check that it has"
          + " stayed empty";
    }
    return "Nothing of %s is left on %s. %s"
        .formatted(
            String.join(", ", topics),
            from,
            staying.isEmpty()
                ? "You may switch it off, unless it serves other topics"
                : "Keep it running for " + String.join(", ", staying));
  }

  private int abandonOldBroker(List<PlacementStore> placementStores) {
    try (Bowline fresh = brokers.newBroker().connect()) {
      BrokerMoveEndpoint to = BrokerMoveEndpoint.of(fresh);
      Stream<BrokerIdentity> others =
          recordedBrokers(placementStores).filter(known -> !known.match(to.identity()).isSame());
      BrokerMovePlacements services =
          placementsForMove(
              placementStores,
              identifyWithoutConnecting(brokers.oldBroker(), others),
              to.identity());
      MovePlan plan = MovePlan.fromStoresOnly(buildRequest(), to, services);
      if (!changeOptions.isDryRun()) {
        plan.createTopicsAndGroups(to);
      }
      List<TopicBrokerPlacement> changed =
          changePlacementsUnlessDryRun(
              services,
              one ->
                  one.movedTo(
                      to.identity(),
                      MovePlan.chooseLaneCount(buildRequest(), one.topic(), one.laneCount(), to)));
      requireAnyPlacement(services, changed);
      return reportChanged(changed, "on " + to + ", without what the old broker had", List.of());
    }
  }

  /**
   * Runs {@code --cancel} or {@code --keep-both}. This works without either broker, since a move is
   * often cancelled because one of them fails.
   */
  private int cancelOrKeepBoth(List<PlacementStore> placementStores) {
    // The targets of unfinished moves are matched first, since the address of the new broker
    // may once have led to the old one.
    Stream<BrokerIdentity> targets =
        readPlacements(placementStores)
            .filter(one -> one.state() == MoveState.MOVING)
            .flatMap(one -> Stream.ofNullable(one.otherBrokerOfMove()));
    BrokerMovePlacements services =
        placementsForMove(
            placementStores,
            identifyWithoutConnecting(brokers.oldBroker(), recordedBrokers(placementStores)),
            identifyWithoutConnecting(
                brokers.newBroker(), Stream.concat(targets, recordedBrokers(placementStores))));
    if (keepBothBrokers) {
      List<TopicBrokerPlacement> changed =
          services.allowTopicsOnAnyBroker(groups, changeOptions.isDryRun());
      requireAnyPlacement(services, changed);
      return reportChanged(changed, "on any broker", List.of());
    }
    if (services.anyHasMoved()) {
      throw new IllegalStateException(
          "Services may work on the new broker already. Finish the move, and then move back with"
              + " the addresses swapped");
    }
    List<TopicBrokerPlacement> changed =
        changePlacementsUnlessDryRun(
            services,
            one -> one.state() == MoveState.MOVING ? one.withState(MoveState.SETTLED, null) : one);
    requireAnyPlacement(services, changed);
    return reportChanged(
        changed,
        "on the old broker",
        findLeftoversOnNewBroker(services.placementsOfMovingTopics()));
  }

  /**
   * Looks for messages on the new broker. The move is cancelled whatever is found, and also if that
   * broker is unreachable.
   */
  private List<Finding> findLeftoversOnNewBroker(List<TopicBrokerPlacement> recorded) {
    try (Bowline fresh = brokers.newBroker().connect()) {
      BrokerMoveEndpoint to = BrokerMoveEndpoint.of(fresh);
      return StrandedMessageCheck.checkAfterCancel(
          to, MovePlan.findCreatedTopics(buildRequest(), to, recorded));
    } catch (RuntimeException failure) {
      return List.of(
          StrandedMessageCheck.uncheckedNewBrokerFinding(
              String.valueOf(output.hideSecrets(failure.getMessage()))));
    }
  }

  private static Stream<TopicBrokerPlacement> readPlacements(List<PlacementStore> placementStores) {
    return placementStores.stream().flatMap(store -> store.readAll().stream());
  }

  private static Stream<BrokerIdentity> recordedBrokers(List<PlacementStore> placementStores) {
    return readPlacements(placementStores).map(TopicBrokerPlacement::broker);
  }

  /**
   * Identifies a broker without connecting: by a record of the stores that matches its address, or
   * else by the address alone.
   */
  private static BrokerIdentity identifyWithoutConnecting(
      BrokerConnectionOptions access, Stream<BrokerIdentity> recorded) {
    BrokerAddress address =
        WrongUsage.wrapIllegalArgument(
            () -> BrokerAddress.parse(SettingTextCleaner.cleanAddress(access.address())));
    String namespace =
        address.query().getOrDefault("namespace", address.path().equals("/") ? "" : address.path());
    BrokerIdentity named = BrokerIdentity.of(address, new Cluster(namespace, Set.of(), Set.of()));
    return recorded.filter(known -> known.match(named).isSame()).findFirst().orElse(named);
  }

  private List<TopicBrokerPlacement> changePlacementsUnlessDryRun(
      BrokerMovePlacements services, UnaryOperator<TopicBrokerPlacement> update) {
    return changeOptions.isDryRun()
        ? services.placementsChangedBy(update)
        : services.changePlacements(update);
  }

  private void requireAnyPlacement(
      BrokerMovePlacements services, List<TopicBrokerPlacement> changed) {
    if (changed.isEmpty() && services.placementsOfMovingTopics().isEmpty()) {
      throw new IllegalStateException(
          "No --store has a record of %s on these brokers: check the names and addresses"
              .formatted(topics));
    }
  }

  private int reportChanged(
      List<TopicBrokerPlacement> changed, String where, List<Finding> findings) {
    List<String> owners =
        changed.stream().map(one -> one.owner().toString()).distinct().sorted().toList();
    if (!changeOptions.isDryRun() && !owners.isEmpty()) {
      logChange("lets %s use %s %s".formatted(owners, topics, where));
    }
    String verb = changeOptions.isDryRun() ? "would continue" : "continues";
    output.printResult(
        CommandOutput.fields(
            "topics",
            topics,
            "changed",
            owners,
            "dryRun",
            changeOptions.isDryRun(),
            "fine",
            isFine(findings),
            "findings",
            findings.stream().map(FindingFormatter::toJson).toList()),
        () -> {
          owners.forEach(owner -> output.print("The %s %s %s".formatted(owner, verb, where)));
          if (owners.isEmpty()) {
            output.print("Nothing had to be changed");
          }
          findings.forEach(finding -> FindingFormatter.print(output, finding));
        });
    return ExitStatus.of(!hasFailed(findings));
  }

  private void logChange(String description) {
    ChangeLog.logOperatorAction(changeOptions.operatorName(), Instant.now(), description);
  }
}
