// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.audit.Audited;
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
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicTask;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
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
      BrokerAdmin admin = bowline.admin();
      topics = describeTopics(admin, names.isEmpty() ? admin.topics() : names);
    }
    output.printResult(
        CommandOutput.fields(
            "topics", topics.stream().map(TopicRow::toJson).toList(),
            "unchecked", output.uncheckedToJson(refusedQueries)),
        () -> printTopics(topics));
    output.printUnchecked(refusedQueries);
    return ExitStatus.of(refusedQueries.isEmpty());
  }

  private List<TopicRow> describeTopics(BrokerAdmin admin, List<String> topics) {
    List<String> sorted = topics.stream().distinct().sorted().toList();
    GroupsOfTopics groups = GroupsOfTopics.read(admin, sorted);
    List<TopicRow> rows = new ArrayList<>();
    Function<String, TopicTask> describe =
        name ->
            new TopicTask(
                Set.of(),
                (batch, inOrder) -> {
                  TopicRow row = describeTopic(batch, name, groups, inOrder);
                  inOrder.execute(() -> rows.add(row));
                });
    BatchingAdmin.runTasksWith(
        admin,
        sorted.stream().map(Audited::topic).toList(),
        sorted.stream().map(describe).toList());
    return rows;
  }

  private TopicRow describeTopic(
      BrokerAdmin batch, String name, GroupsOfTopics groups, Executor inOrder) {
    Integer lanes =
        queryOrRecordRefusal("topic " + name, () -> readLaneCount(batch, name), inOrder);
    return new TopicRow(
        name,
        lanes,
        lanes == null
            ? null
            : queryOrRecordRefusal("the groups of " + name, () -> groups.of(name), inOrder));
  }

  private static int readLaneCount(BrokerAdmin admin, String topic) {
    Provisioning found = admin.plan(TopicSpec.of(topic));
    if (found.parts().getFirst().state() == Provisioning.Part.State.MISSING) {
      throw new TransportException(Verdict.REFUSED, "it does not exist");
    }
    return found.lanes();
  }

  /**
   * Runs a query, and returns null if the broker refuses it. A broker that does not answer ends the
   * command, since otherwise each topic would wait for it.
   */
  private <T> @Nullable T queryOrRecordRefusal(
      String subject, Supplier<T> query, Executor inOrder) {
    try {
      return query.get();
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      CommandExceptionHandler.logStackTrace(failure);
      inOrder.execute(() ->
          refusedQueries.add(new SkippedCheck(subject, String.valueOf(failure.getMessage()))));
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
