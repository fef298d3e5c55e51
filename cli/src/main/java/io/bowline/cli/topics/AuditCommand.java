// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.FindingFormatter;
import io.bowline.cli.terminal.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline audit}: checks whether the broker's settings can lose messages. */
@Command(
    name = "audit",
    description = {
      "Checks whether the broker's settings can lose messages of these topics.",
      "Changes nothing."
    },
    footer = {
      "",
      "Exit status 1 if a CRITICAL or WARNING check failed or could not be read.",
      "Policies and network partitions: rabbitmqctl list_policies, cluster_status.",
      "Replicas and queues of RocketMQ: mqadmin clusterList, topicRoute.",
      "",
      "  bowline audit kafka://localhost:9092 beans.deduct beans.dead",
      "  bowline audit kafka://localhost:9092 beans.deduct --group bean-service"
          + " --dead-letters beans.dead --dedupe-window 7d",
      "  bowline audit 'rabbitmq://me@host/vhost?management=http://host:15672' beans.deduct"
    })
public final class AuditCommand extends Subcommand.BrokerCommand {
  @Mixin private final TopicUsageOptions usageOptions = new TopicUsageOptions();

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "TOPIC",
      description = "The topics to check; all topics of the broker if none is named.")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--no-passed", description = "Omits checks that passed.")
  private boolean omitPassed;

  public AuditCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    try (Bowline bowline = brokerOptions.connect()) {
      List<String> all = topics.isEmpty() ? bowline.admin().topics() : topics;
      if (all.isEmpty()) {
        output.printToStderr("The broker has no topics");
      }
      AuditReport report = bowline.audit(all.stream().map(usageOptions::toAudited).toList());
      output.printResult(toJson(report), () -> printReport(report));
      return ExitStatus.of(report.isFine());
    }
  }

  private List<Finding> findingsToShow(TopicAudit topic) {
    return topic.findings().stream()
        .filter(finding -> !omitPassed || finding.status() != Status.PASS)
        .toList();
  }

  private void printReport(AuditReport report) {
    output.print("Audit of " + report.broker());
    for (TopicAudit topic : report.topics()) {
      output.print("Topic " + topic.topic() + ": " + topic.durability());
      for (Finding finding : findingsToShow(topic)) {
        FindingFormatter.print(output, finding);
      }
    }
    output.print(
        "%d passed, %d failed, %d could not be verified"
            .formatted(
                report.findings(Status.PASS).size(),
                report.findings(Status.FAIL).size(),
                report.findings(Status.UNVERIFIABLE).size()));
  }

  private Map<String, @Nullable Object> toJson(AuditReport report) {
    return CommandOutput.fields(
        "broker",
        report.broker(),
        "fine",
        report.isFine(),
        "topics",
        report.topics().stream()
            .map(topic ->
                CommandOutput.fields(
                    "topic",
                    topic.topic(),
                    "durability",
                    topic.durability().name(),
                    "fine",
                    topic.isFine(),
                    "findings",
                    findingsToShow(topic).stream().map(FindingFormatter::toJson).toList()))
            .toList());
  }
}
