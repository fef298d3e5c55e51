// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.outbox.OutboxStore;
import java.util.Locale;
import picocli.CommandLine.Parameters;

/** A command of {@code bowline outbox}. */
abstract class OutboxCommand extends Subcommand.OnStore {
  /** The most parked keys that one command reads. */
  static final int MOST = 10_000;

  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the outbox.")
  String name = "";

  OutboxCommand(Terminal terminal) {
    super(terminal);
  }

  OutboxRepair repair() {
    return WrongUsage.checked(() -> new OutboxRepair(store.outboxes(), name));
  }

  /** Opens the outbox, which may not exist. */
  OutboxStore outbox() {
    return WrongUsage.checked(() -> store.outboxes().open(name, null));
  }

  /** Refuses what cannot be a token, before the database is used. */
  static String token(String text) {
    if (!text.matches("(\\p{XDigit}{2})+")) {
      throw new WrongUsage("'" + text + "' is not a token: copy it from list");
    }
    return text.toLowerCase(Locale.ROOT);
  }
}
