// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.cli.text.TypedTime;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.ShellWords;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.Received;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.UnroutedMessageCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline tail}: shows new messages of a topic, with a group of its own. */
@Command(
    name = "tail",
    description = {
      "Prints the messages of a topic as they arrive, until Ctrl-C.",
      "One line each, with key and body. It reads as a group of its own, so other groups miss"
          + " nothing."
    },
    footer = {
      "",
      "By default Kafka and RocketMQ begin with the oldest message, RabbitMQ with the next one.",
      "A --group that has read before ignores --newest and --since.",
      "At the end it prints how to delete the group.",
      "",
      "  bowline tail kafka://localhost:9092 beans.deduct --count 10",
      "  bowline tail kafka://localhost:9092 beans.deduct --key user-7 --json"
    })
public final class TailCommand extends Subcommand.BrokerCommand {
  /**
   * How long RabbitMQ keeps this command's queue once it is unused: 5 min. Without an expiry,
   * unread messages would accumulate.
   */
  private static final String QUEUE_EXPIRY_MILLIS = "300000";

  /**
   * The prefix of each group that this command reads as, so that it never joins the group of a
   * service.
   */
  private static final String GROUP_PREFIX = "bowline-tail-";

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "Reads as group " + GROUP_PREFIX + "GROUP, and continues where that stopped.")
  private @Nullable String group;

  @Option(names = "--count", paramLabel = "N", description = "Stops after N messages.")
  private long maxMessages = Long.MAX_VALUE;

  @Option(
      names = "--idle",
      paramLabel = "SPAN",
      description = "Stops with exit status 1 if nothing arrives for this time.")
  private @Nullable Duration idleTimeout;

  @Option(names = "--key", paramLabel = "KEY", description = "Prints only messages with this key.")
  private @Nullable String key;

  @Option(
      names = "--tag",
      paramLabel = "PATTERN",
      description = "Prints only matching tags: * is one word, # any number. Repeatable.")
  private List<String> tags = new ArrayList<>();

  @Option(names = "--newest", description = "Skips the messages that exist.")
  private boolean fromNewest;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Begins at 2026-03-01T12:00Z, or 2h ago with 2h. Not on RabbitMQ.")
  private @Nullable TypedTime since;

  @Option(
      names = "--bind",
      description =
          "On RabbitMQ, binds a queue although it may take messages that no other one takes.")
  private boolean bindsUnchecked;

  @Option(names = "--full", description = "Also prints ids, headers and lanes, on several lines.")
  private boolean printFullMessages;

  @Option(
      names = "--bytes",
      paramLabel = "N",
      defaultValue = MessageView.DEFAULT_SHOWN_BODY_BYTES,
      description = "Prints up to N bytes of a body, ${DEFAULT-VALUE} by default.")
  private int maxBodyBytes;

  @Mixin private final CredentialsOption credentials = new CredentialsOption();

  private final AtomicLong printedCount = new AtomicLong();
  private volatile long lastMessageNanos;

  public TailCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    WrongUsage.requireWithin("--count", maxMessages, 1, Long.MAX_VALUE);
    WrongUsage.requireWithin("--bytes", maxBodyBytes, 0, Integer.MAX_VALUE);
    if (fromNewest && since != null) {
      throw new WrongUsage("Give either --newest or --since");
    }
    String[] patterns = tagPatterns();
    if (group == null && brokerOptions.brokerKind().equals("rabbitmq")) {
      brokerOptions.setDefaultProperty("queues.expire", QUEUE_EXPIRY_MILLIS);
    }
    try (Bowline bowline = brokerOptions.connect();
        CommandStopSignal stop = CommandStopSignal.listenForCtrlC()) {
      String reader =
          group == null ? GROUP_PREFIX + UuidV7Ids.system().next() : toTailGroup(bowline, group);
      requireSafeBinding(bowline);
      lastMessageNanos = System.nanoTime();
      ReliableConsumer consumer =
          withStartPosition(bowline.consumer(topic, reader))
              .tags(patterns)
              .concurrency(1)
              .onGap(gap -> output.printToStderr("LOST: " + gap))
              .start(message -> onMessage(message, stop));
      boolean enough = awaitStopOrIdle(stop);
      consumer.close();
      output.printToStderr(describeHowToDeleteGroup(reader));
      return ExitStatus.of(enough);
    }
  }

  /**
   * Refuses to bind a queue that could be the only one to take a message. The broker would confirm
   * that message, so its sender would not keep it for the real receiver.
   */
  private void requireSafeBinding(Bowline bowline) {
    if (!(bowline.admin() instanceof UnroutedMessageCheck broker)) {
      return;
    }
    if (!broker.feedsOnlyGroups(topic)) {
      requireBindOption("Bowline did not create exchange " + topic);
      return;
    }
    List<String> groups;
    try {
      groups = bowline.admin().groups(topic);
    } catch (TransportException unlisted) {
      requireBindOption(String.valueOf(unlisted.getMessage()));
      return;
    }
    if (groups.stream().allMatch(TailCommand::isTailGroup)) {
      throw new IllegalStateException(
          "Topic %s has no group, so its messages wait at their senders. A queue for this command would take them, and no later group would get them. Create the receiver's group first, with bowline ensure --group"
              .formatted(topic));
    }
  }

  private void requireBindOption(String doubt) {
    if (!bindsUnchecked) {
      throw new IllegalStateException(
          "A queue for this command could take messages that no other queue takes, so they would neither stay with their senders nor reach an alternate exchange. %s. If every message has a queue anyway, add --bind"
              .formatted(doubt));
    }
  }

  private ConsumerBuilder withStartPosition(ConsumerBuilder consumer) {
    if (since != null) {
      return consumer.from(since.instant());
    }
    return fromNewest ? consumer.fromNewest() : consumer;
  }

  private String[] tagPatterns() {
    try {
      return (tags.isEmpty() ? TagFilter.ALL : TagFilter.of(tags))
          .patterns()
          .toArray(String[]::new);
    } catch (IllegalArgumentException wrong) {
      throw new WrongUsage("--tag: " + wrong.getMessage());
    }
  }

  /** Whether a group is one that this command reads as. */
  public static boolean isTailGroup(String group) {
    return group.startsWith(GROUP_PREFIX);
  }

  /**
   * Returns the prefixed group to read as. The group of another program is refused, since this
   * command could not continue where that one stopped.
   */
  private String toTailGroup(Bowline bowline, String name) {
    if (isTailGroup(name)) {
      return name;
    }
    if (isKnownGroup(bowline, name)) {
      throw new IllegalStateException(
          "Group %s belongs to another program, which would miss what is printed here. Omit --group, or choose a new name"
              .formatted(name));
    }
    return GROUP_PREFIX + name;
  }

  private boolean isKnownGroup(Bowline bowline, String name) {
    try {
      return bowline.admin().knowsGroup(topic, name);
    } catch (TransportException failure) {
      if (failure.verdict() == Verdict.REFUSED) {
        return false;
      }
      throw failure;
    }
  }

  /** Waits until the command must stop. Returns false if nothing arrived for the idle timeout. */
  private boolean awaitStopOrIdle(CommandStopSignal stop) {
    while (!stop.awaitRequest(CHECK_INTERVAL)) {
      if (idleTimeout != null && System.nanoTime() - lastMessageNanos > idleTimeout.toNanos()) {
        output.printToStderr("Nothing arrived for " + Spans.shown(idleTimeout));
        return false;
      }
    }
    return true;
  }

  private void onMessage(Received message, CommandStopSignal stop) {
    if (printedCount.get() >= maxMessages) {
      throw new Postponed("Enough were shown");
    }
    lastMessageNanos = System.nanoTime();
    if (key != null && !message.key().filter(key::equals).isPresent()) {
      return;
    }
    printMessage(message);
    if (output.hasWriteFailed()) {
      stop.request();
      throw new Postponed("It could not be printed");
    }
    if (printedCount.incrementAndGet() >= maxMessages) {
      stop.request();
    }
  }

  private void printMessage(Received message) {
    MessageView view = new MessageView(message, maxBodyBytes, credentials);
    if (output.isJson()) {
      output.printMessageJson(view, false);
    } else {
      output.printVerbatim(printFullMessages ? view.formatMultiline() + "\n" : view.formatLine());
    }
  }

  private String describeHowToDeleteGroup(String tailGroup) {
    String removal =
        switch (brokerOptions.brokerKind()) {
          case "kafka" ->
              "Kafka deletes it after offsets.retention.minutes, or at once with"
                  + " kafka-consumer-groups.sh --delete --group "
                  + ShellWords.quote(tailGroup);
          case "rabbitmq" ->
              group == null
                  ? "RabbitMQ deletes its queues in 5 minutes"
                  : "Its queues store messages until you delete them: rabbitmqctl delete_queue";
          case "rocketmq" ->
              "Delete it with mqadmin deleteSubGroup -g " + ShellWords.quote(tailGroup);
          default -> "No other program uses it";
        };
    return "Group %s of topic %s remains. %s".formatted(tailGroup, topic, removal);
  }
}
