// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.ReleaseOutboxKey;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxStore;
import java.util.Locale;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** A command of {@code bowline outbox}. */
abstract class OutboxCommand extends Subcommand.StoreCommand {
  /** The most parked keys that one command reads. */
  static final int MAX_PARKED_KEYS_READ = 10_000;

  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description = "The name of the outbox; for a tenant also as in shop/north.")
  String outboxName = "";

  private @Nullable NamedOutbox outbox;

  OutboxCommand(Terminal terminal) {
    super(terminal);
  }

  NamedOutbox namedOutbox() {
    if (outbox == null) {
      outbox = WrongUsage.wrapIllegalArgument(() -> NamedOutbox.find(store.outboxes(), outboxName));
    }
    return outbox;
  }

  ReleaseOutboxKey openRelease() {
    return new ReleaseOutboxKey(namedOutbox(), "--key-sequences");
  }

  /** The name under which the database has the outbox, which lacks a tenant. */
  String storedName() {
    return namedOutbox().name();
  }

  /** Opens the outbox with its scheduled messages, which may not exist. */
  JdbcOutbox openSchedulingOutbox() {
    DataSource database = store.database("scheduled messages");
    return JdbcOutbox.in(database, storedName()).scheduling();
  }

  /** Opens the outbox, which may not exist. */
  OutboxStore openOutbox() {
    return WrongUsage.wrapIllegalArgument(() -> store.outboxes().open(storedName(), null));
  }

  /**
   * Returns the token of a parked key in lower case. Text that is not hexadecimal is refused before
   * the database is used.
   */
  static String parseParkedKeyToken(String text) {
    if (!text.matches("(\\p{XDigit}{2})+")) {
      throw new WrongUsage("'" + text + "' is not a token: copy it from list");
    }
    return text.toLowerCase(Locale.ROOT);
  }
}
