// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.cli.terminal.Terminal;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the database in which a group has recorded its dead letters. */
public final class LetterStoreOptions implements CloseableStoreOptions {
  @Option(
      names = "--store",
      paramLabel = "STORE",
      description =
          "The database of the group's SQL inbox (jdbc:…), which a discard or a correction needs.")
  private @Nullable String address;

  @Mixin private final StoreLoginOptions login = new StoreLoginOptions();

  private @Nullable StoreConnector connector;

  /** Opens the database if one is given, without using it yet. */
  public Optional<DataSource> openDatabase(Terminal terminal, Duration timeout) {
    if (address == null) {
      return Optional.empty();
    }
    connector = login.createConnector(address, terminal, timeout);
    return Optional.of(connector.pooledDatabase("records of dead letters"));
  }

  @Override
  public void close() {
    if (connector != null) {
      connector.close();
    }
  }
}
