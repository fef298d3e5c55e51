// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options for an outbox that is in another database than the command's store. The login of one
 * database is never sent to the other.
 */
public final class OutboxStoreOptions {
  @Option(
      names = "--outbox-store",
      paramLabel = "ADDRESS",
      description = "The outbox's database, if that is not STORE; with the user in the address.")
  private @Nullable String address;

  @Option(
      names = "--outbox-password-file",
      paramLabel = "FILE",
      description = "A file with the password for --outbox-store.")
  private @Nullable Path passwordFile;

  /** Whether the outbox has a database of its own. */
  public boolean isGiven() {
    return address != null;
  }

  /** Creates a connector, without connecting; empty if the outbox is in the command's store. */
  public Optional<StoreConnector> createConnector(Terminal terminal, Duration timeout) {
    if (address == null) {
      if (passwordFile != null) {
        throw new WrongUsage("--outbox-password-file needs --outbox-store");
      }
      return Optional.empty();
    }
    return Optional.of(
        new StoreConnector(
            address,
            Optional.empty(),
            wrapIllegalArgument(() -> Password.readAndRegisterSecret(passwordFile, "", terminal)),
            timeout));
  }
}
