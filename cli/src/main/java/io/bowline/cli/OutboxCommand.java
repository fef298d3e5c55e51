// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.Parked;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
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

  /** Fails if the database has no trace of this outbox. */
  JdbcOutbox outbox() {
    if (!store.outboxKeys(name).known()) {
      throw new IllegalStateException(unknown(name));
    }
    return store.outbox(name);
  }

  static String unknown(String outbox) {
    return "There is no outbox %s in this database: check the name".formatted(outbox);
  }

  /** Refuses what cannot be a token, before the database is used. */
  static String token(String text) {
    if (!text.matches("(\\p{XDigit}{2})+")) {
      throw new WrongUsage("'" + text + "' is not a token: copy it from list");
    }
    return text.toLowerCase(Locale.ROOT);
  }

  /**
   * The outbox with the source of its key numbers. Fails if a key has numbers and the source is
   * missing or misspelled, since its messages would be numbered from 1 again.
   */
  JdbcOutbox numbered(JdbcOutbox outbox, Parked key, @Nullable String source) {
    if (!store.outboxKeys(name).isNumberedBy(key.token(), source)) {
      throw new IllegalStateException(
          "The messages of key %s have sequence numbers%s: pass the source of the outbox's relays as --key-sequences"
              .formatted(
                  key.key(),
                  source == null ? "" : ", but source " + source + " has no counter for it"));
    }
    return source == null ? outbox : WrongUsage.checked(() -> outbox.keySequences(source));
  }

  /** Fails if nothing is parked under this token. */
  Parked parked(String typed) {
    String token = token(typed);
    return outbox()
        .findParked(token)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "Nothing is parked under %s in outbox %s: see bowline outbox list"
                        .formatted(token, name)));
  }
}
