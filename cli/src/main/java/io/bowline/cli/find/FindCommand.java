// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.BodyText;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Names;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline find} shows where a message is now. */
@Command(
    name = "find",
    description = {
      "Finds messages by id, key or text, and shows where they are: at the broker and in stores.",
      "Changes nothing, and creates no group. Ctrl-C shows what was found so far."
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
      "unchecked[] with what, why. With --bodies a place has body, encoding, bytes, cut.",
      "",
      "  bowline find kafka://localhost:9092 beans.deduct --id 019a…",
      "  bowline find kafka://localhost:9092 beans.deduct --text order-4711 --bodies",
      "  bowline find kafka://localhost:9092 beans.deduct --key u7 --store"
          + " jdbc:postgresql://db/beans"
    })
public final class FindCommand extends Subcommand.BrokerCommand {
  private static final int MAX_LIMIT = 1_000;

  /** The most bytes of bodies that are kept from one topic or table: 16 MiB. */
  private static final int MAX_BODY_BYTES_PER_PLACE = 16 << 20;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(names = "--id", paramLabel = "ID", description = "The message id.")
  private @Nullable String id;

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "The key; on Kafka only its lane is read.")
  private @Nullable String key;

  @Option(
      names = "--text",
      paramLabel = "TEXT",
      description = "A piece of the body, compared exactly, in UTF-8.")
  private @Nullable String text;

  @Option(
      names = "--last",
      paramLabel = "N",
      description =
          "Reads at least the newest N messages of the topic; by default "
              + SearchRequest.DEFAULT_NEWEST
              + " with --text, and otherwise all.")
  private @Nullable Long last;

  @Option(names = "--bodies", description = "Also shows the bodies that are still stored.")
  private boolean showBodies;

  @Option(
      names = "--bytes",
      paramLabel = "N",
      description =
          "Shows up to N bytes of a body, "
              + MessageView.DEFAULT_SHOWN_BODY_BYTES
              + " by default. N times --limit may be 16 MiB.")
  private @Nullable Integer bodyBytes;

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
    SearchRequest request = WrongUsage.wrapIllegalArgument(this::createRequest);
    List<StoreConnector> stores =
        WrongUsage.wrapIllegalArgument(
            () -> storeOptions.createConnectors(terminal, brokerOptions.timeout()));
    try (CommandStopSignal stop = CommandStopSignal.listenForCtrlC()) {
      MessageSearchState findings = search(request, stores, stop);
      if (stores.isEmpty() && findings.sortedLocations().isEmpty()) {
        findings.recordUnchecked("outboxes, retry stores and inboxes", "give --store");
      }
      output.printResult(toJson(findings), () -> printMessageLocations(findings));
      output.printUnchecked(findings.uncheckedParts());
      return findings.exitStatus();
    }
  }

  private MessageSearchState search(
      SearchRequest request, List<StoreConnector> stores, CommandStopSignal stop) {
    List<Bowline> connections = new ArrayList<>();
    try (ProgressLine progress = new ProgressLine(terminal, output)) {
      MessageSearch search =
          new MessageSearch(request, new TerminalControl(progress, stop, readTimeout));
      for (int i = 0; i < stores.size(); i++) {
        search.addStore(stores.size() == 1 ? "the store" : "store " + (i + 1), stores.get(i));
      }
      return search.run(
          () -> {
            connections.add(brokerOptions.connect());
            return connections.get(0);
          });
    } finally {
      connections.forEach(Bowline::close);
    }
  }

  private record TerminalControl(ProgressLine progress, CommandStopSignal stop, Duration timeLimit)
      implements SearchControl {
    @Override
    public void showProgress(String topic, long done, long total) {
      progress.show("searching " + CommandOutput.escapeControls(topic), done, total);
    }

    @Override
    public boolean isCancelled() {
      return stop.isRequested();
    }

    @Override
    public String remedy(Bound bound) {
      return switch (bound) {
        case MATCHES -> "raise --limit";
        case RANGE -> "raise --last";
        case TIME -> "allow more with --within, now " + Spans.shown(timeLimit);
        case DELIVERY -> "--join reads them, which counts as a delivery";
      };
    }
  }

  private SearchRequest createRequest() {
    if (id == null && key == null && text == null) {
      throw new WrongUsage("Give --id, --key or --text, or several of them");
    }
    if (text != null && text.isEmpty()) {
      throw new WrongUsage("--text must not be empty");
    }
    if (noDeadLetters && (joinReplayGroup || !namedDeadLetterTopics.isEmpty())) {
      throw new WrongUsage("--no-dead-letters excludes --dead-letters and --join");
    }
    if (bodyBytes != null && !showBodies) {
      throw new WrongUsage("--bytes needs --bodies");
    }
    int bytes =
        bodyBytes == null ? Integer.parseInt(MessageView.DEFAULT_SHOWN_BODY_BYTES) : bodyBytes;
    long newest =
        Objects.requireNonNullElse(
            last, text == null ? Long.MAX_VALUE : SearchRequest.DEFAULT_NEWEST);
    WrongUsage.requireWithin("--limit", limit, 1, MAX_LIMIT);
    WrongUsage.requireWithin("--last", newest, 1, Long.MAX_VALUE);
    WrongUsage.requireWithin("--bytes", bytes, 0, MAX_BODY_BYTES_PER_PLACE / limit);
    groups.forEach(group -> Names.required("group", group));
    return new SearchRequest(
        Names.required("topic", topic),
        new SearchRequest.Criteria(
            id == null ? null : Names.required("message id", escapes.unescape(id)),
            key == null ? null : escapes.unescape(key),
            text == null ? null : escapes.unescape(text),
            false),
        groups,
        noDeadLetters || !namedDeadLetterTopics.isEmpty()
            ? namedDeadLetterTopics.stream().distinct().toList()
            : null,
        joinReplayGroup,
        allLanes,
        limit,
        newest,
        readTimeout,
        showBodies ? OptionalInt.of(bytes) : OptionalInt.empty());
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
      printBodies(places);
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

  /** Prints each body once, and several for a message only if a correction has changed it. */
  private void printBodies(List<MessageLocation> places) {
    Set<List<Object>> printed = new HashSet<>();
    for (MessageLocation place : places) {
      BodyText body = place.details().body();
      if (body != null && printed.add(List.of(place.id(), body))) {
        output.print("");
        output.print("%s, %s (%s)".formatted(place.id(), place.location(), body.description()));
        body.shown().lines().forEach(line -> output.print("  " + line.replace("\t", "  ")));
      }
    }
    if (!printed.isEmpty()) {
      output.print("");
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
    Map<String, @Nullable Object> fields =
        CommandOutput.fields(
            "id", place.id(),
            "key", place.key().orElse(null),
            "state", place.state().name(),
            "group", place.group(),
            "at", place.at() == null ? null : place.at().toString(),
            "where", place.location(),
            "reason", output.hideSecrets(place.reason()));
    BodyText body = place.details().body();
    if (body != null) {
      fields.putAll(body.toJson());
    }
    return fields;
  }
}
