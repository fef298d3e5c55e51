// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.find.SearchRequest.Choice;
import io.bowline.cli.find.SearchRequest.Leniency;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.SearchText;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline find} shows where a message is now. */
@Command(
    name = "find",
    description = {
      "Finds messages by id, key, text or time, and shows where they are: at the broker and in"
          + " stores.",
      "Changes nothing, and creates no group. Ctrl-C shows what was found so far."
    },
    footer = {
      "",
      "STATE: SCHEDULED, OUTBOX, OUTBOX_PARKED; STORED (the topic has no group); WAITING (from the",
      "group's position on, so it may be running or done), ACKNOWLEDGED; RETRYING, RETRY_PARKED;",
      "DEAD_LETTER, REPLAYED, DISCARDED, REPLAYED_OR_DISCARDED; APPLIED (inbox or dedupe store).",
      "KEPT is a sent message that its outbox keeps. Where a group's inbox lacks it, it is"
          + " MISSING,",
      "or NOT_APPLIED with the verdict of bowline reconcile as its REASON. In a group without an",
      "inbox it is MISSING if a gap has it, and UNKNOWN if no place says what the group did.",
      "AT: when it is due, if SCHEDULED or RETRYING; otherwise when it was stored, or failed.",
      "It is in UTC, or in the zone of a range of time.",
      "ACKNOWLEDGED is only the group's position, and APPLIED only a record of the id. A group's",
      "verdict is WAITING, FAILED, APPLIED, POSSIBLY_SKIPPED (as a duplicate), ACKNOWLEDGED (and",
      "nothing more was found) or UNKNOWN (a place was not searched). REASON names the doubtful"
          + " ones.",
      "RabbitMQ shows neither waiting nor acknowledged messages. For a message that is not shown,",
      "find the record of a group with an idHeader by --id HEADER=VALUE.",
      "Exit status 1 if nothing was found or something was not checked.",
      "JSON: topic, complete, places[] with id, key, state, group, at, where, reason, verdict,",
      "type, correction; checked[]; unchecked[] with what, why; notes[]. With --bodies a place has"
          + " body,",
      "encoding, bytes, cut and the matching header, and with --pretty excerpt.",
      "A place in the topic has its time in storedAt.",
      "",
      "  bowline find kafka://localhost:9092 beans.deduct --id 019a…",
      "  bowline find kafka://localhost:9092 beans.deduct --text order-4711 --bodies",
      "  bowline find kafka://localhost:9092 beans.deduct --text müller --ignore-case --since 2h",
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

  @Option(names = "--ignore-case", description = "Compares --text without regard to case.")
  private boolean ignoreCase;

  @Option(
      names = "--json-escapes",
      description = "Also finds --text where a JSON body has escapes, or is laid out differently.")
  private boolean jsonEscapes;

  @Option(names = "--headers", description = "Also finds --text in the values of headers.")
  private boolean inHeaders;

  @Option(
      names = "--keys",
      description = "Also finds --text in keys, and in ids if it has 8 characters or more.")
  private boolean inKeys;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Finds only messages from this time on: 2030-01-31T14:00, or 2h for 2 hours ago.")
  private @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Finds only messages from before this time.")
  private @Nullable String until;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description = "The time zone of --since and --until, such as UTC; this machine's by default.")
  private @Nullable String zone;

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
      names = "--pretty",
      description = "With --bodies, lays out JSON, and shows the part of a body that has --text.")
  private boolean pretty;

  @Option(
      names = "--bytes",
      paramLabel = "N",
      description =
          "Shows up to N bytes of a body, "
              + MessageView.DEFAULT_SHOWN_BODY_BYTES
              + " by default. N times --limit may be 16 MiB.")
  private @Nullable Integer bodyBytes;

  @Mixin private final CredentialsOption credentials = new CredentialsOption();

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
          "A dead-letter topic; may be repeated. By default all like NAME.dead or NAME-dlq.")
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
      description = "Stops reading after this time, ${DEFAULT-VALUE} by default.")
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
      SearchResult found = search(request, stores, stop);
      new FindReport(output, credentials, request.criteria().time(), found, adviseOn(found))
          .print();
      return found.exitStatus();
    }
  }

  /** The notes of a result, and the options that might have found more. */
  private List<String> adviseOn(SearchResult found) {
    List<String> notes = new ArrayList<>(found.notes());
    if (found.messages().isEmpty() && mayBeLaidOut() && !jsonEscapes && !pretty) {
      notes.add("Spaces were compared exactly. For a line of laid-out JSON, add --json-escapes");
    }
    if (found.messages().isEmpty() && !inKeys) {
      notes.add("A piece of a key or an id is found only by --text and --keys");
    }
    if (!storeOptions.isEmpty() && found.hasUnreadHeaders()) {
      notes.add(
          "Groups with an idHeader are checked only for messages that the broker shows."
              + " For others, give --id HEADER=VALUE");
    }
    return notes;
  }

  private boolean mayBeLaidOut() {
    return text != null && !SearchText.withoutLayout(text).equals(text);
  }

  private SearchResult search(
      SearchRequest request, List<StoreConnector> stores, CommandStopSignal stop) {
    List<Bowline> connections = new ArrayList<>();
    try (ProgressLine progress = new ProgressLine(terminal, output)) {
      Supplier<@Nullable Bowline> broker =
          () -> {
            connections.add(brokerOptions.connect());
            return connections.getFirst();
          };
      Choice choice =
          noDeadLetters || !namedDeadLetterTopics.isEmpty() ? Choice.NAMED : Choice.NONE;
      SearchControl control = new TerminalControl(progress, stop, readTimeout);
      return new MessageSearch(
              request, control, broker, stores, i -> "store " + (i + 1), List.of(topic))
          .search(
              topic,
              groups,
              new SearchRequest.DeadLetterTopics(namedDeadLetterTopics, Map.of(), choice));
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
        case RANGE, REST -> "raise --last";
        case TIME -> "allow more with --within, now " + Spans.shown(timeLimit);
        case DELIVERY -> "--join reads them, which counts as a delivery";
      };
    }
  }

  private SearchRequest.Criteria createCriteria() {
    TimeRange time = TimeRange.parse(since, until, zone, Instant.now());
    if (id == null && key == null && text == null && !time.isBounded()) {
      throw new WrongUsage("Give --id, --key, --text, --since or --until, or several of them");
    }
    if (text != null && text.isEmpty()) {
      throw new WrongUsage("--text must not be empty");
    }
    if (zone != null && !time.isBounded()) {
      throw new WrongUsage("--zone needs --since or --until");
    }
    Set<Leniency> leniency = EnumSet.noneOf(Leniency.class);
    if (ignoreCase) {
      leniency.add(Leniency.IGNORE_CASE);
    }
    if (jsonEscapes || (pretty && mayBeLaidOut())) {
      leniency.add(Leniency.JSON_ESCAPES);
    }
    if (inHeaders) {
      leniency.add(Leniency.HEADERS);
    }
    if (inKeys) {
      leniency.add(Leniency.KEYS);
    }
    if (text == null && !leniency.isEmpty()) {
      throw new WrongUsage("--ignore-case, --json-escapes, --headers and --keys need --text");
    }
    return new SearchRequest.Criteria(
        id == null ? null : Names.required("message id", escapes.unescape(id)),
        key == null ? null : escapes.unescape(key),
        text == null ? null : escapes.unescape(text),
        false,
        leniency,
        time);
  }

  private SearchRequest createRequest() {
    SearchRequest.Criteria criteria = createCriteria();
    if (pretty && !showBodies) {
      throw new WrongUsage("--pretty needs --bodies");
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
    Names.required("topic", topic);
    return new SearchRequest(
        new MessageMatcher(
            criteria, showBodies ? OptionalInt.of(bytes) : OptionalInt.empty(), pretty, null),
        joinReplayGroup,
        allLanes,
        limit,
        newest,
        readTimeout);
  }
}
