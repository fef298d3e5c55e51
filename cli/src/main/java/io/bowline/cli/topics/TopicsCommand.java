// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.engine.Plural;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code bowline topics} lists topics with their lanes and groups. */
@Command(
    name = "topics",
    description = "Lists topics with their lanes and groups. Changes nothing.",
    footer = {
      "",
      "On RabbitMQ and RocketMQ the broker lists only topics that Bowline created, and RabbitMQ",
      "needs management= in the address. Kafka lists the groups that have commits.",
      "Exit status 1 if something was not checked.",
      "JSON: topics[] with topic, lanes or null, groups[] or null; unchecked[] with what, why.",
      "",
      "  bowline topics kafka://localhost:9092",
      "  bowline topics rabbitmq://localhost:5672 beans.deduct"
    })
public final class TopicsCommand extends Subcommand.BrokerCommand {
  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "TOPIC",
      description = "The topics; all that the broker lists by default.")
  private List<String> names = new ArrayList<>();

  private final List<SkippedCheck> refusedQueries = new ArrayList<>();

  /** A listed topic. Its lanes or groups are null if the broker has refused to name them. */
  private record TopicRow(String name, @Nullable Integer lanes, @Nullable List<String> groups) {
    Map<String, @Nullable Object> toJson() {
      return CommandOutput.fields("topic", name, "lanes", lanes, "groups", groups);
    }
  }

  public TopicsCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    List<TopicRow> topics;
    try (Bowline bowline = brokerOptions.connect()) {
      List<String> all = names.isEmpty() ? bowline.admin().topics() : names;
      Map<String, List<String>> groups = tryReadAllGroups(bowline.admin(), all);
      topics =
          all.stream()
              .distinct()
              .sorted()
              .map(name -> describeTopic(bowline.admin(), name, groups.get(name)))
              .toList();
    }
    output.printResult(
        CommandOutput.fields(
            "topics", topics.stream().map(TopicRow::toJson).toList(),
            "unchecked", output.uncheckedToJson(refusedQueries)),
        () -> printTopics(topics));
    output.printUnchecked(refusedQueries);
    return ExitStatus.of(refusedQueries.isEmpty());
  }

  /**
   * After a refusal it is empty, so that each topic is asked for, and the refused ones are named.
   */
  private static Map<String, List<String>> tryReadAllGroups(
      BrokerAdmin admin, List<String> topics) {
    try {
      return admin.groupsByTopic(topics);
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return Map.of();
    }
  }

  private TopicRow describeTopic(BrokerAdmin admin, String name, @Nullable List<String> groups) {
    Integer lanes = queryOrRecordRefusal("topic " + name, () -> readLaneCount(admin, name));
    return lanes == null
        ? new TopicRow(name, null, null)
        : new TopicRow(
            name,
            lanes,
            groups != null
                ? groups
                : queryOrRecordRefusal("the groups of " + name, () -> admin.groups(name)));
  }

  private static int readLaneCount(BrokerAdmin admin, String topic) {
    Provisioning found = admin.plan(TopicSpec.of(topic));
    if (found.parts().get(0).state() == Provisioning.Part.State.MISSING) {
      throw new TransportException(Verdict.REFUSED, "it does not exist");
    }
    return found.lanes();
  }

  /**
   * Runs a query, and returns null if the broker refuses it. A broker that does not answer ends the
   * command, since otherwise each topic would wait for it.
   */
  private <T> @Nullable T queryOrRecordRefusal(String subject, Supplier<T> query) {
    try {
      return query.get();
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      CommandExceptionHandler.logStackTrace(failure);
      refusedQueries.add(new SkippedCheck(subject, String.valueOf(failure.getMessage())));
      return null;
    }
  }

  private void printTopics(List<TopicRow> topics) {
    TextTable table = new TextTable("TOPIC", "LANES", "GROUPS");
    for (TopicRow topic : topics) {
      String groups =
          topic.groups == null
              ? "?"
              : topic.groups.isEmpty() ? "-" : String.join(" ", topic.groups);
      table.addRow(topic.name, topic.lanes == null ? "?" : topic.lanes, groups);
    }
    if (!topics.isEmpty()) {
      output.print(table);
    }
    output.print(Plural.of(topics.size(), "topic"));
  }
}
