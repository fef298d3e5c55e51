// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Names;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline find} shows where a message is now. It searches in the order in which messages
 * travel, so that one which moves on meanwhile is seen in two places rather than in none.
 */
@Command(
    name = "find",
    description = {
      "Shows where a message, or each message of a key, is now: at the broker and in stores.",
      "Changes nothing, and creates no group."
    },
    footer = {
      "",
      "STATE: SCHEDULED, OUTBOX, OUTBOX_PARKED; STORED (the topic has no group); WAITING (from the",
      "group's position on, so it may be running or done), ACKNOWLEDGED; RETRYING, RETRY_PARKED;",
      "DEAD_LETTER, REPLAYED, DISCARDED, REPLAYED_OR_DISCARDED; APPLIED (inbox or dedupe store).",
      "AT: when it is due, if SCHEDULED or RETRYING; otherwise when it came there, if known.",
      "RabbitMQ shows neither waiting nor acknowledged messages. For a message that is not shown,",
      "find the record of a group with an idHeader by --id HEADER=VALUE.",
      "Exit status 1 if nothing was found or something was not checked.",
      "JSON: topic, complete, places[] with id, key, state, group, at, where, reason; checked[];",
      "unchecked[] with what, why.",
      "",
      "  bowline find kafka://localhost:9092 beans.deduct --id 019a…",
      "  bowline find kafka://localhost:9092 beans.deduct --key u7 --store"
          + " jdbc:postgresql://db/beans"
    })
