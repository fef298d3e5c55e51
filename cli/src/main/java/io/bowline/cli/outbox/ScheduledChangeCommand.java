// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.cli.text.TypedTime;
import io.bowline.jdbc.JdbcOutbox;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A command that changes one scheduled message. */
public abstract class ScheduledChangeCommand extends OutboxCommand {
  private static final String EXIT_STATUS_HELP =
      "Exit status 1 if the message is already released, cancelled or unknown.";

  @Parameters(index = "2", paramLabel = "ID", description = "The id of the message.")
  private String id = "";

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  ScheduledChangeCommand(Terminal terminal) {
    super(terminal);
  }

  /** Gives the message this due time, or cancels it for null, and returns the exit status. */
  final int rescheduleOrCancel(@Nullable Instant due) throws Exception {
    JdbcOutbox outbox = openSchedulingOutbox();
    boolean changed =
        outbox.inTransaction(connection -> changeInTransaction(outbox, connection, due));
    if (!changed && outbox.countScheduled(1) == 0 && !store.outboxes().has(storedName())) {
      output.printToStderr(NamedOutbox.unknown(outboxName));
    }
    String effect = due == null ? "cancelled" : "due at " + due;
    if (changed) {
      changeOptions
          .operator()
          .log("scheduled message %s of outbox %s is %s".formatted(id, outboxName, effect));
    }
    String how = changeOptions.verbIsOrWouldBe() + " " + effect;
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "messageId",
            id,
            "dryRun",
            changeOptions.isDryRun(),
            "changed",
            changed,
            "due",
            changed && due != null ? due.toString() : null),
        () ->
            output.print(
                "Message %s of outbox %s %s"
                    .formatted(
                        id,
                        outboxName,
                        changed ? how : "is not scheduled: it is released, cancelled or unknown")));
    return ExitStatus.of(changed);
  }

  private boolean changeInTransaction(
      JdbcOutbox outbox, Connection connection, @Nullable Instant due) throws SQLException {
    try {
      if (changeOptions.isDryRun()) {
        return outbox.dueAt(connection, id).isPresent();
      }
      return due == null ? outbox.cancel(connection, id) : outbox.reschedule(connection, id, due);
    } catch (IllegalArgumentException wrong) {
      throw new WrongUsage(String.valueOf(wrong.getMessage()));
    }
  }

  /** {@code bowline outbox cancel} deletes a scheduled message, so that it is never sent. */
  @Command(
      name = "cancel",
      description = "Deletes a scheduled message, so that it is never sent.",
      footer = {
        "",
        EXIT_STATUS_HELP,
        "JSON: outbox, messageId, changed, due or null; dryRun.",
        "",
        "  bowline outbox cancel jdbc:postgresql://db/beans --store-user me trades reminder-7"
      })
  public static final class CancelCommand extends ScheduledChangeCommand {
    public CancelCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws Exception {
      return rescheduleOrCancel(null);
    }
  }

  /** {@code bowline outbox reschedule} changes the due time of a scheduled message. */
  @Command(
      name = "reschedule",
      description = "Changes the due time of a scheduled message.",
      footer = {
        "",
        EXIT_STATUS_HELP,
        "JSON: outbox, messageId, changed, due or null; dryRun.",
        "",
        "  bowline outbox reschedule jdbc:postgresql://db/beans trades reminder-7"
            + " 2030-01-31T09:00Z",
        "  bowline outbox reschedule jdbc:postgresql://db/beans trades reminder-7 2h"
      })
  public static final class RescheduleCommand extends ScheduledChangeCommand {
    @Parameters(
        index = "3",
        paramLabel = "WHEN",
        description =
            "A time with its offset, a duration from now by this machine's clock, or: now")
    private String dueTimeText = "";

    public RescheduleCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws Exception {
      return rescheduleOrCancel(WrongUsage.wrapIllegalArgument(this::parseDueTime));
    }

    /** Parses the new due time, for which a duration counts forward from now. */
    private Instant parseDueTime() {
      Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
      if (dueTimeText.strip().toLowerCase(Locale.ROOT).endsWith("ago")) {
        throw new IllegalArgumentException(
            "WHEN is in the past. Write 2h for two hours from now, or: now");
      }
      return Spans.read(dueTimeText)
          .map(now::plus)
          .orElseGet(() -> TypedTime.parse(dueTimeText, ZoneOffset.UTC, now).requireZone());
    }
  }
}
