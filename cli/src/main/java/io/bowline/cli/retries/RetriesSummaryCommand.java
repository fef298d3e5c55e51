// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.Spans;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys.Summary;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code bowline retries summary} counts what waits in the retry store, by group. */
@Command(
    name = "summary",
    description = "Counts what waits in the retry store, by group. Changes nothing.",
    footer = {
      "",
      "OVERDUE is how long a key has been due without a member taking it. Exit status 1 if a key"
          + " is",
      "parked. JSON: topic, groups[] with group, keys, parked, messages, oldestSeconds,"
          + " overdueSeconds.",
      "",
      "  bowline retries summary jdbc:postgresql://db/beans --store-user me beans.deduct"
    })
public final class RetriesSummaryCommand extends RetriesCommand {
  @Parameters(index = "2..*", paramLabel = "GROUP", description = "The groups; all by default.")
  private List<String> groups = new ArrayList<>();

  public RetriesSummaryCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    RetryStore retries = store.openRetryStore();
    List<String> known = requireKnownGroups(retries, groups);
    Map<String, Summary> all = new LinkedHashMap<>();
    for (String group : groups.isEmpty() ? known : groups) {
      all.put(group, retries.keys(topic, group).summary());
    }
    output.printResult(
        CommandOutput.fields(
            "topic",
            topic,
            "groups",
            all.entrySet().stream().map(one -> toJson(one.getKey(), one.getValue())).toList()),
        () -> printSummaries(all));
    return ExitStatus.of(all.values().stream().allMatch(one -> one.parked() == 0));
  }

  private void printSummaries(Map<String, Summary> summariesByGroup) {
    TextTable table = new TextTable("GROUP", "KEYS", "PARKED", "MESSAGES", "OLDEST", "OVERDUE");
    summariesByGroup.forEach((group, one) ->
        table.addRow(
            group,
            one.keys(),
            one.parked(),
            one.messages(),
            one.keys() == 0 ? "-" : Spans.shown(one.oldest()),
            one.overdue().isZero() ? "-" : Spans.shown(one.overdue())));
    output.print(table);
  }

  private static Map<String, @Nullable Object> toJson(String group, Summary summary) {
    return CommandOutput.fields(
        "group", group,
        "keys", summary.keys(),
        "parked", summary.parked(),
        "messages", summary.messages(),
        "oldestSeconds", Spans.seconds(summary.oldest()),
        "overdueSeconds", Spans.seconds(summary.overdue()));
  }
}
