// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.cli.terminal.Terminal;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.replay.ReplayBuilder;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the database in which a group has recorded its dead letters. */
public final class LetterStoreOptions implements CloseableStoreOptions {
  @Option(
      names = "--store",
      paramLabel = "STORE",
      description = "The database of the group's inbox (jdbc:…); needed if it has one in SQL.")
  private @Nullable String address;

  @Mixin private final StoreLoginOptions login = new StoreLoginOptions();

  private @Nullable StoreConnector connector;

  /** Names the database to a discard or a correction, if one is given. */
  public ReplayBuilder applyTo(ReplayBuilder letters, Terminal terminal, Duration timeout) {
    if (address == null) {
      return letters;
    }
    connector = login.createConnector(address, terminal, timeout);
    return letters.recordedIn(
        JdbcDeadLetterRecords.in(connector.pooledDatabase("records of dead letters")));
  }

  @Override
  public void close() {
    if (connector != null) {
      connector.close();
    }
  }
}