public final class FindCommand extends Subcommand.BrokerCommand {
  private static final int MAX_LIMIT = 1_000;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(names = "--id", paramLabel = "ID", description = "The message id.")
  private @Nullable String id;

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "The key; on Kafka only its lane is read.")
  private @Nullable String key;

  @Mixin private final EscapedArgumentOption escapes = new EscapedArgumentOption();

  @Option(
      names = "--all-lanes",
      description = "Reads all lanes for a key: if lanes were added, or other clients choose them.")
  private boolean allLanes;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A group of the topic; may be repeated. All that the broker lists by default.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--dead-letters",
      paramLabel = "TOPIC",
      description =
          "A dead-letter topic; may be repeated. By default those like TOPIC.dead or TOPIC-dlq.")
  private List<String> namedDeadLetterTopics = new ArrayList<>();

  @Option(names = "--no-dead-letters", description = "Searches no dead-letter topic.")
  private boolean noDeadLetters;

  @Option(
      names = "--join",
      description = "On RabbitMQ, reads dead letters as GROUP.replay. That counts as a delivery.")
  private boolean joinReplayGroup;

  @Mixin private final MultiStoreOptions storeOptions = new MultiStoreOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Shows up to N messages of each topic and table, ${DEFAULT-VALUE} by default.")
  private int limit;

  @Option(
      names = "--within",
      paramLabel = "SPAN",
      defaultValue = "5m",
      description = "Stops reading topics after this time, ${DEFAULT-VALUE} by default.")
  private Duration readTimeout = Duration.ofMinutes(5);

  private final Terminal terminal;

  public FindCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    MessageSearchState findings = WrongUsage.wrapIllegalArgument(this::createSearchState);
    List<StoreConnector> logins =
        WrongUsage.wrapIllegalArgument(
            () -> storeOptions.createConnectors(terminal, brokerOptions.timeout()));
    List<StoreSearch> searches =
        IntStream.range(0, logins.size())
            .mapToObj(
                i ->
                    StoreSearch.of(
                        findings,
                        logins.size() == 1 ? "the store" : "store " + (i + 1),
                        logins.get(i)))
            .toList();
    searches.forEach(StoreSearch::searchUnsent);
    Set<String> known = new TreeSet<>(groups);
    boolean topicWasRead = false;
    try (Bowline bowline = tryConnect(findings)) {
      if (bowline == null) {
        searches.forEach(StoreSearch::searchRetryStore);
      } else {
        TopicSearch messages = new TopicSearch(bowline.admin(), findings);
        messages.readPositions(groups);
        searches.forEach(StoreSearch::searchRetryStore);
        readTopics(bowline, messages, findings);
        known.addAll(messages.groups());
        topicWasRead = messages.isTopicFullyRead();
      }
    }
    searchInboxesAndDedupeStores(findings, searches, known, topicWasRead);
    if (searches.isEmpty() && findings.sortedLocations().isEmpty()) {
      findings.recordUnchecked("outboxes, retry stores and inboxes", "give --store");
    }
    output.printResult(toJson(findings), () -> printMessageLocations(findings));
    output.printUnchecked(findings.uncheckedParts());
    return findings.exitStatus();
  }

  private MessageSearchState createSearchState() {
    if (id == null && key == null) {
      throw new WrongUsage("Give --id, --key or both");
    }
    if (noDeadLetters && (joinReplayGroup || !namedDeadLetterTopics.isEmpty())) {
      throw new WrongUsage("--no-dead-letters excludes --dead-letters and --join");
    }
    WrongUsage.requireWithin("--limit", limit, 1, MAX_LIMIT);
    groups.forEach(group -> Names.required("group", group));
    return new MessageSearchState(
        Names.required("topic", topic),
        id == null ? null : Names.required("message id", escapes.unescape(id)),
        key == null ? null : escapes.unescape(key),
        limit);
  }

  /**
   * Connects to the broker, or records the failure and returns null, so that the stores are
   * searched even while the broker is down.
   */
  private @Nullable Bowline tryConnect(MessageSearchState findings) {
    try {
      return brokerOptions.connect();
    } catch (Unreachable away) {
      findings.recordFailure("the broker", away);
      return null;
    }
  }

  /**
   * Reads the dead letters and then the topic. The topic is last, so that it has the copy of each
   * letter that was seen to be replayed.
   */
  private void readTopics(Bowline bowline, TopicSearch messages, MessageSearchState findings) {
    try (ProgressLine progress = new ProgressLine(terminal, output)) {
      TimeLimitedTopicReader scan = new TimeLimitedTopicReader(progress, readTimeout);
      List<DeadLetterSearch> letters =
          deadLetterTopics(bowline, findings).stream()
              .map(dead -> new DeadLetterSearch(bowline, findings, scan, dead))
              .toList();
      letters.forEach(search -> search.read(messages.groups(), joinReplayGroup));
      messages.readMessages(scan, allLanes);
      letters.forEach(search -> search.addLettersToFindings(messages));
    }
  }

  private List<String> deadLetterTopics(Bowline bowline, MessageSearchState findings) {
    if (noDeadLetters || !namedDeadLetterTopics.isEmpty()) {
      return namedDeadLetterTopics.stream().distinct().toList();
    }
    Pattern usual =
        Pattern.compile(Pattern.quote(topic) + "(?i)[._-]+(dead([._-]?letters?)?|dlq|dlt)");
    String why = "no topic is named like " + topic + ".dead";
    try {
      List<String> found =
          bowline.admin().topics().stream().filter(usual.asMatchPredicate()).toList();
      if (!found.isEmpty()) {
        return found;
      }
    } catch (TransportException unlisted) {
      why = String.valueOf(unlisted.getMessage());
    }
    findings.recordUnchecked("dead letters", why + ". Give --dead-letters or --no-dead-letters");
    return List.of();
  }

  /**
   * Asks the inboxes and dedupe stores which groups have processed the messages. These stores can
   * be read only by group and message id.
   */
  private void searchInboxesAndDedupeStores(
      MessageSearchState findings,
      List<StoreSearch> searches,
      Set<String> knownGroups,
      boolean topicWasRead) {
    findings.sortedLocations().stream()
        .map(MessageLocation::group)
        .filter(Objects::nonNull)
        .forEach(knownGroups::add);
    Set<String> ids = findings.idsToLookUpInStores();
    searches.forEach(search -> search.searchProcessedIds(knownGroups, ids));
    if (!searches.isEmpty() && knownGroups.isEmpty() && !ids.isEmpty()) {
      findings.recordUnchecked(
          "inboxes and dedupe stores", "no group of the topic is known. Give --group");
    }
    if (!searches.isEmpty() && id == null && !topicWasRead) {
      findings.recordUnchecked(
          "other applied messages of the key",
          "stores record them by id, and the topic was not read: give --id");
    }
  }

  private void printMessageLocations(MessageSearchState findings) {
    List<MessageLocation> places = findings.sortedLocations();
    TextTable table = new TextTable("ID", "KEY", "GROUP", "STATE", "AT", "WHERE", "REASON");
    for (MessageLocation place : places) {
      table.addRow(
          place.id(),
          place.key(),
          place.group() == null ? "-" : place.group(),
          place.state(),
          place.at() == null ? "-" : place.at().truncatedTo(ChronoUnit.SECONDS),
          place.location(),
          String.valueOf(output.hideSecrets(place.reason())));
    }
    if (places.isEmpty()) {
      output.print(
          findings.uncheckedParts().isEmpty() ? "Not found" : "Not found in what was checked");
    } else {
      output.print(table);
    }
    output.print(
        "Checked: "
            + (findings.checkedParts().isEmpty()
                ? "nothing"
                : String.join("; ", findings.checkedParts())));
    if (storeOptions.isEmpty() && !places.isEmpty()) {
      output.print("Outboxes, retry stores and inboxes are searched with --store");
    }
    if (!storeOptions.isEmpty() && findings.hasMessageWithUnreadHeaders()) {
      output.print(
          "Groups with an idHeader are checked only for messages that the broker shows."
              + " For others, give --id HEADER=VALUE");
    }
  }

  private Map<String, @Nullable Object> toJson(MessageSearchState findings) {
    return CommandOutput.fields(
        "topic", topic,
        "complete", findings.uncheckedParts().isEmpty(),
        "places", findings.sortedLocations().stream().map(this::toJson).toList(),
        "checked", findings.checkedParts(),
        "unchecked", output.uncheckedToJson(findings.uncheckedParts()));
  }

  private Map<String, @Nullable Object> toJson(MessageLocation place) {
    return CommandOutput.fields(
        "id", place.id(),
        "key", place.key().orElse(null),
        "state", place.state().name(),
        "group", place.group(),
        "at", place.at() == null ? null : place.at().toString(),
        "where", place.location(),
        "reason", output.hideSecrets(place.reason()));
  }
}
