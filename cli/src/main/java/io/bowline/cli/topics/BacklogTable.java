// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.Table;
import io.bowline.cli.terminal.Unchecked;
import io.bowline.cli.text.Spans;
import io.bowline.transport.Backlog;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Shows backlogs repeatedly, with their changes. */
final class BacklogTable {
  private final Output output;
  private final boolean lanes;
  private Map<String, Long> before = Map.of();
  private final Set<String> remarked = new HashSet<>();
  private int drawn;

  BacklogTable(Output output, boolean lanes) {
    this.output = output;
    this.lanes = lanes;
  }

  /**
   * Shows the current backlogs.
   *
   * @param since the time since the last output; zero for the first
   * @param again whether this is one of several outputs
   */
  void show(List<Backlog> now, List<Unchecked> unchecked, Duration since, boolean again) {
    if (output.isJson()) {
      json(now, unchecked, since, again);
    } else {
      draw(now, since);
      remark(now, unchecked);
    }
    before = new LinkedHashMap<>();
    now.forEach(backlog -> before.put(backlog.group(), backlog.messages()));
  }

  /** Prints each remark once. */
  private void remark(List<Backlog> now, List<Unchecked> unchecked) {
    List<Unchecked> news = unchecked.stream().filter(one -> remarked.add(one.what())).toList();
    output.notChecked(news);
    boolean any = !news.isEmpty();
    for (Backlog one : now) {
      if (!one.heldBack().isEmpty() && remarked.add(one.group())) {
        output.remark("HELD BACK from group " + one.group() + ": " + one.heldBack());
        any = true;
      }
    }
    if (any) {
      interrupted();
    }
  }

  /** Notes that other text was written below, so that the next output follows it. */
  void interrupted() {
    drawn = 0;
  }

  private @Nullable Double rate(Backlog backlog, Duration since) {
    Long earlier = before.get(backlog.group());
    return earlier == null || since.isZero()
        ? null
        : Math.round(10 * (backlog.messages() - earlier) / Spans.seconds(since)) / 10.0;
  }

  private void draw(List<Backlog> now, Duration since) {
    Table table = new Table("GROUP", "MESSAGES", "CHANGE", "QUALITY", "OLDEST");
    for (Backlog one : now) {
      table.row(one.group(), one.messages(), change(one, since), one.quality(), age(one));
      if (lanes) {
        one.lanes().forEach((lane, left) -> table.row("  lane " + lane, left, "", "", ""));
      }
    }
    if (drawn == 0) {
      output.print(table);
    } else {
      output.printEscaped(output.isLive() ? "\u001b[" + drawn + "A\u001b[J" + table : table.rows());
    }
    drawn = table.lines();
  }

  private String change(Backlog backlog, Duration since) {
    Double rate = rate(backlog, since);
    return rate == null ? "-" : String.format(Locale.ROOT, "%+.1f/s", rate);
  }

  private static String age(Backlog backlog) {
    return backlog.age().map(Spans::shown).orElse("-");
  }

  private void json(List<Backlog> now, List<Unchecked> unchecked, Duration since, boolean again) {
    Map<String, @Nullable Object> all =
        Output.fields(
            "at",
            Instant.now().toString(),
            "topic",
            now.get(0).topic(),
            "groups",
            now.stream().map(backlog -> json(backlog, since)).toList(),
            "unchecked",
            output.unchecked(unchecked));
    if (again) {
      output.line(all);
    } else {
      output.document(all);
    }
  }

  private Map<String, @Nullable Object> json(Backlog backlog, Duration since) {
    return Output.fields(
        "group",
        backlog.group(),
        "messages",
        backlog.messages(),
        "quality",
        backlog.quality().name(),
        "ageSeconds",
        backlog.age().map(Spans::seconds).orElse(null),
        "changePerSecond",
        rate(backlog, since),
        "heldBack",
        backlog.heldBack().isEmpty() ? null : backlog.heldBack(),
        "lanes",
        backlog.lanes());
  }
}
